package raftkv.testing;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.NodeFailure;
import raftkv.node.contract.NodeStatus;
import raftkv.server.EmbeddedNode;

/**
 * One run of a node, from its start to its stop. If it fails, it is killed as a process would be.
 */
final class ClusterNode {
  private static final long STATE_TIMEOUT_MILLIS = 1_000;

  private final int id;
  private final Consumer<RuntimeException> failures;
  private final CompletableFuture<NodeFailure> failure = new CompletableFuture<>();
  private @Nullable EmbeddedNode node;
  private volatile boolean running;

  private ClusterNode(int id, Consumer<RuntimeException> failures) {
    this.id = id;
    this.failures = failures;
  }

  /** Starts a node. The consumer gets its first failure, on any thread. */
  static ClusterNode start(EmbeddedNode.Settings settings, Consumer<RuntimeException> failures) {
    ClusterNode started = new ClusterNode(settings.id(), failures);
    started.node = EmbeddedNode.start(settings, started::fail);
    started.running = true;
    var _ =
        started.failure.thenRun(
            () -> new Thread(started::kill, "kv-" + settings.id() + "-kill").start());
    return started;
  }

  private void fail(NodeFailure cause) {
    synchronized (failure) {
      if (!failure.isDone()) {
        String message =
            "node "
                + id
                + " failed with exit code "
                + cause.exitCode().code()
                + ": "
                + cause.sentence();
        failures.accept(new IllegalStateException(message, cause.cause()));
        failure.complete(cause);
      }
    }
  }

  EmbeddedNode embedded() {
    return Objects.requireNonNull(node);
  }

  boolean isRunning() {
    return running;
  }

  /** Returns null if the node does not respond in time. */
  @Nullable NodeStatus status() throws InterruptedException {
    try {
      return embedded().status().get(STATE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException silent) {
      return null;
    }
  }

  synchronized void stop() {
    if (running) {
      running = false;
      NodeFailure onDisk = embedded().stop();
      if (onDisk != null) {
        fail(onDisk);
      }
    }
  }

  /** Also waits for a stop that another thread has begun. */
  synchronized void kill() {
    if (running) {
      running = false;
      embedded().kill();
    }
  }
}
