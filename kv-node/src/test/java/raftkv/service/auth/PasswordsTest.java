package raftkv.service.auth;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import raftkv.raft.Bytes;

/** The queue, the cache and the throttle. Here a password is its own hash. */
class PasswordsTest {
  private static final long MILLISECOND = 1_000_000L;
  private static final long SECOND = 1_000_000_000L;

  private final ManualLoop loop = new ManualLoop();
  private final List<String> hashed = new ArrayList<>();
  private final Passwords passwords =
      new Passwords(
          loop,
          new HashingQueue(loop, loop.worker::add),
          new Hmac(new byte[32]),
          (password, hash) -> hashed.add(password) && password.equals(hash));

  private AtomicReference<String> start(String name, String password, String address, int seconds) {
    AtomicReference<String> result = new AtomicReference<>("waiting");
    passwords.check(
        new Passwords.Attempt(name, password, "right", address),
        loop.nowNanos() + seconds * SECOND,
        outcome ->
            result.set(outcome.isDone() ? outcome.get().toString() : outcome.refusal().sentence()));
    return result;
  }

  private String check(String name, String password, String address) {
    AtomicReference<String> result = start(name, password, address, 0);
    loop.drainWorker();
    return result.get();
  }

  @Test
  void floodFromOneAddressLeavesRoomAndTurnsForAnother() {
    List<AtomicReference<String>> flood = new ArrayList<>();
    for (int i = 0; i < HashingQueue.PLACES + 20; i++) {
      flood.add(start("user" + i, "guess", "flood", 60));
    }
    int admitted = HashingQueue.PLACES + 1;
    assertThat(flood).filteredOn(each -> each.get().equals("waiting")).hasSize(admitted);

    AtomicReference<String> other = start("ann", "right", "other", 1);
    assertThat(flood.get(admitted - 1).get()).contains("capacity limit reached");
    loop.drainWorker();

    assertThat(other).hasValue("true");
    assertThat(hashed).hasSize(admitted).element(2).isEqualTo("right");
  }

  @Test
  void burstIsAdmittedAsFarAsItCanFinishInTime() {
    assertThat(burst("few", 40, 60)).containsOnly("true");

    List<String> many = burst("many", 200, 60);
    assertThat(many.subList(0, 83)).containsOnly("true");
    assertThat(many.subList(83, 200)).allMatch(each -> each.contains("queued password checks"));
    assertThat(loop.nowNanos()).isEqualTo((40 + 83) * 60 * MILLISECOND);
  }

  @Test
  void admissionFollowsTheSpeedOfTheMachine() {
    // The jobs that were admitted on too low an estimate are dropped at their deadline.
    assertThat(burst("slow", 80, 250)).filteredOn("true"::equals).hasSize(20);
    burst("slower", 80, 250);
    for (int i = 0; i < 40; i++) {
      start("user" + i, "right", "a", 5);
    }
    hashed.clear();
    loop.drainWorker();
    assertThat(hashed).hasSizeBetween(20, 22);

    burst("recovering", 80, 60);
    assertThat(burst("fast", 60, 60)).containsOnly("true");
  }

  @Test
  void oneStallDoesNotCloseTheQueue() {
    burst("stalled", 1, 60_000);

    assertThat(burst("next", 40, 60)).containsOnly("true");
  }

  @Test
  void sharedCheckWaitsForItsMostPatientLogin() {
    start("first", "right", "a", 5);
    start("ann", "right", "a", 1);
    AtomicReference<String> patient = start("ann", "right", "b", 5);
    AtomicReference<String> impatient = start("bob", "right", "a", 1);

    loop.advance(2 * SECOND);
    loop.drainWorker();

    assertThat(patient).hasValue("true");
    assertThat(impatient.get()).contains("queued password checks");
    assertThat(hashed).hasSize(2);
  }

  /** Logs in different users at once, each with a deadline of 5 s. */
  private List<String> burst(String prefix, int users, long millisPerHash) {
    List<AtomicReference<String>> logins = new ArrayList<>();
    for (int i = 0; i < users; i++) {
      logins.add(start(prefix + i, "right", "a", 5));
    }
    while (!loop.worker.isEmpty()) {
      loop.advance(millisPerHash * MILLISECOND);
      loop.worker.remove().run();
    }
    return logins.stream().map(AtomicReference::get).toList();
  }

  @Test
  void identicalLoginsShareOneHashUpToALimit() {
    List<AtomicReference<String>> logins = new ArrayList<>();
    for (int i = 0; i <= Passwords.MAX_ATTEMPTS_PER_CHECK; i++) {
      logins.add(start("ann", "right", "host" + i, 5));
    }
    loop.drainWorker();

    assertThat(logins.remove(Passwords.MAX_ATTEMPTS_PER_CHECK).get())
        .contains("capacity limit reached");
    assertThat(logins).allMatch(each -> each.get().equals("true"));
    assertThat(hashed).hasSize(1);
  }

  @Test
  void cacheHoldsOnlyRecentSuccesses() {
    assertThat(List.of(check("ann", "right", "a"), check("ann", "right", "b")))
        .containsOnly("true");
    assertThat(List.of(check("ann", "no", "a"), check("ann", "no", "b"))).containsOnly("false");
    assertThat(hashed).containsExactly("right", "no", "no");

    for (int i = 0; i < Passwords.MAX_CACHED; i++) {
      check("user" + i, "right", "a");
    }
    hashed.clear();
    check("user0", "right", "a");
    assertThat(hashed).isEmpty();
    check("ann", "right", "a");
    assertThat(hashed).hasSize(1);
  }

