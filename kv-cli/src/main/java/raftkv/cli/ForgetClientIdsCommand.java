package raftkv.cli;

import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.advice.FailureReporter;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.ResultPrinter;
import raftkv.client.KvException;

/** Lifts the bar on new client ids, and empties the filter of evicted ones (ADR 133). */
@Command(
    name = "forget-client-ids",
    description = "Accept new client ids again, as after a restore.",
    footer = {
      "",
      "The cluster forgets which client ids have lost their sessions. Run this only when no program"
          + " will retry a write of such an id without a session start, or ask for its outcome: the"
          + " write could be applied twice. Open sessions are kept.",
    })
final class ForgetClientIdsCommand implements Subcommand {
  private static final String QUESTION =
      "a retry of an old write may then be applied twice. Forget the old client ids? [y/N] ";

  @ParentCommand private @Nullable RootCommand root;

  @Option(names = "--yes", description = "Do not ask for confirmation.")
  private boolean yes;

  @Override
  public boolean changesCluster() {
    return true;
  }

  @Override
  public Integer call() throws IOException {
    RootCommand shared = Objects.requireNonNull(root);
    ResultPrinter printer = shared.printer();
    if (!yes && shared.terminal().needsConfirmation() && !shared.terminal().confirm(QUESTION)) {
      printer.note("nothing was forgotten");
      return ExitCode.NOT_MET;
    }
    try {
      Futures.on(shared.cluster().forgetClientIds());
    } catch (KvException failure) {
      return new FailureReporter(shared)
          .report("forget-client-ids", failure, "repeat the command if new ids are still refused");
    }
    printer.print(
        "old client ids are forgotten; new ones need no session start",
        new Json().with("forgotten", true));
    return ExitCode.DONE;
  }
}
