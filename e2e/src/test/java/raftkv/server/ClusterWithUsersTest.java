package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.proto.kv.v1.StatusResponse;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;

/** Users on three nodes. */
@Tag("long")
@Timeout(180)
class ClusterWithUsersTest {
  private static final String STALE_READ = "{'key':'<a>','serializable':true}";

  @TempDir private Path directory;
  private final List<ApiClient> nodes = new ArrayList<>();
  private final AtomicLong wallMillis = new AtomicLong(Internals.WALL_MILLIS);
  private KvCluster cluster;

  private void start(String... options) {
    cluster = Internals.clusterIn(directory, 3, wallMillis::get).build();
    for (int id = 1; id <= 3; id++) {
      cluster.startNode(id, options);
      int port = cluster.port(id);
      ManagedChannel channel =
          ManagedChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
      nodes.add(new ApiClient(channel, () -> new RawHttp(port), ""));
    }
    nodes.forEach(NodeWithUsers::awaitServing);
    cluster.awaitReady();
    NodeWithUsers.addUser(nodes.get(0), "root", "root");
  }

  @AfterEach
  void stop() {
    nodes.forEach(node -> ((ManagedChannel) node.channel()).shutdownNow());
    cluster.close();
  }

  @Test
  void authenticationNeedsMembersThatAuthenticateEachOther() {
    start();

    assertThat(nodes.get(1).error("Auth/AuthEnable", "{}"))
        .startsWith("FAILED_PRECONDITION")
        .contains("--cluster-secret-file");
    nodes.get(1).ok("KV/Put", "{'key':'<a>'}");
  }

  @Test
  void wipedNodeThatDoesNotKnowOfUsersLetsNobodyIn() throws IOException {
    Path file = Files.writeString(directory.resolve("secret"), "s".repeat(32) + "\n");
    String secret = "--cluster-secret-file=" + file;
    start(secret);
    awaitSuccess(nodes.get(0), "Auth/AuthEnable");
    String token = NodeWithUsers.logIn(nodes.get(1), "root", "secret of root").token();
    List.of(1, 2, 3).forEach(cluster::stop);
    Files.move(directory.resolve("node3"), directory.resolve("lost"));
    cluster.startNode(3, secret);
    ApiClient lagging = nodes.get(2);
    awaitSuccess(lagging, "ClusterService/Status");

    try (var backup = lagging.open("ClusterService/Backup", "{}");
        var removal = lagging.open("ClusterService/RemoveMember", "{'node_id':2}");
        var put = lagging.open("KV/Put", "{'key':'<a>'}")) {
      assertThat(lagging.withToken(token).error("KV/Range", STALE_READ)).startsWith("UNAVAILABLE");
      cluster.startNode(1, secret);
      cluster.startNode(2, secret);

      assertThat(backup.nextError()).startsWith("UNAUTHENTICATED");
      assertThat(removal.nextError()).startsWith("UNAUTHENTICATED");
      assertThat(put.nextError()).isEqualTo(NodeWithUsers.NO_CREDENTIALS);
    }
    // A read waits only briefly for the node to catch up.
    NodeWithUsers.awaitServing(lagging.withToken(token));
    lagging.withToken(token).ok("KV/Range", STALE_READ);
    lagging.withToken(token).ok("KV/Put", "{'key':'<a>'}");
  }

  @Test
  void aNodeThatWasDownLearnsWhichTokensAreInUse() throws IOException {
    Path file = Files.writeString(directory.resolve("secret"), "s".repeat(32) + "\n");
    String secret = "--cluster-secret-file=" + file;
    start(secret);
    awaitSuccess(nodes.get(0), "Auth/AuthEnable");
    ApiClient root = NodeWithUsers.logIn(nodes.get(0), "root", "secret of root");
    cluster.stop(3);
    for (int i = 0; i < 4; i++) {
      wallMillis.addAndGet(Duration.ofHours(12).toMillis());
      awaitSuccess(root, "Auth/UserList");
    }
    awaitSuccess(nodes.get(1).withToken(root.token()), "Auth/UserList");

    cluster.startNode(3, secret);

    awaitSuccess(nodes.get(2).withToken(root.token()), "Auth/UserList");
  }

  @Test
  void restartedNodeChecksUsersWithoutAQuorum() throws IOException {
    Path file = Files.writeString(directory.resolve("secret"), "s".repeat(32) + "\n");
    String secret = "--cluster-secret-file=" + file;
    start(secret);
    awaitSuccess(nodes.get(0), "Auth/AuthEnable");
    ApiClient root = NodeWithUsers.logIn(nodes.get(0), "root", "secret of root");
    int early =
        ((StatusResponse) root.ok("ClusterService/Status", "{}")).getLeaderId() == 2 ? 3 : 2;
    ApiClient anonymous = nodes.get(early - 1);
    NodeWithUsers.awaitServing(anonymous);
    cluster.stop(early);
    root.ok("KV/Put", "{'key':'<a>'}");
    List.of(1, 2, 3).forEach(cluster::stop);

    cluster.startNode(1, secret);
    awaitSuccess(root, "ClusterService/Status");
    root.ok("KV/Range", STALE_READ);
    assertThat(nodes.get(0).error("KV/Range", STALE_READ)).isEqualTo(NodeWithUsers.NO_CREDENTIALS);
    cluster.stop(1);

    // AuthEnable is this node's last entry, so its commit hint usually precedes it.
    cluster.startNode(early, secret);
    awaitSuccess(anonymous, "Health/Check");
    try (var read = anonymous.open("KV/Range", STALE_READ);
        var diagnosis = anonymous.open("ClusterService/Diagnose", "{}")) {
      assertThat(read.nextError()).isNotEmpty();
      assertThat(diagnosis.nextError()).isNotEmpty();
    }
  }

  private static void awaitSuccess(ApiClient node, String method) {
    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(() -> {
          ((ManagedChannel) node.channel()).resetConnectBackoff();
          assertThat(node.error(method, "{}")).isEmpty();
        });
  }
}