  @Test
  void fiveFailuresDelayThatNameFromThatAddressEvenIfItsPasswordIsCached() {
    check("ann", "right", "elsewhere");
    for (int i = 0; i < 5; i++) {
      assertThat(check("ann", "guess" + i, "a")).isEqualTo("false");
    }

    assertThat(check("ann", "right", "a")).contains("retry in 1 s");
    assertThat(List.of(check("ann", "right", "b"), check("bob", "right", "a")))
        .containsOnly("true");
    AtomicReference<String> patient = start("ann", "right", "a", 5);
    assertThat(start("ann", "right", "a", 1).get()).contains("retry in 3 s");
    loop.advance(SECOND - 1);
    assertThat(patient).hasValue("waiting");
    loop.advance(1);
    assertThat(patient).hasValue("true");
    assertThat(check("ann", "guess", "a")).isEqualTo("false");
  }

  @Test
  void clientWithAnOldPasswordDoesNotLockOutItsNeighbors() {
    for (int i = 0; i < 200; i++) {
      loop.advance(SECOND / 2);
      assertThat(check("ann", "old", "a")).isEqualTo("false");
    }

    assertThat(check("ann", "right", "a")).isEqualTo("true");
    assertThat(check("ann", "old", "a")).isEqualTo("false");
    assertThat(hashed).containsExactly("old", "right");
  }

  @Test
  void concurrentRepeatsAreOneGuess() {
    for (int i = 0; i < 20; i++) {
      start("ann", "old", "a", 5);
    }
    loop.drainWorker();

    assertThat(check("ann", "right", "a")).isEqualTo("true");
  }

  @Test
  void repeatsDoNotProlongADelayAndCannotBeToldFromGuessesDuringIt() {
    for (int i = 0; i < 5; i++) {
      check("ann", "guess" + i, "a");
    }
    assertThat(check("ann", "guess0", "a")).isEqualTo(check("ann", "new", "a"));
    for (int i = 0; i < 10; i++) {
      start("ann", "guess0", "a", 60);
    }

    loop.advance(SECOND);
    assertThat(check("ann", "right", "a")).isEqualTo("true");
  }

  @Test
  void wrongPasswordWorksOnceItHasBeenSet() {
    assertThat(check("ann", "next", "a")).isEqualTo("false");

    List<Boolean> results = new ArrayList<>();
    passwords.check(
        new Passwords.Attempt("ann", "next", "next", "a"),
        SECOND,
        outcome -> results.add(outcome.get()));
    loop.drainWorker();
    assertThat(results).containsExactly(true);
  }

  @Test
  void burstOfGuessesIsThrottledBeforeAnyHasFailed() {
    for (int i = 0; i < 5; i++) {
      assertThat(start("ann", "guess" + i, "a", 1)).hasValue("waiting");
    }

    assertThat(check("ann", "guess5", "a")).contains("failed logins");
  }

  @Test
  void onlyRecentWrongPasswordsAreRemembered() {
    check("ann", "old", "a");
    for (int i = 0; i < Passwords.MAX_CACHED; i++) {
      check("user" + i, "guess", "a");
    }
    hashed.clear();

    check("user0", "guess", "a");
    check("ann", "old", "a");
    assertThat(hashed).containsExactly("old");
  }

  @Test
  void waitingRepeatsAreBounded() {
    for (int i = 0; i < 5; i++) {
      check("ann", "guess" + i, "a");
    }
    for (int i = 0; i < Passwords.MAX_WAITING; i++) {
      assertThat(start("ann", "guess0", "a", 5)).hasValue("waiting");
    }
    assertThat(start("ann", "guess0", "a", 5).get()).contains("waiting logins");
    AtomicReference<String> right = start("ann", "right", "a", 5);

    loop.advance(SECOND);
    start("bob", "right", "a", 5);
    AtomicReference<String> shared = start("bob", "right", "a", 5);
    loop.drainWorker();
    assertThat(List.of(right.get(), shared.get())).containsOnly("true");
  }

  @Test
  void delayGrowsToThirtySecondsAndIsForgotten() {
    for (int i = 0; i < 80; i++) {
      loop.advance(30 * SECOND);
      assertThat(check("ann", "guess" + i, "a")).isEqualTo("false");
    }
    assertThat(check("ann", "right", "a")).contains("retry in 30 s");

    loop.advance(LoginThrottle.FORGET_NANOS + 1);
    assertThat(List.of(check("ann", "no", "a"), check("ann", "no2", "a"))).containsOnly("false");
  }

  @Test
  void fullQueueIsNoWayToTryPasswordsAgainstTheCache() {
    check("ann", "right", "elsewhere");
    for (int i = 0; i <= HashingQueue.PLACES; i++) {
      start("user" + i, "guess", "a", 60);
    }
    for (int i = 0; i < 5; i++) {
      assertThat(start("ann", "guess" + i, "a", 60).get()).contains("queued password checks");
    }

    assertThat(start("ann", "right", "a", 0).get()).contains("failed logins");
  }

  @Test
  void throttleTracksABoundedNumberOfSources() {
    LoginThrottle throttle = new LoginThrottle();
    Hmac digests = new Hmac(new byte[32]);
    Bytes first = digests.digest("first");
    for (int i = 0; i < LoginThrottle.FREE_FAILURES; i++) {
      throttle.guessed(first, 0);
    }
    for (int i = 1; i < LoginThrottle.MAX_TRACKED; i++) {
      throttle.guessed(digests.digest("source" + i), 0);
    }
    assertThat(throttle.delayNanos(first, 0)).isEqualTo(SECOND);

    throttle.guessed(digests.digest("one too many"), 0);
    assertThat(throttle.delayNanos(first, 0)).isZero();
  }
}
