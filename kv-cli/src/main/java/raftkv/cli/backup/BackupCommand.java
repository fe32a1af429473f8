package raftkv.cli.backup;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import raftkv.archive.ArchiveWriter;
import raftkv.bucket.BucketUrl;
import raftkv.bucket.ObjectStore;
import raftkv.cli.common.AtExit;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.FileError;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.options.DurationText;
import raftkv.cli.common.options.RootCommand;
import raftkv.client.ClusterCalls;

/** Writes a copy of the whole state to a file. */
@Command(
    name = "backup",
    description = {
      "Back up the cluster to FILE, or continuously with --follow.",
      "The backup contains every write acknowledged before it started. Restore it"
          + " with 'kv-server restore'.",
    },
    footer = {
      "",
      "FILE appears only once the backup is complete and verified.",
      "Exit codes: 0 written; 2 usage error, or FILE exists; 3 not written, or not copied."
          + " Default --timeout: 1h.",
      "With --follow: 0 stopped by a signal; 3 the directory is unusable or in use; 5 the archive"
          + " belongs to another cluster, or access is denied.",
      "--copy-to reads AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION, AWS_ENDPOINT_URL and"
          + " AWS_CA_BUNDLE, or uses the machine's role.",
    })
public final class BackupCommand implements Subcommand {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofHours(1);
  private static final Duration DEFAULT_BASE_EVERY = Duration.ofDays(1);
  private static final int DEFAULT_BASES = 7;
  private static final int STOP_SECONDS = 10;

  @ParentCommand private @Nullable RootCommand root;

  @Option(names = "--force", description = "Replace FILE if it exists.")
  private boolean force;

  @Option(
      names = "--keep",
      paramLabel = "N",
      description =
          "Treat FILE as a directory: write a timestamped backup there, and keep only the"
              + " newest N of this cluster.")
  private @Nullable Integer keep;

  @Option(
      names = "--follow",
      description =
          "Treat FILE as a directory, and archive every write there until stopped. Restore to any"
              + " second with 'kv-server restore --until'. --keep counts scheduled base"
              + " backups (default: 7).")
  private boolean follow;

  @Option(
      names = "--base-every",
      paramLabel = "DURATION",
      converter = DurationText.class,
      description = "With --follow: the time between base backups. Default: 24h.")
  private @Nullable Duration baseEvery;

  @Option(
      names = "--copy-to",
      paramLabel = "URL",
      description =
          "Also keep a copy in s3://BUCKET/PREFIX, which 'kv-server restore' can read. --keep"
              + " applies to it too.")
  private @Nullable String copyTo;

  @Option(
      names = "--accept-restored",
      description =
          "With --follow: also follow a cluster that was restored from another source than this"
              + " archive or its copy, and move the archive aside.")
  private boolean acceptRestored;

  @Parameters(paramLabel = "FILE", description = "The file to write.")
  private Path path = Path.of("");

  @Override
  public boolean changesCluster() {
    return false;
  }

