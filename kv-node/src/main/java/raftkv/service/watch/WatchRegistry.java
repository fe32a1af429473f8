package raftkv.service.watch;

import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.SequencedSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.Requests;
import raftkv.ports.EventLoop;
import raftkv.ports.StreamHeap;
import raftkv.raft.Check;
import raftkv.service.Allowance;
import raftkv.service.KvService;
import raftkv.state.KvStateMachine;
import raftkv.state.model.KeyRange;
import raftkv.state.model.Rejection;
import raftkv.state.store.History;
import raftkv.state.watch.Quota;
import raftkv.state.watch.Watches;

/**
 * All watch streams of a node (ADR 0055). It serves them one message at a time in rotation, with a
 * bounded amount of work per turn, and only while the state may be read. Owned by the loop.
 */
public final class WatchRegistry {
  static final long RETRY_NANOS = 200_000_000L;
  private static final long READ_TIMEOUT_NANOS = 5_000_000_000L;

  final KvService service;
  final Requests requests;
  final KvStateMachine machine;
  final EventLoop loop;
  final WatchLimits limits;
  final Watches watches;
  final StreamHeap heap;

  /** The heap that clients' watches take, including those that have not started. */
  long heapBytes;

  private final Set<Subscriber> open = new LinkedHashSet<>();
  private final SequencedSet<Subscriber> ready = new LinkedHashSet<>();

  /** The watches of closed streams. A stream can have too many to close in one turn. */
  private final Queue<Set<ClientWatch>> closing = new ArrayDeque<>();

  private long rightsRevision;
  private @Nullable Refusal suspension;
  private boolean serving;
  private boolean wakeInFlight;
  private boolean retryScheduled;

  /** Creates the registry, which from now on runs after each change of the state. */
  public WatchRegistry(
      KvService service,
      Requests requests,
      KvStateMachine machine,
      EventLoop loop,
      WatchLimits limits,
      StreamHeap heap) {
    this.service = service;
    this.requests = requests;
    this.machine = machine;
    this.loop = loop;
    this.limits = limits;
    this.heap = heap;
    this.watches = new Watches(machine);
    requests.onChange(this::serve);
    requests.onSuspension(this::onSuspension);
  }

  /** Opens a client's stream. Everything that it sends is first reserved from the allowance. */
  public Subscription subscribe(Allowance allowance, Subscription.Listener listener) {
    Subscription subscription = new Subscription(this, allowance, listener);
    register(subscription);
    return subscription;
  }

  /** Follows the changes of a range from an index on. The state must have a history. */
  public ChangeFeed follow(KeyRange range, long from, ChangeFeed.Listener listener) {
    ChangeFeed feed = new ChangeFeed(this, range, from, listener);
    wake();
    return feed;
  }

  /** The number of open watches. */
  public int count() {
    return watches.count();
  }

  /** Whether this node has stopped serving because it is not a member (safety rule 13.17). */
  public boolean isSuspended() {
    return suspension != null;
  }

  private void onSuspension(@Nullable Refusal refusal) {
    suspension = refusal;
    endIfSuspended();
  }

  private void endIfSuspended() {
    Refusal refusal = suspension;
    if (refusal == null) {
      return;
    }
    for (Subscriber subscriber : List.copyOf(open)) {
      if (open.contains(subscriber)) {
        subscriber.end(refusal);
      }
    }
  }

  void register(Subscriber subscriber) {
    open.add(subscriber);
    if (isSuspended()) {
      loop.execute(this::endIfSuspended);
    }
  }

  void unregister(Subscriber subscriber) {
    open.remove(subscriber);
    ready.remove(subscriber);
  }

  /** Closes the watches over the next turns. Each removes itself from the set. */
  void closeGradually(Set<ClientWatch> abandoned) {
    closing.add(abandoned);
    if (closing.size() == 1) {
      closeSome();
    }
  }

  private void closeSome() {
    Quota quota = new Quota(limits.stepsPerTurn());
    for (; !closing.isEmpty() && !quota.isSpent(); quota.spendOperation()) {
      if (closing.element().isEmpty()) {
        closing.remove();
      } else {
        closing.element().iterator().next().close();
      }
    }
    if (!closing.isEmpty()) {
      loop.schedule(this::closeSome, 0);
    }
  }

  /** Gives the subscriber a place in the rotation. */
  void enqueue(Subscriber subscriber) {
    if (open.contains(subscriber)) {
      ready.add(subscriber);
    }
  }

  /** Has the subscriber served soon, even if the state does not change. */
  void schedule(Subscriber subscriber) {
    enqueue(subscriber);
    wake();
  }

  private void wake() {
    if (!serving && !wakeInFlight) {
      wakeInFlight = true;
      serveAfterNetwork();
    }
  }

  /** Unlike a task, a timer lets the loop read the network between two rounds of sending. */
  private void serveAfterNetwork() {
    loop.schedule(this::awaitReadable, 0);
  }

  private void awaitReadable() {
    requests.read(new ReadRequest(new ReadRequest.Stale(0, 0), readDeadline()), this::onReadable);
  }

  long readDeadline() {
    return requests.nowNanos() + READ_TIMEOUT_NANOS;
  }

  private void onReadable(Outcome<Long> outcome) {
    Refusal refusal = outcome.refusal();
    if (refusal != null) {
      if (refusal.reason() != Refusal.Reason.OVERLOADED) {
        List.copyOf(ready).forEach(subscriber -> subscriber.onUnavailable(refusal));
      }
      retryUnlessIdle();
    } else if (serve()) {
      serveAfterNetwork();
    } else {
      wakeInFlight = false;
    }
  }

  private void retryUnlessIdle() {
    wakeInFlight = false;
    if (!retryScheduled && !open.isEmpty()) {
      retryScheduled = true;
      loop.schedule(this::retry, RETRY_NANOS);
    }
  }

  private void retry() {
    retryScheduled = false;
    wake();
  }

  /** Does one turn's work and returns whether more is left. */
  private boolean serve() {
    if (serving || open.isEmpty() || machine.history() == null) {
      return false;
    }
    serving = true;
    announceRights();
    watches.match(limits.stepsPerTurn());
    Quota quota = new Quota(limits.stepsPerTurn());
    for (; !ready.isEmpty() && !quota.isSpent(); quota.spendOperation()) {
      Subscriber next = ready.getFirst();
      ready.remove(next);
      serveOne(next, quota);
    }
    serving = false;
    return !ready.isEmpty() || watches.isBehind();
  }

  /** Lets idle streams notice a lost permission. Busy ones check before each message anyway. */
  private void announceRights() {
    long revision = machine.auth().revision();
    if (revision != rightsRevision && machine.isAuthEnabled()) {
      rightsRevision = revision;
      for (Subscriber subscriber : open) {
        subscriber.onRightsChanged();
        enqueue(subscriber);
      }
    }
  }

  /** A failure ends one stream, not the node: its client would repeat it at the next node. */
  private void serveOne(Subscriber subscriber, Quota quota) {
    try {
      if (subscriber.serve(quota)) {
        enqueue(subscriber);
      }
    } catch (RuntimeException failure) {
      subscriber.fail(failure);
    }
  }

  History.View history() {
    return Check.present(machine.history(), "watches need the history");
  }

  Refusal compacted() {
    return new Rejection(Rejection.Reason.COMPACTED, history().oldest).answer(0).refusal();
  }
}
