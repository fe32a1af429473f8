package raftkv.simulation.check;

import java.util.Arrays;
import raftkv.raft.Envelope;
import raftkv.raft.NodeId;
import raftkv.raft.RaftMessage;
import raftkv.simulation.findings.Violations;

/**
 * Checks that a leader steps down when no majority answers it (thesis §6.2). It waits for 2 s if
 * its links are up (ADR 112). A leader that paused in the middle of a turn may still send a few
 * messages, but not for several turns. A leader that runs late, or whose followers do, may wait
 * longer (ADR 43).
 */
final class LeaderContactChecker {
  private static final String CHECKER = "liveness";
  private static final long SILENCE_NANOS = 2_700_000_000L;
  private static final long LONGER_NANOS = 300_000_000L;
  private static final int TIMES = 12;
  private static final long LATENESS_FACTOR = 8;
  private static final long LATENESS_NANOS = 3_000_000_000L;

  private final Violations violations;
  private final NodeLogs logs;
  private final long[] terms;
  private final long[][] contacts;

  /** By node: how late its loop runs, as it told the others last. */
  private final long[] lateness;

  /** By node: since when, and how often, it has sent appends without contact to a majority. */
  private final long[] sinceNanos;

  private final int[] times;

  /** By leader and peer: whether a reply was delivered after the leader's last append. */
  private final boolean[][] isUnread;

  LeaderContactChecker(Violations violations, NodeLogs logs) {
    this.violations = violations;
    this.logs = logs;
    int nodes = logs.nodeCount() + 1;
    this.terms = new long[nodes];
    this.contacts = new long[nodes][nodes];
    this.lateness = new long[nodes];
    this.sinceNanos = new long[nodes];
    this.times = new int[nodes];
    this.isUnread = new boolean[nodes][nodes];
  }

  void delivered(Envelope envelope, long nowNanos) {
    int to = envelope.to().value();
    if (envelope.message() instanceof RaftMessage.AppendEntriesReply reply
        && terms[to] == envelope.term()) {
      contacts[to][envelope.from().value()] = nowNanos;
      isUnread[to][envelope.from().value()] = true;
      lateness[envelope.from().value()] = reply.latenessNanos();
    }
  }

  void sent(Envelope envelope, long nowNanos) {
    if (!(envelope.message() instanceof RaftMessage.AppendEntries append)) {
      return;
    }
    int leader = envelope.from().value();
    lateness[leader] = append.latenessNanos();
    if (terms[leader] != envelope.term()) {
      terms[leader] = envelope.term();
      Arrays.fill(contacts[leader], nowNanos);
      times[leader] = 0;
    }
    dateUnreadAnswers(leader, nowNanos);
    if (hasMajoritySince(envelope.from(), nowNanos - SILENCE_NANOS - extraNanos())) {
      times[leader] = 0;
      return;
    }
    sinceNanos[leader] = times[leader] == 0 ? nowNanos : sinceNanos[leader];
    times[leader]++;
    if (times[leader] > TIMES && nowNanos - sinceNanos[leader] > LONGER_NANOS) {
      throw violations.violated(
          CHECKER, envelope + ": no majority has answered for too long, and it leads on");
    }
  }

  /**
   * A leader that was paused reads only now what has been delivered since its last append. The
   * order of the calls decides, because a turn that pauses dates its appends after the pause.
   */
  private void dateUnreadAnswers(int leader, long nowNanos) {
    long[] heard = contacts[leader];
    for (int peer = 0; peer < heard.length; peer++) {
      if (isUnread[leader][peer]) {
        heard[peer] = nowNanos;
        isUnread[leader][peer] = false;
      }
    }
  }

  /** How much longer a leader may wait because a loop runs late. */
  private long extraNanos() {
    long latest = Arrays.stream(lateness).max().orElse(0);
    return Math.min(LATENESS_FACTOR * latest, LATENESS_NANOS);
  }

  private boolean hasMajoritySince(NodeId leader, long nanos) {
    long[] heard = contacts[leader.value()];
    ObservedConfiguration own = logs.of(leader).configurations.latest();
    return own.hasMajority(voter -> voter.equals(leader) || heard[voter.value()] > nanos);
  }
}
