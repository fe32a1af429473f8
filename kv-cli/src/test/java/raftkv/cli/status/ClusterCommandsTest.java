package raftkv.cli.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Status.Code;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.cli.CallFixture;
import raftkv.cli.CallFixture.Call;
import raftkv.client.fake.FakeStore;
import raftkv.client.fake.Refusal;
import raftkv.client.fake.Treatment;

/** The commands status, transfer, upgrade, diagnose, hash and snapshot. */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ClusterCommandsTest {
  private final CallFixture fixture = new CallFixture();

  @AfterEach
  void stop() {
    fixture.close();
  }

  @Test
  void statusIsATableOfAllNodes() {
    fixture.call("put", "k", "v");

    Call status = fixture.call("status");

    assertThat(status.code()).isZero();
    assertThat(status.out().lines()).hasSize(4);
    assertThat(status.out())
        .containsPattern("NODE +ENDPOINT +ROLE +TERM +LEADER +COMMIT +APPLIED +LAG +HASH")
        .containsPattern("1 +localhost:\\d+ +leader +1 +1 +1 +1 +0 ")
        .containsPattern("3 +localhost:\\d+ +follower +1 +1 +1 +1 +0 ");
  }

  @Test
  void silentNodeIsShownAsTheLeaderSeesItAndMarked() {
    fixture.cluster().node(3).stop();

    Call status = fixture.call("status");

    assertThat(status.code()).isZero();
    assertThat(status.out().lines()).hasSize(4);
    assertThat(status.out()).containsPattern("3\\* +node3.internal:\\d+ .*as node 1 sees it");
  }

  @Test
  void snapshotIsTakenByAllNodesOrByOneAlone() {
    fixture.call("put", "k", "v");

    Call all = fixture.call("snapshot");
    Call one = fixture.callAt(2, "snapshot", "-o", "json");

    assertThat(all.code()).isZero();
    assertThat(all.out().lines()).hasSize(4);
    assertThat(all.out()).containsPattern("NODE +ENDPOINT +INDEX +BYTES +HASH");
    assertThat(all.out()).containsPattern("3 +localhost:\\d+ +1 +4096 +[0-9a-f]+");
    assertThat(one.code()).isZero();
    assertThat(one.out()).contains("\"node_id\":2", "\"size_bytes\":4096");
  }

  @Test
  void missingSnapshotIsThree() {
    fixture.call("put", "k", "v");
    fixture.cluster().node(3).stop();

    Call all = fixture.call("snapshot");

    assertThat(all.code()).isEqualTo(3);
    assertThat(all.out()).containsPattern("1 +localhost:\\d+ +1 +4096 ");
  }

  @Test
  void hungNodeDelaysStatusByAtMostASecond() {
    // This call also loads the classes of the command, which must not be timed.
    assertThat(fixture.call("status").code()).isZero();
    fixture.cluster().node(2).hang();
    String endpoints = String.join(",", fixture.cluster().endpoints());
    long begin = System.nanoTime();

    Call status = fixture.call(Map.of("KV_ENDPOINTS", endpoints, "KV_TIMEOUT", ""), "status");

    assertThat(status.out()).containsPattern("2\\* ");
    assertThat((System.nanoTime() - begin) / 1_000_000).isBetween(900L, 4_500L);
  }

  @Test
  void pinnedStatusIsOneNodeAlone() {
    Call status = fixture.callAt(2, "status");

    assertThat(status.out().lines()).hasSize(2);
    assertThat(status.out()).contains("follower");
  }

  @Test
  void unreachableClusterIsThree() {
    for (int id = 1; id <= 3; id++) {
      fixture.cluster().node(id).stop();
    }

    Call status = fixture.call("status");

    assertThat(status.code()).isEqualTo(3);
    assertThat(status.out()).contains("no answer");
    assertThat(status.err()).contains("Hint");
    assertThat(fixture.call("members", "--timeout", "1s").code()).isEqualTo(3);
    Call hash = fixture.call("hash", "--timeout", "1s");
    assertThat(hash.code()).isEqualTo(3);
    assertThat(hash.out()).endsWith("\nno node answered\n").doesNotContain("equal");
  }

  @Test
  void jsonStatusHasANodeEach() {
    assertThat(fixture.call("status", "-o", "json").out())
        .startsWith("{\"nodes\":[{\"node_id\":1,")
        .contains("\"role\":\"leader\"")
        .contains("\"answered\":true")
        .contains("\"loop_lateness_ms\":0,\"election_timeout_max_ms\":300");
  }

  @Test
  void waitForLeaderReturnsWhenThereIsOne() {
    assertThat(fixture.call("status", "--wait", "leader").code()).isZero();
    assertThat(fixture.call("status", "--wait", "healthy").code()).isZero();
    fixture.cluster().node(3).stop();
    assertThat(fixture.call("status", "--wait", "leader").code()).isZero();

    Call healthy = fixture.timeOutAfter("timed out waiting:", "status --wait healthy");

    assertThat(healthy.code()).isEqualTo(3);
    assertThat(healthy.err()).contains("timed out waiting");
  }

  @Test
  void leaderWithAFullStoreLeadsButIsNotHealthy() {
    fixture.cluster().node(1).report("store is full");

    assertThat(fixture.call("status", "--wait", "leader").code()).isZero();
    assertThat(fixture.call("status", "--wait", "healthy", "--timeout", "200ms").code())
        .isEqualTo(3);
  }

  @ParameterizedTest
  @ValueSource(strings = {"values are damaged", "too many open files", "out of memory"})
  void leaderThatStillServesEndsTheWaitForALeader(String condition) {
    fixture.cluster().node(1).report(condition);

    assertThat(fixture.call("status", "--wait", "leader").code()).isZero();
  }

  @Test
  void laggingFollowerIsNotHealthy() {
    fixture.cluster().store().skipTo(5_000);
    fixture.cluster().node(3).lagBy(3_531);

    assertThat(fixture.call("status", "--wait", "healthy", "--timeout", "300ms").code())
        .isEqualTo(3);
    assertThat(fixture.callAt(3, "status", "--wait", "healthy", "--timeout", "300ms").code())
        .isEqualTo(3);
    assertThat(fixture.call("status", "--wait", "leader").code()).isZero();
  }

  @Test
  void followerThatTrailsUnderWriteLoadIsHealthy() {
    FakeStore store = fixture.cluster().store();
    store.skipTo(5_000);
    fixture.cluster().node(3).lagBy(100);

    CompletableFuture<Call> call =
        CompletableFuture.supplyAsync(() -> fixture.call("status", "--wait", "healthy"));
    await()
        .atMost(Duration.ofSeconds(20))
        .until(() -> {
          store.skipTo(store.index() + 100);
          return call.isDone();
        });

    assertThat(call.join().code()).isZero();
  }

  /** The leader is not asked, but the followers hear from it. */
  @Test
  void followerAloneKnowsTheLeader() {
    assertThat(fixture.callAt(2, "status", "--wait", "leader").code()).isZero();
    assertThat(fixture.callAt(2, "status", "--wait", "healthy").code()).isZero();
    assertThat(fixture.callAt(1, "status", "--wait", "healthy").code()).isZero();

    fixture.cluster().lead(0, 5);

    assertThat(fixture.callAt(2, "status", "--wait", "leader", "--timeout", "200ms").code())
        .isEqualTo(3);
  }

  /** Followers still name a leader that has just stopped. */
  @Test
  void silentLeaderDoesNotCount() {
    fixture.cluster().node(1).stop();

    assertThat(fixture.call("status", "--wait", "leader", "--timeout", "200ms").code())
        .isEqualTo(3);
  }

  @Test
  void hashOfOneNodeIsComparedWithNothing() {
    fixture.call("put", "k", "v");

    Call hash = fixture.callAt(2, "hash");

    assertThat(hash.code()).isZero();
    assertThat(hash.out()).endsWith("one node asked, nothing compared at index 1\n");
  }

  @Test
  void leaderWithoutFollowersDoesNotCount() {
    fixture.cluster().node(2).stop();
    fixture.cluster().node(3).stop();

    assertThat(fixture.call("status", "--wait", "leader", "--timeout", "200ms").code())
        .isEqualTo(3);
  }

  @Test
  void waitEndsWithoutALeader() {
    fixture.cluster().lead(0, 5);

    Call status = fixture.timeOutAfter("no leader", "status --wait leader");

    assertThat(status.code()).isEqualTo(3);
    assertThat(status.out()).contains("no leader");
  }

  @Test
  void transferNamesTheNewLeader() {
    Call transfer = fixture.call("transfer", "3");

    assertThat(transfer.code()).isZero();
    assertThat(transfer.out()).isEqualTo("node 3 leads now\n");
    assertThat(fixture.cluster().leadership().leaderId()).isEqualTo(3);
  }

  @Test
  void upgradeSaysWhatHoldsItBackAndEndsIt() {
    Call shown = fixture.call("upgrade");

    assertThat(shown.code()).isEqualTo(3);
    assertThat(shown.out())
        .containsPattern("fake +1")
        .contains("held back: level 2 follows in 9.00 s");

    Call finished = fixture.call("upgrade", "finish");

    assertThat(finished.code()).isZero();
    assertThat(finished.out())
        .contains("nothing holds the newest format back")
        .as("waits for the followers")
        .doesNotContainPattern("fake +1");
  }

  @Test
  void diagnoseCollectsTheTextsOfAllNodes(@TempDir Path directory) throws IOException {
    String file = directory.resolve("all.zip").toString();
    fixture.cluster().node(3).stop();

    Call diagnose = fixture.call("diagnose", file);

    assertThat(diagnose.code()).isEqualTo(3);
    List<String> names = new ArrayList<>();
    try (ZipFile zip = new ZipFile(file)) {
      zip.stream().map(entry -> entry.getName().replaceAll(".*/", "")).forEach(names::add);
    }
    assertThat(names)
        .containsExactly(
            "status.txt",
            "threads.txt",
            "status.txt",
            "threads.txt",
            "no-answer.txt",
            "missing-nodes.txt");
    if (!OS.WINDOWS.isCurrentOs()) {
      assertThat(Files.getPosixFilePermissions(Path.of(file)))
          .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }
    assertThat(fixture.call("diagnose", file).err()).contains("exists already");
  }

  @Test
  void refusedTransferSaysWhy() {
    fixture
        .cluster()
        .node(1)
        .next(Treatment.refuse(Refusal.of(Code.FAILED_PRECONDITION, "NO_TARGET")));

    Call transfer = fixture.call("transfer", "9");

    assertThat(transfer.code()).isEqualTo(5);
    assertThat(transfer.err()).contains("NO_TARGET");
  }

  @Test
  void hashComparesAtOneIndex() {
    fixture.call("put", "k", "v");

    Call equal = fixture.call("hash");
    fixture.cluster().diverge(2);
    Call different = fixture.call("hash");

    assertThat(equal.code()).isZero();
    assertThat(equal.out()).endsWith("equal at index 1\n");
    assertThat(equal.out()).containsPattern("3 +localhost:\\d+ +1 +[0-9a-f]{32}");
    assertThat(different.code()).isEqualTo(1);
    assertThat(different.out()).endsWith("DIFFERENT at index 1\n");
  }

  /** As when the first connection is slow. */
  @ParameterizedTest
  @CsvSource({"1, 0, nothing compared at index 1", "2, 3, no node reported its index in time"})
  void hashAsksTwiceForTheIndex(int ignored, int code, String verdict) {
    fixture.call("put", "k", "v");
    fixture.cluster().node(2).ignoreCalls(ignored);

    Call hash = fixture.callAt(2, "hash", "--timeout", "4s");

    assertThat(hash.code()).isEqualTo(code);
    assertThat(hash.out()).endsWith(verdict + "\n");
  }

  /** A fenced node refuses to return its hash. The refusal counts as an answer. */
  @Test
  void fencedNodeIsDifferent() {
    fixture.call("put", "k", "v");
    fixture.cluster().fence(2);

    Call hash = fixture.call("hash");
    Call json = fixture.call("hash", "-o", "json");
    Call alone = fixture.callAt(2, "hash");

    assertThat(hash.code()).isEqualTo(1);
    assertThat(hash.out())
        .containsPattern("2 +localhost:\\d+ +1024 +(0a){16} \\(fenced; the majority: (0b){16}\\)")
        .endsWith("DIFFERENT at index 1\n");
    assertThat(json.code()).isEqualTo(1);
    assertThat(json.out())
        .contains("\"verdict\":\"DIFFERENT\"", "\"error\":\"STATE_DIVERGED\"", "\"node_id\":2");
    assertThat(alone.code()).isEqualTo(1);
  }

  @Test
  void hashWithoutAllNodesIsNotCalledEqual() {
    fixture.call("put", "k", "v");
    fixture.cluster().node(3).stop();

    Call hash = fixture.call("hash");

    assertThat(hash.code()).isEqualTo(3);
    assertThat(hash.out()).contains("no answer").endsWith("as far as nodes answered at index 1\n");
  }
}
