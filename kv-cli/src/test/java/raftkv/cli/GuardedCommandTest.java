package raftkv.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.cli.CallFixture.Call;
import raftkv.cli.common.ExitCode;
import raftkv.client.Lease;
import raftkv.client.fake.FakeStore;

/** How lock and elect wait, and how they stop their command. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class GuardedCommandTest {
  private static final Duration LIMIT = Duration.ofSeconds(20);

  @TempDir private Path directory;
  private final CallFixture fixture = new CallFixture();
  private final FakeStore store = fixture.cluster().store();

  @AfterEach
  void stop() {
    fixture.close();
  }

  private CompletableFuture<Call> start(String command, String ttl, String script) {
    String inDirectory = "cd " + directory + "; " + script;
    return CompletableFuture.supplyAsync(
        () -> fixture.call(command, "job", "--ttl", ttl, "--", "sh", "-c", inDirectory));
  }

  private void awaitFile(String name) {
    await().atMost(LIMIT).until(() -> Files.exists(directory.resolve(name)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"lock", "elect"})
  @Tag("long")
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "the command is a script for sh")
  void grandchildGetsItsGracePeriodWhenTheKeyIsDeleted(String command) {
    CompletableFuture<Call> call =
        start(
            command,
            "1m",
            "(trap 'sleep 0.2; : >clean; exit' TERM; sleep 50 & : >up; wait) & wait");
    awaitFile("up");

    fixture.call("del", store.entries("job/").get(0).getKey());

    assertThat(call.join().code()).isEqualTo(ExitCode.UNKNOWN);
    assertThat(call.join().err()).contains("lost the lock");
    assertThat(directory.resolve("clean")).exists();
  }

  @Tag("long")
  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "the command is a script for sh")
  void commandThatIgnoresSigtermIsDeadBeforeTheLeaseExpires() throws IOException {
    CompletableFuture<Call> call =
        start("lock", "6s", "trap '' TERM; echo $$ >pid; : >up; exec sleep 50");
    awaitFile("up");
    long pid = Long.parseLong(Files.readString(directory.resolve("pid")).strip());

    for (int id = 1; id <= 3; id++) {
      fixture.cluster().node(id).hang();
    }

    // The TTL is counted in polls, so that a stall of this JVM does not count against the command.
    AtomicInteger polls = new AtomicInteger();
    await()
        .pollInterval(Duration.ofMillis(100))
        .until(() -> {
          polls.incrementAndGet();
          return ProcessHandle.of(pid).isEmpty();
        });
    assertThat(polls).hasValueLessThanOrEqualTo(60);
    assertThat(call.join().code()).isEqualTo(ExitCode.UNKNOWN);
    assertThat(call.join().err())
        .contains("not renewed in time", "sent SIGKILL", "--stop-timeout applies only");
  }

  @ParameterizedTest
  @CsvSource({
    // The lease's time 1 s and 1.5 s after SIGTERM, and then the time until SIGKILL.
    "renewed,                true,  false, 50000, 28500",
    "renewals fail,          true,  false,   700,   200",
    "key deleted meanwhile,  true,  true,      0,  1500",
    "key deleted before,     false, true,      0,   500",
    "renewed too late,       false, false, 50000,   500",
  })
  void stopTimeoutAppliesOnlyWhileTheLockIsSafe(
      String event, boolean isPlanned, boolean isGone, long leaseMillis, long expected) {
    CompletableFuture<Lease.End> end = new CompletableFuture<>();
    if (isGone) {
      end.complete(Lease.End.GONE);
    }
    Holding lock = new Holding(1, () -> Duration.ofMillis(leaseMillis), end, () -> {});
    var grace =
        new GuardedCommand.Grace(
            lock, Duration.ofSeconds(30), Duration.ofMillis(500), () -> isPlanned);

    assertThat(grace.left(Duration.ofSeconds(1))).as(event).isPositive();
    assertThat(grace.left(Duration.ofMillis(1_500))).as(event).hasMillis(expected);
  }

  @ParameterizedTest
  @CsvSource({
    // The lease's time to run at three checks, 600 ms apart, and then the program's.
    "clock set forward,      -2500,  7000,  6400,  6400",
    "sleep without network,  -2500, -2500, -2500,  -200",
    "no renewal,              4400,  3800,  3200,  3200",
  })
  void commandOutlivesAJumpOfTheClockOnlyIfTheLeaseIsRenewed(
      String event, long first, long second, long third, long expected) {
    AtomicLong nanos = new AtomicLong();
    AtomicLong lease = new AtomicLong(5_000);
    var countdown = new GuardedCommand.Countdown(() -> Duration.ofMillis(lease.get()), nanos::get);
    List<Long> times = new ArrayList<>();

    for (long millis : List.of(first, second, third)) {
      nanos.addAndGet(600_000_000);
      lease.set(millis);
      times.add(countdown.timeToRun().toMillis());
    }

    assertThat(times.subList(0, 2)).as(event).allMatch(time -> time > 0);
    assertThat(times).as(event).endsWith(expected);
  }

  @ParameterizedTest
  @ValueSource(strings = {"lock", "elect"})
  void waiterWhoseKeyIsDeletedDoesNotRun(String command) {
    fixture.call("put", "job/timeout", "5");
    CompletableFuture<Call> call = start(command, "1m", ": >ran");
    await().atMost(LIMIT).until(() -> store.entries("job/").size() == 2);

    fixture.call("del", store.entries("job/").get(0).getKey());
    fixture.call("del", "job/timeout");

    assertThat(call.join().code()).isEqualTo(ExitCode.UNAVAILABLE);
    assertThat(directory.resolve("ran")).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(strings = {"lock", "elect"})
  void blockingKeyIsNamed(String command) {
    fixture.call("put", "config/timeout", "5");

    Call call = fixture.call(command, "config", "--wait", "1ms", "-o", "json", "--", "true");

    assertThat(call.err()).contains("waiting for key 'config/timeout', which has no lease");
    assertThat(call.out()).contains("\"blocked_by\":\"config/timeout\"");
  }
}
