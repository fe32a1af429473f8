package raftkv.spring.lock;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import raftkv.client.Election;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.client.KvValue;
import raftkv.client.Lease;
import raftkv.client.LockOptions;
import raftkv.client.Turn;
import raftkv.spring.internal.KnownCluster;

/**
 * A {@link KvLeader} from one start to the next stop. Its thread repeats these steps:
 *
 * <pre>
 *   queue --&gt; lead until lost or stopped --&gt; wait for work, then for callbacks --&gt; resign
 * </pre>
 *
 * <p>So a new term never begins while work of the previous one runs in this process. After an
 * error, the thread pauses and queues again. Only a stop or a closed client ends it.
 */
final class Campaign {
  private static final Log LOG = LogFactory.getLog(KvLeader.class);
  private static final long FIRST_PAUSE_MILLIS = 100;
  private static final long MAX_PAUSE_MILLIS = 5_000;

  private final KvClient client;
  private final String name;
  private final KvValue holder;
  private final LockOptions options;
  private final List<Consumer<Fence>> listeners;
  private final Executor callbacks = Fence.callbackThread();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  // Guarded by this.
  private boolean stopped;
  private @Nullable CompletableFuture<?> awaited;
  private @Nullable Term term;

  // Owned by the thread.
  private long pauseMillis = FIRST_PAUSE_MILLIS;
  private String lastProblem = "";

  /** The phaser's parties are the campaign's thread and each running piece of work. */
  private record Term(Fence fence, Phaser work) {}

  Campaign(
      KvClient client,
      String name,
      KvValue holder,
      LockOptions options,
      List<Consumer<Fence>> listeners) {
    this.client = client;
    this.name = name;
    this.holder = holder;
    this.options = options;
    this.listeners = listeners;
  }

  void start() {
    Thread thread = new Thread(this::run, "raftkv-leader-" + name);
    thread.setDaemon(true);
    thread.start();
  }

  /** Admits no more work. The result completes when this candidate has left the election. */
  synchronized CompletableFuture<Void> stop() {
    stopped = true;
    if (awaited != null) {
      awaited.complete(null);
    }
    return ended;
  }

  boolean runIfLeader(Consumer<Fence> work) {
    Term entered = enter();
    if (entered == null) {
      return false;
    }
    try {
      entered.fence().lendTo(work);
      return true;
    } finally {
      entered.work().arriveAndDeregister();
    }
  }

  private synchronized @Nullable Term enter() {
    if (stopped || term == null || !term.fence().isHeld()) {
      return null;
    }
    term.work().register();
    return term;
  }

  private void run() {
    try {
      boolean clientIsOpen = true;
      while (clientIsOpen && !isStopped()) {
        clientIsOpen = queueOnce();
      }
    } finally {
      ended.complete(null);
    }
  }

  /** Returns false if the client is closed. */
  private boolean queueOnce() {
    Turn<Election> turn = client.async().elect(name, holder, options);
    Election won = null;
    String problem = null;
    try {
      won = awaitUnlessStopped(turn);
    } catch (CompletionException failed) {
      if (failed.getCause() instanceof KvException why && why.reason().equals(KvException.CLOSED)) {
        return false;
      }
      problem = String.valueOf(failed.getCause());
    }
    String refusal = KnownCluster.of(client).observe(turn);
    if (won != null && refusal == null) {
      lead(won);
    }
    (won == null ? turn.left() : won.release()).join();
    problem = refusal == null ? problem : refusal;
    if (problem != null) {
      pauseAfter(problem);
    }
    return true;
  }

  private void lead(Election won) {
    pauseMillis = FIRST_PAUSE_MILLIS;
    lastProblem = "";
    Term begun = new Term(Fence.of(won, callbacks), new Phaser(1));
    CompletableFuture<Void> lost = new CompletableFuture<>();
    begun.fence().onLost(() -> lost.complete(null));
    if (begin(begun)) {
      LOG.info("Leading '" + name + "' with token " + won.token());
      listeners.forEach(listener -> tell(listener, begun.fence()));
      awaitUnlessStopped(lost);
    }
    synchronized (this) {
      term = null;
    }
    begun.work().arriveAndAwaitAdvance();
    begun.fence().lose(Lease.End.CLOSED);
    CompletableFuture.runAsync(() -> {}, callbacks).join();
  }

  private synchronized boolean begin(Term begun) {
    term = begun;
    return !stopped;
  }

  private void tell(Consumer<Fence> listener, Fence fence) {
    try {
      listener.accept(fence);
    } catch (Throwable thrown) {
      LOG.error("A listener of the election '" + name + "' failed", thrown);
    }
  }

  private void pauseAfter(String problem) {
    if (pauseMillis == FIRST_PAUSE_MILLIS || !problem.equals(lastProblem)) {
      LOG.warn("Cannot campaign in the election '" + name + "', and will keep trying: " + problem);
    }
    lastProblem = problem;
    awaitUnlessStopped(
        new CompletableFuture<Boolean>()
            .completeOnTimeout(true, pauseMillis, TimeUnit.MILLISECONDS));
    pauseMillis = Math.min(2 * pauseMillis, MAX_PAUSE_MILLIS);
  }

  /** A stop completes the future with null, which for a turn also leaves the queue. */
  private <T> @Nullable T awaitUnlessStopped(CompletableFuture<T> future) {
    synchronized (this) {
      awaited = future;
      if (stopped) {
        future.complete(null);
      }
    }
    return future.join();
  }

  private synchronized boolean isStopped() {
    return stopped;
  }
}
