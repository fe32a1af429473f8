package raftkv.raft;

import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * What a leader knows about one follower, and how it sends entries to it.
 *
 * <pre>
 *   PROBE      one append at a time, to find where the logs agree
 *     |  ^     accepted: REPLICATE            refused: further back
 *     v  |
 *   REPLICATE  optimistic, up to a window of appends in flight; refused or link lost: PROBE
 *     ...
 *   SNAPSHOT   needs entries that only a snapshot covers; delivered, or not needed any more: PROBE;
 *              failed: sent again after a pause
 * </pre>
 */
final class Progress {
  enum State {
    PROBE,
    REPLICATE,
    SNAPSHOT
  }

  private record Flight(long lastIndex, int bytes) {}

  static final long NEVER = Long.MIN_VALUE;
  private static final Flight NO_FLIGHT = new Flight(0, 0);

  /**
   * The window of a peer with a full disk. It requests a snapshot only after the appends have
   * stopped (ADR 74).
   */
  private static final int NARROW_WINDOW_MESSAGES = 64;

  /**
   * A longer round trip is a queue. It has to drain, or no renewal is confirmed (ADR 113). Two
   * appends stay in flight: with one, the peer would lose its share of the link and fall behind.
   */
  private static final long CONGESTED_NANOS = 600_000_000L;

  final NodeId peer;
  final LogCursor cursor = new LogCursor();
  final CatchUp catchUp = new CatchUp();
  private State state = State.PROBE;
  private long nextIndex;

  /** Highest index known to be equal and durable there. Falls only when the peer loses data. */
  private long matchIndex;

  /** The first round that was sent after {@link #matchIndex} was recorded. */
  private long matchRound;

  /** Whether this incarnation has lost entries and must not count again (safety rule 5.11). */
  private boolean isDistrusted;

  private final ArrayDeque<Flight> window = new ArrayDeque<>();
  private int windowBytes;

  /** In PROBE: the round of the first unanswered append, or 0. */
  private long probeRound;

  /** In PROBE: whether an unanswered append may be sent once more. */
  private boolean probeRepeats;

  /** In PROBE: the last entry of the newest such append, and the size of its entries. */
  private Flight probe = NO_FLIGHT;

  /** In SNAPSHOT: the last index of the snapshot that is being sent, or 0. */
  private long snapshotIndex;

  /** No snapshot is sent before this time, because the last transfer failed. */
  private long snapshotPauseEndNanos = NEVER;

  /** The commit index in the last append. */
  private long toldCommitIndex;

  /** The highest offer in any append. */
  private long toldOffer;

  private long echoedRound;
  private long contactNanos = NEVER;
  private @Nullable VoterIdentity identity;
  private Abilities abilities = Abilities.ALL;
  private long latenessNanos;

  /** Whether the link broke after the last answer. */
  boolean isLinkLost;

  /** The newest level that the peer's program knows, as it last said in this term; 0 before. */
  private int newestLevel;

  /** Since when the peer has said so. */
  private long levelSinceNanos;

  /** When the peer's last response arrived; before the first, when the leader began to send. */
  private long heardNanos;

  private boolean isVoter;

  /** The index of the entry that removes the peer, or 0 while it is a member. */
  private long removalIndex;

  private long departureDeadlineNanos;

  Progress(NodeId peer, long nextIndex) {
    this.peer = peer;
    this.nextIndex = nextIndex;
  }

  /** Whether the latest membership has the peer as a voter, wiped or not. */
  boolean isVoter() {
    return isVoter;
  }

  boolean isDistrusted() {
    return isDistrusted;
  }

  boolean isDeparting() {
    return removalIndex > 0;
  }

  /** Records that the latest membership lists the peer. */
  void listed(boolean asVoter) {
    isVoter = asVoter;
    removalIndex = 0;
  }

  /** Records that the entry at that index removes the peer, and how long to keep telling it. */
  void departs(long index, long deadlineNanos) {
    isVoter = false;
    removalIndex = index;
    departureDeadlineNanos = deadlineNanos;
    catchUp.reset();
  }

  /** Whether the peer has acknowledged its removal, or had its time to (safety rule 13.10). */
  boolean hasDeparted(long nowNanos) {
    return isDeparting() && (matchIndex >= removalIndex || nowNanos >= departureDeadlineNanos);
  }

  /** Restarts the measurement of the peer's silence. */
  void silentSince(long nowNanos) {
    heardNanos = nowNanos;
  }

  long heardNanos() {
    return heardNanos;
  }

