package raftkv.node.leases;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import raftkv.node.turn.DeadlineQueue.Deadline;
import raftkv.node.turn.NodeContext;
import raftkv.ports.LeaseBook;
import raftkv.ports.LeaseBook.Lease;
import raftkv.ports.StateMachine;
import raftkv.raft.RaftConfig;

/**
 * Times all leases during one term of this leader, and proposes their expiry. It gives each lease a
 * margin beyond what its holder is told: too long is allowed, too short is not (safety rule 10.3,
 * ADR 113). Time in which no renewal can succeed does not count: pauses of this process and of
 * apply, and the time without a majority.
 *
 * <p>Each turn and each log entry handles at most one batch of leases. Owned by the loop.
 */
final class LeaseClock {
  private static final long MILLISECOND = 1_000_000;

  /** Covers the way of a response to the holder, and the drift of clocks. */
  private static final long MARGIN_MILLIS = 300;

  /**
   * The longest time from the arrival of a renewal to its response. The next leader adds it to the
   * leases that it inherits, so changing it needs a new format level.
   */
  private static final long MAX_DELAY_MILLIS = 1_000;

  static final long MAX_DELAY_NANOS = MAX_DELAY_MILLIS * MILLISECOND;

  /** One entry expires leases with at most this many keys, or a single larger lease. */
  private static final int MAX_EXPIRED_KEYS = 2_000;

  /** A batch has one lease per this many bytes of an AppendEntries: 1,024 by default. */
  private static final int APPEND_BYTES_PER_LEASE = 256;

  private static final int MIN_BATCH_SIZE = 2;

  /** The delay after Raft has refused a proposal. */
  private static final long RETRY_MILLIS = 20;

  /** A distant deadline would push all others off the fast path of the deadline queue. */
  private static final long MAX_SLEEP_MILLIS = 1_000;

  private final NodeContext context;
  private final LeaseBook book;
  private final Runnable onUnblocked;
  private final long term;

  /** Leases that were granted up to this index are inherited from earlier leaders. */
  private final long inheritedIndex;

  private final int batchSize;
  private final ProposalSlot expiry;
  private final SilentLeases silent;

  private final Map<Long, Countdown> byId = new TreeMap<>();
  private final NavigableSet<Countdown> byExpiry =
      new TreeSet<>(
          Comparator.<Countdown>comparingLong(each -> each.endMillis)
              .thenComparingLong(each -> each.id));

  /** Whether leases of earlier terms, from {@link #adoptFromId} on, may still lack a countdown. */
  private boolean adopting = true;

  private long adoptFromId = Long.MIN_VALUE;
  private long retryMillis = Long.MIN_VALUE;
  private @Nullable Deadline timer;
  private long timerMillis;

  /** The time on this clock, while it is stopped because the leader has no majority. */
  private OptionalLong stoppedAtNanos = OptionalLong.empty();

  /** How far this clock is behind the node's, because of earlier stops. */
  private long behindNanos;

  /**
   * Starts the clock. The leader must have applied an entry of its own term.
   *
   * @param onUnblocked called when {@link #renew} may succeed for a lease for which it has failed
   */
  LeaseClock(NodeContext context, StateMachine machine, Runnable onUnblocked) {
    this.context = context;
    this.book = machine.leaseBook();
    this.inheritedIndex = machine.appliedIndex();
    this.onUnblocked = onUnblocked;
    this.term = context.raft.term();
    RaftConfig.Flow flow = context.config.raft().flow();
    int appendBytes = Math.min(flow.maxAppendBytes(), flow.maxCommandBytes());
    this.batchSize = Math.max(MIN_BATCH_SIZE, appendBytes / APPEND_BYTES_PER_LEASE);
    this.expiry = new ProposalSlot(context);
    this.silent = new SilentLeases(book, new ProposalSlot(context), batchSize, nowMillis());
  }

  /** Whether this node still leads in the clock's term. */
  boolean isRunning() {
    return context.raft.isLeader() && context.raft.term() == term;
  }

