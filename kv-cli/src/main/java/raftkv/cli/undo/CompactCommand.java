package raftkv.cli.undo;

import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.ResultPrinter;
import raftkv.client.ClusterCalls;
import raftkv.client.KvException;

/** Drops old changes from the history now. */
@Command(
    name = "compact",
    description = "Drop the history before an index. This cannot be undone.",
    footer = {
      "",
      "The change at INDEX stays, with the value that it replaced. Current values are never"
          + " dropped. Watches that have not reached INDEX end with COMPACTED.",
    })
public final class CompactCommand implements Subcommand {
  @ParentCommand private @Nullable RootCommand root;

  @Option(names = "--yes", description = "Do not ask for confirmation.")
  private boolean yes;

  @Parameters(
      arity = "0..1",
      paramLabel = "INDEX",
      description = "The oldest index that stays readable. Default: that of the newest change.")
  private @Nullable Long index;

  @Override
  public boolean changesCluster() {
    return true;
  }

  @Override
  public Integer call() throws IOException {
    RootCommand shared = Objects.requireNonNull(root);
    Long given = index;
    if (given != null && given < 1) {
      throw new UsageError("INDEX must be at least 1");
    }
    ClusterCalls cluster = shared.cluster();
    ResultPrinter printer = shared.printer();
    long newest = Futures.on(cluster.newestChange());
    long oldest = given == null ? newest : given;
    if (oldest > newest) {
      throw new UsageError("INDEX must be at most " + newest + ", the index of the newest change");
    }
    String question = "drop the history before index " + oldest + " for good? [y/N] ";
    if (!yes && shared.terminal().needsConfirmation() && !shared.terminal().confirm(question)) {
      printer.note("nothing was dropped");
      return ExitCode.NOT_MET;
    }
    try {
      Futures.on(cluster.compact(oldest));
    } catch (KvException failure) {
      // Somebody has compacted this far already, which is all that was asked for.
      if (!failure.reason().equals(KvException.COMPACTED)) {
        throw failure;
      }
    }
    printer.print("no history is left before index " + oldest, new Json().with("index", oldest));
    return ExitCode.DONE;
  }
}
