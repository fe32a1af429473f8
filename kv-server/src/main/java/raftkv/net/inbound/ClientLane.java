package raftkv.net.inbound;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.netty.shaded.io.netty.channel.IoEventLoop;
import io.grpc.netty.shaded.io.netty.util.concurrent.Ticker;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;

/**
 * The queue in which all work for clients waits for one network thread (ADR 117).
 *
 * <p>Netty serves every ready socket, and then every task, before a timer gets its turn. With 4,000
 * connections that takes longer than an election timeout. And a request that waits in a socket has
 * no age: it looks fresh even if its client has given up. So the thread runs this queue in slices,
 * and between them it reads the members' sockets, and runs its timers and the node's turn. Sockets
 * are read early, and their bytes wait in a {@link ReceiveQueue}, with the time of their arrival.
 *
 * <p>There are six kinds of work. Those that are waiting get equal shares of the time, so none can
 * starve another:
 *
 * <pre>
 *   tasks    sending, closing, and batches from the I/O threads    bounded by the open calls
 *   reads    ready HTTP/2 sockets                                  each once; not above the budget
 *   hellos   new connections, up to their first bytes              each once; not above the budget
 *   setups   the rest of their handshakes, and their first turns   each once
 *   quiet    turns for a few bytes, such as a renewal or a ping    each once
 *   busy     all other turns                                       each once
 * </pre>
 *
 * <p>Owned by its thread, except where a method says otherwise.
 */
public final class ClientLane implements Executor {
  /** The longest turn of a connection, and the shortest slice. */
  private static final long TURN_NANOS = 2_000_000;

  private static final long MAX_SLICE_NANOS = 10_000_000;

  /**
   * In a crowd, turns shrink until all of them fit into this time. Even with a twentieth of a core,
   * each connection then has a turn every second.
   */
  private static final long ROUND_NANOS = 50_000_000;

  private static final Logger LOG = LogManager.getLogger(ClientLane.class);

  /** One kind of work, in the order of its arrival. */
  final class Share {
    private final ArrayDeque<Runnable> queue = new ArrayDeque<>();
    private final BooleanSupplier mayRun;
    private long usedNanos;

    private Share(BooleanSupplier mayRun) {
      this.mayRun = mayRun;
    }

    void add(Runnable work) {
      queue.add(work);
      wake();
    }
  }

  final Share tasks = new Share(() -> true);
  final Share reads = new Share(this::hasMemory);
  final Share hellos = new Share(this::hasMemory);
  final Share setups = new Share(this::mayTakeTurns);
  final Share quiet = new Share(this::mayTakeTurns);
  final Share busy = new Share(this::mayTakeTurns);
  final IoEventLoop thread;
  final Ticker clock;

  /** The calls that were refused by their headers. */
  long refusals;

  private final List<Share> shares = List.of(tasks, reads, hellos, setups, quiet, busy);
  private final long maxBytes;
  private final LongSupplier cpuClock;
  private final Runnable slice = this::runSlice;
  private BooleanSupplier isHeld = () -> false;
  private long queuedBytes;
  private int connectionsWithBytes;
  private boolean isSliceDue;

  /** What the last share to run had used. A share saves up no time while it has no work. */
  private long leastUsedNanos;

  /** Whether the last slice has left work over, and the CPU clock at its end. */
  private boolean hasBacklog;

  private long endCpuNanos;

  /**
   * Creates the queue of a thread.
   *
   * @param maxBytes the budget for received bytes. One connection's read may exceed it
   */
  public ClientLane(IoEventLoop thread, long maxBytes) {
    this(thread, maxBytes, cpuClockOr(thread.ticker()));
  }

  ClientLane(IoEventLoop thread, long maxBytes, LongSupplier cpuClock) {
    this.cpuClock = cpuClock;
    this.thread = thread;
    this.clock = thread.ticker();
    this.maxBytes = maxBytes;
  }

  private static LongSupplier cpuClockOr(Ticker fallback) {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    return threads.isCurrentThreadCpuTimeSupported() && threads.isThreadCpuTimeEnabled()
        ? threads::getCurrentThreadCpuTime
        : fallback::nanoTime;
  }

  /** Returns the event loop for one new connection. Thread-safe. */
  public EventLoop newLoop() {
    return new ConnectionLoop(this);
  }

  /** Lets a member's connection bypass the queue from now on. */
  public static void prioritize(Channel connection) {
    ConnectionLoop.advance(connection, ConnectionLoop.Stage.MEMBER);
  }

  /** Reports that a new connection speaks HTTP/1.1. */
  public static void beginHttp1(Channel connection) {
    ConnectionLoop.advance(connection, ConnectionLoop.Stage.HTTP1);
  }

