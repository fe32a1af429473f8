package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static raftkv.e2e.cluster.Waiting.PATIENCE;
import static raftkv.e2e.cluster.Waiting.eventually;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.ClientConfig;
import raftkv.client.GetResult;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;
import raftkv.client.KvException;
import raftkv.client.KvValue;
import raftkv.client.ListPage;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.proto.kv.v1.Role;
import raftkv.proto.kv.v1.StatusResponse;

/**
 * Goal: every write reaches every node, including nodes that were down or cut off at the time.
 * Method: the test writes key1, key2 and so on to a cluster of three processes, and compares their
 * state hashes at one log index.
 */
class ReplicationIT {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  static Path directory;

  private static Cluster cluster;
  private KvClient client;

  @BeforeAll
  static void startCluster() {
    cluster = Cluster.started(directory, Cluster.STABLE_LEADER);
  }

  @AfterAll
  static void stopCluster() {
    cluster.close();
  }

  @BeforeEach
  void restoreEmptyCluster() {
    client = cluster.connect(PATIENCE);
    cluster.startAll();
    cluster.awaitHealthy();
    client.deleteRange(KeyRange.prefix("key"));
  }

  @AfterEach
  void disconnect() {
    client.close();
  }

  @Test
  void hundredKeysReachThreeNodesWithEqualHashes() {
    long index = putKeys(1, 100);

    assertEqualHashes(index);
    cluster.nodes().forEach(node -> assertHolds(node, 100, index));
  }

  @Tag("long")
  @Test
  void offlineFollowerCatchesUp() {
    NodeProcess follower = cluster.without(cluster.awaitLeader()).get(0);
    putKeys(1, 50);
    follower.kill();
    long index = putKeys(51, 100);
    follower.start();
    cluster.awaitHealthy();

    assertEqualHashes(index);
    assertHolds(follower, 100, index);
  }

  /**
   * A paused process keeps its connections but receives nothing, like a node behind a cut network.
   */
  @Tag("long")
  @Test
  void partitionedFollowerCatchesUpWithoutAnElection() {
    NodeProcess leader = cluster.awaitLeader();
    NodeProcess follower = cluster.without(leader).get(0);
    long term = statusOf(leader).getTerm();
    putKeys(1, 50);
    follower.pause();
    long index = putKeys(51, 150);
    eventually("the leader stays until the follower's election timeout has expired")
        .during(Duration.ofMillis(statusOf(leader).getElectionTimeoutMaxMs()))
        .until(() -> statusOf(leader).getRole() == Role.ROLE_LEADER);
    follower.resume();
    cluster.awaitHealthy();

    assertEqualHashes(index);
    assertHolds(follower, 150, index);
    assertThat(cluster.awaitLeader()).isEqualTo(leader);
    assertThat(statusOf(leader).getTerm()).isEqualTo(term);
  }

  /**
   * A read is sent to a paused leader. The others elect a new leader and change the key. When the
   * old leader resumes, it must not answer the read from its old state.
   */
  @Tag("long")
  @Test
  void stoppedLeaderStepsDownAndServesNoStaleRead() {
    NodeProcess old = cluster.awaitLeader();
    client.put("key1", "old");
    try (KvClient pinned = connectTo(old, PATIENCE)) {
      assertThat(text(pinned.get("key1"))).isEqualTo("old");
      old.pause();
      CompletableFuture<GetResult> read = pinned.async().get("key1", ReadMode.LINEARIZABLE);
      NodeProcess successor = cluster.awaitLeaderOtherThan(old);
      client.put("key1", "new");
      old.resume();

      assertThat(text(read.join())).isEqualTo("new");
      cluster.awaitHealthy();
      assertThat(statusOf(old).getTerm()).isEqualTo(statusOf(successor).getTerm());
      assertThat(statusOf(old).getRole()).isEqualTo(Role.ROLE_FOLLOWER);
    }
  }

  @Tag("long")
  @Test
  void acknowledgedWritesSurviveTheEndOfAllProcesses() {
    long index = putKeys(1, 100);
    cluster.nodes().forEach(NodeProcess::kill);
    cluster.startAll();
    cluster.awaitHealthy();

    assertEqualHashes(index);
    cluster.nodes().forEach(node -> assertHolds(node, 100, index));
  }

  @Tag("long")
  @Test
  void minorityRefusesWritesAndLinearizableReads() {
    putKeys(1, 10);
    NodeProcess leader = cluster.awaitLeader();
    cluster.without(leader).forEach(NodeProcess::kill);
    try (KvClient pinned = connectTo(leader, Duration.ofSeconds(1))) {
      eventually("the node serves stale reads")
          .ignoreExceptionsInstanceOf(KvException.class)
          .until(() -> pinned.get("key1", ReadMode.STALE).found());
      assertRefused(() -> pinned.get("key1"));
      assertRefused(() -> pinned.put("key1", "minority"));
    }
  }

  private static KvClient connectTo(NodeProcess node, Duration timeout) {
    return KvClient.connect(ClientConfig.of(List.of(node.endpoint())).withTimeout(timeout));
  }

  private static void assertRefused(Runnable call) {
    assertThat(catchThrowable(call::run)).isInstanceOf(KvException.class);
  }

  /** Writes a range of keys and returns the log index of the last write. */
  private long putKeys(int from, int to) {
    List<CompletableFuture<Long>> indexes =
        IntStream.rangeClosed(from, to)
            .mapToObj(i -> client.async().put("key" + i, KvValue.of("value" + i)))
            .map(put -> put.thenApply(result -> result.modIndex()))
            .toList();
    return indexes.stream().mapToLong(CompletableFuture::join).max().orElse(0);
  }

  private void assertEqualHashes(long index) {
    List<String> hashes =
        cluster.nodes().stream().map(node -> cluster.hashAt(node, index)).toList();
    assertThat(hashes).hasSize(3).doesNotContain("").allMatch(hashes.get(0)::equals);
  }

  /** Checks the keys in the state of one node at the given index. */
  private static void assertHolds(NodeProcess node, int keys, long index) {
    try (KvClient own = connectTo(node, PATIENCE)) {
      ReadMode mode = ReadMode.staleFrom(index);
      ListPage page = own.list(new PageRequest("key", 1_000, "", PageRequest.Part.ENTRIES), mode);

      assertThat(own.count("", mode).count()).isEqualTo(keys);
      assertThat(page.entries()).hasSize(keys);
      assertThat(page.entries()).allMatch(ReplicationIT::hasItsValue);
      assertThat(page.by().nodeId()).isEqualTo(node.id());
    }
  }

  private static boolean hasItsValue(KvEntry entry) {
    return entry.value().toText().equals(entry.key().replace("key", "value"));
  }

  private StatusResponse statusOf(NodeProcess node) {
    return cluster.awaitValue("status of " + node, () -> cluster.status(node));
  }

  private static String text(GetResult result) {
    KvEntry entry = result.entry();
    return entry == null ? "absent" : entry.value().toText();
  }
}
