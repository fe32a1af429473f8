package raftkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static raftkv.proto.kv.v1.MemberRole.MEMBER_ROLE_VOTER;

import io.grpc.Status.Code;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.client.fake.FakeCluster;
import raftkv.client.fake.FakeMembership;
import raftkv.client.fake.FakeNode;
import raftkv.client.fake.Refusal;
import raftkv.client.fake.Treatment;

/** Endpoint discovery, with the counter-examples of safety rule 13.19. */
@Timeout(60)
class DiscoveryTest {
  private final FakeCluster cluster = new FakeCluster();
  private final FakeMembership membership = cluster.membership();
  private final List<String> trace = new CopyOnWriteArrayList<>();
  private KvClient client;

  @BeforeEach
  void publish() {
    cluster.publishEndpoints();
  }

  @AfterEach
  void close() {
    client.close();
    cluster.close();
  }

  @Test
  void clientWithoutDiscoveryUsesOnlyItsEndpoints() {
    client = KvClient.connect(config(1));
    FakeNode four = join();
    cluster.lead(4, 2);

    client.put("a", "1");
    client.put("a", "2");

    assertThat(four.received()).isEmpty();
    assertThat(membership.listings()).isZero();
    assertThat(endpoints()).isEqualTo(endpointsOf(1));
  }

  @Test
  void clientOutlivesAllItsConfiguredEndpoints() {
    connect(1, 2, 3);
    FakeNode four = join();
    client.put("a", "1");
    awaitEndpoints(1, 2, 3, 4);

    cluster.lead(4, 2);
    for (int id = 1; id <= 3; id++) {
      membership.remove(id);
      cluster.node(id).stop();
    }

    assertThat(client.put("a", "2").by().nodeId()).isEqualTo(4);
    assertThat(four.received()).hasSize(1);
    assertThat(endpoints()).as("configured endpoints stay").isEqualTo(endpointsOf(1, 2, 3, 4));
  }

  @Test
  void refusalOfARemovedNodeLeadsToTheMembers() {
    membership.remove(2);
    membership.remove(3);
    connect(1);
    join();
    membership.remove(1);
    cluster.lead(4, 2);
    Refusal removed =
        Refusal.of(Code.UNAVAILABLE, "NOT_READY", "NOT_APPLIED")
            .with("configuration_index", membership.index());
    IntStream.range(0, 1_000).forEach(i -> cluster.node(1).next(Treatment.refuse(removed)));

    assertThat(client.put("a", "1").by().nodeId()).isEqualTo(4);
  }

  @Test
  void unchangedConfigurationIsNotRequestedAgain() {
    connect(1);
    int listings = membership.listings();

    IntStream.range(0, 20).forEach(i -> client.put("a", "1"));

    assertThat(membership.listings()).isEqualTo(listings);
  }

  @Test
  void memberIsFoundAtEitherOfItsAddresses() {
    FakeNode unreachable = cluster.startNode();
    unreachable.stop();
    String forClients = cluster.node(2).endpoint();
    membership.report(
        2, two -> two.setEndpoint(unreachable.endpoint()).setClientEndpoint(forClients));
    membership.report(3, three -> three.setClientEndpoint(unreachable.endpoint()));

    connect(1);

    assertThat(endpoints()).isEqualTo(endpointsOf(1, 2, 3));
  }

  @Test
  void internalAddressDoesNotDisplaceOneThatWorks() {
    FakeNode unreachable = cluster.startNode();
    unreachable.stop();
    membership.put(2, unreachable.endpoint(), MEMBER_ROLE_VOTER);
    cluster.lead(2, 2);
    connect(1, 2, 3);

    client.put("a", "1");

    assertThat(client.put("a", "2").by().nodeId()).isEqualTo(2);
    assertThat(endpoints()).isEqualTo(endpointsOf(1, 2, 3));
  }

  @Test
  void memberThatIsConfiguredUnderAnotherNameIsNotAddedTwice() {
    membership.put(2, "127.0.0.1:" + cluster.node(2).port(), MEMBER_ROLE_VOTER);

    connect(1, 2);

    assertThat(endpoints()).isEqualTo(endpointsOf(1, 2, 3));
  }

  @Test
  void addressOfAnotherClusterGetsNoWrites() {
    FakeNode stranger = join();
    stranger.moveToAnotherCluster();
    cluster.lead(4, 2);
    connect(1, 2, 3);

    client.put("a", "1");
    client.put("a", "2");

    assertThat(stranger.received()).isEmpty();
  }

  @Test
  void addressThatIsRecycledAfterItsDiscoveryGetsNoWrites() {
    FakeNode four = join();
    cluster.lead(4, 2);
    connect(1, 2, 3);
    assertThat(endpoints()).contains(four.endpoint());

    four.stop();
    four.moveToAnotherCluster();
    four.restart();
    eventually(() -> assertThat(trace).anyMatch(line -> line.contains("is not node 4")));
    client.put("a", "1");
    client.put("a", "2");

    assertThat(four.received()).isEmpty();
  }

  @Test
  void memberIsUsedOnceItStartsAndAgainAfterARestart() {
    FakeNode four = join();
    four.stop();
    connect(1, 2, 3);
    assertThat(endpoints()).doesNotContain(four.endpoint());

    four.restart();
    awaitEndpoints(1, 2, 3, 4);
    four.stop();
    awaitEndpoints(1, 2, 3);
    four.restart();
    awaitEndpoints(1, 2, 3, 4);
  }

  @Test
  void removedMemberIsDropped() {
    connect(1);
    assertThat(endpoints()).isEqualTo(endpointsOf(1, 2, 3));

    membership.remove(2);
    client.put("a", "1");

    awaitEndpoints(1, 3);
  }

  @Test
  void malformedAddressAndWrongNodeAreSkipped() {
    membership.put(2, "no port", MEMBER_ROLE_VOTER);
    membership.put(9, cluster.startNode().endpoint(), MEMBER_ROLE_VOTER);

    connect(1);

    assertThat(endpoints()).isEqualTo(endpointsOf(1, 3));
  }

  private FakeNode join() {
    FakeNode node = cluster.startNode();
    membership.put(node.id(), node.endpoint(), MEMBER_ROLE_VOTER);
    return node;
  }

  /** Connects, and waits for the first round. */
  private void connect(int... ids) {
    client = KvClient.connectWithDiscovery(config(ids));
    endpoints();
  }

  private ClientConfig config(int... ids) {
    return ClientConfig.of(endpointsOf(ids)).withTrace(trace::add);
  }

  private List<String> endpoints() {
    return client.cluster().allEndpoints().join();
  }

  private List<String> endpointsOf(int... ids) {
    return IntStream.of(ids).mapToObj(id -> cluster.node(id).endpoint()).toList();
  }

  private void awaitEndpoints(int... ids) {
    eventually(() -> assertThat(endpoints()).isEqualTo(endpointsOf(ids)));
  }

  private static void eventually(ThrowingRunnable assertion) {
    await()
        .pollInterval(Duration.ofMillis(10))
        .atMost(Duration.ofSeconds(30))
        .untilAsserted(assertion);
  }
}
