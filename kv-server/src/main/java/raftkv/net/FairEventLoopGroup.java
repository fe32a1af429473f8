package raftkv.net;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.IoEventLoop;
import io.grpc.netty.shaded.io.netty.channel.IoHandlerFactory;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.SingleThreadIoEventLoop;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.Nullable;

/**
 * Event loops whose tasks cannot keep them from the network. Netty runs tasks for up to a second
 * before it polls again, so a stream on which each response triggers the next request would delay
 * heartbeats and every other client.
 */
final class FairEventLoopGroup extends MultiThreadIoEventLoopGroup {

  private static final long TASK_SLICE_NANOS = 2_000_000;

  FairEventLoopGroup(int count, ThreadFactory threads, IoHandlerFactory handlers) {
    super(count, threads, handlers);
  }

  /** gRPC registers each accepted connection again. It stays where the detector has put it. */
  @Override
  public ChannelFuture register(Channel channel) {
    boolean wasAccepted = channel.parent() != null;
    return wasAccepted ? channel.eventLoop().register(channel) : super.register(channel);
  }

  @Override
  protected IoEventLoop newChild(Executor executor, IoHandlerFactory handlers, Object... unused) {
    return new SingleThreadIoEventLoop(this, executor, handlers) {
      private boolean inSlice;
      private long sliceEndNanos;

      @Override
      protected boolean runAllTasks(long timeoutNanos) {
        inSlice = true;
        sliceEndNanos = ticker().nanoTime() + TASK_SLICE_NANOS;
        try {
          return super.runAllTasks(timeoutNanos);
        } finally {
          inSlice = false;
        }
      }

      // Netty's own timeout is checked only once in 64 tasks.
      @Override
      protected @Nullable Runnable pollTask() {
        return inSlice && ticker().nanoTime() - sliceEndNanos > 0 ? null : super.pollTask();
      }
    };
  }
}
