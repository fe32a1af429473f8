package raftkv.peers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.protobuf.services.HealthStatusManager;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.address.NodeAddress;
import raftkv.net.NettyLoop;
import raftkv.raft.NodeId;
import raftkv.tls.CallerRules;
import raftkv.tls.ExternalCa;
import raftkv.tls.ExternalCa.Template;
import raftkv.tls.ExternalCa.Usage;
import raftkv.tls.NodeCertificate;
import raftkv.tls.TestCertificates;

/** A certificate that is no longer trusted loses its streams, and cannot resume its sessions. */
class LostTrustTest {
  private final NodeCertificate own = TestCertificates.ofNode("node1", 1);
  private final NodeCertificate foreign = TestCertificates.ofNode("rogue/node2", 2);

  @Test
  void removingACaClosesOnlyItsConnections() throws Exception {
    try (Node node = new Node(1, trustingBoth(own));
        Node removed = new Node(2, trustingBoth(foreign));
        Node kept = new Node(3, TestCertificates.ofNode("node3", 3))) {
      Iterator<?> incoming = removed.streamFrom(node);
      Iterator<?> outgoing = node.streamFrom(removed);
      Iterator<?> unaffected = kept.streamFrom(node);

      node.netty.renew(own);
      node.netty.closeUntrusted();

      assertDisconnected(incoming::next);
      assertDisconnected(outgoing::next);
      assertDisconnected(() -> removed.streamFrom(node));
      node.health.setStatus("", ServingStatus.NOT_SERVING);
      assertThat(unaffected).hasNext();
    }
  }

  @Test
  void aRenewalRedialsTheLinksOneAtATimeAndLeavesClientsAlone() throws Exception {
    ExternalCa root = ExternalCa.root("root");
    try (Node node = new Node(1, nodeOf(root, Usage.BOTH));
        Node peer = new Node(2, nodeOf(root, Usage.BOTH))) {
      Iterator<?> ofClient = peer.streamFrom(node);
      node.streamFrom(peer);
      node.streamFrom(peer);
      node.netty.closeUntrusted();
      node.netty.renew(nodeOf(root, Usage.BOTH));
      node.streamFrom(peer);

      for (int left : List.of(3, 2, 1, 1)) {
        Awaitility.await()
            .pollDelay(Duration.ZERO)
            .until(() -> peer.netty.connections().clients() == left);
        node.netty.closeUntrusted();
      }

      node.health.setStatus("", ServingStatus.NOT_SERVING);
      assertThat(ofClient).hasNext();
    }
  }

  @Test
  void restrictionsOfACaApplyInBothDirections() throws Exception {
    ExternalCa root = ExternalCa.root("root");
    try (Node node = new Node(1, nodeOf(root, Usage.BOTH));
        Node server = new Node(2, nodeOf(root, Usage.SERVER));
        Node client = new Node(3, nodeOf(root, Usage.CLIENT))) {
      node.streamFrom(server);
      client.streamFrom(node);

      assertDisconnected(() -> server.streamFrom(node));
      assertDisconnected(() -> node.streamFrom(client));
    }
  }

  private static NodeCertificate nodeOf(ExternalCa root, Usage ofIntermediate) {
    return root.intermediate(Template.ca("intermediate").usage(ofIntermediate))
        .issue("CN=node", Usage.BOTH, "ip:127.0.0.1")
        .asNode();
  }

  /** Needs real time, because Java's TLS reads the system clock. */
  @Test
  @Tag("long")
  void expiredCertificateLosesItsStreamsAndSessions() throws Exception {
    try (Node node = new Node(1, own)) {
      // Loads the classes before the certificate's time runs.
      node.streamFrom(node);
      NodeCertificate expiring = TestCertificates.expiringIn(15);
      try (Node expired = new Node(2, expiring)) {
        Iterator<?> incoming = expired.streamFrom(node);
        Iterator<?> outgoing = node.streamFrom(expired);
        Awaitility.await()
            .atMost(Duration.ofMinutes(1))
            .until(() -> Instant.now().isAfter(expiring.end().plusMillis(1)));

        assertDisconnected(() -> expired.streamFrom(node));
        assertDisconnected(() -> node.streamFrom(expired));
        node.netty.closeUntrusted();
        assertDisconnected(incoming::next);
        assertDisconnected(outgoing::next);
      }
    }
  }

  private static void assertDisconnected(Runnable call) {
    assertThatThrownBy(call::run)
        .isInstanceOf(StatusRuntimeException.class)
        .hasMessageNotContaining("DEADLINE_EXCEEDED");
  }

  private NodeCertificate trustingBoth(NodeCertificate node) {
    return new NodeCertificate(
        node.key(),
        node.chain(),
        List.of(own.authorities().get(0), foreign.authorities().get(0)),
        node.identity());
  }

  /** The network layer of a node, with the health service as a source of streams. */
  private static final class Node implements AutoCloseable {
    final NettyLoop netty;
    final HealthStatusManager health = new HealthStatusManager();
    private final NodeId id;
    private final Server server;
    private final List<ManagedChannel> channels = new ArrayList<>();

    Node(int id, NodeCertificate certificate) throws IOException {
      this.id = new NodeId(id);
      netty =
          new NettyLoop(
              "kv-test-" + id,
              new NettyLoop.Security(certificate, CallerRules.DEFAULT, false, false));
      server =
          netty
              .server(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
              .get()
              .addService(health.getHealthService())
              .build()
              .start();
    }

    /** Opens a stream on a new connection, which resumes an earlier TLS session if it can. */
    Iterator<?> streamFrom(Node other) {
      ManagedChannel channel =
          netty.channelTo(other.id, new NodeAddress("127.0.0.1", other.server.getPort())).get();
      channels.add(channel);
      Iterator<?> stream =
          HealthGrpc.newBlockingStub(channel)
              .withDeadlineAfter(40, TimeUnit.SECONDS)
              .watch(HealthCheckRequest.getDefaultInstance());
      stream.next();
      return stream;
    }

    @Override
    public void close() {
      channels.forEach(ManagedChannel::shutdownNow);
      server.shutdownNow();
      netty.close();
    }
  }
}
