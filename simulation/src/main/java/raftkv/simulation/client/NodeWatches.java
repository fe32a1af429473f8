package raftkv.simulation.client;

import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import raftkv.boot.RequestLayer;
import raftkv.errors.Refusal;
import raftkv.raft.NodeId;
import raftkv.raft.Xoshiro256;
import raftkv.service.Allowance;
import raftkv.service.OutboundBudget;
import raftkv.service.auth.Credentials;
import raftkv.service.watch.ClientWatch;
import raftkv.service.watch.Subscription;
import raftkv.service.watch.WatchRegistry;
import raftkv.simulation.check.ClusterChecker;
import raftkv.simulation.check.ReferenceModel;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.SimEventLoop;
import raftkv.simulation.time.Timeline;
import raftkv.state.model.Principal;

/**
 * The transport between the real {@link WatchRegistry} of one process and its clients. Messages
 * take time, and their memory is released only once the client has read them. The unread bytes are
 * checked against the budget.
 */
final class NodeWatches {
  private final WatchRegistry registry;
  private final SimNode node;
  private final SimEventLoop loop;
  private final Timeline timeline;
  private final RandomGenerator random;
  private final OutboundBudget budget;

  /** Counted here, independently of the budget. */
  private long unreadBytes;

  /** Connects to the process that runs on the node now. */
  NodeWatches(SimNode node, Timeline timeline, RandomGenerator random) {
    RequestLayer layer = Objects.requireNonNull(node.layer());
    this.node = node;
    this.loop = Objects.requireNonNull(node.loop());
    this.timeline = timeline;
    this.random = random;
    this.budget = layer.service().budget();
    this.registry = layer.watches();
  }

  NodeId id() {
    return node.id();
  }

  long appliedIndex() {
    return node.machine().appliedIndex();
  }

  /** Whether the process still runs. */
  boolean isAlive() {
    return node.loop() == loop;
  }

  /** One client's stream, on a connection of its own. */
  final class Stream implements Subscription.Listener {
    private final Principal caller;
    private final ReferenceModel reference;
    private final LongSupplier readNanos;
    private final Runnable onEnd;
    private final boolean waitsForNode = Xoshiro256.between(random, 0, 1) == 0;
    private final Allowance allowance = budget.connect().open(this::evict);
    private @Nullable Subscription subscription;
    private long ownUnreadBytes;
    private long lastNanos;
    private boolean closed;
    private boolean evicted;

    /**
     * Creates a stream without watches.
     *
     * @param readNanos how long the client takes for the next message
     * @param onEnd runs at the client if the node ends the stream
     */
    Stream(Principal caller, ReferenceModel reference, LongSupplier readNanos, Runnable onEnd) {
      this.caller = caller;
      this.reference = reference;
      this.readNanos = readNanos;
      this.onEnd = onEnd;
      loop.execute(() -> subscription = registry.subscribe(allowance, this));
    }

    void create(ClientWatch.Request request, ClientWatch.Receiver receiver) {
      onNode(open -> create(open, request, receiver));
    }

    /** Creates a watch from now. The receiver must report its start to the result. */
    WatchFromNow createFromNow(
        ClientWatch.Request request, ClientWatch.Receiver receiver, ClusterChecker checker) {
      WatchFromNow start =
          new WatchFromNow(NodeWatches.this, () -> closed, checker, timeline.nowNanos());
      onNode(open -> {
        node.observedRequests().add(start);
        create(open, request, receiver);
      });
      return start;
    }

    private void create(
        Subscription open, ClientWatch.Request request, ClientWatch.Receiver receiver) {
      open.create(request, loop.nowNanos() + Timeline.SECOND, receiver);
    }

    /** Runs a request of the client on the node's loop. */
    void onNode(Consumer<Subscription> request) {
      if (isAlive()) {
        loop.execute(() -> request.accept(Objects.requireNonNull(subscription)));
      }
    }

    /** Sends a message with events of that size. The action runs when the client reads it. */
    void send(long eventBytes, Runnable arrival) {
      loop.onOutwardCall();
      if (!loop.isAlive()) {
        return;
      }
      long bytes = Subscription.MESSAGE_OVERHEAD_BYTES + eventBytes;
      countUnread(bytes);
      reference.buffered(unreadBytes, budget.limits().capacityBytes());
      long travel = Xoshiro256.between(random, 100, 600) * Timeline.MICRO;
      lastNanos = Math.max(lastNanos, timeline.nowNanos() + travel) + readNanos.getAsLong();
      timeline.at(
          lastNanos,
          () -> {
            if (!closed) {
              arrival.run();
              onNode(open -> onRead(bytes));
            }
          });
    }

    private void onRead(long bytes) {
      if (!allowance.isClosed()) {
        countUnread(-bytes);
        allowance.progress();
        if (ownUnreadBytes == 0) {
          allowance.release();
        }
      }
    }

    private void countUnread(long bytes) {
      ownUnreadBytes += bytes;
      unreadBytes += bytes;
    }

    /** Cancels the stream from the client's side. Nothing more arrives. */
    void close() {
      closed = true;
      onNode(Subscription::close);
      onNode(open -> discardUnread());
    }

    private void discardUnread() {
      countUnread(-ownUnreadBytes);
      allowance.close();
    }

    /** Whether the node ended the stream because others were waiting for its memory. */
    boolean wasEvicted() {
      return evicted;
    }

    private void evict() {
      evicted = true;
      reset();
    }

    private void reset() {
      discardUnread();
      timeline.after(Timeline.MILLI, onEnd);
    }

    @Override
    public Credentials credentials() {
      return Credentials.of(caller);
    }

    @Override
    public boolean waitsForNode() {
      return waitsForNode;
    }

    @Override
    public void ended(Refusal refusal) {
      reset();
    }

    @Override
    public void failed(RuntimeException failure) {
      throw failure;
    }
  }
}
