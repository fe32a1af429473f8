package raftkv.api.etcd;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.api.Call;
import raftkv.api.LeaseIds;
import raftkv.api.ServiceMethods;
import raftkv.errors.Refusal;
import raftkv.node.contract.LeaseRequest;
import raftkv.node.contract.LeaseRequest.LeaseTime;
import raftkv.node.contract.ReadRequest;
import raftkv.proto.etcd.LeaseGrantRequest;
import raftkv.proto.etcd.LeaseGrantResponse;
import raftkv.proto.etcd.LeaseGrpc;
import raftkv.proto.etcd.LeaseKeepAliveRequest;
import raftkv.proto.etcd.LeaseKeepAliveResponse;
import raftkv.proto.etcd.LeaseLeasesRequest;
import raftkv.proto.etcd.LeaseLeasesResponse;
import raftkv.proto.etcd.LeaseRevokeRequest;
import raftkv.proto.etcd.LeaseRevokeResponse;
import raftkv.proto.etcd.LeaseStatus;
import raftkv.proto.etcd.LeaseTimeToLiveRequest;
import raftkv.proto.etcd.LeaseTimeToLiveResponse;
import raftkv.proto.etcd.ResponseHeader;
import raftkv.service.auth.Permit;
import raftkv.state.lease.Lease;
import raftkv.state.lease.LeaseTable;
import raftkv.state.model.Access;
import raftkv.state.model.GrantLease;
import raftkv.state.model.RevokeLease;
import raftkv.state.store.CapturedTable;

/** etcd's service Lease. Times are in seconds here. */
final class LeaseCalls implements LeaseGrpc.AsyncService, BindableService {
  private static final long SECOND = 1_000;
  private static final long MIN_TTL = 2;

  private final EtcdNode node;
  private final KeepAliveStream.Registry keepAlives = new KeepAliveStream.Registry();

  LeaseCalls(EtcdNode node) {
    this.node = node;
    node.requests.onSuspension(refusal -> {
      if (refusal != null) {
        keepAlives.endAll(refusal);
      }
    });
  }

  @Override
  public ServerServiceDefinition bindService() {
    var list = LeaseGrpc.getLeaseLeasesMethod();
    return ServiceMethods.changed(
        LeaseGrpc.bindService(this),
        method ->
            method.getMethodDescriptor().equals(list)
                ? WireMessage.method(list, ServerCalls.asyncUnaryCall(this::list))
                : method);
  }

  @Override
  public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> observer) {
    Call<LeaseGrantResponse> call = node.call(observer);
    long ttl = Math.max(MIN_TTL, request.getTTL());
    if (ttl > GrantLease.MAX_TTL_MILLIS / SECOND) {
      call.fail(EtcdErrors.TTL_TOO_LARGE.status());
      return;
    }
    long id = request.getID();
    if (id == 0) {
      id = LeaseIds.next(node.requests.nowNanos());
    }
    node.write(
        new GrantLease(null, id, ttl * SECOND),
        Call.answerBy(node.requests.nowNanos()),
        call,
        result -> {
          GrantLease.Done done = (GrantLease.Done) result;
          return LeaseGrantResponse.newBuilder()
              .setHeader(node.header())
              .setID(done.lease())
              .setTTL(done.ttlMillis() / SECOND)
              .build();
        });
  }

  @Override
  public void leaseRevoke(
      LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> observer) {
    Call<LeaseRevokeResponse> call = node.call(observer);
    node.write(
        new RevokeLease(null, request.getID()),
        Call.answerBy(node.requests.nowNanos()),
        call,
        done -> LeaseRevokeResponse.newBuilder().setHeader(node.header()).build());
  }

  @Override
  public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
      StreamObserver<LeaseKeepAliveResponse> observer) {
    return new KeepAliveStream(
        node, keepAlives, (ServerCallStreamObserver<LeaseKeepAliveResponse>) observer);
  }

  @Override
  public void leaseTimeToLive(
      LeaseTimeToLiveRequest request, StreamObserver<LeaseTimeToLiveResponse> observer) {
    Call<LeaseTimeToLiveResponse> call = node.call(observer);
    long answerBy = Call.answerBy(node.requests.nowNanos());
    node.service.whenPermitted(
        Permit.USER, answerBy, call, () -> askLeader(request, answerBy, call));
  }

  private void askLeader(
      LeaseTimeToLiveRequest request, long answerBy, Call<LeaseTimeToLiveResponse> call) {
    node.service.askForLease(
        new LeaseRequest(request.getID(), false, answerBy),
        request.getKeys(),
        outcome ->
            call.run(() -> {
              Refusal refusal = outcome.refusal();
              if (outcome.isRefusedFor(Refusal.Reason.LEASE_NOT_FOUND)) {
                call.succeed(time(request.getID(), null).build());
              } else if (refusal != null) {
                call.refuse(refusal);
              } else if (request.getKeys()) {
                timeWithKeys(request.getID(), outcome.get(), answerBy, call);
              } else {
                call.succeed(time(request.getID(), outcome.get()).build());
              }
            }));
  }

  private LeaseTimeToLiveResponse.Builder time(long id, @Nullable LeaseTime time) {
    LeaseTimeToLiveResponse.Builder response =
        LeaseTimeToLiveResponse.newBuilder().setHeader(node.header()).setID(id);
    return time == null
        ? response.setTTL(-1)
        : response.setTTL(time.leftMillis() / SECOND).setGrantedTTL(time.ttlMillis() / SECOND);
  }

  /** The leader knows the time, and this node, whose state is current by now, the keys. */
  private void timeWithKeys(
      long id, LeaseTime time, long answerBy, Call<LeaseTimeToLiveResponse> call) {
    record Captured(LeaseTimeToLiveResponse.Builder response, List<byte[]> keys) {}
    node.service.scan(
        new ReadRequest(new ReadRequest.Stale(0, 0), answerBy),
        Permit.lease(id, Access.READ),
        call,
        () -> {
          LeaseTable leases = node.machine.leases();
          return new Captured(time(id, leases.get(id) == null ? null : time), leases.keysOf(id));
        },
        (view, captured) -> {
          view.spend(captured.keys().size());
          for (byte[] key : captured.keys()) {
            captured.response().addKeys(UnsafeByteOperations.unsafeWrap(key));
          }
          return captured.response().build();
        });
  }

  private void list(LeaseLeasesRequest request, StreamObserver<WireMessage> observer) {
    record Captured(ResponseHeader header, CapturedTable.View<Lease> leases) {}
    node.service.scan(
        new ReadRequest(new ReadRequest.Linearizable(), Call.answerBy(node.requests.nowNanos())),
        Permit.ROOT,
        node.call(request, observer),
        () -> new Captured(node.header(), node.machine.leases().capture()),
        (view, captured) -> {
          view.requireCaptured();
          long[] ids = captured.leases().all().stream().mapToLong(Lease::id).sorted().toArray();
          WireMessage header =
              WireMessage.of(captured.header()).asField(LeaseLeasesResponse.HEADER_FIELD_NUMBER);
          return WireMessage.concat(List.of(header, statuses(ids)));
        });
  }

  private static WireMessage statuses(long[] ids) {
    int field = LeaseLeasesResponse.LEASES_FIELD_NUMBER;
    return new WireMessage(
        Arrays.stream(ids).map(id -> CodedOutputStream.computeMessageSize(field, status(id))).sum(),
        true,
        out -> {
          for (long id : ids) {
            out.writeMessage(field, status(id));
          }
        });
  }

  private static LeaseStatus status(long id) {
    return LeaseStatus.newBuilder().setID(id).build();
  }
}
