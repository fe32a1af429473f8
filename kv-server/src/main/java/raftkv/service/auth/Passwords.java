package raftkv.service.auth;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import raftkv.ports.EventLoop;
import raftkv.ports.Outcome;
import raftkv.ports.Refusal;
import raftkv.raft.Bytes;

/**
 * Checks passwords against their hashes, at a bounded rate. Owned by the loop.
 *
 * <pre>
 *   throttle ──► known to match? ──► same check in flight? ──► hashing queue
 * </pre>
 *
 * <p>The cache makes a correct guess cheap. So it lies behind the throttle, and an attempt that the
 * queue refuses counts as a failure: otherwise a full queue would allow guessing at any rate.
 */
final class Passwords {
  static final int MAX_CACHED = 4_096;
  static final int MAX_ATTEMPTS_PER_CHECK = 1_024;

  private final EventLoop loop;
  private final HashingQueue queue;
  private final Hmac digests;
  private final BiPredicate<String, String> bcrypt;
  private final LoginThrottle throttle = new LoginThrottle();

  /** Digests of the checks that succeeded, least recently used first. */
  private final Set<Bytes> matching = new LinkedHashSet<>();

  private final Map<Bytes, List<Consumer<Outcome<Boolean>>>> inFlight = new LinkedHashMap<>();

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
    throttle.admit(source, now + delay);
    Runnable verify = () -> verify(attempt, outcome -> done.accept(count(source, outcome)));
    if (delay == 0) {
      verify.run();
    } else {
      loop.schedule(verify, delay);
    }
  }

  private Outcome<Boolean> count(Bytes source, Outcome<Boolean> outcome) {
    if (isMatch(outcome)) {
      throttle.succeeded(source);
    } else {
      throttle.failed(source, loop.nowNanos());
    }
    return outcome;
  }

  private void verify(Attempt attempt, Consumer<Outcome<Boolean>> done) {
    Bytes check = digests.digest(attempt.name, attempt.hash, attempt.password);
    List<Consumer<Outcome<Boolean>>> sharing = inFlight.get(check);
    if (matching.remove(check)) {
      matching.add(check);
      done.accept(Outcome.of(true));
    } else if (sharing == null) {
      List<Consumer<Outcome<Boolean>>> all = new ArrayList<>(List.of(done));
      inFlight.put(check, all);
      queue.submit(
          attempt.address,
          () -> bcrypt.test(attempt.password, attempt.hash),
          outcome -> {
            onChecked(check, outcome);
            all.forEach(waiting -> waiting.accept(outcome));
          });
    } else if (sharing.size() < MAX_ATTEMPTS_PER_CHECK) {
      sharing.add(done);
    } else {
      done.accept(Outcome.refused(Refusal.overloaded("concurrent logins for this user")));
    }
  }

  private void onChecked(Bytes check, Outcome<Boolean> outcome) {
    inFlight.remove(check);
    if (isMatch(outcome) && matching.add(check) && matching.size() > MAX_CACHED) {
      matching.remove(matching.iterator().next());
    }
  }

  private static boolean isMatch(Outcome<Boolean> outcome) {
    return outcome.isDone() && outcome.get();
  }
}
