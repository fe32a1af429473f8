package raftkv.client;

import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The one thread of a client: it serves the connections and owns the state of the {@link Engine}.
 * It is a daemon thread of this client alone, so that {@link #close} ends it at once; the shared
 * threads of gRPC keep a process alive for hundreds of milliseconds.
 */
final class ClientLoop implements AutoCloseable {
  private final MultiThreadIoEventLoopGroup group;
  private final EventLoop loop;
  private final LongSupplier wallMillis;

  ClientLoop() {
    this(System::currentTimeMillis);
  }

  ClientLoop(LongSupplier wallMillis) {
    this.wallMillis = wallMillis;
    group =
        new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("kv-client-loop", true), NioIoHandler.newFactory());
    loop = group.next();
  }

  /** For the channels, which run on this thread too. */
  MultiThreadIoEventLoopGroup group() {
    return group;
  }

  boolean isCurrentThread() {
    return loop.inEventLoop();
  }

  /** Runs a task on the thread. Throws RejectedExecutionException if the loop is closed. */
  void execute(Runnable task) {
    loop.execute(task);
  }

  /** Runs a task on the thread. Drops it if the loop is closed: nobody waits for it then. */
  void executeIfOpen(Runnable task) {
    boolean unused = offer(task);
  }

  /** Runs a task on the thread, or at once on this one if the loop is closed. */
  void executeOrRun(Runnable task) {
    if (!offer(task)) {
      task.run();
    }
  }

  private boolean offer(Runnable task) {
    if (!isOpen()) {
      return false;
    }
    try {
      loop.execute(task);
      return true;
    } catch (RejectedExecutionException closedMeanwhile) {
      return false;
    }
  }

  /** Runs a task after a delay. The returned handle cancels it. */
  Runnable schedule(Runnable task, long delayNanos) {
    var scheduled = loop.schedule(task, Math.max(0, delayNanos), TimeUnit.NANOSECONDS);
    return () -> scheduled.cancel(false);
  }

  long nowNanos() {
    return System.nanoTime();
  }

  Moment now() {
    return new Moment(nowNanos(), wallMillis.getAsLong());
  }

  boolean isOpen() {
    return !group.isShuttingDown();
  }

  @Override
  public void close() {
    var unused = group.shutdownGracefully(0, 0, TimeUnit.MILLISECONDS);
  }
}
