package raftkv.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.cli.CallFixture.Call;
import raftkv.cli.common.ExitCode;
import raftkv.client.KvClient;
import raftkv.client.KvValue;
import raftkv.client.Lock;
import raftkv.client.LockOptions;
import raftkv.client.Turn;
import raftkv.client.fake.FakeStore;
import raftkv.client.fake.Treatment;

/** The commands lease, lock, elect and watch, and puts with a time. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LeaseAndLockTest {
  @TempDir private Path directory;
  private final CallFixture fixture = new CallFixture();

  @AfterEach
  void stop() {
    fixture.close();
  }

  @Test
  void leaseIsGrantedUsedShownRenewedAndRevoked() {
    String id = fixture.call("lease", "grant", "60s").out().strip();
    fixture.call("put", "k", "v", "--lease", id);

    assertThat(fixture.call("lease", "info", id).out())
        .isEqualTo("lease " + id + ": 60.0 s left of 60.0 s, keys: 1\nk\n");
    assertThat(fixture.call("lease", "keep-alive", id, "--once").out())
        .isEqualTo("lease " + id + " lives for 60.0 s\n");
    assertThat(fixture.call("get", "k", "-o", "json").out()).contains("\"lease_id\":\"" + id);
    assertThat(fixture.call("lease", "revoke", id).out()).endsWith("keys deleted: 1\n");

    assertThat(fixture.call("lease", "info", "58f7a2b0505c9305").err()).contains("printf %d 0xID");
    Call gone = fixture.call("lease", "info", id);
    assertThat(gone.code()).isEqualTo(ExitCode.NOT_MET);
    assertThat(gone.err()).contains("lease " + id + " not found");
  }

  @Test
  void putWithATimeHasALease() {
    assertThat(fixture.call("put", "k", "v", "--ttl", "30s", "-o", "json").out())
        .contains("\"lease_id\":\"");
    assertThat(fixture.cluster().store().leases()).hasSize(1);
    assertThat(fixture.call("put", "k", "v", "--ttl", "1s", "--lease", "7").code())
        .isEqualTo(ExitCode.USAGE);
  }

  @Test
  void commandRunsUnderTheLockAndItsCodeIsReturned() throws IOException {
    Path seen = directory.resolve("token");
    String target = " > \"" + seen + '"';

    Call call =
        OS.WINDOWS.isCurrentOs()
            ? fixture.call(
                "lock", "job", "--", "cmd", "/c", "echo %KV_LOCK_TOKEN%" + target + " & exit 7")
            : fixture.call(
                "lock", "job", "--", "sh", "-c", "echo $KV_LOCK_TOKEN" + target + "; exit 7");

    assertThat(call.code()).isEqualTo(7);
    assertThat(Long.parseLong(Files.readString(seen).strip())).isPositive();
    assertThat(fixture.cluster().store().entries("job/")).isEmpty();
    assertThat(fixture.cluster().store().leases()).isEmpty();
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "the command is a script for sh")
  void lockNamesItsCommandWithoutTheArgumentsUnlessItHasAValue() throws IOException {
    assertThat(valueWhileLocked()).matches("sh \\(pid \\d+ on \\S+\\)");
    assertThat(valueWhileLocked("--value", "nightly")).isEqualTo("nightly");
  }

  private String valueWhileLocked(String... options) throws IOException {
    Path done = Files.createTempDirectory(directory, "lock").resolve("done");
    List<String> words = new ArrayList<>(List.of("lock", "job"));
    words.addAll(List.of(options));
    words.addAll(List.of("--", "/bin/sh", "-c", "until [ -e " + done + " ]; do sleep 0.05; done"));
    CompletableFuture<Call> call =
        CompletableFuture.supplyAsync(() -> fixture.call(words.toArray(String[]::new)));
    try (KvClient other = KvClient.connect(fixture.cluster().config())) {
      return await().until(() -> other.leaderOf("job"), Objects::nonNull).value().toText();
    } finally {
      Files.createFile(done);
      call.join();
    }
  }

  @Test
  void lockOfOthersIsWaitedForNoLongerThanAllowed() {
    try (KvClient other = KvClient.connect(fixture.cluster().config());
        Lock held = other.lock("job")) {
      Call call = fixture.call("lock", "job", "--wait", "100ms", "--", "true");

      assertThat(call.code()).isEqualTo(ExitCode.NOT_MET);
      assertThat(call.err()).contains("'job' is held by another client");
      assertThat(held.isHeld()).isTrue();
    }
  }

  /** Who comes next would wait for the whole time of the lock, if the key stayed. */
  @Test
  void processThatIsEndedWhileItWaitsLeavesTheLineHoweverLongThatTakes() {
    FakeStore store = fixture.cluster().store();
    try (KvClient other = KvClient.connect(fixture.cluster().config());
        Lock held = other.lock("job");
        KvClient client = KvClient.connect(fixture.cluster().config())) {
      Turn<Lock> turn = client.async().lock("job", LockOptions.DEFAULT);
      await().until(() -> store.entries("job/").size() == 2);
      for (int id = 1; id <= fixture.cluster().endpoints().size(); id++) {
        fixture.cluster().node(id).next(Treatment.then(() -> pause(600), Treatment.answer()));
      }

      GuardedCommand.leave(turn, Lock::close);

      assertThat(store.entries("job/")).hasSize(1);
      assertThat(held.isHeld()).isTrue();
    }
  }

  private static void pause(long millis) {
    try {
      Thread.sleep(millis);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "the command is a script for sh")
  void commandIsEndedWhenTheLockIsLost() {
    Path started = directory.resolve("started");
    String script = "touch " + started + "; sleep 50";
    CompletableFuture<Call> call =
        CompletableFuture.supplyAsync(
            () -> fixture.call("lock", "job", "--ttl", "5s", "--", "sh", "-c", script));
    await().atMost(Duration.ofSeconds(20)).until(() -> Files.exists(started));

    fixture.cluster().store().endLease(fixture.cluster().store().leases().get(0));

    assertThat(call.join().code()).isEqualTo(ExitCode.UNKNOWN);
    assertThat(call.join().err()).contains("lost the lock");
  }

  @Test
  void missingCommandIsAnErrorOfTheUserAndFreesTheLock() {
    Call call = fixture.call("lock", "job", "--", "no-such-program");

    assertThat(call.code()).isEqualTo(ExitCode.USAGE);
    assertThat(call.err()).contains("cannot run 'no-such-program'");
    assertThat(fixture.cluster().store().leases()).isEmpty();
    assertThat(fixture.call("lock", "job").code()).isEqualTo(ExitCode.USAGE);
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "the command is a script for sh")
  void leaderRunsTheCommandAndOthersSeeItsValue() throws IOException {
    assertThat(fixture.call("elect", "boss").code()).isEqualTo(ExitCode.NOT_MET);
    Path go = directory.resolve("go");
    String script = "while [ ! -e " + go + " ]; do sleep 0.05; done";
    CompletableFuture<Call> leader =
        CompletableFuture.supplyAsync(
            () -> fixture.call("elect", "boss", "--value", "host7", "--", "sh", "-c", script));
    await().until(() -> fixture.cluster().store().entries("boss/").size() == 1);

    assertThat(fixture.call("elect", "boss").out()).isEqualTo("host7\n");
    Files.createFile(go);

    assertThat(leader.join().code()).isZero();
    assertThat(fixture.call("elect", "boss").code()).isEqualTo(ExitCode.NOT_MET);
  }

  @Test
  void watchPrintsChangesFromAnIndexOn() {
    fixture.call("put", "a1", "x");
    fixture.call("put", "b", "x");
    fixture.call("del", "a1");

    assertThat(fixture.call("watch", "a", "--from", "1", "--limit", "2").out())
        .isEqualTo("put\ta1\tx\ndel\ta1\n");
    assertThat(fixture.call("watch", "--from", "3", "--limit", "1", "-o", "json").out())
        .isEqualTo("{\"event\":\"del\",\"key\":\"a1\",\"index\":3}\n");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "the command is a script for sh")
  void watchRunsACommandForEachChange() throws IOException {
    fixture.store("k", KvValue.of("value"));
    Path seen = directory.resolve("seen");

    Call call =
        fixture.call(
            "watch",
            "--from",
            "1",
            "--limit",
            "1",
            "--exec",
            "echo $KV_EVENT $KV_KEY $KV_INDEX $(cat) > " + seen + "; exit 3");

    assertThat(Files.readString(seen)).isEqualTo("put k 1 value\n");
    assertThat(call.err()).contains("the command exited with code 3 for 'k'");
  }

  @Test
  void watchPassesAKeyAsTextToTheSystemsShell() throws IOException {
    fixture.store("a & exit 9", KvValue.of("unread ".repeat(50_000)));
    Path seen = directory.resolve("the key");
    String line =
        OS.WINDOWS.isCurrentOs()
            ? "echo !KV_KEY!> \"%s\" & exit 3"
            : "echo \"$KV_KEY\" > \"%s\"; exit 3";

    Call call =
        fixture.call(
            "watch", "--from=1", "--limit=1", "--exec", line.replace("%s", seen.toString()));

    assertThat(call.err()).contains("the command exited with code 3");
    assertThat(Files.readString(seen).strip()).isEqualTo("a & exit 9");
  }

  @Test
  void goneChangesAreReportedWithTheOldestIndex() {
    fixture.call("put", "a", "1");
    fixture.call("put", "a", "2");
    fixture.cluster().store().compact(2);

    Call call = fixture.call("watch", "--from", "1");

    assertThat(call.code()).isEqualTo(ExitCode.REFUSED);
    assertThat(call.err()).contains("the history starts at index 2");
  }

  @ParameterizedTest
  @CsvSource({"7d, 604800000", "48h, 172800000", "1h30m, 5400000", "3650d, 315360000000"})
  void ttlMayBeDaysOrHaveSeveralUnits(String ttl, long millis) {
    assertThat(fixture.call("lease", "grant", ttl, "-o", "json").out())
        .contains("\"ttl_ms\":" + millis + "}");
    assertThat(fixture.call("put", "k", "v", "--ttl", ttl).code()).isZero();
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "the command is a script for sh")
  void watchStopsAtAKeyThatTheEnvironmentCannotHold() {
    fixture.store("a\0b", KvValue.of("1"));
    fixture.store("c", KvValue.of("2"));
    Path seen = directory.resolve("seen");

    Call call =
        fixture.call("watch", "--from", "1", "--limit", "2", "--exec", "echo $KV_KEY >> " + seen);

    assertThat(call.code()).isEqualTo(ExitCode.USAGE);
    assertThat(call.err()).contains("zero byte", "--escape-keys --from 1");
    assertThat(seen).doesNotExist();
  }

  @Test
  void watchWithALimitFailsIfACommandHas() {
    fixture.store("a", KvValue.of("1"));

    Call call = fixture.call("watch", "--from", "1", "--limit", "1", "--exec", "exit 7");

    assertThat(call.code()).isEqualTo(ExitCode.NOT_MET);
  }

  @Test
  void exportWarnsAboutLeasedKeys() {
    fixture.call("put", "plain", "v");
    fixture.call("put", "job/1", "v", "--ttl", "1h");

    assertThat(fixture.call("export").err()).contains("lease or TTL: 1, such as 'job/1'");
    assertThat(fixture.call("export", "plain").err()).doesNotContain("warning");
  }
}
