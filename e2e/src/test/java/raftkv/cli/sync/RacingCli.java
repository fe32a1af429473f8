package raftkv.cli.sync;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.HashMap;
import java.util.Map;
import raftkv.cli.CallFixture.Call;
import raftkv.cli.Cli;
import raftkv.cli.common.output.Terminal;
import raftkv.testing.KvCluster;

/** Runs kv-cli, and lets other clients act between each plan and its prompt or transaction. */
final class RacingCli {
  private RacingCli() {}

  static Call inScript(KvCluster at, String command, String stdin, Runnable afterPlan) {
    return call(at, command, stdin, Map.of(), afterPlan);
  }

  /** Answers the prompt with yes. */
  static Call atTerminal(KvCluster at, String command, Runnable afterPlan) {
    return call(at, command, "y\n", Map.of("KV_STDIN_TTY", "1", "KV_STDERR_TTY", "1"), afterPlan);
  }

  /** Returns the arguments of the last undo that was printed. */
  static String undoOf(Call call) {
    return call.err().replaceAll("(?s).*to undo: kv-cli ([^\n]*).*", "$1");
  }

  private static Call call(
      KvCluster at, String command, String stdin, Map<String, String> more, Runnable afterPlan) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err =
        new ByteArrayOutputStream() {
          private int seen;

          @Override
          public void flush() {
            String text = toString(UTF_8);
            if (text.indexOf("in one transaction", seen) >= 0) {
              seen = text.length();
              afterPlan.run();
            }
          }
        };
    Map<String, String> environment = new HashMap<>(more);
    environment.put("KV_ENDPOINTS", String.join(",", at.endpoints()));
    environment.put("KV_TIMEOUT", "30s");
    Terminal terminal =
        new Terminal(
            new PrintStream(out, true, UTF_8),
            new PrintStream(err, true, UTF_8),
            new ByteArrayInputStream(stdin.getBytes(UTF_8)),
            environment,
            () -> false);
    int code = new Cli(terminal).run(command.split(" "));
    return new Call(code, ByteString.copyFrom(out.toByteArray()), err.toString(UTF_8));
  }
}
