package raftkv.net;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import io.grpc.netty.shaded.io.netty.channel.DefaultChannelPromise;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.IoEvent;
import io.grpc.netty.shaded.io.netty.channel.IoEventLoop;
import io.grpc.netty.shaded.io.netty.channel.IoHandle;
import io.grpc.netty.shaded.io.netty.channel.IoHandler;
import io.grpc.netty.shaded.io.netty.channel.IoRegistration;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollIoHandle;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandle;
import io.grpc.netty.shaded.io.netty.channel.unix.FileDescriptor;
import io.grpc.netty.shaded.io.netty.util.concurrent.AbstractEventExecutor;
import io.grpc.netty.shaded.io.netty.util.concurrent.Future;
import io.grpc.netty.shaded.io.netty.util.concurrent.ScheduledFuture;
import io.grpc.netty.shaded.io.netty.util.concurrent.Ticker;
import java.nio.channels.SelectableChannel;
import java.util.ArrayDeque;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Check;

/**
 * Bounds the time that all clients together can keep the node's thread from Raft (ADR 117). Netty
 * serves every ready socket, and then every queued task, before a timer gets its turn. For 4,000
 * connections that takes longer than an election timeout, however little each of them needs.
 *
 * <p>So the work of clients waits in this queue, which the thread runs in slices. Between two
 * slices it reads the members' sockets, and runs its timers and the node's turn. The queue holds:
 *
 * <ul>
 *   <li>the sockets that are still ready when a poll has taken its time, each at most once;
 *   <li>the tasks of clients' connections, such as sending a response or closing;
 *   <li>the batches of the client port's I/O threads.
 * </ul>
 *
 * <p>While it has a backlog, new requests queue behind it, so they cannot make it grow without
 * bound. Owned by the node's thread.
 */
final class ClientLane implements Executor {
  /** The limit for reading after one poll, and for a slice in a crowd. */
  private static final long LONG_SLICE_NANOS = 10_000_000;

  private static final long SLICE_NANOS = 2_000_000;

  /** Each poll reports all waiting sockets again. Above this many, that is worth doing rarely. */
  private static final int CROWD = 100;

  private static final Logger LOG = LogManager.getLogger(ClientLane.class);

  private final IoEventLoop thread;
  private final Ticker clock;
  private final ArrayDeque<Runnable> queue = new ArrayDeque<>();
  private final Runnable slice = this::runSlice;
  private boolean isSliceDue;
  private int waitingSockets;

  /** Until then, sockets are read as the poll reports them. */
  private long readsEndNanos;

  ClientLane(IoEventLoop thread) {
    this.thread = thread;
    this.clock = thread.ticker();
    this.readsEndNanos = clock.nanoTime();
  }

  /** Returns the event loop for one new connection. Thread-safe. */
  EventLoop newLoop() {
    return new ConnectionLoop();
  }

  /** Lets a member's connection bypass the queue from now on. */
  static void prioritize(Channel connection) {
    if (connection.eventLoop() instanceof ConnectionLoop own) {
      own.isMember = true;
    }
  }

  @Override
  public void execute(Runnable task) {
    queue.add(task);
    requestSlice();
  }

  private void requestSlice() {
    if (!isSliceDue) {
      thread.execute(slice);
      isSliceDue = true;
    }
  }

  private void runSlice() {
    long start = clock.nanoTime();
    readsEndNanos = start;
    long nanos = waitingSockets > CROWD ? LONG_SLICE_NANOS : SLICE_NANOS;
    while (!queue.isEmpty() && clock.nanoTime() - start < nanos) {
      runLogging(queue.remove());
    }
    isSliceDue = false;
    if (!queue.isEmpty()) {
      requestSlice();
    }
  }

  /** As Netty treats a task. The node's own failures are reported before they get here. */
  private static void runLogging(Runnable task) {
    try {
      task.run();
    } catch (Throwable failure) {
      LOG.warn("a task of a client's connection failed", failure);
    }
  }

  /** Starts the time for reading at the first socket of a poll. Returns whether any is left. */
  private boolean claimReadTime() {
    long now = clock.nanoTime();
    if (!isSliceDue) {
      readsEndNanos = now + LONG_SLICE_NANOS;
      requestSlice();
    }
    return now - readsEndNanos < 0;
  }

  /** The node's thread as one connection sees it. Tasks of other threads bypass the queue. */
  private final class ConnectionLoop extends AbstractEventExecutor implements IoEventLoop {
    boolean isMember;

    @Override
    public void execute(Runnable task) {
      if (thread.inEventLoop() && !isMember) {
        ClientLane.this.execute(task);
      } else {
        thread.execute(task);
      }
    }

