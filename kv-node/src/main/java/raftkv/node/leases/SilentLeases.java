package raftkv.node.leases;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import raftkv.ports.LeaseBook;
import raftkv.ports.LeaseBook.Lease;

/**
 * Records in the log what silent leases have left, so that a dead holder loses its lease however
 * often leaders change (safety rule 10.4, ADR 51). Valid for one term.
 *
 * <pre>
 *   candidate --silent for an interval--> recorded --keep-alive--> to clear
 *       |                                                             | entry applied
 *       +--keep-alive--> renewed: needs no entry in this term &lt;-------+
 * </pre>
 *
 * <p>A lease is recorded once, and one small tick per interval counts all recorded leases down.
 */
final class SilentLeases {
  private static final long INTERVAL_MILLIS = 2_000;

  private final LeaseBook book;
  private final ProposalSlot slot;
  private final int batchSize;
  private final long beganMillis;

  private final NavigableSet<Countdown> candidates =
      new TreeSet<>(
          Comparator.<Countdown>comparingLong(each -> each.recordAtMillis)
              .thenComparingLong(each -> each.id));

  /** Recorded leases that were renewed. They stay here until their entry is applied. */
  private final Set<Countdown> toClear = new LinkedHashSet<>();

  /** The leases that the entry in flight clears. */
  private List<Countdown> clearing = List.of();

  private long lastTickMillis;
  private long dueMillis;

  SilentLeases(LeaseBook book, ProposalSlot slot, int batchSize, long nowMillis) {
    this.book = book;
    this.slot = slot;
    this.batchSize = batchSize;
    this.beganMillis = nowMillis;
    this.lastTickMillis = nowMillis;
    this.dueMillis = nowMillis + INTERVAL_MILLIS;
  }

  /** A leader that has already outlasted a TTL is stable enough to expire the lease itself. */
  void add(Countdown lease, long nowMillis) {
    if (!lease.recorded && lease.ttlMillis > nowMillis - beganMillis) {
      lease.recordAtMillis = nowMillis + INTERVAL_MILLIS;
      candidates.add(lease);
    }
  }

  void renewed(Countdown lease) {
    candidates.remove(lease);
    if (lease.recorded) {
      toClear.add(lease);
    }
  }

  void remove(Countdown lease) {
    candidates.remove(lease);
    toClear.remove(lease);
  }

  /** When the next periodic entry is due; {@code Long.MAX_VALUE} if none is needed. */
  long dueMillis() {
    if (book.silentCount() > 0) {
      return dueMillis;
    }
    return candidates.isEmpty()
        ? Long.MAX_VALUE
        : Math.max(dueMillis, candidates.first().recordAtMillis);
  }

  /** Proposes the next entry if one is needed. Returns false if Raft refused it. */
  boolean propose(long nowMillis) {
    boolean due = nowMillis >= dueMillis();
    if (!slot.isFree() || (!due && toClear.isEmpty())) {
      return true;
    }
    // Holders are waiting for these, so they go first.
    clearing = toClear.stream().limit(batchSize).toList();
    List<Countdown> silent =
        candidates.stream()
            .limit(due ? batchSize - clearing.size() : 0)
            .takeWhile(lease -> lease.recordAtMillis <= nowMillis)
            .toList();
    List<Lease> times = new ArrayList<>();
    clearing.forEach(lease -> times.add(lease.withLeft(lease.ttlMillis)));
    silent.forEach(lease -> times.add(lease.withLeft(lease.leftMillis(nowMillis))));
    if (!slot.propose(book.timesCommand(nowMillis - lastTickMillis, times))) {
      return false;
    }
    lastTickMillis = nowMillis;
    for (Countdown lease : silent) {
      candidates.remove(lease);
      lease.recorded = true;
    }
    boolean backlog = times.size() == batchSize;
    if (due && !backlog) {
      dueMillis = nowMillis + INTERVAL_MILLIS;
    }
    return true;
  }

  /** Returns whether the entry cleared any record. */
  boolean onApplied(long index) {
    if (!slot.release(index)) {
      return false;
    }
    for (Countdown lease : clearing) {
      lease.recorded = false;
      toClear.remove(lease);
    }
    return !clearing.isEmpty();
  }
}
