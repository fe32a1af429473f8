package raftkv.cli;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.cluster.LockKeys;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.ResultPrinter;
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
 * <p>In a planned stop, the lease is still renewed, and the grace period is {@code --stop-timeout}.
 * The margin holds then too.
 *
 * <p>One thread does all of this. The shutdown hook only asks it to stop, and waits for it. If
 * kv-cli dies without that hook, a {@link Watchdog} kills the program.
 */
final class GuardedCommand {
  /** The variable in which the program finds its fencing token. */
  static final String TOKEN = "KV_LOCK_TOKEN";

  /** The variable with the watchdog's mark, after those of any enclosing locks. */
  private static final String MARKS = "KV_LOCK_RUN";

  private static final Duration DEFAULT_STOP_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration MAX_MARGIN = Duration.ofMillis(500);
  private static final Duration RENEWAL_POLL = Duration.ofMillis(10);

  private final RootCommand root;
  private final List<String> words;
  private final @Nullable Duration stopTimeout;
  private final Duration margin;

  /** The program runs only while the lease has more than this left: grace period plus margin. */
  private final Duration reserve;

  GuardedCommand(RootCommand root, List<String> words, LockFlags flags) {
    Duration ttl = flags.options().ttl();
    this.root = root;
    this.words = words;
    this.stopTimeout = flags.stopTimeout();
    this.margin = min(MAX_MARGIN, ttl.dividedBy(10));
    this.reserve = min(ChildProcess.GRACE, ttl.dividedBy(5)).plus(margin);
  }

