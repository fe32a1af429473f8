package raftkv.api;

import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.StatusRuntimeException;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.BooleanSupplier;
import raftkv.net.inbound.AbortableCall;
import raftkv.ports.EventLoop;
import raftkv.proto.etcd.election.ElectionGrpc;
import raftkv.proto.etcd.lock.LockGrpc;

/**
 * Implements the {@code hasleader} metadata, by which a client asks to be turned away from a node
 * that is cut off, so that it can watch or renew its leases through another one in time. It applies
 * to all of etcd's API, which defines it, and to the watches of {@code kv.v1}.
 *
 * <p>Nothing happens during a grace period that outlasts an election: the clients of a killed
 * leader arrive just when the other nodes have none, and Go's client never resumes a watch that got
 * this error. Then new calls fail at once. Streams, {@code Lock} and {@code Campaign} fail too;
 * their handlers see a cancellation. Other calls in flight run to their deadline, because a write
 * may still commit.
 *
 * <p>Owned by the loop.
 */
public final class LeaderGuard implements ServerInterceptor {
  private static final Metadata.Key<String> HAS_LEADER =
      Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

  private static final long CHECK_NANOS = 250_000_000L;

  /** etcd waits for three election timeouts, of a second each by default. */
  private static final int GRACE_TIMEOUTS = 3;

  private static final long MIN_TIMEOUT_NANOS = 1_000_000_000L;

  private static final int CALLS_PER_TURN = 256;
  private static final Set<String> WAITING_METHODS =
      Set.of(
          LockGrpc.getLockMethod().getFullMethodName(),
          ElectionGrpc.getCampaignMethod().getFullMethodName());

  /** Words the error for one API. */
  public interface Wording {
    /**
     * Returns the error of a call that is turned away.
     *
     * @param hadLeader whether the node has had a leader since its start
     * @param hasStarted whether the call's handler has run
     */
    StatusRuntimeException error(boolean hadLeader, boolean hasStarted);
  }

  private final EventLoop loop;
  private final Wording wording;
  private final BooleanSupplier hasLeader;
  private final Set<AbortableCall<?, ?>> open = new LinkedHashSet<>();

  /** The grace period. Counted in checks, so that a pause does not use it up. */
  private final long graceChecks;

  private long leaderlessChecks;
  private boolean suspended;
  private boolean hadLeader;

  /** Creates a guard and starts its checks. */
  public LeaderGuard(
      EventLoop loop, long electionTimeoutNanos, BooleanSupplier hasLeader, Wording wording) {
    this.wording = wording;
    this.graceChecks =
        GRACE_TIMEOUTS * Math.max(electionTimeoutNanos, MIN_TIMEOUT_NANOS) / CHECK_NANOS;
    this.loop = loop;
    this.hasLeader = hasLeader;
    loop.execute(() -> loop.schedule(this::check, CHECK_NANOS));
  }

  /** Creates a guard that follows the node's leader and membership. */
  public static LeaderGuard of(ApiServer.Node node, Wording wording) {
    // Go's client resumes a watch whose connection closes, so shedding has to come first.
    long timeoutNanos =
        node.shedsWithoutLeader()
            ? 2 * Math.max(node.electionNanos(), MIN_TIMEOUT_NANOS)
            : node.electionNanos();
    LeaderGuard guard =
        new LeaderGuard(
            node.loop(), timeoutNanos, () -> node.requests().header().leader() != null, wording);
    node.requests().onSuspension(refusal -> guard.setSuspended(refusal != null));
    return guard;
  }

  /**
   * Turns the guard off while the node is not a member. Its handlers then refuse all calls with an
   * error after which clients resume at another node.
   */
  public void setSuspended(boolean suspended) {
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
    if (leaderlessChecks == graceChecks && isLeaderless()) {
      AbortableCall.of(call).abort(wording.error(hadLeader, false));
      return AbortableCall.ignoring();
    }
    ServerCall.Listener<Q> handler = next.startCall(call, headers);
    return isLongLived(call.getMethodDescriptor())
        ? track(AbortableCall.of(call), handler)
        : handler;
  }

  /** Keeps the call in {@link #open} until it ends. */
  private <Q> ServerCall.Listener<Q> track(
      AbortableCall<Q, ?> call, ServerCall.Listener<Q> handler) {
    open.add(call);
    return new SimpleForwardingServerCallListener<>(handler) {
      @Override
      public void onCancel() {
        open.remove(call);
        super.onCancel();
      }

      @Override
      public void onComplete() {
        open.remove(call);
        super.onComplete();
      }
    };
  }

  private static boolean isLongLived(MethodDescriptor<?, ?> method) {
    return method.getType() != MethodDescriptor.MethodType.UNARY
        || WAITING_METHODS.contains(method.getFullMethodName());
  }

  private void check() {
    hadLeader |= hasLeader.getAsBoolean();
    leaderlessChecks = isLeaderless() ? Math.min(leaderlessChecks + 1, graceChecks) : 0;
    boolean cutOff = leaderlessChecks == graceChecks;
    if (cutOff) {
      open.stream().limit(CALLS_PER_TURN).toList().forEach(this::abort);
    }
    loop.schedule(this::check, cutOff && !open.isEmpty() ? 0 : CHECK_NANOS);
  }

  private void abort(AbortableCall<?, ?> call) {
    if (open.remove(call) && call.isOpen()) {
      call.abort(wording.error(hadLeader, true));
    }
  }
}
