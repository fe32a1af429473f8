package raftkv.service;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import raftkv.ports.EventLoop;

/**
 * Bounds the memory of responses that clients have not received yet, for the calls and streams of
 * all APIs together (ADR 49). Owned by the loop.
 *
 * <pre>
 *   OutboundBudget   the node: a general pool, and a reserve for light use
 *     Share          a connection: a fraction of what is free in each pool
 *       Allowance    a call or stream: reserves before it sends, releases when the bytes have left
 * </pre>
 *
 * <p>A message that fits does not queue behind one that does not. Otherwise two large lists, one
 * unread and one waiting, would block every other client.
 */
public final class OutboundBudget {
  private static final int RESERVE_SHARES = 32;
  private static final int WAKEUPS_PER_TASK = 16;
  private static final int STALL_CHECKS_PER_TIMEOUT = 30;

  /**
   * The sizes of a budget.
   *
   * @param capacityBytes both pools together
   * @param uncountedBytes what an allowance may hold without using a pool, so that acknowledgements
   *     and keep-alives never wait. The limits on open calls bound the sum
   * @param smallBytes the largest message that prefers the reserve
   * @param windowBytes a stream pauses while it holds this much
   * @param parkedBytes the heap of requests that wait for memory or for the read worker
   * @param stallNanos how long a client may receive nothing while others wait for its memory
   */
  public record Limits(
      long capacityBytes,
      long uncountedBytes,
      long smallBytes,
      long windowBytes,
      long parkedBytes,
      long stallNanos) {
    /** The production limits for a budget of these sizes. */
    public static Limits of(long capacityBytes, long parkedBytes) {
      return new Limits(capacityBytes, 1 << 10, 64 << 10, 256 << 10, parkedBytes, 30_000_000_000L);
    }

    /** The largest response. It leaves part of the general pool to other clients. */
    public long maxResponseBytes() {
      return Math.min(capacityBytes / 4 * 3, Integer.MAX_VALUE - (1 << 10));
    }
  }

  private final EventLoop loop;
  private final Limits limits;
  private final MemoryPool generalPool;
  private final MemoryPool reservePool;
  private final MemoryPool parkedPool;

  /** The allowances that hold pooled memory, least recent progress first. */
  private final Set<Allowance> holders = new LinkedHashSet<>();

  /** The connections with waiting allowances, in round-robin order. */
  private final Set<Share> waiting = new LinkedHashSet<>();

  private boolean wakeupPending;
  private boolean stallCheckPending;

  /** Creates an empty budget. */
  public OutboundBudget(EventLoop loop, Limits limits) {
    this.loop = loop;
    this.limits = limits;
    long reserveBytes = limits.capacityBytes() / 8;
    this.generalPool = new MemoryPool(limits.capacityBytes() - reserveBytes, 3, 1);
    this.reservePool = new MemoryPool(reserveBytes, RESERVE_SHARES, 4);
    this.parkedPool = new MemoryPool(limits.parkedBytes(), 3, 3);
  }

  public Limits limits() {
    return limits;
  }

  /** The bytes that are reserved now. */
  public long usedBytes() {
    return generalPool.used() + reservePool.used();
  }

  /** Returns the share of a new connection. It needs no closing. */
  public Share connect() {
    return new Share();
  }

  /** One connection's part of the budget. */
  public final class Share {
    final MemoryPool.Account general = generalPool.new Account();
    final MemoryPool.Account reserve = reservePool.new Account();
    final MemoryPool.Account parked = parkedPool.new Account();
    private final Set<Allowance> smallWaiters = new LinkedHashSet<>();
    private final Set<Allowance> largeWaiters = new LinkedHashSet<>();

    private Share() {}

    /**
     * Opens the allowance of a call or stream.
     *
     * @param cancel ends the call and discards its unsent bytes. Runs if the client receives
     *     nothing while others wait for its memory; the allowance is closed by then
     */
    public Allowance open(Runnable cancel) {
      return new Allowance(OutboundBudget.this, this, cancel);
    }

