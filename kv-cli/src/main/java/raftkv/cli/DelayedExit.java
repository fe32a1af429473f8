package raftkv.cli;

import java.util.concurrent.CompletableFuture;
import raftkv.cli.common.AtExit;

/**
 * While this is open, SIGTERM and Ctrl-C do not end the process. They only ask the thread that
 * opened it to clean up.
 */
final class DelayedExit implements AutoCloseable {
  private final CompletableFuture<Void> requested = new CompletableFuture<>();
  private final CompletableFuture<Void> closed = new CompletableFuture<>();
  private final AtExit atExit =
      new AtExit(() -> {
        requested.complete(null);
        closed.join();
      });

  /** Completes when the process is told to end. */
  CompletableFuture<Void> requested() {
    return requested;
  }

  @Override
  public void close() {
    closed.complete(null);
    atExit.forget();
  }
}
