package raftkv.net.inbound;

import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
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
 * <p>Tasks cross in batches, with one wake-up each, and keep their order. An I/O thread parses no
 * requests while the loop is behind, so further requests wait in its {@link ClientLane}. What the
 * loop sends is bounded by the open calls and the outbound budget.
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

  /**
   * A loop that is short of CPU needs seconds for that, and this queue neither sheds nor is fair.
   * So once a batch has waited this long, its thread stops at the end of a quantum, unless fewer
   * than about 20 calls are pending.
   */
  private static final long LATE_NANOS = 20_000_000;

  private static final int MAX_LATE_BYTES = BATCH_BYTES / 8;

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
  private final ClientLane lane;
  private final Map<ClientLane, Link> links = new HashMap<>();

  /** Creates the queues between the loop's lane and those of the I/O threads. */
  public Relay(InboundControl inbound, ClientLane lane, List<ClientLane> ioLanes) {
    this.inbound = inbound;
    this.loop = new OnThread(lane.thread);
    this.lane = lane;
    ioLanes.forEach(each -> links.put(each, new Link(each, MAX_PENDING_BYTES / ioLanes.size())));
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
          ClientLane own = ((ConnectionLoop) stream.connection.thread()).lane;
          Link link = Check.present(links.get(own), "this is an I/O thread");
          return new RelayedCall<>(method, transport, stream, link, isUnary)
              .start(inbound, kind, headers);
        });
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
    private final Runnable resume;
    private final long maxPendingBytes;
    private final AtomicLong pendingBytes = new AtomicLong();

    /** When each of the pending batches was handed over. */
    private final Queue<Long> pendingSince = new ConcurrentLinkedQueue<>();

    Link(ClientLane own, long maxPendingBytes) {
      OnThread io = new OnThread(own.thread);
      this.maxPendingBytes = maxPendingBytes;
      this.resume = () -> io.later(own::wake);
      this.toLoop = new Batch(io, this::handToLoop);
      this.toIo = new Batch(loop, (tasks, bytes) -> io.later(() -> runAll(tasks)));
      io.later(() -> own.holdWhile(this::isLoopBehind));
    }

    private boolean isLoopBehind() {
      long bytes = pendingBytes.get();
      Long oldest = bytes > MAX_LATE_BYTES ? pendingSince.peek() : null;
      return oldest != null && (bytes > maxPendingBytes || nowNanos() - oldest > LATE_NANOS);
    }

    private void handToLoop(List<Runnable> tasks, long bytes) {
      pendingSince.add(nowNanos());
      pendingBytes.addAndGet(bytes);
      Runnable all =
          () -> {
            runAll(tasks);
            lane.recordBatch();
            pendingSince.remove();
            if (pendingBytes.getAndAdd(-bytes) > MAX_LATE_BYTES) {
              resume.run();
            }
          };
      loop.later(() -> lane.execute(all));
    }

    /** Passes on an event. On the I/O thread. */
    void toLoop(Runnable event) {
      toLoop(event, 0);
    }

    /** The same for an event that holds a request or its headers. */
    void toLoop(Runnable event, int requestBytes) {
      toLoop.add(event, EVENT_BYTES + requestBytes);
    }

    /** The time on the clock by which requests are dated. */
    long nowNanos() {
      return lane.clock.nanoTime();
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
        owner.later(() -> {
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
