package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import raftkv.proto.etcd.AuthGrpc;
import raftkv.proto.etcd.AuthStatusRequest;
import raftkv.proto.etcd.AuthenticateRequest;
import raftkv.proto.etcd.CompactionRequest;
import raftkv.proto.etcd.DeleteRangeRequest;
import raftkv.proto.etcd.Event;
import raftkv.proto.etcd.HashKVRequest;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.KeyValue;
import raftkv.proto.etcd.LeaseGrantRequest;
import raftkv.proto.etcd.LeaseGrpc;
import raftkv.proto.etcd.LeaseKeepAliveRequest;
import raftkv.proto.etcd.LeaseKeepAliveResponse;
import raftkv.proto.etcd.LeaseRevokeRequest;
import raftkv.proto.etcd.LeaseTimeToLiveRequest;
import raftkv.proto.etcd.MaintenanceGrpc;
import raftkv.proto.etcd.PutRequest;
import raftkv.proto.etcd.PutResponse;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.RangeResponse;
import raftkv.proto.etcd.StatusRequest;
import raftkv.proto.etcd.TxnRequest;
import raftkv.proto.etcd.WatchCreateRequest;
import raftkv.proto.etcd.WatchGrpc;
import raftkv.proto.etcd.WatchProgressRequest;
import raftkv.proto.etcd.WatchRequest;
import raftkv.proto.etcd.WatchResponse;
import raftkv.proto.etcd.lock.LockGrpc;
import raftkv.proto.etcd.lock.LockRequest;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;

/** etcd's API of three nodes in one process, through a follower and the leader alike. */
@Timeout(120)
class EtcdApiTest {
  @TempDir static Path directory;
  private static KvCluster cluster;
  private static final List<ManagedChannel> channels = new ArrayList<>();

  @BeforeAll
  static void start() {
    cluster = Internals.clusterIn(directory, 3).start();
    for (String endpoint : cluster.endpoints()) {
      channels.add(ManagedChannelBuilder.forTarget(endpoint).usePlaintext().build());
    }
  }

