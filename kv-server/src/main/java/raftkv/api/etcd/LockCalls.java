package raftkv.api.etcd;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import raftkv.api.Call;
import raftkv.errors.Refusal;
import raftkv.proto.etcd.lock.LockGrpc;
import raftkv.proto.etcd.lock.LockRequest;
import raftkv.proto.etcd.lock.LockResponse;
import raftkv.proto.etcd.lock.UnlockRequest;
import raftkv.proto.etcd.lock.UnlockResponse;
import raftkv.raft.Bytes;
import raftkv.service.auth.AuthRefusals;
import raftkv.service.lock.LockCommands;
import raftkv.service.lock.LockService;
import raftkv.service.lock.Place;

/** etcd's Lock service, on {@link LockService}. */
final class LockCalls extends LockGrpc.LockImplBase {
  private final EtcdNode node;
  private final LockService locks;

  LockCalls(EtcdNode node, LockService locks) {
    this.node = node;
    this.locks = locks;
  }

  /** etcd's Lock and Election services report an error of the store with the code UNKNOWN. */
  static StatusRuntimeException error(EtcdErrors error) {
    return Status.UNKNOWN.withDescription(error.text()).asRuntimeException();
  }

  /** Translates a refusal. */
  static StatusRuntimeException error(Refusal refusal) {
    StatusRuntimeException usual = EtcdErrors.of(refusal);
    return AuthRefusals.isDenial(refusal) || refusal.reason() == Refusal.Reason.LEASE_NOT_FOUND
        ? Status.UNKNOWN.withDescription(usual.getStatus().getDescription()).asRuntimeException()
        : usual;
  }

  @Override
  public void lock(LockRequest request, StreamObserver<LockResponse> observer) {
    new AcquireCall<>(node, observer, (place, lease) -> locked(place))
        .start(locks, Bytes.wrap(request.getName().toByteArray()), request.getLease(), null);
  }

  private LockResponse locked(Place place) {
    return LockResponse.newBuilder()
        .setHeader(node.header())
        .setKey(ByteString.copyFrom(place.key().toByteArray()))
        .build();
  }

  @Override
  public void unlock(UnlockRequest request, StreamObserver<UnlockResponse> observer) {
    Call<UnlockResponse> call = node.lockCall(null, observer);
    if (request.getKey().isEmpty()) {
      call.fail(error(EtcdErrors.EMPTY_KEY));
      return;
    }
    node.write(
        LockCommands.unlock(Bytes.wrap(request.getKey().toByteArray())),
        Call.answerBy(node.requests.nowNanos()),
        call,
        done -> UnlockResponse.newBuilder().setHeader(node.header()).build());
  }
}