  @Override
  public Integer call() throws IOException {
    RootCommand shared = Objects.requireNonNull(root);
    Integer kept = keep;
    if (kept != null && (kept < 1 || force)) {
      throw new UsageError(
          force ? "--keep cannot be combined with --force" : "--keep must be at least 1");
    }
    if (follow) {
      return follow(shared, kept == null ? DEFAULT_BASES : kept);
    }
    if (baseEvery != null || acceptRestored) {
      throw new UsageError(
          (acceptRestored ? "--accept-restored" : "--base-every") + " needs --follow");
    }
    try {
      return backUpOnce(shared, kept);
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

  /** A backup that was not copied is not reported, so that the cluster warns of it in time. */
  private int backUpOnce(RootCommand shared, @Nullable Integer kept) throws IOException {
    CopyTarget copy = copyTarget();
    DatedBackups dated = new DatedBackups(path);
    Instant now = Instant.now();
    Path target = kept == null ? target() : dated.at(now);
    BackupTransfer transfer = new BackupTransfer(shared, target, force);
    transfer.run(shared.timeoutOr(DEFAULT_TIMEOUT));
    if (kept != null) {
      dated.keep(kept, target, shared::note);
    }
    if (copy != null) {
      try {
        copy.putBackup(target, transfer.clusterId(), now, kept, shared);
      } catch (IOException failed) {
        shared
            .printer()
            .note("backup: " + target + " is saved, but not copied: " + FileError.describe(failed));
        return ExitCode.UNAVAILABLE;
      }
    }
    transfer.reportSaved();
    return ExitCode.DONE;
  }

  private @Nullable CopyTarget copyTarget() {
    if (path.toString().startsWith("s3:/")) {
      throw new UsageError("FILE must be local: name the bucket with --copy-to");
    }
    try {
      if (copyTo == null) {
        return null;
      }
      CopyTarget target = new CopyTarget(BucketUrl.parse(copyTo), ObjectStore.openS3());
      target.store().reportRetries(Objects.requireNonNull(root)::note);
      return target;
    } catch (IllegalArgumentException | IOException invalid) {
      throw new UsageError("--copy-to: " + invalid.getMessage());
    }
  }

  private int follow(RootCommand shared, int bases) {
    if (force) {
      throw new UsageError("--follow cannot be combined with --force");
    }
    if (Files.exists(path) && !Files.isDirectory(path)) {
      throw new UsageError(path + " is not a directory");
    }
    Archiver.Settings settings =
        new Archiver.Settings(
            bases,
            Objects.requireNonNullElse(baseEvery, DEFAULT_BASE_EVERY),
            shared.timeoutOr(DEFAULT_TIMEOUT),
            ArchiveWriter.MERGE_FILES,
            copyTarget(),
            acceptRestored);
    ClusterCalls configured = shared.client().cluster();
    Supplier<Members> clusters =
        () -> new Members.Remote(shared.discovers() ? shared.cluster() : configured);
    try (ArchiveWriter writer = ArchiveWriter.open(path)) {
      return runUntilStopped(
          new Archiver(writer, settings, clusters, ArchiverClock.SYSTEM, shared.terminal().err()),
          shared);
    } catch (IOException unusable) {
      return notWritten(shared, unusable);
    }
  }

  /** A signal is the normal way to stop, so its exit code is the archiver's own. */
  private int runUntilStopped(Archiver first, RootCommand shared) {
    AtomicReference<Archiver> archiver = new AtomicReference<>(first);
    AtomicBoolean isStopping = new AtomicBoolean();
    CompletableFuture<Integer> code = new CompletableFuture<>();
    AtExit atExit =
        new AtExit(() -> {
          isStopping.set(true);
          Objects.requireNonNull(archiver.get()).stop();
          code.completeOnTimeout(ExitCode.UNAVAILABLE, STOP_SECONDS, TimeUnit.SECONDS);
          Runtime.getRuntime().halt(code.join());
        });
    try {
      reportStarted(shared);
      for (Archiver next = first; next != null && !isStopping.get(); ) {
        next = runUntilRestored(next);
        archiver.set(next == null ? first : next);
      }
      code.complete(ExitCode.DONE);
    } catch (IOException failed) {
      code.complete(notWritten(shared, failed));
    } catch (Archiver.WrongCluster wrong) {
      shared.terminal().message("kv-cli: backup: cannot follow " + wrong.getMessage());
      code.complete(ExitCode.REFUSED);
    } finally {
      atExit.forget();
    }
    return code.join();
  }

  /** Returns the archiver that continues, or null after a stop. */
  private static @Nullable Archiver runUntilRestored(Archiver archiver) throws IOException {
    try {
      archiver.run();
      return null;
    } catch (Archiver.Restored restored) {
      return archiver.successor();
    }
  }

  /** Lets {@code systemctl start} return, whether or not the cluster is up (ADR 102). */
  private static void reportStarted(RootCommand shared) {
    if (!shared.terminal().environment().containsKey("NOTIFY_SOCKET")) {
      return;
    }
    try {
      new ProcessBuilder("systemd-notify", "--ready").inheritIO().start();
    } catch (IOException failed) {
      shared
          .printer()
          .note(
              "backup: cannot tell systemd that the archiver has started: " + failed.getMessage());
    }
  }

  private int notWritten(RootCommand shared, IOException cause) {
    shared.printer().note("backup: not written to " + path + ": " + FileError.describe(cause));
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