    /**
     * Returns the account that has capacity for a message, or null. Small messages prefer the
     * reserve: in the general pool they would keep their connection from sending a large one. A
     * connection that others keep out of the general pool may use the reserve for a larger message.
     */
    MemoryPool.@Nullable Account accountFor(long bytes) {
      if (bytes <= limits.smallBytes() && reserve.fitsShare(bytes)) {
        return reserve;
      }
      if (general.fitsShare(bytes)) {
        return general;
      }
      boolean modest = general.isEmpty() && bytes <= reservePool.free() / 4;
      return modest && reserve.fitsShare(bytes) ? reserve : null;
    }

    /**
     * The same for events. One write goes to all its watchers, so those that have stopped reading
     * would drain the reserve together. Large events never use it. Small ones get half of it, and
     * then one message per connection, while that is a small part of what is left.
     */
    MemoryPool.@Nullable Account accountForEvents(long bytes) {
      boolean sparesReserve =
          reservePool.used() < reservePool.free()
              || (reserve.isEmpty() && bytes <= reservePool.free() / RESERVE_SHARES);
      if (bytes <= limits.smallBytes() && sparesReserve && reserve.fitsShare(bytes)) {
        return reserve;
      }
      return general.fitsShare(bytes) ? general : null;
    }

    void enqueue(Allowance waiter) {
      (waiter.wantedBytes() <= limits.smallBytes() ? smallWaiters : largeWaiters).add(waiter);
      waiting.add(this);
      wakeSoon();
      scheduleStallCheck();
    }

    void dequeue(Allowance waiter) {
      if (smallWaiters.remove(waiter) || largeWaiters.remove(waiter)) {
        if (smallWaiters.isEmpty() && largeWaiters.isEmpty()) {
          waiting.remove(this);
        }
        wakeSoon();
      }
    }

    /** Returns the head of the first queue whose head passes the test, or null. */
    private @Nullable Allowance head(Predicate<Allowance> test) {
      for (Set<Allowance> queue : List.of(smallWaiters, largeWaiters)) {
        Allowance head = queue.isEmpty() ? null : queue.iterator().next();
        if (head != null && test.test(head)) {
          return head;
        }
      }
      return null;
    }
  }

  /** Starts the stall timeout of an allowance, and returns when it expires. */
  long hold(Allowance holder) {
    holders.remove(holder);
    holders.add(holder);
    return loop.nowNanos() + limits.stallNanos();
  }

  long nowNanos() {
    return loop.nowNanos();
  }

  void released(Allowance holder) {
    holders.remove(holder);
    wakeSoon();
  }

  private void wakeSoon() {
    if (!wakeupPending && !waiting.isEmpty()) {
      wakeupPending = true;
      loop.execute(this::wake);
    }
  }

  private void wake() {
    for (int i = 0; i < WAKEUPS_PER_TASK; i++) {
      Allowance next = takeTurn();
      if (next == null) {
        wakeupPending = false;
        return;
      }
      next.wake();
    }
    // Unlike a task, a timer lets the loop read the network first.
    loop.schedule(this::wake, 0);
  }

  /** Returns the first waiter that fits, and moves its connection to the end of the round. */
  private @Nullable Allowance takeTurn() {
    for (Share share : waiting) {
      Allowance head = share.head(it -> it.accountFor(it.wantedBytes()) != null);
      if (head != null) {
        moveToEnd(share);
        return head;
      }
    }
    return null;
  }

  private void moveToEnd(Share share) {
    waiting.remove(share);
    waiting.add(share);
  }

  private void scheduleStallCheck() {
    if (!stallCheckPending && !waiting.isEmpty()) {
      stallCheckPending = true;
      loop.schedule(this::cancelStalled, limits.stallNanos() / STALL_CHECKS_PER_TIMEOUT);
    }
  }

  /** A waiter that lacks only its own connection's share does not cancel other connections. */
  private void cancelStalled() {
    stallCheckPending = false;
    long now = loop.nowNanos();
    boolean poolExhausted =
        waiting.stream()
            .anyMatch(share -> share.head(it -> !generalPool.fits(it.wantedBytes())) != null);
    List<Allowance> stalled =
        holders.stream()
            .takeWhile(holder -> holder.isStalled(now))
            .filter(holder -> poolExhausted || waiting.contains(holder.share()))
            .toList();
    stalled.forEach(Allowance::cancel);
    scheduleStallCheck();
  }
}
