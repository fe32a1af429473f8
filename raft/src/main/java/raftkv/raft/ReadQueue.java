package raftkv.raft;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * A leader's rounds of appends, and the reads that wait until a round confirms their read index
 * (Raft §8, thesis §6.4, safety rule 2.1).
 *
 * <p>A read joins the next round. The round's read index is fixed when the round is built. The
 * round is confirmed when a majority has echoed it or a later one, and no {@linkplain Offers offer}
 * holds it up. So an echo of a message that was sent before the read arrived can never confirm the
 * read.
 */
final class ReadQueue {
  /** A read and the node that asked for it: a follower, or this node itself for its own clients. */
  record Read(NodeId asker, long id) {}

  record Round(long number, long readIndex, List<Read> reads) {}

  private static final int REMEMBERED_ROUNDS = 4_096;

  private List<Read> next = new ArrayList<>();
  private final ArrayDeque<Round> waiting = new ArrayDeque<>();

  /** When each recent round was sent, at its number modulo the size. */
  private final long[] sentNanos = new long[REMEMBERED_ROUNDS];

  private long lastRound;

  /** Adds a read to the next round. */
  void add(Read read) {
    next.add(read);
  }

  /**
   * Whether a follower's question may be added. Rounds pile up while they wait for an offer, which
   * has no time limit. A follower repeats a question that is ignored.
   */
  boolean hasRoom() {
    return waiting.size() < REMEMBERED_ROUNDS;
  }

  boolean wantsRound() {
    return !next.isEmpty();
  }

  /** The number of the round that {@link #roundSent} counts next. */
  long upcomingRound() {
    return lastRound + 1;
  }

  /** Counts a round that is sent now, and returns its number. */
  long roundSent(long nowNanos) {
    lastRound++;
    sentNanos[(int) (lastRound % REMEMBERED_ROUNDS)] = nowNanos;
    return lastRound;
  }

  /**
   * When that round was sent, or {@link Progress#NEVER} if it is none of the last {@value
   * #REMEMBERED_ROUNDS}. An echo proves contact at this time, not when it arrives: it may have
   * waited in the inbox while this process was paused (safety rule 2.1).
   */
  long sentNanos(long round) {
    boolean remembered = round > 0 && round <= lastRound && lastRound - round < REMEMBERED_ROUNDS;
    return remembered ? sentNanos[(int) (round % REMEMBERED_ROUNDS)] : Progress.NEVER;
  }

  /** Puts all reads that wait for a round into the round of that number, which is being sent. */
  void roundBuilt(long number, long readIndex) {
    if (!next.isEmpty()) {
      waiting.add(new Round(number, readIndex, next));
      next = new ArrayList<>();
    }
  }

  /** Removes and returns the rounds up to the newest confirmed one. */
  @SuppressWarnings("MixedMutabilityReturnType") // callers only read it
  List<Round> takeConfirmed(long confirmedRound) {
    if (waiting.isEmpty() || waiting.getFirst().number() > confirmedRound) {
      return List.of();
    }
    List<Round> confirmed = new ArrayList<>();
    while (!waiting.isEmpty() && waiting.getFirst().number() <= confirmedRound) {
      confirmed.add(waiting.removeFirst());
    }
    return confirmed;
  }

  /** Removes and returns all reads, when leadership ends. */
  List<Read> takeAll() {
    List<Read> all = new ArrayList<>();
    for (Round round : waiting) {
      all.addAll(round.reads());
    }
    all.addAll(next);
    waiting.clear();
    next = new ArrayList<>();
    return all;
  }
}
