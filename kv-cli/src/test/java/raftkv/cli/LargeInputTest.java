package raftkv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.cli.CallFixture.Call;
import raftkv.cli.common.ExitCode;

/** Input that is held in memory is refused at its limit, before anything is sent. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LargeInputTest {
  private static final int LIMIT = 4 << 20;

  private final CallFixture fixture = new CallFixture();

  @AfterEach
  void stop() {
    fixture.close();
  }

  private Call call(String command, String stdin) {
    fixture.stdin(stdin.getBytes(StandardCharsets.UTF_8));
    return fixture.call(command.split(" "));
  }

  private void assertRefused(Call call, String reason) {
    assertThat(call.code()).isEqualTo(ExitCode.USAGE);
    assertThat(call.err()).containsPattern(reason);
    assertThat(fixture.cluster().store().applied()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"put k -", "cas k - --if-absent", "txn", "shell", "put --from -"})
  void longLineIsRefused(String command) {
    Call call = call(command, "put k " + "v".repeat(LIMIT) + "\nput next 1\n");

    assertRefused(call, "longer than 4194304 bytes|the line exceeds");
  }

  @ParameterizedTest
  @ValueSource(strings = {"put k -", "txn"})
  void restOfALongBlockDoesNotRunAsCommands(String command) {
    String block = ("# " + "v".repeat(LIMIT / 4) + "\n").repeat(6) + "put a 1\n";

    assertRefused(call("shell", command + "\n" + block), "longer than 4194304 bytes");
  }

  @Test
  void inputAtTheLimitIsAccepted() {
    String txn = "put k v\n#";

    assertThat(call("txn", txn + " ".repeat(LIMIT - txn.length())).code()).isZero();
  }
}