  @AfterAll
  static void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    cluster.close();
  }

  private static KVGrpc.KVBlockingStub kv(int node) {
    return KVGrpc.newBlockingStub(channels.get(node - 1));
  }

  private static MaintenanceGrpc.MaintenanceBlockingStub maintenance(int node) {
    return MaintenanceGrpc.newBlockingStub(channels.get(node - 1));
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static PutResponse put(String key, String value) {
    return kv(1).put(PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)).build());
  }

  private static RangeRequest.Builder prefix(String prefix) {
    String end =
        prefix.substring(0, prefix.length() - 1) + (char) (prefix.charAt(prefix.length() - 1) + 1);
    return RangeRequest.newBuilder().setKey(bytes(prefix)).setRangeEnd(bytes(end));
  }

  @Test
  void putsAreReadThroughEachNodeNowAndInThePast() {
    long first = put("kv/a", "1").getHeader().getRevision();
    put("kv/b", "2");
    put("kv/a", "3");

    for (int node = 1; node <= 3; node++) {
      RangeResponse now = kv(node).range(prefix("kv/").build());
      assertThat(now.getCount()).isEqualTo(2);
      assertThat(now.getKvs(0).getValue()).isEqualTo(bytes("3"));
      assertThat(now.getKvs(0).getCreateRevision()).isEqualTo(first);
      assertThat(now.getKvs(0).getVersion()).isEqualTo(2);
      RangeResponse past = kv(node).range(prefix("kv/").setRevision(first).build());
      assertThat(past.getKvsList()).extracting(KeyValue::getValue).containsExactly(bytes("1"));
      assertThat(past.getHeader().getRevision()).isGreaterThan(first);
    }
  }

  @Test
  void theFutureAndWhatIsCompactedAreRefusedInEtcdsWords() {
    put("compact", "1");
    long revision = put("compact", "2").getHeader().getRevision();
    RangeRequest.Builder key = RangeRequest.newBuilder().setKey(bytes("compact"));

    assertThatThrownBy(() -> kv(2).range(key.setRevision(revision + 1_000).build()))
        .hasMessage("OUT_OF_RANGE: etcdserver: mvcc: required revision is a future revision");
    kv(3).compact(CompactionRequest.newBuilder().setRevision(revision).build());
    assertThatThrownBy(() -> kv(2).range(key.setRevision(revision - 1).build()))
        .hasMessage("OUT_OF_RANGE: etcdserver: mvcc: required revision has been compacted");
    assertThat(kv(2).range(key.setRevision(revision).build()).getCount()).isEqualTo(1);
  }

  @Test
  void aClientWithAUserNameLearnsThatItNeedsNoToken() {
    AuthGrpc.AuthBlockingStub users = AuthGrpc.newBlockingStub(channels.get(0));

    assertThat(users.authStatus(AuthStatusRequest.getDefaultInstance()).getEnabled()).isFalse();
    assertThatThrownBy(() -> users.authenticate(AuthenticateRequest.getDefaultInstance()))
        .hasMessage("FAILED_PRECONDITION: etcdserver: authentication is not enabled");
  }

  /** A client that gets each answer of one stream in order. */
  private static final class Stream<A> implements StreamObserver<A> {
    final BlockingQueue<A> answers = new LinkedBlockingQueue<>();

    @Override
    public void onNext(A answer) {
      answers.add(answer);
    }

    @Override
    public void onError(Throwable broken) {}

    @Override
    public void onCompleted() {}

    A next() throws InterruptedException {
      A answer = answers.poll(20, TimeUnit.SECONDS);
      assertThat(answer).isNotNull();
      return answer;
    }
  }

  @Test
  void aWatchReportsPastAndPresentChangesOfItsRange() throws InterruptedException {
    long start = put("watch/a", "1").getHeader().getRevision();
    put("elsewhere", "x");
    Stream<WatchResponse> stream = new Stream<>();
    StreamObserver<WatchRequest> requests = WatchGrpc.newStub(channels.get(1)).watch(stream);
    requests.onNext(
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder()
                    .setKey(bytes("watch/"))
                    .setRangeEnd(bytes("watch0"))
                    .setPrevKv(true)
                    .setStartRevision(start))
            .build());
    assertThat(stream.next().getCreated()).isTrue();
    assertThat(stream.next().getEventsList())
        .extracting(event -> event.getKv().getValue())
        .containsExactly(bytes("1"));

    kv(1).deleteRange(DeleteRangeRequest.newBuilder().setKey(bytes("watch/a")).build());

    Event deleted = stream.next().getEvents(0);
    assertThat(deleted.getType()).isEqualTo(Event.EventType.DELETE);
    assertThat(deleted.getPrevKv().getValue()).isEqualTo(bytes("1"));
    requests.onNext(
        WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build());
    WatchResponse progress = stream.next();
    assertThat(progress.getWatchId()).isEqualTo(-1);
    assertThat(progress.getHeader().getRevision())
        .isGreaterThanOrEqualTo(deleted.getKv().getModRevision());
    requests.onCompleted();
  }

  @Test
  void aLeaseIsKeptAliveThroughAnyNodeAndTakesItsKeysAlong() throws InterruptedException {
    LeaseGrpc.LeaseBlockingStub leases = LeaseGrpc.newBlockingStub(channels.get(0));
    long lease = leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(30).build()).getID();
    kv(2).put(PutRequest.newBuilder().setKey(bytes("leased")).setLease(lease).build());
    for (ManagedChannel channel : channels) {
      Stream<LeaseKeepAliveResponse> stream = new Stream<>();
      StreamObserver<LeaseKeepAliveRequest> requests =
          LeaseGrpc.newStub(channel).leaseKeepAlive(stream);
      requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
      requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(lease + 1).build());
      assertThat(stream.next().getTTL()).isEqualTo(30);
      assertThat(stream.next().getTTL()).isZero();
      requests.onCompleted();
    }
    assertThat(
            leases
                .leaseTimeToLive(
                    LeaseTimeToLiveRequest.newBuilder().setID(lease).setKeys(true).build())
                .getKeysList())
        .containsExactly(bytes("leased"));

    leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());

    RangeRequest key = RangeRequest.newBuilder().setKey(bytes("leased")).build();
    assertThat(kv(3).range(key).getCount()).isZero();
    assertThatThrownBy(
            () -> leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build()))
        .hasMessage("NOT_FOUND: etcdserver: requested lease not found");
  }

  /** Else all who come later wait for a client that does not want the lock any more. */
  @Test
  void whoGivesUpWaitingForALockLeavesTheLineAtOnce() {
    LockRequest request = LockRequest.newBuilder().setName(bytes("job")).build();
    ByteString held = LockGrpc.newBlockingStub(channels.get(0)).lock(request).getKey();
    var waiting = LockGrpc.newFutureStub(channels.get(1)).lock(request);
    Awaitility.await()
        .atMost(Duration.ofSeconds(20))
        .until(() -> kv(1).range(prefix("job/").build()).getCount() == 2);

    waiting.cancel(true);

    Awaitility.await()
        .atMost(Duration.ofSeconds(20))
        .untilAsserted(() ->
            assertThat(kv(1).range(prefix("job/").build()).getKvsList())
                .extracting(KeyValue::getKey)
                .containsExactly(held));
  }

  @Test
  void abandonedLockCallsKeepTheKeyOfTheHolderWithTheSameLease() {
    LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setTTL(120).build();
    long lease = LeaseGrpc.newBlockingStub(channels.get(0)).leaseGrant(grant).getID();
    LockRequest request = LockRequest.newBuilder().setName(bytes("again")).setLease(lease).build();
    LockGrpc.newBlockingStub(channels.get(0)).lock(request);
    List<KeyValue> held = kv(1).range(prefix("again/").build()).getKvsList();

    for (int i = 0; i < 20; i++) {
      var call = LockGrpc.newFutureStub(channels.get(1)).lock(request);
      // A local read on the same connection returns after the call arrived, before it commits.
      kv(2).range(prefix("again/").setSerializable(true).build());
      call.cancel(true);
      put("barrier", "");
    }

    assertThat(kv(2).range(prefix("again/").build()).getKvsList()).isEqualTo(held);
  }

  @Test
  @DisabledIfSystemProperty(
      named = "test.clientPort",
      matches = "true",
      disabledReason = "the port never opens")
  void nodeWithoutALeaderRefusesOnlyCallsThatRequireOne(@TempDir Path other) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
    try (KvCluster minority = Internals.clusterIn(other, 3).build()) {
      minority.startNode(1);
      ManagedChannel channel =
          ManagedChannelBuilder.forAddress("127.0.0.1", minority.port(1)).usePlaintext().build();
      try {
        var plain = MaintenanceGrpc.newBlockingStub(channel);
        var strict = plain.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));

        assertThat(plain.status(StatusRequest.getDefaultInstance()).getLeader()).isZero();
        Awaitility.await()
            .atMost(Duration.ofSeconds(30))
            .untilAsserted(() ->
                assertThatThrownBy(() -> strict.status(StatusRequest.getDefaultInstance()))
                    .hasMessage("UNAVAILABLE: etcdserver: server is starting"));
      } finally {
        channel.shutdownNow();
      }
    }
  }

  @Test
  void allNodesHaveTheSameHashAtARevision() {
    long revision = put("hash", "x").getHeader().getRevision();
    HashKVRequest request = HashKVRequest.newBuilder().setRevision(revision).build();
    kv(2).range(RangeRequest.newBuilder().setKey(bytes("hash")).build());
    kv(3).range(RangeRequest.newBuilder().setKey(bytes("hash")).build());

    assertThat(maintenance(2).hashKV(request).getHash())
        .isEqualTo(maintenance(1).hashKV(request).getHash())
        .isEqualTo(maintenance(3).hashKV(request).getHash());
  }

  @Test
  void aTransactionThatFitsNoLogEntryIsRejectedByEveryNode() {
    TxnRequest justUnderTheMessageLimit = transactionOf((4 << 20) - 100);

    for (int node = 1; node <= 3; node++) {
      KVGrpc.KVBlockingStub kv = kv(node);
      assertThatThrownBy(() -> kv.txn(justUnderTheMessageLimit))
          .hasMessage("INVALID_ARGUMENT: etcdserver: request is too large");
    }
  }

  @Tag("long")
  @Test
  void theLargestEntriesAreForwardedAndReplicated() {
    TxnRequest largest = transactionOf((4 << 20) - (64 << 10) - 132);

    for (int node = 1; node <= 3; node++) {
      assertThat(kv(node).txn(largest).getSucceeded()).isTrue();
    }
  }

  /** Four puts with values of this total size. */
  private static TxnRequest transactionOf(int valueBytes) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int key = 0; key < 4; key++) {
      txn.addSuccessBuilder()
          .getRequestPutBuilder()
          .setKey(bytes("big/" + key))
          .setValue(ByteString.copyFrom(new byte[valueBytes / 4]));
    }
    return txn.build();
  }
}