  /** Whether the connection waits for this node, so that its client must not count as slow. */
  public static boolean isWaiting(Channel connection) {
    return connection.eventLoop() instanceof ConnectionLoop own && own.isWaiting();
  }

  /** Runs a task once the quiet connections that now wait on this one's thread have had a turn. */
  public static void afterQuietTurns(Channel connection, Runnable task) {
    if (connection.eventLoop() instanceof ConnectionLoop own) {
      new OnThread(own.lane.thread).later(() -> own.lane.quiet.add(task));
    } else {
      task.run();
    }
  }

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
  }

  /** Gives no turns while the condition holds. Call {@link #wake} when it has ended. */
  void holdTurnsWhile(BooleanSupplier condition) {
    isHeld = condition;
  }

  boolean mayTakeTurns() {
    return !isHeld.getAsBoolean();
  }

  /** How long a connection's turn may take now. */
  long turnNanos() {
    return Math.min(TURN_NANOS, ROUND_NANOS / (1 + quiet.queue.size() + busy.queue.size()));
  }

  /** Records that the memory of a connection's received bytes has changed. */
  void recharge(long oldBytes, long newBytes) {
    queuedBytes += newBytes - oldBytes;
    connectionsWithBytes += Long.signum(newBytes) - Long.signum(oldBytes);
  }

  /** From half of the budget on, the fullest connections are not read, so that the others are. */
  boolean isTooFull(long connectionBytes) {
    return queuedBytes > maxBytes / 2 && connectionBytes * connectionsWithBytes >= queuedBytes;
  }

  private boolean hasMemory() {
    return queuedBytes < maxBytes;
  }

  /** Schedules a slice, unless one is due. */
  void wake() {
    if (!isSliceDue) {
      thread.execute(slice);
      isSliceDue = true;
    }
  }

  /**
   * Work is measured in CPU time, because a CPU quota pauses the process for most of each 100 ms.
   * After such a pause the members come first, but only once the slice has had its least time. That
   * is the whole slice while a backlog is being refused, or a leader would hardly get to it.
   */
  private void runSlice() {
    long startCpuNanos = cpuClock.getAsLong();
    long now = clock.nanoTime();
    long end = now + sliceNanos(startCpuNanos);
    long usedNanos = 0;
    Share share = leastServed();
    long refusalsBefore = refusals;
    for (; share != null; share = leastServed()) {
      long leastNanos = refusals == refusalsBefore ? TURN_NANOS : MAX_SLICE_NANOS;
      if (usedNanos >= leastNanos && now - end >= 0) {
        break;
      }
      leastUsedNanos = Math.max(leastUsedNanos, share.usedNanos);
      long start = now;
      runLogging(share.queue.remove());
      now = clock.nanoTime();
      // The CPU clock needs a system call, and a short time contains no pause.
      long nanos =
          now - start < TURN_NANOS
              ? now - start
              : Math.max(0, cpuClock.getAsLong() - startCpuNanos - usedNanos);
      usedNanos += nanos;
      share.usedNanos = leastUsedNanos + Math.min(nanos, MAX_SLICE_NANOS);
    }
    endCpuNanos = startCpuNanos + usedNanos;
    hasBacklog = share != null;
    isSliceDue = hasBacklog;
    if (hasBacklog) {
      // In two steps, so that a turn of the node and the sending of its messages both go first.
      thread.execute(() -> thread.execute(slice));
    }
  }

  /**
   * Waiting clients get as much time as the members and the node's turn have just taken. A crowd
   * gets long slices too, because each poll reports all its sockets again.
   */
  private long sliceNanos(long cpuNanos) {
    int connections =
        hellos.queue.size()
            + setups.queue.size()
            + Math.max(reads.queue.size(), quiet.queue.size() + busy.queue.size());
    long othersNanos = hasBacklog ? cpuNanos - endCpuNanos : 0;
    return Math.min(MAX_SLICE_NANOS, Math.max(othersNanos, TURN_NANOS * Math.max(1, connections)));
  }

  private @Nullable Share leastServed() {
    Share least = null;
    for (Share share : shares) {
      if (!share.queue.isEmpty()
          && (least == null || share.usedNanos < least.usedNanos)
          && share.mayRun.getAsBoolean()) {
        least = share;
      }
    }
    return least;
  }

  /** As Netty treats a task. The node's own failures are reported before they get here. */
  static void runLogging(Runnable task) {
    try {
      task.run();
    } catch (Throwable failure) {
      LOG.warn("a task of a client's connection failed", failure);
    }
  }
}
