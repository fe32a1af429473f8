package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.LeaseRequest.LeaseTime;
import raftkv.proto.etcd.LeaseGrpc;
import raftkv.proto.etcd.LeaseKeepAliveRequest;
import raftkv.proto.etcd.LeaseKeepAliveResponse;
import raftkv.proto.etcd.LeaseLeasesRequest;
import raftkv.proto.etcd.LeaseStatus;
import raftkv.proto.etcd.LeaseTimeToLiveRequest;
import raftkv.proto.kv.v1.LeaseInfoRequest;
import raftkv.raft.Bytes;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KvValue;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;
import raftkv.state.model.TxnStep.LeaseChange;

/** Flow control of etcd's keep-alive stream, and the bounds of lease responses. */
@Timeout(60)
final class EtcdLeasesTest {
  private static final Outcome<LeaseTime> RENEWED = Outcome.of(new LeaseTime(9_000, 9_000));

  private final ServiceFixture fixture = new ServiceFixture().atNewestLevel();
  private final LeaseGrpc.LeaseBlockingStub stub = LeaseGrpc.newBlockingStub(fixture.channel);
  private final ArrayDeque<Consumer<Outcome<LeaseTime>>> pending = new ArrayDeque<>();

  /** A client that reads only when told to. */
  private final class Client extends ClientCall.Listener<LeaseKeepAliveResponse> {
    final ClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call =
        fixture.channel.newCall(LeaseGrpc.getLeaseKeepAliveMethod(), CallOptions.DEFAULT);
    final List<LeaseKeepAliveResponse> responses = new ArrayList<>();
    @Nullable Status status;

    Client(int requests) {
      this(LongStream.rangeClosed(1, requests).toArray());
    }

    Client(long[] leases) {
      fixture.requests.leaseHandler = pending::add;
      call.start(this, new Metadata());
      for (long id : leases) {
        call.sendMessage(LeaseKeepAliveRequest.newBuilder().setID(id).build());
      }
      call.halfClose();
    }

    @Override
    public void onMessage(LeaseKeepAliveResponse response) {
      responses.add(response);
    }

    @Override
    public void onClose(Status closed, Metadata trailers) {
      status = closed;
    }
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void aClientThatDoesNotReadIsNotReadFromAndLosesNothing() {
    Client client = new Client(5_000);
    assertThat(renewPendingInReverse()).isBetween(512, 2_000);

    client.call.request(Integer.MAX_VALUE);
    renewPendingInReverse();

    assertThat(client.responses.stream().map(LeaseKeepAliveResponse::getID).toList())
        .isEqualTo(LongStream.rangeClosed(1, 5_000).boxed().toList());
    assertThat(client.status.isOk()).isTrue();
  }

  @Test
  void repeatsShareTheNextRenewalButNotTheOneInFlight() {
    Client client = new Client(new long[] {7, 7, 7, 7});
    client.call.request(4);
    assertThat(pending).hasSize(1);

    pending.remove().accept(RENEWED);
    assertThat(client.responses).hasSize(1);
    assertThat(pending).hasSize(1);

    pending.remove().accept(RENEWED);
    assertThat(client.responses).map(LeaseKeepAliveResponse::getTTL).containsOnly(9L).hasSize(4);
    assertThat(client.status.isOk()).isTrue();
  }

  @Test
  void busyStreamsShareALimitAndDoNotBlockAnother() {
    for (int i = 0; i < 8; i++) {
      new Client(600).call.cancel("gone", null);
    }
    assertThat(pending.size()).isLessThan(2_100);

    Client bystander = new Client(1);
    bystander.call.request(1);
    pending.removeLast().accept(RENEWED);
    assertThat(bystander.responses).hasSize(1);

    renewPendingInReverse();
    new Client(600).call.request(1);
    assertThat(pending.size()).isEqualTo(512);
  }

  @Test
  void anUnknownLeaseGetsNoTtlAndAnErrorEndsTheStream() {
    Client client = new Client(4);
    client.call.request(4);

    pending.remove().accept(Outcome.refused(Refusal.leaseNotFound(1)));
    pending.remove().accept(RENEWED);
    pending.remove().accept(Outcome.refused(Refusal.noLeader()));
    pending.remove().accept(RENEWED);

    assertThat(client.responses).map(LeaseKeepAliveResponse::getTTL).containsExactly(0L, 9L);
    assertThat(client.status.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
  }

  /** A TTL of 0 or "no leader" would make the holder of a valid lease give up its locks. */
  @ParameterizedTest
  @ValueSource(strings = {"removed: at index 812", "joining: catching up with the leader"})
  void removalEndsStreamsWithAnErrorThatClientsRetryElsewhere(String condition) {
    Client client = new Client(1);
    client.call.request(1);

    fixture.requests.suspend(Refusal.notReady(condition));
    pending.remove().accept(Outcome.refused(Refusal.leaseNotFound(1)));

    assertThat(client.responses).isEmpty();
    assertThat(client.status.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(client.status.getDescription()).isEqualTo("etcdserver: server stopped");
  }

  @Test
  void leasesAreListedInOrderOffTheLoop() {
    for (long id : new long[] {7, Long.MAX_VALUE, -5}) {
      fixture.requests.log.apply(new GrantLease(null, id, 9_000));
    }

    assertThat(stub.leaseLeases(LeaseLeasesRequest.getDefaultInstance()).getLeasesList())
        .map(LeaseStatus::getID)
        .containsExactly(-5L, 7L, Long.MAX_VALUE);
    assertThat(fixture.workerTasks).isPositive();
  }

  @Test
  void theKeysOfAFullLeaseAreReadOffTheLoop() {
    fixture.requests.leaseTime = RENEWED;
    fixture.requests.log.apply(new GrantLease(null, 7, 9_000));
    for (int i = 0; i < 10_000; i++) {
      Bytes key = Bytes.wrap(("key" + i).getBytes(StandardCharsets.UTF_8));
      TxnStep put = new TxnStep.Store(key, KvValue.text(""), false, LeaseChange.ATTACH, 7, false);
      fixture.requests.log.apply(
          new Txn(null, new TxnBranches(List.of(), List.of(put), List.of())));
    }

    var request = LeaseTimeToLiveRequest.newBuilder().setID(7).setKeys(true).build();
    assertThat(stub.leaseTimeToLive(request).getKeysCount()).isEqualTo(10_000);
    assertThat(fixture.workerTasks).isPositive();

    fixture.workerTasks = 0;
    var info = fixture.kv.leaseInfo(LeaseInfoRequest.newBuilder().setLeaseId(7).build());
    assertThat(info.getKeyCount()).isEqualTo(10_000);
    assertThat(fixture.workerTasks).isPositive();
  }

  private int renewPendingInReverse() {
    int renewed = 0;
    for (; !pending.isEmpty(); renewed++) {
      pending.removeLast().accept(RENEWED);
    }
    return renewed;
  }
}