  /**
   * Returns the program's exit code, {@link ExitCode#UNKNOWN} if it had to be stopped, or nothing
   * if the turn did not come in time.
   */
  <T> OptionalInt run(Turn<T> turn, Function<T, Holding> holding) throws InterruptedException {
    try (DelayedExit exit = new DelayedExit()) {
      try {
        SignalRelay.install(root::note);
        turn.onBlocked(this::reportBlocker);
        Futures.await(CompletableFuture.anyOf(turn, exit.requested()), LockOptions.FOREVER);
        if (exit.requested().isDone()) {
          return OptionalInt.of(ExitCode.UNAVAILABLE);
        }
        T taken = Futures.on(turn);
        return taken == null
            ? OptionalInt.empty()
            : OptionalInt.of(runWith(holding.apply(taken), exit));
      } finally {
        leave(turn, taken -> holding.apply(taken).release().run());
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
    ResultPrinter printer = root.printer();
    if (blocker.leaseId() == 0) {
      printer.note(
          waiting + ", which has no lease and never expires: delete it, or use another name");
    } else if (root.terminal().isErrTerminal() || !LockKeys.isLockKey(blocker)) {
      printer.note(waiting + " of lease " + blocker.leaseId());
    }
  }

  private int runWith(Holding lock, DelayedExit exit) throws InterruptedException {
    CompletableFuture<?> stop = CompletableFuture.anyOf(lock.end(), exit.requested());
    // After a slow grant, the first renewal is still in flight.
    while (!stop.isDone() && timeToRun(lock).isNegative()) {
      Futures.await(stop, RENEWAL_POLL);
    }
    if (stop.isDone()) {
      reportLoss(lock, exit, "the command was not started");
      return ExitCode.UNAVAILABLE;
    }
    Countdown countdown = new Countdown(() -> timeToRun(lock), System::nanoTime);
    // Any stop is planned unless the lease causes it: Ctrl-C may reach the program before kv-cli.
    BooleanSupplier isPlanned = () -> !timeToRun(lock).isNegative();
    Grace grace =
        new Grace(
            lock, Objects.requireNonNullElse(stopTimeout, DEFAULT_STOP_TIMEOUT), margin, isPlanned);
    OptionalInt code;
    try (Watchdog watchdog = Watchdog.start()) {
      String marks = root.terminal().environment().getOrDefault(MARKS, "") + watchdog.mark;
      var variables = Map.of(TOKEN, Long.toString(lock.token()), MARKS, marks);
      code =
          ChildProcess.start(words, variables, stdin(), watchdog)
              .stoppingItsChildrenWhile(() -> stopTimeout != null && isPlanned.getAsBoolean())
              .await(stop, countdown::timeToRun, grace::left, grace::killReport, root::note);
    } catch (IOException noShell) {
      throw new UsageError("cannot start the command's watchdog: " + noShell.getMessage());
    }
    if (code.isEmpty()) {
      // Reported only now, because a write to stderr can block.
      reportLoss(lock, exit, "stopped the command, token " + lock.token());
    }
    return code.orElse(ExitCode.UNKNOWN);
  }

  /** The program shares stdin, unless it would take the rest of a script from there. */
  private byte @Nullable [] stdin() {
    boolean isTaken = root.terminal().in() instanceof ShellBlock block && block.isInScript();
    return isTaken ? new byte[0] : null;
  }

  private Duration timeToRun(Holding lock) {
    return lock.remaining().get().minus(reserve);
  }

  private void reportLoss(Holding lock, DelayedExit exit, String consequence) {
    if (!exit.requested().isDone()) {
      String why = lock.isGone() ? "its key or lease is gone" : "its lease was not renewed in time";
      root.printer().note("lost the lock (" + why + "): " + consequence);
    }
  }

  private static Duration min(Duration one, Duration other) {
    return one.compareTo(other) < 0 ? one : other;
  }

  /** The time from SIGTERM to SIGKILL. It shrinks if the lock is lost meanwhile. */
  static final class Grace {
    private final Holding lock;
    private final Duration stopTimeout;
    private final Duration margin;
    private final BooleanSupplier isPlanned;
    private @Nullable Duration limit;

    Grace(Holding lock, Duration stopTimeout, Duration margin, BooleanSupplier isPlanned) {
      this.lock = lock;
      this.stopTimeout = stopTimeout;
      this.margin = margin;
      this.isPlanned = isPlanned;
    }

    Duration left(Duration waited) {
      if (limit == null) {
        limit = isPlanned.getAsBoolean() ? stopTimeout : ChildProcess.GRACE;
      }
      Duration byLease = lock.remaining().get().minus(margin);
      if (lock.isGone()) {
        // The next holder may be running already, so there is no expiry to beat.
        limit = min(limit, waited.plus(ChildProcess.GRACE));
        return limit.minus(waited);
      }
      return min(limit.minus(waited), byLease);
    }

    String killReport(Duration waited) {
      boolean timedOut = isPlanned.getAsBoolean() && waited.compareTo(stopTimeout) >= 0;
      return ChildProcess.killedAfter(waited)
          + (timedOut
              ? ": to give it more time, raise --stop-timeout"
              : ": --stop-timeout applies only while the lock is held and renewed");
    }
  }

  /**
   * The time until the program must be stopped. A lease's time drops at once if the machine has
   * slept or its clock was set forward, and only the next renewal tells which. So that renewal gets
   * a moment to arrive, but never more time than the monotonic clock has left.
   */
  static final class Countdown {
    private static final long RENEWAL_NANOS = 1_000_000_000L;

    private final Supplier<Duration> byLease;
    private final LongSupplier clock;
    private long stopNanos;

    Countdown(Supplier<Duration> byLease, LongSupplier clock) {
      this.byLease = byLease;
      this.clock = clock;
      this.stopNanos = clock.getAsLong() + byLease.get().toNanos();
    }

    Duration timeToRun() {
      long now = clock.getAsLong();
      long leaseNanos = byLease.get().toNanos();
      long left = stopNanos - now;
      left = leaseNanos < 0 ? Math.min(left, RENEWAL_NANOS) : Math.max(left, leaseNanos);
      stopNanos = now + left;
      return Duration.ofNanos(left);
    }
  }
}
