package raftkv.net.inbound;

import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.ObjLongConsumer;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import raftkv.ports.ConnectionLimit.CallKind;
import raftkv.raft.Check;

/**
 * Connects the client port's I/O threads with the loop (ADR 116). gRPC runs entirely on an I/O
 * thread, and guards and handlers entirely on the loop. Between them, each call is a {@link
 * RelayedCall}, whose two halves exchange tasks through one queue per thread and direction.
 *
 * <pre>
 *   I/O thread  --headers, requests, "written", the end--&gt;  loop
 *               &lt;--responses, status, demand, reset-------
 * </pre>
 *
 * <p>Tasks cross in batches, with one wake-up each, and keep their order. An I/O thread waits while
 * the loop is too far behind, which leaves further requests in the sockets. The loop never waits
 * for an I/O thread: what it sends is bounded by the open calls and the outbound budget.
 */
public final class Relay {
  /** What an event counts besides the bytes of its request. */
  private static final int EVENT_BYTES = 1 << 10;

  /**
   * The other thread starts on a batch of this size, about 160 small calls, while the next one is
   * collected. Smaller batches cost the loop more rounds with the followers.
   */
  private static final int BATCH_BYTES = 1 << 20;

  /** What all I/O threads may have handed to the loop: some milliseconds of its work. */
  private static final int MAX_PENDING_BYTES = 8 * BATCH_BYTES;

  /** How often a waiting I/O thread checks whether the node is being closed. */
  private static final long WAIT_MILLIS = 50;

  private static final Logger LOG = LogManager.getLogger(Relay.class);

  private static final MethodDescriptor.Marshaller<InputStream> BYTES =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(InputStream message) {
          return message;
        }

        @Override
        public InputStream parse(InputStream message) {
          return message;
        }
      };

  private final InboundControl inbound;
  private final OnThread loop;
  private final Executor lane;
  private final Map<EventExecutor, Link> links = new HashMap<>();

  /** Written under this object's lock. */
  private volatile long pendingBytes;

  /**
   * Creates the queues.
   *
   * @param lane runs clients' work between the node's own; called on the loop
   */
  public Relay(
      InboundControl inbound,
      EventExecutor loop,
      Executor lane,
      Iterable<EventExecutor> ioThreads) {
    this.inbound = inbound;
    this.loop = new OnThread(loop);
    this.lane = lane;
    ioThreads.forEach(thread -> links.put(thread, new Link(new OnThread(thread))));
  }

  /**
   * Returns a method for the I/O threads, which passes its calls to this one on the loop.
   *
   * @param isUnary whether the handler sends a single response, so that it needs no {@code onReady}
   */
  public <Q, A> ServerMethodDefinition<?, ?> of(
      ServerMethodDefinition<Q, A> method, CallKind kind, boolean isUnary) {
    return ServerMethodDefinition.create(
        method.getMethodDescriptor().toBuilder(BYTES, BYTES).build(),
        (transport, headers) -> {
          InboundCall stream =
              (InboundCall) Check.present(inbound.startingStream(), "calls start at their headers");
          Link link = Check.present(links.get(stream.connection.thread()), "this is an I/O thread");
          return new RelayedCall<>(method, transport, stream, link, isUnary)
              .start(inbound, kind, headers);
        });
  }

  private synchronized void addPending(long bytes) {
    boolean wasFull = pendingBytes > MAX_PENDING_BYTES;
    pendingBytes += bytes;
    if (wasFull && pendingBytes <= MAX_PENDING_BYTES) {
      notifyAll();
    }
  }

  private synchronized void awaitLoop() {
    try {
      while (pendingBytes > MAX_PENDING_BYTES && !loop.thread().isShuttingDown()) {
        wait(WAIT_MILLIS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void runAll(List<Runnable> tasks) {
    for (Runnable task : tasks) {
      try {
        task.run();
      } catch (RuntimeException | Error failure) {
        // As in Netty's own loop, the other calls go on.
        LOG.error("a task of the client port failed", failure);
      }
    }
  }

  /** The two queues of one I/O thread. */
  final class Link {
    private final Batch toLoop;
    private final Batch toIo;

    private Link(OnThread io) {
      this.toLoop = new Batch(io, this::handToLoop);
      this.toIo = new Batch(loop, (tasks, bytes) -> io.later(() -> runAll(tasks)));
    }

    private void handToLoop(List<Runnable> tasks, long bytes) {
      addPending(bytes);
      Runnable all =
          () -> {
            runAll(tasks);
            addPending(-bytes);
          };
      loop.later(() -> lane.execute(all));
    }

    /** Passes on an event whose number the open calls bound. Never blocks. On the I/O thread. */
    void toLoop(Runnable event) {
      toLoop.add(event, EVENT_BYTES);
    }

    /** Passes on what a client can send without end, and may wait. On the I/O thread. */
    void toLoopPaced(Runnable event, int requestBytes) {
      toLoop.add(event, EVENT_BYTES + requestBytes);
      if (pendingBytes > MAX_PENDING_BYTES) {
        toLoop.handOver();
        awaitLoop();
      }
    }

    /** Runs a task on the I/O thread. On the loop. */
    void toIo(Runnable task) {
      toIo.add(task, EVENT_BYTES);
    }

    /** Runs a task on the loop, from there or from a worker. */
    void onLoop(Runnable task) {
      loop.execute(task);
    }

    /** Runs a task on the loop after the present one. On the loop. */
    void later(Runnable task) {
      lane.execute(task);
    }
  }

  /** Collects tasks until its thread has finished its present work, or it is full. */
  private static final class Batch {
    private final OnThread owner;
    private final ObjLongConsumer<List<Runnable>> receiver;
    private List<Runnable> tasks = new ArrayList<>();
    private long bytes;
    private boolean isDue;

    Batch(OnThread owner, ObjLongConsumer<List<Runnable>> receiver) {
      this.owner = owner;
      this.receiver = receiver;
    }

    void add(Runnable task, int weight) {
      tasks.add(task);
      bytes += weight;
      if (bytes >= BATCH_BYTES) {
        handOver();
      } else if (!isDue) {
        isDue = true;
        owner.later(
            () -> {
              isDue = false;
              handOver();
            });
      }
    }

    void handOver() {
      if (!tasks.isEmpty()) {
        receiver.accept(tasks, bytes);
        tasks = new ArrayList<>();
        bytes = 0;
      }
    }
  }
}
