package raftkv.net.inbound;

import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Runs tasks on a network thread: at once if the caller is on it, and not at all if it has ended.
 * Its connections have ended with it then.
 */
public record OnThread(EventExecutor thread) implements Executor {
  @Override
  public void execute(Runnable task) {
    if (thread.inEventLoop()) {
      task.run();
    } else {
      later(task);
    }
  }

  /** Runs the task after the present one. */
  public void later(Runnable task) {
    try {
      thread.execute(task);
    } catch (RejectedExecutionException ended) {
      // The node is closed.
    }
  }
}
