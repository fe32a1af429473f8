package raftkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.Status.Code;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.client.fake.BusyMachine;
import raftkv.client.fake.FakeAuth;
import raftkv.client.fake.FakeCluster;
import raftkv.client.fake.FakeNode;
import raftkv.client.fake.FakeWatch;
import raftkv.client.fake.MuteProxy;
import raftkv.client.fake.Refusal;
import raftkv.client.fake.Treatment;
import raftkv.client.session.RequestId;
import raftkv.proto.kv.v1.BackupResponse;

/** The client's only endpoint is a load balancer, whose first connection leads to node 1. */
@Timeout(value = 90, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class OneAddressTest {
  private final FakeCluster cluster = new FakeCluster();
  private final List<FakeNode> nodes = List.of(cluster.node(1), cluster.node(2), cluster.node(3));
  private final MuteProxy balancer = new MuteProxy(nodes.toArray(FakeNode[]::new));
  private KvClient client = connect(CallStyle.UNARY);

  private KvClient connect(CallStyle style) {
    ClientConfig config = ClientConfig.of(List.of(balancer.endpoint()));
    return new KvClient(config.withTimeout(BusyMachine.TIMEOUT), style);
  }

  /** The client may end at either node, because it tries a second one while the first is slow. */
  private List<FakeWatch> watchesElsewhere() {
    return nodes.stream().skip(1).flatMap(node -> node.watches().stream()).toList();
  }

  @AfterEach
  void stop() {
    client.close();
    balancer.close();
    cluster.close();
  }

  @Test
  void watchSkipsUnreadyNodesAndMissesNothing() throws InterruptedException {
    Watch watch = client.watch(KeyRange.all(), WatchOptions.NOW);
    long first = client.put("a", "1").modIndex();
    assertThat(watch.next().index()).isEqualTo(first);

    cluster.node(2).turnUnready();
    cluster.node(1).turnUnready();

    await().until(() -> cluster.node(3).watches().size() == 1);
    PutResult second = client.put("b", "2");
    assertThat(second.by().nodeId()).isEqualTo(3);
    assertThat(watch.next().index()).isEqualTo(second.modIndex());
    assertThat(cluster.node(2).watches()).isEmpty();
    await().until(() -> balancer.open() == 1);
  }

  @Tag("long")
  @Test
  void watchLeavesASilentConnection() {
    var unused = client.watch(KeyRange.all(), WatchOptions.NOW);

    balancer.muteOpenConnections();

    await().until(() -> watchesElsewhere().size() == 1);
    // After a failed ping, gRPC would have reconnected without a check.
    assertThat(cluster.node(2).healthChecks() + cluster.node(3).healthChecks()).isPositive();
  }

  @Tag("long")
  @Test
  void loginLeavesASilentConnectionBeforeItTimesOut() {
    cluster.auth().require("secret");
    List<String> trace = new CopyOnWriteArrayList<>();
    ClientConfig config =
        ClientConfig.of(List.of(balancer.endpoint()))
            .withTimeout(BusyMachine.TIMEOUT)
            .withTrace(trace::add);
    client.close();
    balancer.muteNewConnections(true);
    client = KvClient.builder(config).credentials(FakeAuth.USER, () -> "secret").connect();
    var put = client.async().put("k", KvValue.of("after"));
    await().until(() -> balancer.accepted() > 0);

    balancer.muteNewConnections(false);

    put.join();
    assertThat(trace).noneMatch(line -> line.contains("login: "));
  }

  /** The node still passes health checks, as it does for 3 s after it is cut off. */
  @ParameterizedTest
  @EnumSource(CallStyle.class)
  void writeAtAStalledNodeIsRepeatedWithItsId(CallStyle style) {
    client.close();
    client = connect(style);
    client.put("k", "before");
    cluster.node(1).hang();

    assertThat(client.put("k", "after").by().nodeId()).isNotEqualTo(1);

    assertThat(nodes.subList(1, 3))
        .flatMap(FakeNode::received)
        .containsOnly(cluster.node(1).received().get(1));
  }

  @Tag("long")
  @Test
  void requestWithoutAnIdStaysOnTheOldConnection() {
    CompletableFuture<Void> release = new CompletableFuture<>();
    var unused = client.watch(KeyRange.all(), WatchOptions.NOW);
    cluster.node(1).next(Treatment.answerAfter(release));
    var transfer = client.cluster().transferLeadership(3);
    await().until(() -> cluster.node(1).received().size() == 2);

    cluster.node(1).turnUnready();
    await().until(() -> cluster.node(2).healthChecks() >= 3);
    release.complete(null);

    assertThat(transfer.join().getHeader().getNodeId()).isEqualTo(1);
    assertThat(cluster.node(2).received()).hasSize(cluster.node(2).watches().size());
  }

  @Tag("long")
  @Test
  void connectionIsKeptWhileNoNodeIsReady() {
    var unused = client.watch(KeyRange.all(), WatchOptions.NOW);

    nodes.forEach(FakeNode::turnUnready);
    await().until(() -> balancer.accepted() >= 4);

    assertThat(client.get("k", ReadMode.STALE).by().nodeId()).isEqualTo(1);
    assertThat(nodes).flatMap(FakeNode::watches).hasSize(1);
    await().until(() -> balancer.open() == 1);
  }

  @Tag("long")
  @Test
  void silentCandidatesAreGivenUp() {
    var unused = client.watch(KeyRange.all(), WatchOptions.NOW);
    balancer.muteNewConnections(true);
    cluster.node(1).turnUnready();

    await().until(() -> balancer.accepted() >= 14 && balancer.open() <= 7);

    balancer.muteNewConnections(false);
    await().until(() -> !cluster.node(1).watches().get(0).isOpen() && balancer.open() == 1);
  }

  @Tag("long")
  @Test
  void anOutageCostsOneAttemptASecondHoweverManyWatchesWait() {
    for (int i = 0; i < 10; i++) {
      var unused = client.watch(KeyRange.all(), WatchOptions.NOW);
    }
    balancer.closeAllConnections(true);
    await().until(() -> balancer.accepted() >= 11);

    long begin = System.nanoTime();
    int later = balancer.accepted() + 4;
    await().until(() -> balancer.accepted() >= later);

    assertThat(Duration.ofNanos(System.nanoTime() - begin)).isGreaterThan(Duration.ofMillis(2_500));
    balancer.closeAllConnections(false);
    assertThat(client.put("k", "v").version()).isEqualTo(1);
  }

  @Test
  void watchThatMeetsAFullNodeGoesOnAtAnotherWithTheRest() {
    var unused = client.watch(KeyRange.all(), WatchOptions.NOW);
    unused = client.watch(KeyRange.all(), WatchOptions.NOW);
    var full = Refusal.of(Code.RESOURCE_EXHAUSTED, "TOO_MANY_STREAMS").exception();

    await()
        .until(() -> {
          cluster.node(1).watches().stream()
              .skip(1)
              .filter(FakeWatch::isOpen)
              .forEach(watch -> watch.end(full));
          return !watchesElsewhere().isEmpty();
        });

    await().until(() -> cluster.node(1).watches().stream().noneMatch(FakeWatch::isOpen));
    await()
        .until(() ->
            nodes.stream().flatMap(it -> it.watches().stream()).filter(FakeWatch::isOpen).count()
                == 2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"TOO_STALE", "VALUE_DAMAGED"})
  void readThatOneNodeRefusesIsServedByAnother(String reason) {
    Treatment refusal = Treatment.refuse(Refusal.of(Code.UNAVAILABLE, reason));
    cluster.node(1).next(Collections.nCopies(1_000, refusal).toArray(Treatment[]::new));

    assertThat(client.get("k", ReadMode.STALE).by().nodeId()).isIn(2, 3);
  }

  @Test
  void backupLeavesAConnectionThatNeverGreets() {
    balancer.muteNextConnections(3);
    List<BackupResponse> messages = new CopyOnWriteArrayList<>();

    client.cluster().backup(0, Duration.ofHours(1), messages::add).join();

    assertThat(messages).filteredOn(BackupResponse::hasHeader).hasSize(1);
  }

  @Tag("long")
  @Test
  void backupFromAFrozenNodeFailsOnceAnotherEndpointServes() {
    balancer.muteNewConnections(true);
    try (KvClient two = KvClient.connect(balancer.endpoint(), cluster.node(2).endpoint())) {
      var backup = two.cluster().backup(0, Duration.ofHours(1), message -> {});

      assertThatThrownBy(backup::join).hasMessageContaining("does not serve");
    }
  }

  /** The first copy never leaves the client, so it cannot explain the duplicate. */
  @Test
  void copyThatWaitsForItsConnectionDoesNotHideARepetition() {
    cluster.lead(2, 2);
    balancer.muteNewConnections(true);
    WriteOptions withId = WriteOptions.DEFAULT.withId(new RequestId("me", 1, 0), null);
    List<String> endpoints = List.of(balancer.endpoint(), cluster.node(2).endpoint());
    try (KvClient first = KvClient.connect(cluster.config());
        KvClient second =
            KvClient.connect(ClientConfig.of(endpoints).withTimeout(BusyMachine.TIMEOUT))) {
      assertThat(first.put("k", KvValue.of("v"), withId).by().isRepeated()).isFalse();

      assertThat(second.put("k", KvValue.of("v"), withId).by().isRepeated()).isTrue();
    }
  }
}
