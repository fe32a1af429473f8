package raftkv.raft;

import java.util.random.RandomGenerator;

/**
 * A random election timeout (Raft §5.2), drawn anew at each restart.
 *
 * <p>Failed elections back off. From the third vote since this node last knew a leader, a random
 * time is added, which doubles with each vote. Candidates that are far apart need that much to stop
 * splitting the votes.
 *
 * <p>If the timer is checked long after its deadline, the process itself was paused, and messages
 * may still wait in socket buffers. Then the timer gives them a short grace before it expires.
 */
final class ElectionTimer {
  private static final long LATE_NANOS = 50_000_000;
  private static final long GRACE_NANOS = 20_000_000;
  private static final long SOON_NANOS = 4_000_000;
  private static final long PLACE_DELAY_NANOS = 12_000_000;
  private static final long PLACE_JITTER_NANOS = 4_000_000;
  private static final int VOTES_WITHOUT_BACKOFF = 2;
  private static final long FIRST_BACKOFF_NANOS = 500_000_000;
  private static final long MAX_BACKOFF_NANOS = 2_000_000_000;

  private final RaftConfig config;
  private final RandomGenerator random;
  private final Lateness lateness;
  private long timeoutNanos;
  private long deadlineNanos;
  private long notBeforeNanos;
  private boolean graceGiven;
  private boolean leaderWasKnown;

  /** The votes that this node has cast since it last knew a leader. */
  private int votes;

  /** The most time that is added to a timeout because elections have failed. */
  private long backoffNanos;

  /** Until this time, a broken link does not shorten the timeout. */
  private long linkLossPauseEndNanos = Long.MIN_VALUE;

  ElectionTimer(RaftConfig config, RandomGenerator random, Lateness lateness, long nowNanos) {
    this.config = config;
    this.random = random;
    this.lateness = lateness;
    restart(nowNanos);
  }

  long timeoutNanos() {
    return timeoutNanos;
  }

  long deadlineNanos() {
    return deadlineNanos;
  }

  /** Draws a new timeout that begins now. */
  void restart(long nowNanos) {
    draw(nowNanos, lateness.extraNanos(0));
  }

  /**
   * Draws a new timeout for a vote that this node has cast. Only the first election after its start
   * gets the node's patience: a later one replaces a leader, and clients are waiting.
   */
  void restartForVote(long nowNanos) {
    draw(nowNanos, leaderWasKnown ? lateness.extraNanos(0) : lateness.patientExtraNanos(0));
  }

  /** Records that this node leads or follows a leader. */
  void onLeader() {
    leaderWasKnown = true;
    votes = 0;
    backoffNanos = 0;
  }

  /** Records that this node votes, for itself or another. The paper has no backoff. */
  void onVote() {
    if (++votes > VOTES_WITHOUT_BACKOFF && config.elections().preVote()) {
      backoffNanos = Math.clamp(2 * backoffNanos, FIRST_BACKOFF_NANOS, MAX_BACKOFF_NANOS);
    }
  }

  /** Draws a new timeout for the leader's next message, longer if either node is slow. */
  void restart(long nowNanos, long leaderLatenessNanos) {
    draw(nowNanos, lateness.patientExtraNanos(leaderLatenessNanos));
  }

  private void draw(long nowNanos, long extraNanos) {
    long drawn =
        Xoshiro256.between(
            random,
            config.elections().timeoutMinNanos(),
            config.elections().timeoutMaxNanos() + backoffNanos);
    timeoutNanos = drawn + extraNanos;
    repeat(nowNanos);
  }

  /** Lets the same timeout begin again now. */
  void repeat(long nowNanos) {
    deadlineNanos = nowNanos + timeoutNanos;
    notBeforeNanos = nowNanos;
    graceGiven = false;
  }

  /** Lets the timer expire at that time, if it would expire later and is not postponed. */
  void hurry(long atNanos) {
    deadlineNanos = Math.min(deadlineNanos, Math.max(atNanos, notBeforeNanos));
  }

  /**
   * Lets the timer expire within a few milliseconds, at random: others may hurry for the same
   * reason.
   */
  void hurrySoon(long nowNanos) {
    hurry(nowNanos + Xoshiro256.between(random, 0, SOON_NANOS));
  }

  /**
   * Lets the timer expire soon because the link to the leader broke (ADR 36 and 40), unless that
   * was the reason for a pre-vote less than an election timeout ago.
   *
   * <p>The delay grows with this node's place behind the leader in the ring of voters. Without it,
   * the two survivors of three nodes would usually tie. Clients look for a new leader in the same
   * order.
   *
   * @param places how many voters come between the leader and this node
   */
  void hurryAfterLinkLoss(int places, long nowNanos) {
    if (nowNanos >= linkLossPauseEndNanos) {
      long jitter = Xoshiro256.between(random, 0, PLACE_JITTER_NANOS);
      hurry(nowNanos + places * PLACE_DELAY_NANOS + jitter);
    } else if (lateness.patienceNanos() > 0) {
      // Patience is for a silent leader, not for one whose link broke.
      hurry(nowNanos + config.elections().timeoutMaxNanos());
    }
  }

  /**
   * Records that a pre-vote begins because of a broken link. A link that breaks again and again
   * must not begin one each time.
   */
  void pauseLinkLoss(long nowNanos) {
    linkLossPauseEndNanos = nowNanos + config.elections().timeoutMaxNanos();
  }

  /** Keeps the timer from expiring before that time. */
  void postponeTo(long atNanos) {
    notBeforeNanos = atNanos;
    deadlineNanos = Math.max(deadlineNanos, atNanos);
  }

  /**
   * Whether the timer has expired. After a pause of the process it answers no once, to give the
   * grace.
   */
  boolean hasExpired(long nowNanos) {
    if (nowNanos < deadlineNanos) {
      return false;
    }
    if (nowNanos - deadlineNanos > LATE_NANOS && !graceGiven) {
      graceGiven = true;
      deadlineNanos = nowNanos + GRACE_NANOS;
      return false;
    }
    return true;
  }
}
