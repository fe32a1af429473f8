package raftkv.e2e.differential;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.differential.Server.Protocol;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.PutRequest;
import raftkv.proto.etcd.WatchCreateRequest;

/**
 * Where watches start and resume, on three nodes: compared with a real etcd, and behind its gRPC
 * proxy. {@code -Drandom.seed} and {@code -Drandom.runs} apply as in {@link ProductComparisonIT}.
 */
@Tag("long")
@Tag("release")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class WatchComparisonIT {
  private static final long SEED = Long.getLong("random.seed", 1);
  private static final int PROGRAMS = Integer.getInteger("random.runs", 16);
  private static final int JOBS = 8;

  @TempDir static Path directory;
  private static Cluster cluster;
  private static Server etcd;
  private static Server leader;
  private static Server follower;

  @BeforeAll
  static void startServers() {
    assumeTrue(Server.etcdBinary() != null, "no etcd: run bench/peers.sh etcd, or set ETCD_BIN");
    etcd = Server.open("etcd");
    cluster = Cluster.started(directory, Cluster.STABLE_LEADER);
    NodeProcess leading = cluster.awaitLeader();
    leader = Server.ofOurs(leading.endpoint());
    follower = Server.ofOurs(cluster.without(leading).get(0).endpoint());
  }

  @AfterAll
  static void endServers() throws Exception {
    for (AutoCloseable each : new AutoCloseable[] {etcd, leader, follower, cluster}) {
      if (each != null) {
        each.close();
      }
    }
  }

  @Test
  @Order(1)
  void aNewStoreHasItsFirstRevision() {
    for (Protocol protocol : Protocol.values()) {
      ServerComparison comparison = comparison(follower, protocol);

      assertThat(comparison.search(WatchGenerator::generateForNewStore, SEED, 2, 1)).isNull();
      assertThat(comparison.outcomes()).contains("Range OK", "Txn OK", "Watch OK", "Resume OK");
    }
  }

  @ParameterizedTest
  @CsvSource({"leader, GRPC", "follower, GRPC", "follower, JSON"})
  void clientsThatResumeOrDoNotWaitMissNothing(String node, Protocol protocol) {
    ServerComparison comparison = comparison(node.equals("leader") ? leader : follower, protocol);

    assertThat(comparison.search(WatchGenerator::generate, SEED, PROGRAMS, JOBS)).isNull();
    assertThat(comparison.outcomes()).contains("Resume OK", "WatchNoWait OK");
  }

  /** The proxy merges two watches of a key once the headers say that both are equally far. */
  @Test
  void aReplayBesideALiveWatchGetsEveryEventThroughTheProxy() {
    ByteString key = ByteString.copyFromUtf8("proxied");
    PutRequest put =
        PutRequest.newBuilder().setKey(key).setValue(ByteString.copyFrom(new byte[3_000])).build();
    WatchCreateRequest watch = WatchCreateRequest.newBuilder().setKey(key).build();
    List<Long> revisions = new ArrayList<>();
    while (revisions.size() < 900) {
      revisions.add(leader.call(KVGrpc.getPutMethod(), put).getHeader().getRevision());
    }

    try (Server proxy = leader.behindProxy();
        WatchClient live = new WatchClient(proxy, watch);
        WatchClient replay =
            new WatchClient(proxy, watch.toBuilder().setStartRevision(revisions.get(0)).build())) {
      // The live watch must not move ahead before the proxy has seen the first replayed events.
      List<Long> replayed = new ArrayList<>(replay.revisionsThrough(revisions.get(0)));
      long last = proxy.call(KVGrpc.getPutMethod(), put).getHeader().getRevision();
      revisions.add(last);
      replayed.addAll(replay.revisionsThrough(last));

      assertThat(live.revisionsThrough(last)).containsExactly(last);
      assertThat(replayed).hasSize(901).isEqualTo(revisions);
    }
  }

  private static ServerComparison comparison(Server ours, Protocol protocol) {
    return new ServerComparison(etcd.over(protocol), ours.over(protocol), Set.of());
  }
}
