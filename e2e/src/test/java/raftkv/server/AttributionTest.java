package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.proto.kv.v1.PrefixLoad;
import raftkv.proto.kv.v1.TopResponse;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;

/** What running nodes count for {@code kv-cli top}, and keep out of their diagnostics. */
class AttributionTest {
  @TempDir private Path directory;
  private KvCluster cluster;
  private final List<ManagedChannel> channels = new ArrayList<>();
  private int attempt;

  @AfterEach
  void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    cluster.close();
  }

  private ApiClient client(int id) {
    int port = cluster.port(id);
    ManagedChannel channel =
        Grpc.newChannelBuilder("127.0.0.1:" + port, InsecureChannelCredentials.create()).build();
    channels.add(channel);
    return new ApiClient(channel, () -> new RawHttp(port), "");
  }

  /** One of the two nodes forwards its writes. */
  @Test
  void aRequestOfAnyApiCountsOnceOnTheNodeThatReceivedIt() {
    cluster = Internals.clusterIn(directory, 2).start();
    List<ApiClient> nodes = List.of(client(1), client(2));

    // A node forgets its load after 5 seconds, so a stalled attempt is repeated with other keys.
    Awaitility.await()
        .pollDelay(Duration.ZERO)
        .atMost(Duration.ofSeconds(90))
        .untilAsserted(() -> {
          String prefix = "p" + attempt++ + "/";
          useAllApis(nodes.get(0), prefix + "one/");
          useAllApis(nodes.get(1), prefix + "two/");

          assertThat(rows(nodes.get(0), prefix))
              .containsExactlyInAnyOrder("write one/ 5 8", "read one/ 3 9", "watch one/ 1 1");
          assertThat(rows(nodes.get(1), prefix))
              .containsExactlyInAnyOrder("write two/ 5 8", "read two/ 3 9", "watch two/ 1 1");
        });
  }

  private static void useAllApis(ApiClient node, String folder) throws IOException {
    String all = "'key':'<@>','range_end':'<" + folder.replaceAll("/$", "0") + ">'";
    String watched = "{'create_request':{'key':'<" + folder + "a>'}}";
    try (ApiClient.Stream watch = node.open("Watch/Watch", watched)) {
      watch.next();
      node.ok("KvService/Put", "{'key':'" + folder + "a'}");
      watch.next();
      // The delete below must not cause a second event.
      watch.send("{'cancel_request':{}}");
      watch.next();
    }
    node.ok("KvService/Pipeline", "{'calls':[{'id':1,'put':{'key':'" + folder + "b'}}]}");
    node.ok("KV/Put", "{'key':'<" + folder + "c>'}");
    assertThat(node.httpError("KV/Put", "{'key':'<" + folder + "d>'}")).isEmpty();
    node.ok("KvService/Get", "{'key':'" + folder + "a'}");
    node.ok("KV/Range", "{" + all.replace("@", folder) + "}");
    // Sorting by value moves a read to the worker.
    node.ok("KV/Range", "{" + all.replace("@", folder) + ",'sort_target':'VALUE'}");
    node.ok("KV/DeleteRange", "{" + all.replace("@", folder) + "}");
  }

  /** The operation, folder, requests and keys of each row under the prefix. */
  private static List<String> rows(ApiClient node, String prefix) {
    List<String> rows = new ArrayList<>();
    for (PrefixLoad row : ((TopResponse) node.ok("ClusterService/Top", "{}")).getPrefixesList()) {
      String folder = row.getPrefix().toStringUtf8();
      if (folder.startsWith(prefix)) {
        assertThat(row.getMainClient()).isEqualTo("127.0.0.1");
        String counts = row.getLoad().getRequests() + " " + row.getLoad().getKeys();
        rows.add(row.getOperation() + " " + folder.substring(prefix.length()) + " " + counts);
      }
    }
    return rows;
  }
}
