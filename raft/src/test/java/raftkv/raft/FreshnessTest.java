package raftkv.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** What a leader's commit index proves about the freshness of a follower's state. */
class FreshnessTest {
  private final RaftLog log = logOfTerms1And2();
  private final Freshness ofTerm2 = new Freshness(log, 2);

  /** A log with two entries of term 1 and one of term 2, all committed and handed out. */
  private static RaftLog logOfTerms1And2() {
    List<LogEntry> entries =
        List.of(
            TestFormat.command(1, 1, "a"),
            TestFormat.command(2, 1, "b"),
            TestFormat.command(3, 2, "c"));
    RaftLog log = new RaftLog(new StoredLog.InMemory(LogPosition.ZERO, entries), 3, 0);
    log.takeCommitted(10, 1_000);
    return log;
  }

  @Test
  void leaderThatHasCommittedNothingOfItsTermVouchesForNothing() {
    log.applied(2);

    ofTerm2.onHeartbeat(2, 500, 0);

    // Another leader may have committed entry 3 long before.
    assertThat(ofTerm2.asOfNanos()).isEqualTo(-1);
  }

  @Test
  void leaderVouchesWithItsOwnCommittedEntryOnceThatIsApplied() {
    log.applied(2);
    ofTerm2.onHeartbeat(3, 500, 0);

    log.applied(3);
    ofTerm2.onApplied();

    assertThat(ofTerm2.asOfNanos()).isEqualTo(500);
  }

  @Test
  void oldestHeartbeatThatWaitsIsNotStarvedByNewerOnes() {
    log.applied(2);
    ofTerm2.onHeartbeat(3, 500, 0);
    ofTerm2.onHeartbeat(3, 600, 0);

    log.applied(3);
    ofTerm2.onApplied();
    ofTerm2.onHeartbeat(3, 700, 0);

    assertThat(ofTerm2.asOfNanos()).isEqualTo(700);
  }
}
