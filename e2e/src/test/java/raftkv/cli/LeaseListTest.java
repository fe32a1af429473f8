package raftkv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.cli.CallFixture.Call;
import raftkv.client.LeaseCalls;
import raftkv.proto.etcd.LeaseGrpc;
import raftkv.proto.etcd.LeaseLeasesRequest;
import raftkv.proto.etcd.LeaseLeasesResponse;
import raftkv.proto.etcd.LeaseStatus;
import raftkv.testing.KvCluster;

/** The command {@code lease list}. */
@Tag("long")
class LeaseListTest {
  private static final int MAX_LEASES = 1 << 20;

  private final CallFixture fixture = new CallFixture();

  @AfterEach
  void stop() {
    fixture.close();
  }

  @Test
  void listsTheLeasesThatExist() {
    try (KvCluster cluster = KvCluster.builder().nodes(1).start()) {
      Map<String, String> node = Map.of("KV_ENDPOINTS", cluster.endpoint(1));
      assertThat(fixture.call(node, "lease", "list").out()).isEmpty();
      LeaseCalls leases = cluster.client().leases();
      long first = leases.grant(Duration.ofHours(1)).join().leaseId();
      long second = leases.grant(Duration.ofHours(1)).join().leaseId();

      assertThat(fixture.call(node, "lease", "list").out().lines())
          .containsExactlyInAnyOrder(Long.toString(first), Long.toString(second));
      leases.revoke(first).join();
      assertThat(fixture.call(node, "lease", "list", "-o", "json").out())
          .isEqualTo("{\"lease_id\":\"" + second + "\"}\n");
    }
  }

  /** The response is three times as large as any other that the client accepts. */
  @Test
  void listsAsManyLeasesAsAClusterCanHave() throws IOException {
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress("localhost", 0))
            .addService(new FullOfLeases())
            .build()
            .start();
    try {
      Call list = fixture.call(Map.of(), "lease", "list", "--port", "" + server.getPort());

      assertThat(list.err()).isEmpty();
      assertThat(list.out().lines().count()).isEqualTo(MAX_LEASES);
    } finally {
      server.shutdownNow();
    }
  }

  /** Negative ids have the longest encoding. */
  private static final class FullOfLeases extends LeaseGrpc.LeaseImplBase {
    @Override
    public void leaseLeases(LeaseLeasesRequest request, StreamObserver<LeaseLeasesResponse> out) {
      LeaseLeasesResponse.Builder response = LeaseLeasesResponse.newBuilder();
      for (long id = -MAX_LEASES; id < 0; id++) {
        response.addLeases(LeaseStatus.newBuilder().setID(id));
      }
      out.onNext(response.build());
      out.onCompleted();
    }
  }
}
