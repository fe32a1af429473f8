package raftkv.cli;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import raftkv.cli.common.AtExit;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Futures;
import raftkv.cli.common.ResultPrinter;
import raftkv.cli.common.RootCommand;
import raftkv.cli.common.UsageError;
import raftkv.client.KvEntry;
import raftkv.client.LockOptions;
import raftkv.client.Turn;

/**
 * Waits for a lock, runs a program while the lock is held, and releases it. If renewals fail, the
 * program is stopped before the lease can expire, so that it never overlaps the next holder:
 *
 * <pre>
 *   last renewal sent                     SIGTERM          SIGKILL    earliest expiry
 *   |-------------------------------------|---- grace -----|- margin -|
 * </pre>
 *
 * <p>One thread does all of this. The shutdown hook only asks it to stop, and waits for it.
 */
final class GuardedCommand {
  /** The variable in which the program finds its fencing token. */
  static final String TOKEN = "KV_LOCK_TOKEN";

  private static final Duration GRACE = Duration.ofSeconds(2);
  private static final Duration MAX_MARGIN = Duration.ofMillis(500);
  private static final Duration TREE_REFRESH = Duration.ofMillis(500);
  private static final Duration RENEWAL_POLL = Duration.ofMillis(10);

  /** Higher exit codes mean that a signal ended the process. */
  private static final int SIGNAL_BASE = 128;

  private final RootCommand root;
  private final List<String> words;
  private final Duration margin;

  /** The program runs only while the lease has more than this left: grace period plus margin. */
  private final Duration reserve;

  private final CompletableFuture<Void> shutdown = new CompletableFuture<>();

  GuardedCommand(RootCommand root, List<String> words, Duration ttl) {
    this.root = root;
    this.words = words;
    this.margin = min(MAX_MARGIN, ttl.dividedBy(10));
    this.reserve = min(GRACE, ttl.dividedBy(5)).plus(margin);
  }

  /**
   * Returns the program's exit code, {@link ExitCode#UNKNOWN} if it had to be stopped, or nothing
   * if the turn did not come in time.
   */
  <T> OptionalInt run(Turn<T> turn, Function<T, Holding> holding) throws InterruptedException {
    CompletableFuture<Void> released = new CompletableFuture<>();
    AtExit atExit =
        new AtExit(
            () -> {
              shutdown.complete(null);
              released.join();
            });
    try {
      turn.onBlocked(this::reportBlocker);
      Futures.await(CompletableFuture.anyOf(turn, shutdown), LockOptions.FOREVER);
      if (shutdown.isDone()) {
        return OptionalInt.of(ExitCode.UNAVAILABLE);
      }
      T taken = Futures.on(turn);
      return taken == null ? OptionalInt.empty() : OptionalInt.of(runWith(holding.apply(taken)));
    } finally {
      try {
        leave(turn, taken -> holding.apply(taken).release().run());
      } finally {
        released.complete(null);
        atExit.forget();
      }
    }
  }

  /** Releases the lock or leaves the line, and returns when the place is free. */
  static <T> void leave(Turn<T> turn, Consumer<T> release) {
    boolean hasLeft = turn.cancel(false) || turn.isCompletedExceptionally();
    T taken = hasLeft ? null : turn.join();
    if (taken == null) {
      turn.left().join();
    } else {
      release.accept(taken);
    }
  }

  /** Waiting for another holder is normal, and reported only on a terminal. */
  private void reportBlocker(KvEntry blocker) {
    String waiting = "waiting for key '" + blocker.key() + "'";
    ResultPrinter printer = new ResultPrinter(root);
    if (blocker.leaseId() == 0) {
      printer.note(
          waiting + ", which has no lease and never expires: delete it, or use another name");
    } else if (root.terminal().isErrTerminal()
        || !blocker.key().endsWith("/" + Long.toString(blocker.leaseId(), 16))) {
      printer.note(waiting + " of lease " + blocker.leaseId());
    }
  }

  private int runWith(Holding lock) throws InterruptedException {
    CompletableFuture<?> stop = CompletableFuture.anyOf(lock.end(), shutdown);
    // After a slow grant, the first renewal is still in flight.
    while (!stop.isDone() && timeToRun(lock).isNegative()) {
      Futures.await(stop, RENEWAL_POLL);
    }
    if (stop.isDone()) {
      reportLoss(lock, "the command was not started");
      return ExitCode.UNAVAILABLE;
    }
    return supervise(start(lock.token()), lock);
  }

  private Process start(long token) {
    ProcessBuilder program = new ProcessBuilder(words).inheritIO();
    CallerEnvironment.restore(program.environment());
    program.environment().put(TOKEN, Long.toString(token));
    try {
      return program.start();
    } catch (IOException noSuchProgram) {
      throw new UsageError("cannot run '" + words.get(0) + "': " + noSuchProgram.getMessage());
    }
  }

  private int supervise(Process process, Holding lock) throws InterruptedException {
    ProcessTree tree = new ProcessTree(process);
    CompletableFuture<?> event = CompletableFuture.anyOf(process.onExit(), lock.end(), shutdown);
    boolean hasExited;
    try {
      awaitWhileHeld(event, lock, tree);
    } finally {
      hasExited = !process.isAlive();
      // Ctrl-C reaches the program directly, which may leave its children behind.
      if (!hasExited || shutdown.isDone() || process.exitValue() > SIGNAL_BASE) {
        tree.stop(lock.isGone() ? GRACE : min(GRACE, lock.remaining().get().minus(margin)));
      }
    }
    if (hasExited) {
      return process.exitValue();
    }
    // Reported only now, because a write to stderr can block.
    reportLoss(lock, "stopped the command, token " + lock.token());
    return ExitCode.UNKNOWN;
  }

  /**
   * If the time runs out earlier than expected, this machine has slept or its clock was set
   * forward. The client then renews the lease at once, which gets one margin to succeed.
   */
  private void awaitWhileHeld(CompletableFuture<?> event, Holding lock, ProcessTree tree)
      throws InterruptedException {
    long stopNanos = System.nanoTime();
    while (!event.isDone()) {
      Duration left = timeToRun(lock);
      long now = System.nanoTime();
      if (!left.isNegative()) {
        stopNanos = now + min(TREE_REFRESH.plus(margin), left).toNanos();
      } else if (now - stopNanos >= 0) {
        return;
      }
      tree.refresh();
      Futures.await(event, left.isNegative() ? RENEWAL_POLL : min(TREE_REFRESH, timeToRun(lock)));
    }
  }

  private Duration timeToRun(Holding lock) {
    return lock.remaining().get().minus(reserve);
  }

  private void reportLoss(Holding lock, String consequence) {
    if (!shutdown.isDone()) {
      String why = lock.isGone() ? "its key or lease is gone" : "its lease was not renewed in time";
      new ResultPrinter(root).note("lost the lock (" + why + "): " + consequence);
    }
  }

  private static Duration min(Duration one, Duration other) {
    return one.compareTo(other) < 0 ? one : other;
  }
}