    @Override
    public Future<IoRegistration> register(IoHandle socket) {
      return thread.register(
          socket instanceof NioIoHandle nio
              ? new NioSocket(nio, this)
              : new EpollSocket((EpollIoHandle) socket, this));
    }

    @Override
    @SuppressWarnings("deprecation") // Netty's own event loops keep these three too.
    public ChannelFuture register(Channel channel) {
      return register(new DefaultChannelPromise(channel, this));
    }

    @Override
    @SuppressWarnings("deprecation")
    public ChannelFuture register(ChannelPromise registered) {
      registered.channel().unsafe().register(this, registered);
      return registered;
    }

    @Override
    @SuppressWarnings("deprecation")
    public ChannelFuture register(Channel channel, ChannelPromise registered) {
      channel.unsafe().register(this, registered);
      return registered;
    }

    @Override
    public IoEventLoop next() {
      return this;
    }

    // The rest is the thread's.

    @Override
    public boolean inEventLoop(Thread other) {
      return thread.inEventLoop(other);
    }

    @Override
    public EventLoopGroup parent() {
      return thread.parent();
    }

    @Override
    public Ticker ticker() {
      return clock;
    }

    @Override
    public boolean isCompatible(Class<? extends IoHandle> type) {
      return thread.isCompatible(type);
    }

    @Override
    public boolean isIoType(Class<? extends IoHandler> type) {
      return thread.isIoType(type);
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
      return thread.schedule(task, delay, unit);
    }

    @Override
    public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
      return thread.schedule(task, delay, unit);
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(
        Runnable task, long delay, long period, TimeUnit unit) {
      return thread.scheduleAtFixedRate(task, delay, period, unit);
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(
        Runnable task, long delay, long period, TimeUnit unit) {
      return thread.scheduleWithFixedDelay(task, delay, period, unit);
    }

    @Override
    public boolean isShuttingDown() {
      return thread.isShuttingDown();
    }

    @Override
    public boolean isShutdown() {
      return thread.isShutdown();
    }

    @Override
    public boolean isTerminated() {
      return thread.isTerminated();
    }

    @Override
    public Future<?> terminationFuture() {
      return thread.terminationFuture();
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
      return thread.awaitTermination(timeout, unit);
    }

    @Override
    public Future<?> shutdownGracefully(long quiet, long timeout, TimeUnit unit) {
      throw new UnsupportedOperationException("a connection does not end the node's thread");
    }

    @Override
    @SuppressWarnings("deprecation")
    public void shutdown() {
      throw new UnsupportedOperationException("a connection does not end the node's thread");
    }
  }

  /** Passes on the events of a socket, at once or from the queue. */
  // The interface's close() may throw anything.
  @SuppressWarnings("try")
  private abstract class Socket implements IoHandle {
    private final IoHandle socket;
    private final ConnectionLoop owner;

    /** The newest event while the socket is in the queue. It may be outdated, which is harmless. */
    private @Nullable IoEvent waiting;

    Socket(IoHandle socket, ConnectionLoop owner) {
      this.socket = socket;
      this.owner = owner;
    }

    @Override
    public void handle(IoRegistration registration, IoEvent event) {
      if (owner.isMember || (waiting == null && claimReadTime())) {
        socket.handle(registration, event);
        return;
      }
      if (waiting == null) {
        waitingSockets++;
        execute(() -> handleWaiting(registration));
      }
      waiting = event;
    }

    private void handleWaiting(IoRegistration registration) {
      IoEvent event = Check.present(waiting, "a socket is queued with an event");
      waiting = null;
      waitingSockets--;
      if (registration.isValid()) {
        socket.handle(registration, event);
      }
    }

    @Override
    public void registered() {
      socket.registered();
    }

    @Override
    public void unregistered() {
      socket.unregistered();
    }

    @Override
    public void close() throws Exception {
      socket.close();
    }
  }

  @SuppressWarnings("try")
  private final class NioSocket extends Socket implements NioIoHandle {
    private final NioIoHandle nio;

    NioSocket(NioIoHandle nio, ConnectionLoop owner) {
      super(nio, owner);
      this.nio = nio;
    }

    @Override
    public SelectableChannel selectableChannel() {
      return nio.selectableChannel();
    }
  }

  @SuppressWarnings("try")
  private final class EpollSocket extends Socket implements EpollIoHandle {
    private final EpollIoHandle epoll;

    EpollSocket(EpollIoHandle epoll, ConnectionLoop owner) {
      super(epoll, owner);
      this.epoll = epoll;
    }

    @Override
    public FileDescriptor fd() {
      return epoll.fd();
    }
  }
}
