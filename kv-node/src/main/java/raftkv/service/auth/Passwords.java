package raftkv.service.auth;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.ports.EventLoop;
import raftkv.raft.Bytes;

/**
 * Checks passwords against their hashes, at a bounded rate. Owned by the loop.
 *
 * <pre>
 *   throttle ──► result known? ──► same check in flight? ──► hashing queue
 * </pre>
 *
 * <p>The cache makes a correct guess cheap. So it lies behind the throttle, and a guess counts even
 * if the queue refuses it: otherwise a full queue would allow guessing at any rate.
 *
 * <p>Repeating a password reveals nothing new, so it does not count again. A client that retries an
 * old password therefore does not delay the others at its address. A repeat still waits for any
 * current delay, or one could test quickly which wrong passwords others have tried.
 */
final class Passwords {
  static final int MAX_CACHED = 4_096;
  static final int MAX_ATTEMPTS_PER_CHECK = 1_024;

  /** Bounds the logins that wait without a turn of their own in the throttle or the queue. */
  static final int MAX_WAITING = 16_384;

  private static final Refusal TOO_MANY_WAITING = Refusal.overloaded("waiting logins");

  private final EventLoop loop;
  private final HashingQueue queue;
  private final Hmac digests;
  private final BiPredicate<String, String> bcrypt;
  private final LoginThrottle throttle = new LoginThrottle();

  /** Digests of the checks that succeeded, least recently used first. */
  private final SequencedSet<Bytes> matching = new LinkedHashSet<>();

  /**
   * The guesses that the throttle has counted, least recently used first. True if one is known to
   * be wrong; false while it is being checked, or if the queue has refused it.
   */
  private final SequencedMap<Bytes, Boolean> guesses = new LinkedHashMap<>(16, 0.75f, true);

  private final Map<Bytes, SharedCheck> inFlight = new LinkedHashMap<>();
  private int waiting;

  /** The logins that wait for one bcrypt job, and the latest of their deadlines. */
  private static final class SharedCheck {
    final List<Consumer<Outcome<Boolean>>> logins = new ArrayList<>();
    long deadlineNanos;

    void add(Consumer<Outcome<Boolean>> login, long itsDeadlineNanos) {
      if (logins.isEmpty() || itsDeadlineNanos - deadlineNanos > 0) {
        deadlineNanos = itsDeadlineNanos;
      }
      logins.add(login);
    }
  }

  /**
   * One login.
   *
   * @param hash empty for an unknown user, or one without a password
   */
  record Attempt(String name, String password, String hash, String address) {
    @Override
    public String toString() {
      return "login from " + address;
    }
  }

  /**
   * Creates the checker.
   *
   * @param digests has a key that only this process knows
   * @param bcrypt {@link Bcrypt#matches}
   */
  Passwords(EventLoop loop, HashingQueue queue, Hmac digests, BiPredicate<String, String> bcrypt) {
    this.loop = loop;
    this.queue = queue;
    this.digests = digests;
    this.bcrypt = bcrypt;
  }

  /**
   * Reports whether the password matches, or refuses as overloaded. {@code done} must not throw.
   */
  void check(Attempt attempt, long deadlineNanos, Consumer<Outcome<Boolean>> done) {
    Bytes source = digests.digest(attempt.name, attempt.address);
    long now = loop.nowNanos();
    long delay = throttle.delayNanos(source, now);
    if (delay > Math.max(0, Math.min(deadlineNanos - now, LoginThrottle.MAX_DELAY_NANOS))) {
      long seconds = TimeUnit.NANOSECONDS.toSeconds(delay - 1) + 1;
      done.accept(Outcome.refused(Refusal.overloaded("failed logins; retry in " + seconds + " s")));
      return;
    }
    Bytes guess = digests.digest(attempt.name, attempt.hash, attempt.password, attempt.address);
    boolean isNew = countOnce(source, guess, now + delay);
    Runnable verify =
        () -> {
          if (guesses.getOrDefault(guess, false)) {
            done.accept(Outcome.of(false));
          } else {
            verify(
                attempt, deadlineNanos, outcome -> done.accept(remember(source, guess, outcome)));
          }
        };
    if (delay == 0) {
      verify.run();
    } else if (isNew) {
      loop.schedule(verify, delay);
    } else if (waiting < MAX_WAITING) {
      waiting++;
      loop.schedule(
          () -> {
            waiting--;
            verify.run();
          },
          delay);
    } else {
      done.accept(Outcome.refused(TOO_MANY_WAITING));
    }
  }

  /** Returns whether the guess is new. */
  private boolean countOnce(Bytes source, Bytes guess, long startNanos) {
    if (guesses.putIfAbsent(guess, false) != null) {
      return false;
    }
    throttle.guessed(source, startNanos);
    if (guesses.size() > MAX_CACHED) {
      guesses.pollFirstEntry();
    }
    return true;
  }

  private Outcome<Boolean> remember(Bytes source, Bytes guess, Outcome<Boolean> outcome) {
    if (isMatch(outcome)) {
      throttle.succeeded(source);
      guesses.remove(guess);
    } else if (outcome.isDone()) {
      guesses.replace(guess, true);
    }
    return outcome;
  }

  private void verify(Attempt attempt, long deadlineNanos, Consumer<Outcome<Boolean>> done) {
    Bytes check = digests.digest(attempt.name, attempt.hash, attempt.password);
    SharedCheck sharing = inFlight.get(check);
    if (matching.remove(check)) {
      matching.add(check);
      done.accept(Outcome.of(true));
    } else if (sharing == null) {
      SharedCheck all = new SharedCheck();
      all.add(done, deadlineNanos);
      inFlight.put(check, all);
      queue.submit(
          attempt.address,
          () -> all.deadlineNanos,
          () -> bcrypt.test(attempt.password, attempt.hash),
          outcome -> {
            onChecked(check, outcome);
            waiting -= all.logins.size() - 1;
            all.logins.forEach(login -> login.accept(outcome));
          });
    } else if (waiting >= MAX_WAITING) {
      done.accept(Outcome.refused(TOO_MANY_WAITING));
    } else if (sharing.logins.size() < MAX_ATTEMPTS_PER_CHECK) {
      waiting++;
      sharing.add(done, deadlineNanos);
    } else {
      done.accept(Outcome.refused(Refusal.overloaded("concurrent logins for this user")));
    }
  }

  private void onChecked(Bytes check, Outcome<Boolean> outcome) {
    inFlight.remove(check);
    if (isMatch(outcome) && matching.add(check) && matching.size() > MAX_CACHED) {
      matching.removeFirst();
    }
  }

  private static boolean isMatch(Outcome<Boolean> outcome) {
    return outcome.isDone() && outcome.get();
  }
}
