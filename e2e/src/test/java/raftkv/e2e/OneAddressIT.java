package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.e2e.cluster.Waiting.PATIENCE;
import static raftkv.e2e.cluster.Waiting.eventually;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.Lock;
import raftkv.client.LockOptions;
import raftkv.client.PutResult;
import raftkv.client.Watch;
import raftkv.client.WatchBatch;
import raftkv.client.WatchOptions;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Link;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.RunsAlone;

/**
 * Behind one address, the failure of its node costs a client no call, lock or event. The load
 * balancer checks nothing, so it keeps offering that node.
 */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows has no SIGTERM")
class OneAddressIT {
  private static final Duration PAUSE_BETWEEN_WRITES = Duration.ofMillis(20);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final List<PeerLink> peerLinks = new ArrayList<>();
  private final List<PutResult> written = new CopyOnWriteArrayList<>();
  private volatile boolean writes = true;

  private record PeerLink(NodeProcess from, NodeProcess to, Link link) {}

  @AfterEach
  void closeLinks() throws IOException {
    writes = false;
    for (PeerLink each : peerLinks) {
      each.link().close();
    }
  }

  @RunsAlone
  @Test
  void stopAndCutCostNothing() throws Exception {
    try (Cluster cluster = Cluster.of(3, directory, Cluster.PATIENT_ELECTIONS)) {
      startThroughLinks(cluster);
      try (Link balancer = new Link(cluster.nodes().stream().map(NodeProcess::port).toList());
          KvClient client = KvClient.connect("localhost:" + balancer.port());
          Watch watch = client.watch(KeyRange.key("k"), WatchOptions.NOW);
          Lock lock = client.lockInterruptibly("job", LockOptions.DEFAULT)) {
        CompletableFuture<Void> load = CompletableFuture.runAsync(() -> write(client));

        NodeProcess stopped = cluster.node(awaitNodeOtherThan(0, load));
        stopped.terminate();
        assertThat(stopped.exitCode()).isZero();
        stopped.start();
        cluster.awaitHealthy();
        NodeProcess cut = cluster.node(awaitNodeOtherThan(stopped.id(), load));
        cutOffWithAWatcher(cluster, cut);
        awaitNodeOtherThan(cut.id(), load);
        awaitRenewal(lock);
        writes = false;
        load.join();

        assertThat(written.getLast().version()).isEqualTo(written.size());
        assertThat(changes(watch, written.size()))
            .isEqualTo(written.stream().map(PutResult::modIndex).toList());
      }
    }
  }

  private void startThroughLinks(Cluster cluster) throws IOException {
    for (NodeProcess from : cluster.nodes()) {
      StringJoiner peers = new StringJoiner(",");
      for (NodeProcess to : cluster.without(from)) {
        Link link = new Link(to.port());
        peerLinks.add(new PeerLink(from, to, link));
        peers.add(to.id() + "=localhost:" + link.port());
      }
      from.usePeers(peers.toString());
    }
    cluster.startAll();
    cluster.awaitHealthy();
  }

  private void write(KvClient client) {
    eventually("the end of the load")
        .pollInSameThread()
        .pollInterval(PAUSE_BETWEEN_WRITES)
        .until(() -> {
          PutResult put = client.put("k", "v");
          assertThat(client.get("k").by().appliedIndex()).isGreaterThanOrEqualTo(put.modIndex());
          written.add(put);
          return !writes;
        });
  }

  /** Waits for a write through another node than this one, and returns that node's id. */
  private int awaitNodeOtherThan(int id, CompletableFuture<Void> load) {
    int before = written.size();
    return eventually("a write through another node than " + id)
        .until(
            () -> {
              load.getNow(null); // Throws if a call has failed.
              return written.size() > before ? written.getLast().by().nodeId() : id;
            },
            node -> node != id);
  }

  /** A client that only watches, and begins at that node, must see a change made after the cut. */
  private void cutOffWithAWatcher(Cluster cluster, NodeProcess node) throws Exception {
    List<NodeProcess> others = cluster.without(node);
    try (Link balancer = new Link(List.of(node.port(), others.get(0).port()));
        KvClient watcher = KvClient.connect("localhost:" + balancer.port());
        Watch watch = watcher.watch(KeyRange.key("after"), WatchOptions.NOW);
        KvClient writer = Cluster.connectTo(others.get(0))) {
      peerLinks.stream()
          .filter(each -> each.from() == node || each.to() == node)
          .forEach(each -> each.link().limit(0));

      long index = writer.put("after", "the cut").modIndex();

      assertThat(changes(watch, 1)).containsExactly(index);
    }
  }

  private static void awaitRenewal(Lock lock) {
    long endNanos = System.nanoTime() + lock.remaining().plusSeconds(1).toNanos();
    eventually("a renewal of the lock")
        .until(
            () -> !lock.isHeld() || System.nanoTime() + lock.remaining().toNanos() - endNanos > 0);
    assertThat(lock.isHeld()).isTrue();
  }

  /** The indexes of the watch's next changes, at least this many. */
  private static List<Long> changes(Watch watch, int count) throws InterruptedException {
    List<Long> indexes = new ArrayList<>();
    while (indexes.size() < count) {
      WatchBatch batch = Objects.requireNonNull(watch.next(PATIENCE), "a change is missing");
      batch
          .events()
          .forEach(event -> indexes.add(Objects.requireNonNull(event.entry()).modIndex()));
    }
    return indexes;
  }
}
