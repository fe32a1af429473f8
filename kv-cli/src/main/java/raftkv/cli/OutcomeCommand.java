package raftkv.cli;

import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.advice.FailureReporter;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.ResultPrinter;
import raftkv.client.FateResult;
import raftkv.client.KvException;
import raftkv.client.session.RequestId;

/** Prints the outcome of an earlier write. */
@Command(
    name = "outcome",
    description = "Show whether an earlier write was applied.",
    footer = {
      "",
      "Exit codes: 0 applied; 1 its condition failed, not applied, or not yet; 3 unavailable; 4"
          + " no longer remembered, or the outcome of --cancel is unknown.",
    })
final class OutcomeCommand implements Subcommand {
  @ParentCommand private @Nullable RootCommand root;

  @Option(
      names = "--client-id",
      required = true,
      paramLabel = "ID",
      description = "As in the write.")
  private String clientId = "";

  @Option(names = "--seq", required = true, paramLabel = "N", description = "As in the write.")
  private long seqNum;

  @Option(
      names = "--cancel",
      description = "If the write has not been applied yet, ensure that it never is.")
  private boolean cancel;

  @Option(
      names = "--session-start",
      paramLabel = "INDEX",
      description = "As in the write. Required to find a session that has one.")
  private long sessionStart;

  @Override
  public boolean changesCluster() {
    return cancel;
  }

  @Override
  public Integer call() {
    RootCommand shared = Objects.requireNonNull(root);
    RequestId id = new RequestId(clientId, seqNum, sessionStart);
    FateResult result;
    Optional<Boolean> held;
    try {
      result = cancel ? shared.client().cancel(id) : shared.client().fateOf(id);
      held =
          result.fate() == FateResult.Fate.APPLIED
              ? shared.client().conditionHeld(id)
              : Optional.empty();
    } catch (KvException failure) {
      String what = cancel ? "cancel of " + id : "outcome of " + id;
      return new FailureReporter(shared).report(what, failure, "repeat the command, which is safe");
    }
    Json json = new Json().with("outcome", result.fate().name()).with("index", result.index());
    held.ifPresent(succeeded -> json.with("succeeded", succeeded));
    ResultPrinter printer = shared.printer();
    printer.print(sentence(result, held), json);
    if (result.fate() == FateResult.Fate.EXPIRED && sessionStart == 0) {
      printer.note("if the write had a --session-start, pass the same one");
    }
    return switch (result.fate()) {
      case APPLIED ->
          held.map(is -> is ? ExitCode.DONE : ExitCode.NOT_MET).orElse(ExitCode.UNKNOWN);
      case NOT_APPLIED, NOT_YET_APPLIED -> ExitCode.NOT_MET;
      case EXPIRED -> ExitCode.UNKNOWN;
    };
  }

  private static String evaluated(FateResult result, Optional<Boolean> held) {
    String at = " at index " + result.index();
    if (held.isEmpty()) {
      return "RESULT_FORGOTTEN" + at + ": it took effect, unless it had a condition that failed";
    }
    if (held.get()) {
      return "APPLIED" + at;
    }
    return "CONDITION_FAILED" + at + ": nothing was changed, except by the 'else' of a transaction";
  }

  private static String sentence(FateResult result, Optional<Boolean> held) {
    return switch (result.fate()) {
      case APPLIED -> evaluated(result, held);
      case NOT_APPLIED ->
          result.answer() instanceof FateResult.Refused refused
              ? "NOT_APPLIED: " + refused.reason() + ", " + refused.message()
              : "NOT_APPLIED: the number is sealed, no copy will ever take effect";
      case NOT_YET_APPLIED -> "NOT_YET_APPLIED: a copy may still be under way";
      case EXPIRED -> "EXPIRED: the session or the number is no longer remembered";
    };
  }
}