  /** How long the peer's last answer took, or 0 if that is unknown. */
  long roundTripNanos() {
    return contactNanos == NEVER ? 0 : heardNanos - contactNanos;
  }

  long silenceNanos(long nowNanos) {
    return nowNanos - heardNanos;
  }

  State state() {
    return state;
  }

  long nextIndex() {
    return nextIndex;
  }

  long matchIndex() {
    return matchIndex;
  }

  long echoedRound() {
    return echoedRound;
  }

  /** When the newest round that the peer echoed was sent, or {@link #NEVER}. */
  long contactNanos() {
    return contactNanos;
  }

  @Nullable VoterIdentity identity() {
    return identity;
  }

  Abilities abilities() {
    return abilities;
  }

  /** How late the peer's loop runs, as it last reported. */
  long latenessNanos() {
    return latenessNanos;
  }

  void runsLate(long nanos) {
    latenessNanos = nanos;
  }

  int newestLevel() {
    return newestLevel;
  }

  /** For how long the peer has known its newest level (see {@link MemberLevel}). */
  long levelHeldNanos(long nowNanos) {
    return nowNanos - levelSinceNanos;
  }

  /** Records the newest level that the peer's program knows. */
  void knowsLevel(int level, long nowNanos) {
    if (level != newestLevel) {
      newestLevel = level;
      levelSinceNanos = nowNanos;
    }
  }

  /**
   * Whether the peer reports that it may lead, and can have the whole log soon. A snapshot takes
   * longer than a leadership transfer may.
   */
  boolean mayLead() {
    return abilities.mayLead() && state != State.SNAPSHOT;
  }

  /** In PROBE: whether no append is under way that would show where the logs agree. */
  boolean hasNoProbe() {
    return state == State.PROBE && (probeRound == 0 || probeRepeats);
  }

  /**
   * Whether the peer was sent entries that it does not know to be committed, or to be offered. It
   * has committed by itself what it was offered and has acknowledged.
   */
  boolean lacksNews(long commitIndex, long offer) {
    long knownCommit = Math.max(toldCommitIndex, Math.min(toldOffer, matchIndex));
    return state == State.REPLICATE
        && (knownCommit < Math.min(commitIndex, nextIndex - 1) || toldOffer < offer);
  }

  void told(long commitIndex, long offer) {
    toldCommitIndex = commitIndex;
    toldOffer = Math.max(toldOffer, offer);
  }

  /** In PROBE: whether the next append repeats one that is unanswered. */
  boolean repeatsProbe() {
    return probeRepeats;
  }

  /** Whether entries from nextIndex on may be sent now. */
  boolean mayReplicate(RaftConfig config) {
    return switch (state) {
      case PROBE -> hasNoProbe();
      case REPLICATE -> hasRoom(config.flow());
      case SNAPSHOT -> false;
    };
  }

  private boolean hasRoom(RaftConfig.Flow flow) {
    boolean isCongested = roundTripNanos() > CONGESTED_NANOS;
    return window.size() < flow.windowMessages()
        && (abilities.mayAppend() || window.size() < NARROW_WINDOW_MESSAGES)
        && windowBytes < flow.windowBytes()
        && (!isCongested || window.size() < 2 || windowBytes < flow.maxAppendBytes());
  }

  /**
   * Records that an append with that many entries was sent in that round.
   *
   * <p>Appends that follow an unanswered probe are empty and ask the same question, so the answer
   * to the first one is enough. Waiting for the newest answer could keep the peer in PROBE for
   * ever: in a stream of reads, each read has a round of its own.
   */
  void sent(long round, int entries, int bytes) {
    if (hasNoProbe()) {
      probeRound = probeRound == 0 ? round : probeRound;
      probeRepeats = false;
      probe = new Flight(nextIndex - 1 + entries, bytes);
    } else if (state == State.REPLICATE && entries > 0) {
      inFlight(new Flight(nextIndex - 1 + entries, bytes));
    }
  }

  private void inFlight(Flight flight) {
    nextIndex = flight.lastIndex() + 1;
    window.add(flight);
    windowBytes += flight.bytes();
  }

  /** Records an answer: the peer's identity and abilities, and the round that it echoes. */
  void heard(VoterIdentity newStanding, Abilities newAbilities, long round, long roundSentNanos) {
    if (identity != null && !identity.incarnation().equals(newStanding.incarnation())) {
      forget();
      isDistrusted = false;
    }
    identity = newStanding;
    abilities = newAbilities;
    echoedRound = Math.max(echoedRound, round);
    contactNanos = Math.max(contactNanos, roundSentNanos);
  }

