package raftkv.service;

import org.jspecify.annotations.Nullable;

/**
 * What one call or stream holds of the {@link OutboundBudget}. The sender reserves the size of a
 * message and sends it in the same task; the transport calls {@link #release} when everything sent
 * has left. Owned by the loop.
 */
public final class Allowance {
  private final OutboundBudget budget;
  private final OutboundBudget.Share share;
  private final Runnable cancel;

  private long heldBytes;
  private long generalBytes;
  private long reserveBytes;
  private long parkedBytes;
  private long stalledAtNanos;
  private long wantedBytes;

  /** When a stream of events last made progress, or began to hold unsent data. */
  private long movedNanos;

  private @Nullable Runnable retry;
  private @Nullable Runnable onClose;
  private boolean carriesEvents;
  private boolean retained;
  private boolean closed;

  Allowance(OutboundBudget budget, OutboundBudget.Share share, Runnable cancel) {
    this.budget = budget;
    this.share = share;
    this.cancel = cancel;
  }

  /** Marks this as a stream of events, which {@link OutboundBudget} keeps from the reserve. */
  public Allowance forEvents() {
    carriesEvents = true;
    return this;
  }

  /** Reserves memory for a message. Fails while the window, the share or the budget is full. */
  public boolean tryReserve(long bytes) {
    return !isWindowFull() && take(bytes, accountFor(bytes));
  }

  /**
   * Reserves memory for a message that cannot wait, such as the result of a write. It may exceed
   * the window and the connection's share, but not the budget.
   */
  public boolean tryOverdraw(long bytes) {
    return take(bytes, accountFor(bytes))
        || (share.general.fitsOverdraft(bytes) && take(bytes, share.general))
        || (bytes <= budget.limits().windowBytes()
            && share.reserve.fitsOverdraft(bytes)
            && take(bytes, share.reserve));
  }

  MemoryPool.@Nullable Account accountFor(long bytes) {
    return carriesEvents ? share.accountForEvents(bytes) : share.accountFor(bytes);
  }

  private boolean take(long bytes, MemoryPool.@Nullable Account account) {
    if (closed) {
      return false;
    }
    if (bytes > 0 && heldBytes + bytes > budget.limits().uncountedBytes()) {
      if (account == null) {
        return false;
      }
      charge(account, bytes);
    }
    if (carriesEvents && heldBytes == 0) {
      movedNanos = budget.nowNanos();
    }
    heldBytes += bytes;
    return true;
  }

  private void charge(MemoryPool.Account account, long bytes) {
    if (!holdsPooledMemory()) {
      stalledAtNanos = budget.hold(this);
    }
    account.add(bytes);
    if (account == share.general) {
      generalBytes += bytes;
    } else {
      reserveBytes += bytes;
    }
  }

  /**
   * Runs the action on the loop, once, at a moment when {@link #tryReserve} would succeed. It
   * replaces an earlier action, and never runs after {@link #close}.
   */
  public void whenAvailable(long bytes, Runnable action) {
    share.dequeue(this);
    if (closed) {
      return;
    }
    wantedBytes = bytes;
    retry = action;
    if (!isWindowFull()) {
      share.enqueue(this);
    }
  }

  /**
   * While set, {@link #release} does nothing: a stream has reserved memory for a message that it
   * sends in a later task. The transport releases everything once that message has left.
   */
  public void retain(boolean unsent) {
    retained = unsent;
  }

  /** Releases all reservations: what was sent has left, or will not be sent after all. */
  public void release() {
    if (retained && !closed) {
      return;
    }
    heldBytes = 0;
    if (holdsPooledMemory()) {
      share.general.add(-generalBytes);
      share.reserve.add(-reserveBytes);
      generalBytes = 0;
      reserveBytes = 0;
      budget.released(this);
    }
    if (retry != null && wantedBytes <= budget.limits().uncountedBytes()) {
      wake();
    } else if (retry != null) {
      share.enqueue(this);
    }
  }

  /** Notes that the client has received part of what was sent. */
  public void progress() {
    if (carriesEvents) {
      movedNanos = budget.nowNanos();
    }
    if (holdsPooledMemory()) {
      stalledAtNanos = budget.hold(this);
    }
  }

  /** Releases everything, because the call has ended. Idempotent. */
  public void close() {
    closed = true;
    retry = null;
    share.dequeue(this);
    unpark();
    release();
    Runnable action = onClose;
    onClose = null;
    if (action != null) {
      action.run();
    }
  }

  void onClose(Runnable action) {
    onClose = action;
  }

  public boolean isClosed() {
    return closed;
  }

  /** The bytes reserved since the last release. */
  public long heldBytes() {
    return heldBytes;
  }

  /** For how long the client of a stream of events has not received what was sent. */
  public long unreadNanos() {
    return heldBytes == 0 || retained ? 0 : budget.nowNanos() - movedNanos;
  }

  /** Accounts for the heap of a request that has to wait. Fails if too many requests wait. */
  boolean tryPark(long bytes) {
    unpark();
    if (closed || !share.parked.fitsShare(bytes)) {
      return false;
    }
    parkedBytes = bytes;
    share.parked.add(bytes);
    return true;
  }

  void unpark() {
    share.parked.add(-parkedBytes);
    parkedBytes = 0;
  }

  OutboundBudget.Share share() {
    return share;
  }

  long wantedBytes() {
    return wantedBytes;
  }

  boolean isStalled(long nowNanos) {
    return nowNanos - stalledAtNanos >= 0;
  }

  /** A stream that filled its window while it waited is queued again by {@link #release}. */
  void wake() {
    Runnable action = isWindowFull() ? null : retry;
    share.dequeue(this);
    if (action != null) {
      retry = null;
      action.run();
    }
  }

  void cancel() {
    if (!closed) {
      close();
      cancel.run();
    }
  }

  private boolean isWindowFull() {
    return heldBytes >= budget.limits().windowBytes();
  }

  private boolean holdsPooledMemory() {
    return generalBytes + reserveBytes > 0;
  }
}
