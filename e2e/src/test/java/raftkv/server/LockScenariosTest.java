package raftkv.server;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import raftkv.client.ClientConfig;
import raftkv.client.Keys;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;
import raftkv.client.LockOptions;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;
import raftkv.client.Turn;
import raftkv.proto.etcd.DeleteRangeRequest;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.LeaseGrantRequest;
import raftkv.proto.etcd.LeaseGrpc;
import raftkv.proto.etcd.LeaseRevokeRequest;
import raftkv.proto.etcd.TxnRequest;
import raftkv.proto.etcd.election.CampaignRequest;
import raftkv.proto.etcd.election.ElectionGrpc;
import raftkv.proto.etcd.election.LeaderKey;
import raftkv.proto.etcd.election.LeaderRequest;
import raftkv.proto.etcd.election.LeaderResponse;
import raftkv.proto.etcd.election.ProclaimRequest;
import raftkv.proto.etcd.election.ResignRequest;
import raftkv.proto.etcd.lock.LockGrpc;
import raftkv.proto.etcd.lock.LockRequest;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;

/** The same scenarios for kv-client's lock and the server's, and etcd's elections, over gRPC. */
@Timeout(60)
class LockScenariosTest {
  @TempDir static Path directory;
  private static KvCluster cluster;
  private static KvClient client;
  private static ManagedChannel channel;
  private static int names;

  private final String name = "lock" + ++names;
  private final ElectionGrpc.ElectionBlockingStub election = ElectionGrpc.newBlockingStub(channel);
  private final LeaderRequest who = LeaderRequest.newBuilder().setName(copyFromUtf8(name)).build();

  enum Side {
    CLIENT,
    SERVER
  }

  private record Contender(Future<?> outcome, KvEntry entry) {
    void assertAcquires() throws Exception {
      assertThat(outcome.get()).isNotNull();
    }

    void assertFails() {
      assertThatThrownBy(outcome::get)
          .isInstanceOf(ExecutionException.class)
          .hasMessageFindingMatch("was deleted|UNKNOWN: mutex: session is expired");
    }

