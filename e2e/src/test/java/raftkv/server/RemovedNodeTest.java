package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.ClientConfig;
import raftkv.client.KvClient;
import raftkv.client.MemberCalls;
import raftkv.proto.etcd.ClusterGrpc;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.LeaseGrantRequest;
import raftkv.proto.etcd.LeaseGrpc;
import raftkv.proto.etcd.LeaseKeepAliveRequest;
import raftkv.proto.etcd.MemberListRequest;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.WatchCreateRequest;
import raftkv.proto.etcd.WatchGrpc;
import raftkv.proto.etcd.lock.LockGrpc;
import raftkv.proto.etcd.lock.LockRequest;
import raftkv.proto.etcd.lock.LockResponse;
import raftkv.proto.kv.v1.GetRequest;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.Member;
import raftkv.proto.kv.v1.MemberRole;
import raftkv.proto.kv.v1.PipelineCall;
import raftkv.proto.kv.v1.PipelineRequest;
import raftkv.proto.kv.v1.PutRequest;
import raftkv.proto.kv.v1.WatchRequest;
import raftkv.proto.kv.v1.WatchResponse;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;

/** A removed node sends the clients of both APIs elsewhere (safety rule 13.17). */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RemovedNodeTest {
  private static final String NOT_READY = "UNAVAILABLE: this node cannot serve: removed";
  private static final String STOPPED = "UNAVAILABLE: etcdserver: server stopped";
  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final long HOLDER = 7;
  private static final long WAITER = 8;

  @TempDir private Path directory;
  private KvCluster cluster;
  private KvClient client;
  private ManagedChannel third;

  /** The first response of a stream, and the error that ends it. */
  private static final class Stream<A> implements StreamObserver<A> {
    final CompletableFuture<A> first = new CompletableFuture<>();
    final CompletableFuture<Throwable> error = new CompletableFuture<>();

    @Override
    public void onNext(A response) {
      first.complete(response);
    }

    @Override
    public void onError(Throwable failure) {
      first.completeExceptionally(failure);
      error.complete(failure);
    }

    @Override
    public void onCompleted() {
      error.completeExceptionally(new AssertionError("ended without an error"));
    }
  }

  @BeforeEach
  void start() {
    cluster = Internals.clusterIn(directory, 3).start();
    List<String> endpoints = cluster.endpoints();
    client = KvClient.connect(ClientConfig.of(endpoints).withTimeout(Duration.ofSeconds(60)));
    third = ManagedChannelBuilder.forAddress("127.0.0.1", cluster.port(3)).usePlaintext().build();
  }

  @AfterEach
  void stop() {
    third.shutdownNow();
    client.close();
    cluster.close();
  }

  @Test
  @Tag("long")
  void streamsEndAndRequestsAreRefusedButLeasesSurvive() {
    List<Stream<?>> ownStreams = List.of(watch(), pipeline());
    List<Stream<?>> etcdStreams = List.of(lockWaiter(), etcdWatch(), keepAlive());

    MemberCalls members = client.cluster().membership();
    long index = members.remove(3, 0).join().getConfigurationIndex();

    ownStreams.forEach(each -> assertThat(each.error.join()).hasMessageStartingWith(NOT_READY));
    etcdStreams.forEach(each -> assertThat(each.error.join()).hasMessage(STOPPED));
    assertThatNewCallsAreRefused();
    assertThat(client.cluster().status(2, Duration.ofSeconds(30)).join().getMemberRole())
        .isEqualTo(MemberRole.MEMBER_ROLE_REMOVED);
    assertThat(members.list().join().getMembersList()).map(Member::getNodeId).containsExactly(1, 2);
    assertThat(members.list().join().getHeader().getConfigurationIndex()).isEqualTo(index);
    assertThat(client.leases().info(HOLDER).join().keyCount()).isOne();
    assertThat(client.leases().info(WAITER).join().keyCount()).as("its place in line").isOne();
    assertThat(client.cluster().transferLeadership(3))
        .failsWithin(Duration.ofSeconds(30))
        .withThrowableThat()
        .withMessageContaining("there is no such member");
  }

  private void assertThatNewCallsAreRefused() {
    PutRequest put = PutRequest.newBuilder().setKey("k").setValue("v").build();
    RangeRequest stale = RangeRequest.newBuilder().setKey(KEY).setSerializable(true).build();
    MemberListRequest list = MemberListRequest.getDefaultInstance();

    assertThatThrownBy(() -> KvServiceGrpc.newBlockingStub(third).put(put))
        .hasMessageStartingWith(NOT_READY);
    assertThatThrownBy(() -> KVGrpc.newBlockingStub(third).range(stale)).hasMessage(STOPPED);
    assertThatThrownBy(() -> ClusterGrpc.newBlockingStub(third).memberList(list))
        .hasMessage(STOPPED);
    assertThatThrownBy(this::watch).hasMessageContaining(NOT_READY);
    assertThatThrownBy(this::etcdWatch).hasMessageContaining(STOPPED);
    assertThatThrownBy(this::keepAlive).as("not a TTL of 0").hasMessageContaining(STOPPED);
  }

  private Stream<?> watch() {
    WatchRequest request = WatchRequest.newBuilder().setKey("k").build();
    Stream<WatchResponse> responses = new Stream<>();
    KvServiceGrpc.newStub(third).watch(request, responses);
    responses.first.join();
    return responses;
  }

  private Stream<?> pipeline() {
    PipelineCall get =
        PipelineCall.newBuilder().setGet(GetRequest.newBuilder().setKey("k")).build();
    PipelineRequest request = PipelineRequest.newBuilder().addCalls(get).build();
    return open(KvServiceGrpc.newStub(third)::pipeline, request);
  }

  private Stream<?> etcdWatch() {
    var request = raftkv.proto.etcd.WatchRequest.newBuilder();
    request.setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY));
    return open(WatchGrpc.newStub(third)::watch, request.build());
  }

  private Stream<?> keepAlive() {
    LeaseKeepAliveRequest request = LeaseKeepAliveRequest.newBuilder().setID(HOLDER).build();
    return open(LeaseGrpc.newStub(third)::leaseKeepAlive, request);
  }

  /** Takes a lock under one lease, and waits for it under another. */
  private Stream<?> lockWaiter() {
    for (long id : List.of(HOLDER, WAITER)) {
      LeaseGrpc.newBlockingStub(third)
          .leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(600).build());
    }
    LockRequest.Builder lock = LockRequest.newBuilder().setName(ByteString.copyFromUtf8("lock"));
    LockGrpc.newBlockingStub(third).lock(lock.setLease(HOLDER).build());
    Stream<LockResponse> waiter = new Stream<>();
    LockGrpc.newStub(third).lock(lock.setLease(WAITER).build(), waiter);
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> client.leases().info(WAITER).join().keyCount() == 1);
    return waiter;
  }

  /** Opens a stream, sends one request, and waits for the first response. */
  private static <Q, A> Stream<A> open(
      Function<StreamObserver<A>, StreamObserver<Q>> call, Q request) {
    Stream<A> responses = new Stream<>();
    call.apply(responses).onNext(request);
    responses.first.join();
    return responses;
  }
}
