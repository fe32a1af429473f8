package raftkv.node.turn;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.errors.StorageFailure;
import raftkv.ports.EventLoop;
import raftkv.ports.LogStore;
import raftkv.ports.PeerMessage;
import raftkv.ports.SnapshotStore;
import raftkv.raft.NodeId;

/**
 * Collects what the next turn processes. Completions are never refused, and have one slot for each
 * kind. Messages from peers have one queue for each peer; new ones are dropped while it is full.
 * Requests of clients have one queue, and are refused while it is full. A flag tells whether a turn
 * is scheduled, so that many arrivals cause one wake-up.
 *
 * <p>Completions arrive on any thread, messages and requests on the loop.
 */
public final class Inbox implements LogStore.Listener {
  /** The longest time for turns without a pause, in which the loop's thread does its other work. */
  private static final long MAX_CHAIN_NANOS = 2_000_000;

  public final PeerQueues peers;

  private final EventLoop loop;
  private final NodeConfig config;
  private final Lane<Runnable> clients;

  // Set by arrivals on any thread, cleared by the loop at the start of each turn.
  private final AtomicBoolean turnScheduled = new AtomicBoolean();
  // Written by the disk's thread, read by the loop.
  private final AtomicLong persistedTicket = new AtomicLong();
  private final AtomicReference<@Nullable StorageFailure> failure = new AtomicReference<>();
  private final AtomicBoolean fenceForced = new AtomicBoolean();
  private final AtomicBoolean fenceLowered = new AtomicBoolean();
  // Written by the snapshots' thread, taken by the loop.
  private final AtomicReference<SnapshotStore.@Nullable Saved> saved = new AtomicReference<>();
  private final AtomicReference<SnapshotStore.@Nullable Received> received =
      new AtomicReference<>();
  private volatile @Nullable Runnable turn;

  // Owned by the loop.
  private boolean chained;
  private boolean goesOn;
  private long chainNanos;
  private long requestsRun;
  private long requestBytesRun;

  public Inbox(EventLoop loop, NodeConfig config) {
    this.loop = loop;
    this.config = config;
    this.peers = new PeerQueues(config);
    this.clients = new Lane<>(config.maxQueuedRequests(), config.maxQueuedBytes());
  }

  /** Sets the task that runs a turn. Nothing is processed before that. */
  public void onArrival(Runnable turnTask) {
    turn = turnTask;
    wake();
  }

  /** Schedules a turn. Can be called from any thread. */
  public void wake() {
    Runnable task = turn;
    if (task != null && !turnScheduled.get() && turnScheduled.compareAndSet(false, true)) {
      loop.execute(task);
    }
  }

  /** Called at the beginning of a turn. Later arrivals schedule another turn. */
  public void turnBegins() {
    turnScheduled.set(false);
    chained = goesOn;
    goesOn = false;
  }

  /**
   * Schedules another turn because this one has left work over. The loop's thread also reads the
   * network, but only when it has no tasks left. After {@link #MAX_CHAIN_NANOS} the next turn is
   * therefore scheduled as a timer, which lets the thread read the network first. Without this, a
   * node that applies a long log would receive no messages meanwhile.
   */
  public void again(long nowNanos) {
    if (!chained) {
      chainNanos = nowNanos;
    }
    goesOn = true;
    Runnable task = turn;
    if (task == null || !turnScheduled.compareAndSet(false, true)) {
      return;
    }
    if (nowNanos - chainNanos < MAX_CHAIN_NANOS) {
      loop.execute(task);
    } else {
      goesOn = false;
      var _ = loop.schedule(task, 0);
    }
  }

  // Completions.

  @Override
  public void persisted(long ticket) {
    persistedTicket.accumulateAndGet(ticket, Math::max);
    wake();
  }

  @Override
  public void failed(StorageFailure storageFailure) {
    failure.compareAndSet(null, storageFailure);
    wake();
  }

  public void fenceForced() {
    fenceForced.set(true);
    wake();
  }

  public void fenceLowered() {
    fenceLowered.set(true);
    wake();
  }

  /** One slot is enough, because only one snapshot is saved at a time. */
  public void snapshotSaved(SnapshotStore.Saved outcome) {
    saved.set(outcome);
    wake();
  }

  /** One slot is enough, because only one snapshot is received at a time. */
  public void snapshotReceived(SnapshotStore.Received outcome) {
    received.set(outcome);
    wake();
  }

  /** Runs a task on the loop, but outside of a turn. The task may only pass something on. */
  public void onLoop(Runnable task) {
    loop.execute(task);
  }

  public void arriving(NodeId peer) {
    loop.checkThread();
    peers.arriving(peer);
    wake();
  }

  public void linkLost(NodeId peer) {
    loop.checkThread();
    peers.linkLost(peer);
    wake();
  }

  public long persistedTicket() {
    return persistedTicket.get();
  }

  @Nullable
  public StorageFailure failure() {
    return failure.get();
  }

  public boolean takeFenceForced() {
    return fenceForced.getAndSet(false);
  }

  public boolean takeFenceLowered() {
    return fenceLowered.getAndSet(false);
  }

  public SnapshotStore.@Nullable Saved takeSnapshotSaved() {
    return saved.getAndSet(null);
  }

  public SnapshotStore.@Nullable Received takeSnapshotReceived() {
    return received.getAndSet(null);
  }

  // Peers.

  /** Queues a message from a peer, or drops it if the peer's queue is full. */
  public void fromPeer(NodeId peer, PeerMessage message, int sizeBytes) {
    loop.checkThread();
    if (peers.offer(peer, message, sizeBytes)) {
      wake();
    }
  }

  // Clients.

  /** Queues a request; returns false if the queue is full. */
  public boolean offerRequest(int sizeBytes, Runnable request) {
    loop.checkThread();
    boolean taken = clients.offer(request, sizeBytes);
    if (taken) {
      wake();
    }
    return taken;
  }

  /** Queues a request, or refuses it at once if the queue is full. */
  public <T> void submit(int sizeBytes, Consumer<Outcome<T>> answer, Runnable request) {
    if (!offerRequest(sizeBytes, request)) {
      answer.accept(Outcome.refused(Refusal.overloaded("queued requests")));
    }
  }

  /** Runs waiting requests, up to the limits of a turn. Returns whether some are left. */
  public boolean runRequests() {
    long sizeBytes = 0;
    for (int i = 0; i < config.maxTurnRequests() && sizeBytes < config.maxTurnBytes(); i++) {
      Lane.Item<Runnable> next = clients.take();
      if (next == null) {
        return false;
      }
      sizeBytes += next.sizeBytes();
      requestsRun++;
      requestBytesRun += next.sizeBytes();
      next.content().run();
    }
    return clients.size() > 0;
  }

  /** The number of requests that have run since the start. */
  long requestsRun() {
    return requestsRun;
  }

  /** Their total size. */
  long requestBytesRun() {
    return requestBytesRun;
  }
}
