package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.node.MemberCluster.linesDuring;
import static raftkv.node.MemberCluster.warningsDuring;
import static raftkv.node.VirtualTime.MILLI;

import java.util.List;
import org.apache.logging.log4j.Level;
import org.junit.jupiter.api.Test;
import raftkv.node.turn.Contexts;
import raftkv.node.turn.TurnClock;
import raftkv.raft.NodeId;

/** What an operator reads in the log while a node starts. */
final class StartLogTest {
  private final TurnClock clock = new TurnClock(Contexts.blank());

  @Test
  void slowTurnsOfANewProcessAreCountedButOnlyAStallIsAWarning() {
    assertThat(warningsOfATurn(0, 400)).isEmpty();
    assertThat(warningsOfATurn(50_000, 66)).isEmpty();
    assertThat(warningsOfATurn(52_000, 1_500)).hasSize(1);
    assertThat(warningsOfATurn(61_000, 66)).isEmpty();
    assertThat(warningsOfATurn(62_000, 55)).isEmpty();
    assertThat(warningsOfATurn(114_000, 1))
        .as("the longest turn since the last line, a minute later")
        .singleElement()
        .asString()
        .startsWith("the event loop was busy for 66 ms, which delays requests and heartbeats");
    assertThat(clock.status().slowTurns()).isEqualTo(5);
    assertThat(warningsOfATurn(200_000, 1)).isEmpty();
  }

  private List<String> warningsOfATurn(long beginMillis, long millis) {
    clock.begin(beginMillis * MILLI);
    return warningsDuring(() -> clock.end((beginMillis + millis) * MILLI));
  }

  @Test
  void aNodeNamesEachMissingMemberWithItsConnection() {
    FixedCluster cluster = new FixedCluster(3, 91);
    cluster.node(1).start();
    cluster.node(2).start();

    assertThat(linesDuring(Level.INFO, () -> cluster.pass(6_000)))
        .anyMatch(line -> line.startsWith("waiting for member 3 (connection: refused): a new"));
  }

  @Test
  void aLastingOutageIsAWarningOnceAMinute() {
    FixedCluster cluster = new FixedCluster(3, 91);
    cluster.form();
    cluster.node(2).stop();
    cluster.node(3).stop();

    assertThat(warningsDuring(() -> cluster.pass(120_000)))
        .filteredOn(line -> line.startsWith("waiting for"))
        .hasSize(2);
  }

  @Test
  void membersThatAreConnectedAreNotReportedAsMissing() {
    assertThat(NoticeText.waiting(List.of(new NodeId(2), new NodeId(3)), id -> "connected", true))
        .isEqualTo("waiting for an election: connected to 2, 3, but no leader is elected yet");
  }
}
