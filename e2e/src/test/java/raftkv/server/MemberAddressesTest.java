package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.StatusRuntimeException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.errors.ExitCode;
import raftkv.net.TestPorts;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.NodeStatus.MemberStatus;
import raftkv.ports.Transport;
import raftkv.proto.etcd.ClusterGrpc;
import raftkv.proto.etcd.MemberListRequest;
import raftkv.proto.etcd.MemberUpdateRequest;
import raftkv.raft.NodeView;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;

/** Whole servers whose addresses differ from the obvious ones. Nodes 1 and 2 are the founders. */
@Tag("long")
@Timeout(120)
final class MemberAddressesTest {
  @TempDir Path directory;
  private KvCluster cluster;

  /** Nothing listens there. */
  private final List<String> forClients =
      List.of("127.0.0.1:" + TestPorts.next(), "127.0.0.1:" + TestPorts.next());

  @BeforeEach
  void create() {
    cluster = Internals.withoutPeers(directory, 3);
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void foundersWhoseAdvertiseOnlyClientsReachGrowAndReadmit() throws Exception {
    startFounder(1);
    startFounder(2);
    cluster.startNode(3, "--join", address(1));
    int leader = awaitLeader(member -> member.counts(), 1, 2);

    assertThat(status(3).members())
        .extracting(MemberStatus::address)
        .containsExactly(address(1), address(2), address(3));
    assertThat(ReflectionClient.of(cluster, leader).call("kv.v1.KvService/Get", "{\"key\":\"k\"}"))
        .contains(forClients.get(leader - 1));

    cluster.stop(leader);
    Files.move(directory.resolve("node" + leader), directory.resolve("lost"));
    awaitLeader(member -> true, 3 - leader, 3);
    startFounder(leader);

    patiently().until(() -> status(leader).raft().counts());
  }

  @Test
  void everyNodeListsTheAddressesForClientsAlsoAfterAChangeAndWhileAMemberIsDown()
      throws Exception {
    startFounder(1);
    startFounder(2);
    awaitUrls(2, 1, 2);

    cluster.startNode(3, "--join", address(1));
    int leader = awaitLeader(member -> member.counts(), 1, 2);
    awaitUrls(3, 1, 2, 3);
    assertThat(ReflectionClient.of(cluster, 3).call("kv.v1.KvService/Get", "{\"key\":\"k\"}"))
        .contains(forClients.get(leader - 1));
    assertThat(ReflectionClient.of(cluster, 3).call("kv.v1.ClusterService/Members", "{}"))
        .contains(forClients);

    int follower = 3 - leader;
    cluster.stop(follower);
    patiently()
        .until(
            () -> !status(3).members().get(follower - 1).linkState().equals(Transport.CONNECTED));
    awaitUrls(3, leader, 3);

    String replacement = "http://127.0.0.1:" + TestPorts.next();
    ClusterGrpc.newBlockingStub(cluster.channel(leader))
        .memberUpdate(
            MemberUpdateRequest.newBuilder().setID(follower).addPeerURLs(replacement).build());
    assertThat(urls(leader).get(follower - 1)).isEqualTo(replacement + " " + replacement);
  }

  /** Waits until these nodes list the first members with their addresses for peers and clients. */
  private void awaitUrls(int members, int... nodes) {
    List<String> expected =
        IntStream.rangeClosed(1, members)
            .mapToObj(id ->
                "http://%s http://%s"
                    .formatted(address(id), id == 3 ? address(id) : forClients.get(id - 1)))
            .toList();
    for (int node : nodes) {
      patiently()
          .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
          .untilAsserted(() -> assertThat(urls(node)).isEqualTo(expected));
    }
  }

  private List<String> urls(int node) {
    return ClusterGrpc.newBlockingStub(cluster.channel(node))
        .memberList(MemberListRequest.getDefaultInstance())
        .getMembersList()
        .stream()
        .map(each -> each.getPeerURLs(0) + " " + String.join(",", each.getClientURLsList()))
        .toList();
  }

  @Test
  void copyOfADataDirectoryExitsAndLeavesTheClusterAlone() throws Exception {
    startFounder(1);
    startFounder(2);
    patiently().until(() -> status(1).isReady() && status(2).isReady());
    cluster.stop(1);
    Path copy = Files.createDirectories(directory.resolve("drill")).resolve("node1");
    try (Stream<Path> files = Files.walk(directory.resolve("node1"))) {
      for (Path file : files.toList()) {
        Files.copy(file, copy.resolve(directory.resolve("node1").relativize(file)));
      }
    }
    startFounder(1);
    patiently().until(() -> status(1).isReady() && status(2).isReady());

    try (KvCluster drill = Internals.clusterIn(copy.getParent(), 1).build()) {
      drill.startNode(1, "--peers", "2=" + address(2));

      patiently().until(() -> !drill.isRunning(1));
      assertThatThrownBy(drill::checkFailures)
          .hasMessageContaining("exit code " + ExitCode.IDENTITY.code());
    }
    assertThat(status(1).isReady()).isTrue();
  }

  private void startFounder(int id) {
    String other = (3 - id) + "=" + address(3 - id);
    cluster.startNode(id, "--peers", other, "--advertise", forClients.get(id - 1));
  }

  /** Waits until one of these nodes leads three members that all meet the condition. */
  private int awaitLeader(Predicate<MemberStatus> condition, int... candidates) {
    Predicate<Integer> leads =
        id -> {
          NodeStatus status = status(id);
          return status.raft().role() == NodeView.RoleName.LEADER
              && status.members().stream().filter(condition).count() == 3;
        };
    return patiently()
        .until(() -> IntStream.of(candidates).boxed().filter(leads).findAny(), Optional::isPresent)
        .orElseThrow();
  }

  private static ConditionFactory patiently() {
    return Awaitility.await().pollInterval(Duration.ofMillis(20)).atMost(Duration.ofSeconds(60));
  }

  private NodeStatus status(int id) {
    CompletableFuture<NodeStatus> status = new CompletableFuture<>();
    Internals.requests(cluster, id).status(status::complete);
    return status.join();
  }

  private String address(int id) {
    return "127.0.0.1:" + cluster.port(id);
  }
}
