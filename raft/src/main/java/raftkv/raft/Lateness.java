package raftkv.raft;

/**
 * How late this node's loop runs, and how much longer than configured this node waits for another
 * one because either of them runs late (ADR 43).
 *
 * <p>A node measures the lateness of its own loop. Silence of others is not used: a leader that
 * dies slowly would then teach its followers to wait for it.
 *
 * <p>A node that is warming up expects stalls that it has not measured yet. Its <em>patience</em>
 * is the least extra time that it adds meanwhile (ADR 79).
 */
final class Lateness {
  /**
   * Measured: with this factor a timeout outlasts the silences of live nodes on a machine with
   * twenty runnable threads a core.
   */
  private static final long MULTIPLE = 8;

  private final RaftConfig.Elections elections;
  private long ownNanos;
  private long patienceNanos;

  Lateness(RaftConfig.Elections elections) {
    this.elections = elections;
  }

  /** Sets how late this node's loop runs. */
  void runsLate(long nanos) {
    Check.that(nanos >= 0, "lateness is not negative", nanos, 0);
    ownNanos = nanos;
  }

  /** How late this node's loop runs, as it tells other nodes. */
  long ownNanos() {
    return ownNanos;
  }

  /** Sets the patience. Configured timeouts leave no room for any. */
  void setPatience(long nanos) {
    Check.that(nanos >= 0, "patience is not negative", nanos, 0);
    patienceNanos = Math.min(nanos, maxExtraNanos());
  }

  long patienceNanos() {
    return patienceNanos;
  }

  /** The lateness that a leader reports, so that followers of any release share its patience. */
  long reportedByLeaderNanos() {
    return patienceNanos == 0
        ? ownNanos
        : Math.max(ownNanos, elections.heartbeatNanos() + patienceNanos / MULTIPLE);
  }

  /** Like {@link #extraNanos}, but at least the patience. */
  long patientExtraNanos(long awaitedLatenessNanos) {
    return Math.max(patienceNanos, extraNanos(awaitedLatenessNanos));
  }

  private long maxExtraNanos() {
    return elections.learnedMaxNanos() - elections.timeoutMaxNanos();
  }

  /**
   * The time to add to a timeout while this node waits for one whose loop runs that late. It is the
   * same for the shortest and the longest timeout, so that random timeouts stay apart.
   *
   * <p>Lateness up to a heartbeat interval adds nothing. It costs one heartbeat, which the
   * configured timeouts tolerate.
   */
  long extraNanos(long awaitedLatenessNanos) {
    long most = maxExtraNanos();
    long lateness = Math.max(ownNanos, awaitedLatenessNanos);
    long excess = Math.max(0, lateness - elections.heartbeatNanos());
    return excess < most / MULTIPLE ? MULTIPLE * excess : most;
  }
}
