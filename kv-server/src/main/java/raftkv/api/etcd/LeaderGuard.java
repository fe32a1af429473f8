package raftkv.api.etcd;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import raftkv.ports.EventLoop;
import raftkv.proto.etcd.election.ElectionGrpc;
import raftkv.proto.etcd.lock.LockGrpc;

/**
 * Implements etcd's {@code hasleader} metadata, by which a client asks to be turned away from a
 * node that is cut off, so that it can renew its leases through another one in time.
 *
 * <p>Nothing happens during a grace period that outlasts an election: the clients of a killed
 * leader arrive just when the other nodes have none, and Go's client never resumes a watch that got
 * this error. Then new calls fail at once. Streams, {@code Lock} and {@code Campaign} fail too;
 * their handlers see a cancellation. Other calls in flight run to their deadline, because a write
 * may still commit. Owned by the loop.
 */
final class LeaderGuard implements ServerInterceptor {
  static final Metadata.Key<String> HAS_LEADER =
      Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

  private static final long CHECK_NANOS = 250_000_000L;

  /** The grace period, three seconds as in etcd. Counted in checks, so a pause does not use it. */
  private static final int GRACE_CHECKS = 12;

  private static final int CALLS_PER_TURN = 256;
  private static final Set<String> WAITING_METHODS =
      Set.of(
          LockGrpc.getLockMethod().getFullMethodName(),
          ElectionGrpc.getCampaignMethod().getFullMethodName());

  private final EventLoop loop;
  private final BooleanSupplier hasLeader;
  private final Set<GuardedCall<?, ?>> open = new LinkedHashSet<>();

  private int leaderlessChecks;
  private boolean suspended;

  LeaderGuard(EventLoop loop, BooleanSupplier hasLeader) {
    this.loop = loop;
    this.hasLeader = hasLeader;
    loop.execute(() -> loop.schedule(this::check, CHECK_NANOS));
  }

  /**
   * Turns the guard off while the node is not a member. Its handlers then refuse all calls with an
   * error after which clients resume at another node.
   */
  void setSuspended(boolean suspended) {
    this.suspended = suspended;
  }

  private boolean isLeaderless() {
    return !suspended && !hasLeader.getAsBoolean();
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    if (!"true".equals(headers.get(HAS_LEADER))) {
      return next.startCall(call, headers);
    }
    if (leaderlessChecks == GRACE_CHECKS && isLeaderless()) {
      StatusRuntimeException error = EtcdErrors.NO_LEADER.status();
      call.close(error.getStatus(), Objects.requireNonNull(error.getTrailers()));
      return new ServerCall.Listener<>() {};
    }
    return isLongLived(call.getMethodDescriptor())
        ? new GuardedCall<>(call).start(headers, next)
        : next.startCall(call, headers);
  }

  private static boolean isLongLived(MethodDescriptor<?, ?> method) {
    return method.getType() != MethodDescriptor.MethodType.UNARY
        || WAITING_METHODS.contains(method.getFullMethodName());
  }

  private void check() {
    leaderlessChecks = isLeaderless() ? Math.min(leaderlessChecks + 1, GRACE_CHECKS) : 0;
    boolean cutOff = leaderlessChecks == GRACE_CHECKS;
    if (cutOff) {
      open.stream().limit(CALLS_PER_TURN).toList().forEach(GuardedCall::abort);
    }
    loop.schedule(this::check, cutOff && !open.isEmpty() ? 0 : CHECK_NANOS);
  }

  /** A call that the guard can end. Whatever its handler sends afterwards is dropped. */
  private final class GuardedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
    private Listener<Q> handler = new Listener<>() {};
    private boolean aborted;

    GuardedCall(ServerCall<Q, A> call) {
      super(call);
    }

    Listener<Q> start(Metadata headers, ServerCallHandler<Q, A> next) {
      open.add(this);
      handler = next.startCall(this, headers);
      return new ForwardingServerCallListener<>() {
        @Override
        protected Listener<Q> delegate() {
          return handler;
        }

        @Override
        public void onCancel() {
          open.remove(GuardedCall.this);
          super.onCancel();
        }
      };
    }

    void abort() {
      if (!open.remove(this)) {
        return;
      }
      aborted = true;
      Listener<Q> cancelled = handler;
      handler = new Listener<>() {};
      // Without the usual details, which would claim that the call had no effect.
      super.close(EtcdErrors.NO_LEADER.status().getStatus(), new Metadata());
      cancelled.onCancel();
    }

    @Override
    public boolean isCancelled() {
      return aborted || super.isCancelled();
    }

    @Override
    public void sendHeaders(Metadata headers) {
      if (!aborted) {
        super.sendHeaders(headers);
      }
    }

    @Override
    public void sendMessage(A message) {
      if (!aborted) {
        super.sendMessage(message);
      }
    }

    @Override
    public void close(Status status, Metadata trailers) {
      if (!aborted) {
        open.remove(this);
        super.close(status, trailers);
      }
    }
  }
}
