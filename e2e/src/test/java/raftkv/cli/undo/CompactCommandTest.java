package raftkv.cli.undo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import raftkv.cli.CallFixture;
import raftkv.cli.CallFixture.Call;
import raftkv.cli.common.ExitCode;
import raftkv.testing.KvCluster;
import raftkv.testing.KvClusterExtension;

/** The command compact, with a real node. */
@Tag("long")
class CompactCommandTest {
  @RegisterExtension
  static final KvClusterExtension CLUSTER = new KvClusterExtension(KvCluster.builder().nodes(1));

  private final CallFixture fixture = new CallFixture();
  private long first;
  private long second;
  private long third;

  @BeforeEach
  void writeThreeVersions() {
    first = CLUSTER.client().put("k", "one").modIndex();
    second = CLUSTER.client().put("k", "two").modIndex();
    third = CLUSTER.client().put("k", "three").modIndex();
  }

  @AfterEach
  void stop() {
    fixture.close();
  }

  @Test
  void dropsEverythingBeforeTheNewestChangeAndCanBeRepeated() {
    assertThat(call("compact").out()).isEqualTo("no history is left before index " + third + "\n");

    assertThat(call("get k --at " + second).err()).contains("COMPACTED");
    assertThat(call("get k").out()).isEqualTo("three\n");
    assertThat(call("compact").code()).isEqualTo(ExitCode.DONE);
  }

  @Test
  void keepsTheGivenIndexReadable() {
    assertThat(call("compact -o json " + second).out()).contains("\"index\":" + second);

    assertThat(call("get k --at " + first).err()).contains("COMPACTED");
    assertThat(call("get k --at " + second).out()).isEqualTo("two\n");
  }

  @Test
  void aBadIndexDropsNothing() {
    assertThat(call("compact 0").err()).contains("INDEX must be at least 1");
    Call future = call("compact " + (third + 1));

    assertThat(future.code()).isEqualTo(ExitCode.USAGE);
    assertThat(future.err()).contains("INDEX must be at most " + third);
    assertThat(call("get k --at " + first).out()).isEqualTo("one\n");
  }

  @Test
  void asksOnATerminal() {
    fixture.stdin("n\n".getBytes(UTF_8));
    Map<String, String> terminal =
        Map.of("KV_ENDPOINTS", endpoint(), "KV_STDERR_TTY", "1", "KV_STDIN_TTY", "1");

    assertThat(fixture.call(terminal, "compact").code()).isEqualTo(ExitCode.NOT_MET);
    assertThat(call("get k --at " + first).out()).isEqualTo("one\n");
    assertThat(fixture.call(terminal, "compact", "--yes").code()).isEqualTo(ExitCode.DONE);
  }

  @Test
  void refusesIfAPersonWouldNotSeeTheQuestion() {
    Map<String, String> piped = Map.of("KV_ENDPOINTS", endpoint(), "KV_STDIN_TTY", "1");

    Call refused = fixture.call(piped, "compact");

    assertThat(refused.code()).isEqualTo(ExitCode.USAGE);
    assertThat(refused.err()).contains("add --yes");
    assertThat(call("get k --at " + first).out()).isEqualTo("one\n");
  }

  private Call call(String command) {
    return fixture.call(Map.of("KV_ENDPOINTS", endpoint()), command.split(" "));
  }

  private static String endpoint() {
    return CLUSTER.cluster().endpoint(1);
  }
}
