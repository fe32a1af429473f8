package raftkv.api;

import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.LinkedHashSet;
import java.util.Set;
import raftkv.net.inbound.AbortableCall;
import raftkv.node.contract.Requests.Contact;
import raftkv.ports.ConnectionLimit.CallKind;
import raftkv.ports.EventLoop;

/**
 * Implements the {@code hasleader} metadata, by which a client asks to be turned away from a node
 * that is cut off, so that it can watch or renew its leases through another one in time. It applies
 * to all of etcd's API, which defines it, and to the watches of {@code kv.v1}.
 *
 * <p>Nothing happens until the node reports that it has lost {@link Contact}, which outlasts an
 * election: the clients of a killed leader arrive just when the other nodes have none, and Go's
 * client never resumes a watch that got this error. Then new calls fail at once. Streams, {@code
 * Lock} and {@code Campaign} fail too; their handlers see a cancellation. Other calls in flight run
 * to their deadline, because a write may still commit.
 *
 * <p>A node that is {@linkplain Contact#STUCK stuck} also turns away the calls without {@code
 * hasleader} that wait for a change. Go's mutex waits with such a watch, and may renew its lease
 * through another node, so it would block the lock's queue indefinitely. These calls get a plain
 * UNAVAILABLE, after which etcd's clients resume a watch on their next endpoint.
 *
 * <p>Owned by the loop.
 */
public final class LeaderGuard implements ServerInterceptor {
  private static final Metadata.Key<String> HAS_LEADER =
      Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

  private static final int CALLS_PER_TURN = 256;
  private static final Status STUCK =
      Status.UNAVAILABLE.withDescription("this node is stuck: use another one");

  /** Words the error for one API. */
  public interface Wording {
    /**
     * Returns the error of a call that is turned away.
     *
     * @param hasServed whether the node has served since its start
     * @param hasStarted whether the call's handler has run
     */
    StatusRuntimeException error(boolean hasServed, boolean hasStarted);
  }

  private final EventLoop loop;
  private final Wording wording;

  /** The open long-lived calls with {@code hasleader}. */
  private final Set<AbortableCall<?, ?>> needLeader = new LinkedHashSet<>();

  /** The open calls of the kind {@link CallKind#WAITING} without {@code hasleader}. */
  private final Set<AbortableCall<?, ?>> needProgress = new LinkedHashSet<>();

  private Contact contact = Contact.PRESENT;

  /** Creates a guard that lets all calls pass until {@link #onContact} says otherwise. */
  public LeaderGuard(EventLoop loop, Wording wording) {
    this.loop = loop;
    this.wording = wording;
  }

  /**
   * Creates a guard that follows the node. With {@code --shed-without-leader} the port closes
   * instead, because Go's client resumes a watch whose connection closes.
   */
  public static LeaderGuard of(ApiServer.Node node, Wording wording) {
    LeaderGuard guard = new LeaderGuard(node.loop(), wording);
    if (!node.shedsWithoutLeader()) {
      node.requests().onContact(guard::onContact);
    }
    return guard;
  }

  /** Whether a call has the {@code hasleader} metadata. */
  public static boolean requiresLeader(Metadata headers) {
    return "true".equals(headers.get(HAS_LEADER));
  }

  /** Begins or ends turning calls away. */
  public void onContact(Contact now) {
    contact = now;
    abortLater();
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    boolean needsLeader = requiresLeader(headers);
    if (!needsLeader && !waits(call.getMethodDescriptor())) {
      return next.startCall(call, headers);
    }
    if (turnsAway(needsLeader)) {
      AbortableCall.of(call).abort(error(needsLeader, false));
      return AbortableCall.ignoring();
    }
    ServerCall.Listener<Q> handler = next.startCall(call, headers);
    return isLongLived(call.getMethodDescriptor())
        ? track(needsLeader ? needLeader : needProgress, AbortableCall.of(call), handler)
        : handler;
  }

  private boolean turnsAway(boolean needsLeader) {
    return needsLeader ? contact != Contact.PRESENT : contact == Contact.STUCK;
  }

  private StatusRuntimeException error(boolean needsLeader, boolean hasStarted) {
    return needsLeader
        ? wording.error(contact != Contact.NEVER_MADE, hasStarted)
        : STUCK.asRuntimeException();
  }

  /** Keeps the call in the set until it ends. */
  private static <Q> ServerCall.Listener<Q> track(
      Set<AbortableCall<?, ?>> open, AbortableCall<Q, ?> call, ServerCall.Listener<Q> handler) {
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
    return method.getType() != MethodDescriptor.MethodType.UNARY || waits(method);
  }

  private static boolean waits(MethodDescriptor<?, ?> method) {
    return ConnectionGuard.kindOf(method) == CallKind.WAITING;
  }

  /** Ends the open calls in batches, so that the loop stays responsive. */
  private void abortLater() {
    if (contact != Contact.PRESENT) {
      loop.schedule(this::abortBatch, 0);
    }
  }

  private void abortBatch() {
    boolean needsLeader = !needLeader.isEmpty();
    Set<AbortableCall<?, ?>> open = needsLeader ? needLeader : needProgress;
    if (open.isEmpty() || !turnsAway(needsLeader)) {
      return;
    }
    for (AbortableCall<?, ?> call : open.stream().limit(CALLS_PER_TURN).toList()) {
      if (open.remove(call) && call.isOpen()) {
        call.abort(error(needsLeader, true));
      }
    }
    abortLater();
  }
}
