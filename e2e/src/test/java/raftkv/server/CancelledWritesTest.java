package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.node.contract.NodeStatus;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;

/**
 * Every API tells the node when a caller has gone (ADR 86). The writes wait in a follower that has
 * lost its quorum, and must leave it long before their deadline of ten seconds.
 */
@Tag("long")
@Timeout(120)
class CancelledWritesTest {
  private static final String ETCD_PUT = "{'key':'<owner>','value':'<old>'}";

  @TempDir static Path directory;
  private static KvCluster cluster;
  private static int follower;
  private static ApiClient client;

  @BeforeAll
  static void loseQuorum() {
    cluster = Internals.clusterIn(directory, 3).start();
    int leader = cluster.leader();
    follower = leader % 3 + 1;
    cluster.kill(follower % 3 + 1);
    cluster.kill(leader);
    client =
        new ApiClient(cluster.channel(follower), () -> new RawHttp(cluster.port(follower)), "");
    Awaitility.await().atMost(Duration.ofSeconds(30)).until(() -> status().raft().leader() == null);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "KvService/Put | {'key':'owner','value':'old'}",
        "KvService/Pipeline | {'calls':[{'id':1,'put':{'key':'owner','value':'old'}}]}",
        "KV/Put | " + ETCD_PUT,
        "KV/Txn | {'success':[{'request_put':" + ETCD_PUT + "}]}",
        "Lease/LeaseRevoke | {'ID':7}",
        "Lock/Lock | {'name':'<lock>'}",
        "Lock/Lock | {'name':'<lock>','lease':7}"
      })
  void aCancelledCallDropsItsWrite(String method, String json) {
    ApiClient.Stream call = client.open(method, json);
    awaitWaiting(1);

    call.close();

    awaitWaiting(0);
  }

  @Test
  void aClosedHttpConnectionDropsItsWrite() throws IOException {
    RawHttp connection = client.post("KV/Put", ETCD_PUT);
    awaitWaiting(1);

    connection.close();

    awaitWaiting(0);
  }

  private static void awaitWaiting(int requests) {
    Awaitility.await()
        .pollInterval(Duration.ofMillis(10))
        .atMost(Duration.ofSeconds(7))
        .untilAsserted(() -> assertThat(status().waitingRequests()).isEqualTo(requests));
  }

  private static NodeStatus status() {
    CompletableFuture<NodeStatus> status = new CompletableFuture<>();
    Internals.requests(cluster, follower).status(status::complete);
    return status.join();
  }
}
