package raftkv.api.etcd;

import com.google.protobuf.MessageLite;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;
import raftkv.api.Call;
import raftkv.api.GuardedCall;
import raftkv.api.LeaseIds;
import raftkv.errors.Refusal;
import raftkv.node.contract.WriteRequest;
import raftkv.raft.Bytes;
import raftkv.service.Callbacks;
import raftkv.service.KvService;
import raftkv.service.auth.Credentials;
import raftkv.service.lock.LockService;
import raftkv.service.lock.Place;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KvValue;

/** One {@code Lock} or {@code Campaign} call. It waits as long as its client does. */
final class AcquireCall<A extends MessageLite> implements LockService.Candidate {
  /** The TTL of the lease for a request that names none, as in etcd. Nobody renews it. */
  private static final long DEFAULT_TTL_MILLIS = 60_000;

  private static final Status KEY_DELETED =
      Status.UNKNOWN.withDescription("mutex: session is expired");

  private final EtcdNode node;
  private final ServerCallStreamObserver<A> stream;
  private final Call<A> call;
  private final Response<A> response;
  private long lease;
  private LockService.@Nullable Waiting waiting;
  private boolean isDrained;

  /** Builds the response. It should not keep the request, whose value may be large. */
  interface Response<A> {
    A of(Place place, long lease);
  }

  AcquireCall(EtcdNode node, StreamObserver<A> observer, Response<A> response) {
    this.node = node;
    this.stream = (ServerCallStreamObserver<A>) observer;
    this.call = node.lockCall(null, observer);
    this.response = response;
    stream.setOnCancelHandler(this::onCancel);
    GuardedCall.current().onDrain(this::onDrain);
  }

  private void onCancel() {
    if (waiting != null) {
      waiting.abandon();
    }
  }

  private void onDrain(Refusal refusal) {
    isDrained = true;
    if (waiting == null) {
      refuse(refusal);
    } else {
      waiting.refuse(refusal);
    }
  }

  /** See {@link LockService#acquire}. A lease of 0 asks for a new one. */
  void start(LockService locks, Bytes name, long requestedLease, @Nullable KvValue value) {
    long now = node.requests.nowNanos();
    long deadline = Call.answerBy(now);
    lease = requestedLease != 0 ? requestedLease : LeaseIds.next(now);
    Runnable acquire =
        () -> {
          if (!stream.isCancelled() && !isDrained) {
            waiting = locks.acquire(name, lease, value, deadline, this);
          }
        };
    if (requestedLease != 0) {
      acquire.run();
      return;
    }
    node.service.write(
        new GrantLease(null, lease, DEFAULT_TTL_MILLIS),
        WriteRequest.Routing.ANY,
        KvService.Acknowledge.COMMITTED,
        deadline,
        new Callbacks<>(
            credentials(), granted -> acquire.run(), this::refuse, this::fail, call::isAbandoned),
        granted -> granted);
  }

  @Override
  public Credentials credentials() {
    return call.credentials();
  }

  @Override
  public void succeed(Place place) {
    call.succeed(response.of(place, lease));
  }

  @Override
  public void keyDeleted() {
    call.fail(KEY_DELETED.asRuntimeException());
  }

  @Override
  public void refuse(Refusal refusal) {
    call.refuse(refusal);
  }

  @Override
  public void fail(RuntimeException failure) {
    call.fail(failure);
  }
}
