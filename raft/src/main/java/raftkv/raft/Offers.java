package raftkv.raft;

import java.util.ArrayDeque;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A leader's open offers: what its followers may have committed without its knowledge (ADR 131).
 *
 * <p>With three voters, the leader and one follower, its <i>partner</i>, are a majority. So the
 * leader tells the partner how far its own log is durable, and the partner commits these entries as
 * soon as they are durable on its disk too. That is half a round trip before the leader knows:
 *
 * <pre>
 *   leader     append 7 --+   fsync   offer 7 --+                          +--> commits 7
 *                         v                     v                          |
 *   partner               fsync ................commits 7, answers, acks --+
 * </pre>
 *
 * <p>In between, the leader's commit index is too low for a read. The partner's next ack covers all
 * that it has committed, and raises the commit index. So a round is confirmed only once every
 * holder of an earlier offer has echoed it, or the offer is committed (safety rule 2.8).
 *
 * <p>Only a commit closes an offer. Its holder may have used it, even if it has since been silent,
 * wiped or removed. Each holder has at most one offer for each uncommitted entry.
 */
final class Offers {
  /** Stands for any round or time, because no offer is open. */
  private static final long ALL = Long.MAX_VALUE;

  private record Offer(long index, long round, long sentNanos) {}

  private static final class Holder {
    /** Oldest first, and never empty. */
    final ArrayDeque<Offer> open = new ArrayDeque<>();

    /** The newest round that it has echoed as a partner, and when that was sent. */
    long echoedRound;

    long contactNanos = Progress.NEVER;
  }

  private final SortedMap<NodeId, Holder> holders = new TreeMap<>();
  private long highestIndex;

  /** Records an offer above the commit index, which leaves now in that round. */
  void made(NodeId to, long index, long round, long nowNanos) {
    ArrayDeque<Offer> open = holders.computeIfAbsent(to, any -> new Holder()).open;
    if (open.isEmpty() || open.getLast().index() < index) {
      open.add(new Offer(index, round, nowNanos));
    }
    highestIndex = Math.max(highestIndex, index);
  }

  /** Records a partner's echo. The commit index must already reflect the ack that came with it. */
  void echoed(NodeId from, long round, long roundSentNanos) {
    Holder holder = holders.get(from);
    if (holder != null) {
      holder.echoedRound = Math.max(holder.echoedRound, round);
      holder.contactNanos = Math.max(holder.contactNanos, roundSentNanos);
    }
  }

  /** Closes the offers up to the commit index. */
  void close(long commitIndex) {
    for (Holder holder : holders.values()) {
      while (!holder.open.isEmpty() && holder.open.getFirst().index() <= commitIndex) {
        holder.open.removeFirst();
      }
    }
    holders.values().removeIf(holder -> holder.open.isEmpty());
  }

  /** No follower has committed more than this by itself. */
  long highestIndex() {
    return highestIndex;
  }

  /** The commit index covers all that followers had committed when this round was sent. */
  long coveredRound() {
    long round = ALL;
    for (Holder holder : holders.values()) {
      round = Math.min(round, Math.max(holder.open.getFirst().round(), holder.echoedRound));
    }
    return round;
  }

  /** The commit index covers all that followers had committed at this time. */
  long coveredNanos() {
    long nanos = ALL;
    for (Holder holder : holders.values()) {
      nanos = Math.min(nanos, Math.max(holder.open.getFirst().sentNanos(), holder.contactNanos));
    }
    return nanos;
  }
}
