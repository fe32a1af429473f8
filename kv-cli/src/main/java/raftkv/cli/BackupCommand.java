package raftkv.cli;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.UsageError;

/** Writes a copy of the whole state to a file. */
@Command(
    name = "backup",
    description = {
      "Back up the cluster to FILE.",
      "The backup contains every write acknowledged before it started. Restore it"
          + " with 'kv-server restore'.",
    },
    footer = {
      "",
      "FILE appears only once the backup is complete and verified.",
      "Exit codes: 0 written; 2 usage error, or FILE exists; 3 not written. Default --timeout: 1h.",
    })
final class BackupCommand implements Callable<Integer> {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofHours(1);

  @ParentCommand private @Nullable RootCommand root;

  @Option(names = "--force", description = "Replace FILE if it exists.")
  private boolean force;

  @Option(
      names = "--keep",
      paramLabel = "N",
      description =
          "Treat FILE as a directory: write a timestamped backup there, and keep only the"
              + " newest N.")
  private @Nullable Integer keep;

  @Parameters(paramLabel = "FILE", description = "The file to write.")
  private Path path = Path.of("");

  @Override
  public Integer call() throws IOException {
    RootCommand shared = Objects.requireNonNull(root);
    Integer kept = keep;
    if (kept != null && (kept < 1 || force)) {
      throw new UsageError(
          force ? "--keep cannot be combined with --force" : "--keep must be at least 1");
    }
    DatedBackups dated = new DatedBackups(path);
    try {
      Path target = kept == null ? target() : dated.at(Instant.now());
      new BackupTransfer(shared, target, force).run(shared.timeoutOr(DEFAULT_TIMEOUT));
      if (kept != null) {
        dated.keep(kept, target);
      }
      return ExitCode.DONE;
    } catch (IOException failed) {
      return notWritten(shared, failed);
    } catch (CompletionException failed) {
      IOException full =
          failed.getCause() instanceof UncheckedIOException thrown ? thrown.getCause() : null;
      if (full != null) {
        return notWritten(shared, full);
      }
      throw failed;
    }
  }

  private int notWritten(RootCommand shared, IOException cause) {
    new ResultPrinter(shared)
        .note("backup: not written to " + path + ": " + FileError.describe(cause));
    return ExitCode.UNAVAILABLE;
  }

  private Path target() throws IOException {
    if (Files.isDirectory(path)) {
      throw new UsageError(path + " is a directory: name a file, or use --keep N");
    }
    if (!Files.exists(path)) {
      return path;
    }
    if (!force) {
      throw new UsageError(path + " already exists: use --force to replace it");
    }
    if (!Files.isRegularFile(path)) {
      throw new UsageError(path + " is not a regular file");
    }
    return path.toRealPath();
  }
}
