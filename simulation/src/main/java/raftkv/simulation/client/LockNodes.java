package raftkv.simulation.client;

import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import raftkv.boot.RequestLayer;
import raftkv.node.contract.ReadRequest;
import raftkv.raft.Xoshiro256;
import raftkv.service.Callbacks;
import raftkv.service.KvService;
import raftkv.service.Responder;
import raftkv.service.lock.LockService;
import raftkv.service.watch.WatchRegistry;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.SimEventLoop;
import raftkv.simulation.time.Timeline;
import raftkv.state.KvStateMachine;

/** Connects the clients of a lock to the {@link LockService} of each process. */
public final class LockNodes {
  private final Timeline timeline;
  private final RandomGenerator random;
  private final List<SimNode> nodes;

  /** Connects to those nodes. */
  public LockNodes(Timeline timeline, RandomGenerator random, List<SimNode> nodes) {
    this.timeline = timeline;
    this.random = random;
    this.nodes = nodes;
  }

  /** The process of a random node, or null if it does not serve. */
  @Nullable Server any() {
    SimNode node = nodes.get((int) Xoshiro256.between(random, 0, nodes.size() - 1L));
    return node.isServing() ? new Server(node) : null;
  }

  /** One run of a node. Requests arrive in order, and are lost when it ends. */
  final class Server {
    final SimEventLoop loop;
    final KvStateMachine machine;
    final WatchRegistry watches;
    final LockService locks;
    private final KvService service;

    private Server(SimNode node) {
      RequestLayer layer = Objects.requireNonNull(node.layer());
      this.loop = Objects.requireNonNull(node.loop());
      this.machine = node.machine();
      this.service = layer.service();
      this.watches = layer.watches();
      this.locks = layer.locks();
    }

    boolean isAlive() {
      return loop.isAlive();
    }

    long deadline() {
      return loop.nowNanos() + 2 * Timeline.SECOND;
    }

    void send(Runnable request) {
      loop.execute(request);
    }

    /** Runs the action on the node once its state may be read. A refusal gets no response. */
    void read(ReadRequest.Consistency consistency, Runnable action) {
      Responder<Object> silent =
          new Callbacks<>(
              none -> {},
              refusal -> {},
              failure -> {
                throw failure;
              });
      send(() ->
          service.whenReadable(
              new ReadRequest(consistency, deadline()).withHistory(), silent, action));
    }

    /** Responses may overtake each other, as those of different streams do. */
    void reply(Runnable arrival) {
      loop.onOutwardCall();
      if (loop.isAlive()) {
        timeline.after(
            Xoshiro256.between(random, 100 * Timeline.MICRO, 30 * Timeline.MILLI), arrival);
      }
    }
  }
}
