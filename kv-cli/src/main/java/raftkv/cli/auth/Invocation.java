package raftkv.cli.auth;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Json;
import raftkv.client.AuthCalls;
import raftkv.client.CallStyle;

/**
 * One action of a command in this package, such as {@code user add}.
 *
 * @param arguments those after the action
 */
record Invocation(RootCommand context, String command, String action, List<String> arguments) {
  static final String EXIT_CODES =
      "Exit codes: 0 success; 1 not found, already exists, or not granted; 2 usage error;"
          + " 3 unavailable, nothing changed; 4 outcome unknown; 5 rejected.";
  static final String TIMEOUT_HELP = "Default --timeout: 10s.";

  /** A command may have to log in and then hash a second password. */
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** Checks that there is one argument for each label. They are not echoed: one may be a secret. */
  void expect(String... labels) {
    if (arguments.size() != labels.length || (labels.length > 0 && argument(0).isEmpty())) {
      String usage = String.join(" ", command, action, String.join(" ", labels)).strip();
      throw new UsageError("expected '" + usage + "'");
    }
  }

  String argument(int index) {
    return arguments.get(index);
  }

  UsageError unknownAction(String known) {
    return new UsageError("unknown action '" + action + "': use " + known);
  }

  AuthCalls calls() {
    return context.client(TIMEOUT, CallStyle.UNARY).auth();
  }

  /** Waits for a change, and confirms it. */
  int confirm(CompletableFuture<Void> change, String text, Json json) {
    Futures.on(change);
    return print(text, json);
  }

  /** Prints one name per line. */
  int printNames(Json json, String field, CompletableFuture<List<String>> request) {
    List<String> names = Futures.on(request);
    return print(names, json.withStrings(field, names));
  }

  int print(String text, Json json) {
    return print(List.of(text), json);
  }

  int print(List<String> lines, Json json) {
    if (context.printer().isJson()) {
      context.print("", json);
    } else {
      lines.forEach(line -> context.print(line, json));
    }
    return ExitCode.DONE;
  }
}
