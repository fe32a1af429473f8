package raftkv.service;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.identity.Client;
import raftkv.node.contract.Requests;
import raftkv.ports.EventLoop;
import raftkv.ports.Written;
import raftkv.service.activity.Cost;
import raftkv.state.model.KvCommand;

/**
 * Bounds the {@link Cost} of the writes that this node has in flight (ADR 78). Every member applies
 * the log in order, so nothing can overtake a write once it is proposed. Writes beyond the window
 * therefore wait here, in a {@link FairQueue}, until there is space or their deadline passes. Owned
 * by the loop.
 */
final class WriteWindow {

  private static final Refusal OVERLOADED = Refusal.overloaded("writes waiting for their turn");

  private final Requests requests;
  private final EventLoop loop;
  private final WatchStarts watches;

  private final long maxCost;
  private final long maxWaitingBytes;

  /** In production, a write of up to 128 KiB or 256 keys is light. */
  private final long lightCost;

  /** Light writes need not wait for a full window, up to this total. */
  private final long maxBypassCost;

  private final FairQueue<Waiting> queue = new FairQueue<>(Waiting::cost);
  private long inFlight;
  private long bypassing;
  private long waitingBytes;
  private boolean admitting;

  /** A queued write. After its deadline it keeps its place, but costs nothing. */
  private final class Waiting {
    final long bytes;
    final EventLoop.Timer deadline;
    @Nullable PendingWrite<?> write;

    Waiting(PendingWrite<?> write, long bytes) {
      this.write = write;
      this.bytes = bytes;
      long remaining = write.request().deadlineNanos() - requests.nowNanos();
      this.deadline = loop.schedule(this::expire, Math.max(0, remaining));
    }

    long cost() {
      return write == null ? 0 : write.cost(write.decode());
    }

    void expire() {
      PendingWrite<?> late = write;
      write = null;
      if (late != null) {
        Refusal cause = requests.header().leader() == null ? Refusal.noLeader() : OVERLOADED;
        late.exchange().run(() -> late.turnAway(cause));
      }
    }
  }

  WriteWindow(Requests requests, EventLoop loop, WatchStarts watches, KvService.Writes limits) {
    this.requests = requests;
    this.loop = loop;
    this.watches = watches;
    this.maxCost = limits.maxCost();
    this.maxWaitingBytes = limits.maxWaitingBytes();
    this.lightCost = maxCost / 64;
    this.maxBypassCost = maxCost / 8;
  }

  /** Proposes the write, after all earlier ones of its client, or refuses it. */
  void submit(PendingWrite<?> write, KvCommand command) {
    if (inFlight < maxCost && queue.isEmpty()) {
      propose(write, command);
      return;
    }
    Client client = write.exchange().client();
    boolean first = !queue.contains(client);
    long cost = first && bypassing < maxBypassCost ? write.cost(command) : Long.MAX_VALUE;
    long bytes = write.exchange().heapBytes();
    if (cost <= lightCost) {
      propose(write, command, cost, true);
    } else if (waitingBytes + bytes > maxWaitingBytes + (first ? maxWaitingBytes / 8 : 0)) {
      write.turnAway(OVERLOADED);
    } else {
      waitingBytes += bytes;
      queue.add(client, new Waiting(write, bytes));
    }
  }

  private void propose(PendingWrite<?> write, KvCommand command) {
    propose(write, command, write.cost(command), false);
  }

  private void propose(PendingWrite<?> write, KvCommand command, long cost, boolean bypasses) {
    Consumer<Outcome<Written>> respond = write.outcomeHandler(command);
    if (bypasses) {
      bypassing += cost;
    } else {
      inFlight += cost;
    }
    requests.write(
        write.request(),
        watches.track(outcome -> {
          if (bypasses) {
            bypassing -= cost;
          } else {
            releaseWhenApplied(write, cost, outcome.result());
          }
          respond.accept(outcome);
        }));
  }

  /** A follower must not forward heavy writes faster than it applies them: its reads would lag. */
  private void releaseWhenApplied(PendingWrite<?> write, long cost, @Nullable Written written) {
    if (cost > lightCost
        && !queue.isEmpty()
        && written != null
        && write.machine().appliedIndex() < written.position().index()) {
      long index = written.position().index();
      requests.read(
          KvService.applied(index, write.request().deadlineNanos()), any -> release(cost));
    } else {
      release(cost);
    }
  }

  private void release(long cost) {
    inFlight -= cost;
    // A node that is overloaded refuses at once, and so comes back here.
    if (admitting) {
      return;
    }
    admitting = true;
    while (inFlight < maxCost && !queue.isEmpty()) {
      Waiting next = queue.remove();
      waitingBytes -= next.bytes;
      next.deadline.cancel();
      PendingWrite<?> write = next.write;
      next.write = null;
      if (write != null) {
        write.exchange().run(() -> propose(write, write.decode()));
      }
    }
    admitting = false;
  }
}