  /**
   * Records that the log is equal and durable there up to that index. Returns whether that is new.
   *
   * @param upcomingRound the next round that the leader sends
   */
  boolean matched(long index, long upcomingRound) {
    if (index <= matchIndex) {
      return false;
    }
    matchIndex = index;
    matchRound = upcomingRound;
    nextIndex = Math.max(nextIndex, index + 1);
    while (!window.isEmpty() && window.getFirst().lastIndex() <= index) {
      windowBytes -= window.removeFirst().bytes();
    }
    return true;
  }

  /**
   * Records that the newest append was accepted. If the answer covers the probe, the place where
   * the logs agree is found.
   */
  void accepted() {
    if (state == State.PROBE && probeRound != 0 && echoedRound >= probeRound) {
      Flight taken = probe;
      become(State.REPLICATE);
      if (taken.lastIndex() >= nextIndex) {
        inFlight(taken);
      }
    }
  }

  /**
   * Records that an append after {@code prevIndex} was refused. The logs may agree right before
   * {@code next}.
   */
  void refused(long prevIndex, long next) {
    boolean stale = prevIndex <= matchIndex || (state == State.PROBE && prevIndex != nextIndex - 1);
    if (stale || state == State.SNAPSHOT) {
      return;
    }
    become(State.PROBE);
    nextIndex = Math.max(matchIndex + 1, Math.min(next, prevIndex));
  }

  /**
   * Whether a refusal proves that the peer has lost entries that it acknowledged. A refusal from an
   * earlier round may merely have been overtaken by the acknowledgement (safety rule 5.11).
   */
  boolean provesLoss(long prevIndex, long round) {
    return prevIndex <= matchIndex && round >= matchRound;
  }

  /** Forgets what the peer acknowledged, so that its log is filled again. */
  void lostEntries(boolean distrust) {
    forgetLog();
    isDistrusted |= distrust;
  }

  /** Searches again for the place where the logs agree, because appends in flight may be lost. */
  void probeAgain() {
    if (state != State.SNAPSHOT) {
      become(State.PROBE);
      nextIndex = matchIndex == 0 ? nextIndex : matchIndex + 1;
    }
  }

  /**
   * Allows an unanswered probe to be repeated. An answer to an earlier probe still counts. If only
   * the newest one did, the search would never end where a round trip takes longer than the pause
   * between probes.
   */
  void retryProbe() {
    probeRepeats = probeRound != 0;
  }

  /**
   * Returns whether a snapshot that covers at least that index is to be sent now. If so, it counts
   * as under way.
   */
  boolean takeTransferDue(long minIndex, long nowNanos) {
    boolean due =
        state == State.SNAPSHOT && snapshotIndex == 0 && nowNanos >= snapshotPauseEndNanos;
    if (due) {
      snapshotIndex = minIndex;
    }
    return due;
  }

  /** Records that the snapshot arrived. The entries after it come next. */
  void snapshotDelivered() {
    if (state == State.SNAPSHOT && snapshotIndex > 0) {
      long next = Math.max(matchIndex, snapshotIndex) + 1;
      become(State.PROBE);
      nextIndex = next;
    }
  }

  /** Records that the snapshot did not arrive. The next one is sent after that time. */
  void snapshotFailed(long pauseEndNanos) {
    snapshotIndex = 0;
    snapshotPauseEndNanos = pauseEndNanos;
  }

  /**
   * Checks whether the peer needs a snapshot, or needs none any more, now that the leader's log
   * begins after that index.
   */
  void logBeginsAfter(long baseIndex) {
    if (state == State.SNAPSHOT && matchIndex >= baseIndex) {
      become(State.PROBE);
      nextIndex = matchIndex + 1;
    } else if (state != State.SNAPSHOT && nextIndex <= baseIndex) {
      become(State.SNAPSHOT);
    }
  }

  /** Forgets what the peer held, because it lost its data (safety rule 5.4). */
  private void forget() {
    forgetLog();
    echoedRound = 0;
    contactNanos = NEVER;
  }

  private void forgetLog() {
    become(State.PROBE);
    nextIndex = Math.max(1, nextIndex);
    matchIndex = 0;
    catchUp.reset();
  }

  private void become(State newState) {
    state = newState;
    window.clear();
    windowBytes = 0;
    probeRound = 0;
    probeRepeats = false;
    snapshotIndex = 0;
  }
}