  /** Returns the countdown of a lease, starting it if necessary. A late start only adds time. */
  Countdown track(Lease lease) {
    Countdown countdown = byId.get(lease.id());
    if (countdown == null) {
      long margin = MARGIN_MILLIS + (lease.grantIndex() <= inheritedIndex ? MAX_DELAY_MILLIS : 0);
      countdown = new Countdown(lease, nowMillis(), margin);
      byId.put(lease.id(), countdown);
      byExpiry.add(countdown);
      silent.add(countdown, nowMillis());
    }
    return countdown;
  }

  void forget(long id) {
    Countdown countdown = byId.remove(id);
    if (countdown != null) {
      byExpiry.remove(countdown);
      silent.remove(countdown);
      if (countdown.blocksRenewal()) {
        onUnblocked.run();
      }
    }
  }

  /** Restarts the TTL of a lease. Returns false if that must not be acknowledged yet. */
  boolean renew(Lease lease) {
    Countdown countdown = track(lease);
    if (!countdown.expiring) {
      byExpiry.remove(countdown);
      countdown.renew(nowMillis(), MARGIN_MILLIS);
      byExpiry.add(countdown);
      silent.renewed(countdown);
    }
    return !countdown.blocksRenewal();
  }

  /** Whether a renewal of the lease has to wait for an entry. */
  boolean blocksRenewal(long id) {
    Countdown countdown = byId.get(id);
    return countdown != null && countdown.blocksRenewal();
  }

  /** The time that a lease has left, as its holder may count it. */
  long leftMillis(Lease lease) {
    return track(lease).leftMillis(nowMillis());
  }

  void onApplied(long index) {
    expiry.release(index);
    if (silent.onApplied(index)) {
      onUnblocked.run();
    }
  }

  /** Does one turn's share of the work, and schedules the next turn that is needed. */
  void check() {
    if (context.raft.areRoundsDelayed()) {
      stoppedAtNanos = OptionalLong.of(nowNanos());
      return;
    }
    behindNanos = context.state.leaseNanos() - nowNanos();
    stoppedAtNanos = OptionalLong.empty();
    if (adopting) {
      adoptBatch();
    }
    if (byId.isEmpty()) {
      return;
    }
    long now = nowMillis();
    if (now >= retryMillis && context.state.mayGiveResults()) {
      boolean accepted = proposeExpiry(now) && silent.propose(now);
      retryMillis = accepted ? now : now + RETRY_MILLIS;
    }
    long due = Math.min(byExpiry.first().endMillis, silent.dueMillis());
    boolean waiting = due <= now || retryMillis > now;
    wakeAfter(adopting ? 1 : waiting ? RETRY_MILLIS : Math.min(due - now, MAX_SLEEP_MILLIS));
  }

  private void adoptBatch() {
    List<Lease> page = book.page(adoptFromId, batchSize + 1);
    page.forEach(this::track);
    adopting = page.size() > batchSize;
    if (adopting) {
      adoptFromId = page.get(batchSize).id();
    }
  }

  /** Proposes to expire the leases that are due, if any. Returns false if Raft refused that. */
  private boolean proposeExpiry(long now) {
    if (!expiry.isFree() || byExpiry.first().endMillis > now) {
      return true;
    }
    List<Countdown> batch = new ArrayList<>();
    long keys = 0;
    for (Countdown next : byExpiry) {
      keys += book.keyCount(next.id);
      boolean full = batch.size() == batchSize || (keys > MAX_EXPIRED_KEYS && !batch.isEmpty());
      if (full || next.endMillis > now) {
        break;
      }
      batch.add(next);
    }
    if (!expiry.propose(book.endCommand(batch.stream().map(each -> each.withLeft(0)).toList()))) {
      return false;
    }
    batch.forEach(each -> each.expiring = true);
    return true;
  }

  /** The timer only causes a turn. It is never postponed, because an early turn does no harm. */
  private void wakeAfter(long millis) {
    if (timer != null) {
      if (timerMillis <= nowMillis() + millis) {
        return;
      }
      context.deadlines.cancel(timer);
    }
    timerMillis = nowMillis() + millis;
    timer = context.deadlines.at(context.now() + millis * MILLISECOND, () -> timer = null);
  }

  private long nowMillis() {
    return Math.floorDiv(nowNanos(), MILLISECOND);
  }

  private long nowNanos() {
    return stoppedAtNanos.orElse(context.state.leaseNanos() - behindNanos);
  }
}