    void revoke() {
      LeaseGrpc.newBlockingStub(channel)
          .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(entry.leaseId()).build());
    }
  }

  @BeforeAll
  static void start() {
    cluster = Internals.clusterIn(directory, 1).start();
    String endpoint = "127.0.0.1:" + cluster.port(1);
    client =
        KvClient.connect(ClientConfig.of(List.of(endpoint)).withTimeout(Duration.ofSeconds(60)));
    client.put("formed", "yes");
    channel = ManagedChannelBuilder.forTarget(endpoint).usePlaintext().build();
  }

  @AfterAll
  static void stop() {
    channel.shutdownNow();
    client.close();
    cluster.close();
  }

  @ParameterizedTest
  @EnumSource
  void waiterWhoseKeyIsDeletedFails(Side side) throws Exception {
    removeWaiter(side, waiter -> client.delete(waiter.entry().key())).assertFails();
  }

  @ParameterizedTest
  @EnumSource
  void waiterWhoseLeaseIsRevokedFails(Side side) throws Exception {
    removeWaiter(side, Contender::revoke).assertFails();
  }

  @ParameterizedTest
  @EnumSource
  void waiterWhoseKeyIsCreatedAgainFails(Side side) throws Exception {
    Consumer<Contender> recreate =
        waiter -> {
          client.delete(waiter.entry().key());
          client.put(waiter.entry().key(), "");
        };

    removeWaiter(side, recreate).assertFails();
  }

  @ParameterizedTest
  @EnumSource
  void waiterThatGivesUpLeavesTheLine(Side side) throws Exception {
    removeWaiter(
        side,
        waiter -> {
          waiter.outcome().cancel(true);
          awaitLine(2);
        });
  }

  /** Removes the second of three. The third acquires, but only after the first has released. */
  private Contender removeWaiter(Side side, Consumer<Contender> removal) throws Exception {
    Contender first = join(side, 1);
    Contender second = join(side, 2);
    Contender third = join(side, 3);
    first.assertAcquires();
    removal.accept(second);
    client.put("barrier", "");
    assertThat(third.outcome()).isNotDone();
    first.revoke();
    third.assertAcquires();
    return second;
  }

  @ParameterizedTest
  @EnumSource
  void waitsForAKeyThatIsNotUtf8(Side side) throws Exception {
    waitsForAll(side, List.of(key(0xff)));
  }

  @ParameterizedTest
  @EnumSource
  void waitsForBothKeysOfOneTransaction(Side side) throws Exception {
    waitsForAll(side, List.of(key('a'), key('b')));
  }

  private ByteString key(int suffix) {
    return copyFromUtf8(name + "/").concat(ByteString.copyFrom(new byte[] {(byte) suffix}));
  }

  /** Creates the keys in one transaction, and deletes them one by one. */
  private void waitsForAll(Side side, List<ByteString> keys) throws Exception {
    KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
    TxnRequest.Builder create = TxnRequest.newBuilder();
    keys.forEach(key -> create.addSuccessBuilder().getRequestPutBuilder().setKey(key));
    kv.txn(create.build());
    Contender waiter = join(side, keys.size() + 1);
    for (ByteString key : keys) {
      if (waiter.outcome() instanceof Turn<?> turn) {
        String shown = Keys.of(key.toByteArray());
        await()
            .atMost(Duration.ofSeconds(30))
            .until(turn::blocker, blocker -> blocker != null && blocker.key().equals(shown));
      }
      client.put("barrier", "");
      assertThat(waiter.outcome()).isNotDone();
      kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(key).build());
    }
    waiter.assertAcquires();
  }

  @Test
  void bothImplementationsShareOneLine() throws Exception {
    List<Contender> line =
        List.of(join(Side.CLIENT, 1), join(Side.SERVER, 2), join(Side.CLIENT, 3));

    for (int i = 0; i < line.size(); i++) {
      line.get(i).assertAcquires();
      assertThat(line.subList(i + 1, line.size())).noneMatch(later -> later.outcome().isDone());
      line.get(i).revoke();
    }
  }

  @Test
  void keyOfANegativeLeaseKeepsItsSign() {
    LeaseGrpc.newBlockingStub(channel)
        .leaseGrant(LeaseGrantRequest.newBuilder().setID(-5).setTTL(60).build());

    assertThat(campaign(-5, "").getKey().toStringUtf8()).isEqualTo(name + "/-5");
  }

  @Test
  void proclaimFailsAfterTheElectionIsLost() {
    LeaderKey leader = campaign(0, "one");
    election.resign(ResignRequest.newBuilder().setLeader(leader).build());

    assertThatThrownBy(() -> proclaim(leader, "two")).hasMessage("UNKNOWN: election: not leader");
    assertThatThrownBy(() -> proclaim(leader.toBuilder().setRev(0).build(), "two"))
        .hasMessage("UNKNOWN: election: not leader");
    assertThatThrownBy(() -> election.leader(who)).hasMessage("UNKNOWN: election: no leader");
    assertThatThrownBy(() -> election.resign(ResignRequest.getDefaultInstance()))
        .hasMessage("UNKNOWN: \"leader\" field must be provided");
  }

  @Test
  void secondCampaignKeepsItsPlaceAndSetsItsValue() {
    LeaderKey leader = campaign(0, "one");

    assertThat(campaign(leader.getLease(), "two")).isEqualTo(leader);
    assertThat(campaign(leader.getLease(), "two")).isEqualTo(leader);
    assertThat(election.leader(who).getKv().getValue().toStringUtf8()).isEqualTo("two");
    assertThat(election.leader(who).getKv().getVersion()).isEqualTo(2);
  }

  @Test
  void observerThatReadsLateSeesEveryProclamation() throws Exception {
    LeaderKey leader = campaign(0, "");
    try (Context.CancellableContext context = Context.current().withCancellation()) {
      Iterator<LeaderResponse> seen = context.call(() -> election.observe(who));
      assertThat(seen.next().getKv().getVersion()).isEqualTo(1);
      for (int i = 0; i < 30; i++) {
        proclaim(leader, "x".repeat(150_000));
      }

      for (int i = 0; i < 30; i++) {
        assertThat(seen.next().getKv().getVersion()).isEqualTo(i + 2);
      }
    }
  }

  private LeaderKey campaign(long lease, String value) {
    CampaignRequest.Builder request = CampaignRequest.newBuilder().setName(copyFromUtf8(name));
    return election
        .campaign(request.setLease(lease).setValue(copyFromUtf8(value)).build())
        .getLeader();
  }

  private void proclaim(LeaderKey leader, String value) {
    election.proclaim(
        ProclaimRequest.newBuilder().setLeader(leader).setValue(copyFromUtf8(value)).build());
  }

  private Contender join(Side side, int position) {
    Future<?> outcome =
        side == Side.CLIENT
            ? client.async().lock(name, LockOptions.DEFAULT.withTtl(Duration.ofMinutes(10)))
            : LockGrpc.newFutureStub(channel)
                .lock(LockRequest.newBuilder().setName(copyFromUtf8(name)).build());
    return new Contender(
        outcome,
        Collections.max(awaitLine(position), Comparator.comparingLong(KvEntry::createIndex)));
  }

  private List<KvEntry> awaitLine(int size) {
    return await()
        .atMost(Duration.ofSeconds(30))
        .pollInterval(Duration.ofMillis(2))
        .until(
            () -> client.list(PageRequest.of(name + "/"), ReadMode.LINEARIZABLE).entries(),
            line -> line.size() == size);
  }
}
