package raftkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.client.fake.FakeCluster;

/** The forms in which users may write endpoints. */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class EndpointTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "localhost:%d",
        " http://localhost:%d/ ",
        "dns:///localhost:%d",
        "%d",
        "127.0.0.1:%d",
        ",127.1:%d,"
      })
  void everyFormOfAnEndpointFindsTheNode(String written) {
    try (FakeCluster cluster = new FakeCluster();
        KvClient client = KvClient.connect(written.formatted(cluster.node(1).port()))) {
      assertThat(client.put("k", "v").version()).isEqualTo(1);
    }
  }

  /** These names are not valid in a URI. The client resolves them only at the first request. */
  @ParameterizedTest
  @ValueSource(strings = {"kv_node2:1", "kv.1:1", "node.42.:1", "-a-:1"})
  void namesThatUrisForbidAreAccepted(String endpoint) {
    try (KvClient client = KvClient.connect(endpoint)) {
      assertThat(client.cluster().endpoints()).containsExactly(endpoint);
    }
  }

  @Test
  void unknownHostCountsAsUnreachableNode() {
    ClientConfig config =
        ClientConfig.of(List.of("[fe80::1%none]:1")).withTimeout(Duration.ofMillis(300));
    try (KvClient client = KvClient.connect(config)) {
      assertThatThrownBy(() -> client.get("k"))
          .isInstanceOfSatisfying(
              KvException.class,
              failure -> assertThat(failure.reason()).isEqualTo("NOT_CONNECTED"));
    }
  }

  @Test
  void invalidEndpointGivesOneLineMessage() {
    assertThatThrownBy(() -> KvClient.connect("a:1, b"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("'b' needs a port from 1 to 65535, as in localhost:9001");
    assertThatThrownBy(() -> KvClient.connect(" , "))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("at least one endpoint is required");
  }

  /**
   * On a machine with IPv6, the first address refuses the connection and the client tries the next
   * one.
   */
  @Test
  void allAddressesOfLocalhostAreTried() throws IOException {
    byte[] one = new byte[16];
    one[15] = 1;
    InetAddress last = InetAddress.getByAddress(one);
    if (NetworkInterface.getByInetAddress(last) == null) {
      last = InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
    }
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(last, 0))
            .directExecutor()
            .build()
            .start();
    try (KvClient client = KvClient.connect("localhost:" + server.getPort())) {
      assertThatThrownBy(() -> client.cluster().status(0, Duration.ofSeconds(20)).join())
          .hasMessageContaining("Method not found");
    } finally {
      server.shutdownNow();
    }
  }
}
