package raftkv.api;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.identity.CallerIdentity;
import raftkv.identity.Client;
import raftkv.identity.ClientConnection;
import raftkv.net.inbound.AbortableCall;
import raftkv.ports.ConnectionLimit.CallKind;
import raftkv.ports.EventLoop;
import raftkv.ports.StreamControl;
import raftkv.ports.Worker;
import raftkv.raft.Bytes;
import raftkv.raft.Check;
import raftkv.service.Allowance;
import raftkv.service.OutboundBudget;
import raftkv.service.auth.Credentials;
import raftkv.service.watch.ClientWatch;
import raftkv.service.watch.Subscription;

/**
 * One incoming call, as all guards and its handler share it. It has the caller's credentials and
 * the call's {@link Allowance}, which it releases when the transport has written everything, and
 * closes when the call ends. A handler only reserves and sends. Owned by the loop.
 */
public final class GuardedCall<Q, A> extends AbortableCall<Q, A> {
  static final Attributes.Key<Connection> CONNECTION = Attributes.Key.create("raftkv.outbound");

  private static final Context.Key<GuardedCall<?, ?>> CURRENT = Context.key("raftkv.call");
  private static final Logger LOG = LogManager.getLogger(GuardedCall.class);

  /** The worker serializes about a megabyte in this time. */
  private static final long FLUSH_NANOS = 1_000_000;

  /**
   * A connection, and its shares of the outbound budget. Streams have their own, so that they never
   * block its calls.
   *
   * @param caller set on the client port, where the connection may have ended, and another one have
   *     taken its addresses, by the time the loop sees a call; else null
   */
  record Connection(
      ClientConnection seen,
      @Nullable CallerIdentity caller,
      OutboundBudget.Share calls,
      OutboundBudget.Share streams) {}

  /** Decides about a caller who cannot be checked when the call starts. */
  interface Gate {
    /** Runs the action once the node's state is recent enough, or else aborts the call. */
    void whenCurrent(Runnable action);

    /** Whether the caller qualifies in the present state. Otherwise the call is aborted. */
    boolean admits();
  }

  private final MethodDescriptor<Q, A> method;
  private final Connection connection;
  private final @Nullable StreamControl control;
  private final EventLoop loop;
  private final Shedding shedding;
  private final boolean streaming;
  private final Context context = Context.current().withValue(CURRENT, this);
  private Credentials credentials = Credentials.NONE;
  private String agent = "";
  private @Nullable ClientName name;
  private @Nullable Subscription subscription;
  private @Nullable Gate gate;
  private @Nullable Allowance allowance;
  private Runnable onEnd = () -> {};
  private @Nullable Consumer<Refusal> onDrain;
  private boolean ended;
  private long queuedNanos;

  /** While the worker serializes the response, the loop must not touch the call. */
  private boolean onWorker;

  private @Nullable Runnable deferredClose;

  /** The cast is safe: a call does not use the type of its requests. */
  @SuppressWarnings("unchecked")
  GuardedCall(
      ServerCall<?, A> call,
      MethodDescriptor<Q, A> method,
      @Nullable StreamControl control,
      EventLoop loop,
      Shedding shedding) {
    super((ServerCall<Q, A>) call);
    this.method = method;
    this.connection =
        Check.present(call.getAttributes().get(CONNECTION), "a call's transport is ready");
    this.streaming = !method.getType().serverSendsOneMessage();
    this.control = control;
    this.loop = loop;
    this.shedding = shedding;
  }

  /** The call whose handler is being invoked. It is not set in the handler's later callbacks. */
  public static GuardedCall<?, ?> current() {
    return Check.present(CURRENT.get(), "a handler runs behind the guards");
  }

  @Override
  public MethodDescriptor<Q, A> getMethodDescriptor() {
    return method;
  }

  Client client() {
    return seen().client;
  }

  ClientConnection seen() {
    return connection.seen();
  }

  /** Notes the user agent, for this call and its connection. */
  void setAgent(@Nullable String header) {
    ClientConnection seen = seen();
    agent = ClientName.agent(header == null ? "" : header, seen.agent);
    seen.agent = agent;
  }

  /** The caller's name. Until its token is verified, it has its connection's only user, if any. */
  ClientName name() {
    String user = noteUser();
    String shown = user.isEmpty() && !seen().hasSeveralUsers ? seen().user : user;
    if (name == null || !name.user().equals(shown)) {
      name = new ClientName(shown, client().host(), agent);
    }
    return name;
  }

  private String noteUser() {
    String user = credentials.subject().user();
    ClientConnection seen = seen();
    if (!user.isEmpty() && !user.equals(seen.user)) {
      seen.hasSeveralUsers |= !seen.user.isEmpty();
      seen.user = user;
    }
    return user;
  }

  /** Lets operators see the watches of this call. */
  public void carry(Subscription watches) {
    subscription = watches;
  }

  Collection<ClientWatch> watches() {
    return subscription == null ? List.of() : subscription.watches();
  }

  boolean isLockWait() {
    return !streaming && ConnectionGuard.kindOf(method) == CallKind.WAITING;
  }

  /** Who has opened the call's connection. */
  CallerIdentity caller(CallerIdentity.Lookup connections) {
    CallerIdentity known = connection.caller();
    return known == null ? GuardedMethods.callerOf(getAttributes(), connections) : known;
  }

  /** Who has made the call. */
  public Credentials credentials() {
    return credentials;
  }

  void setCredentials(Credentials credentials) {
    this.credentials = credentials;
  }

  /**
   * Holds back the handler of a call with one request until the gate admits the caller. If it
   * streams responses, the caller is checked again before each.
   */
  void holdAt(Gate gate) {
    this.gate = gate;
  }

  /**
   * gRPC invokes the handler of a stream of requests here. If it throws, the transport gets no
   * listener to which it could report the call's end.
   */
  @Override
  public void start(ServerCallHandler<Q, A> next, Metadata headers) {
    try {
      context.run(() -> super.start(next, headers));
    } catch (RuntimeException failure) {
      end();
      throw failure;
    }
  }

  /** Called before the handler gets a request. */
  void onRequest() {
    seen().lastRequestNanos = loop.nowNanos();
    CallMetrics metrics = CallMetrics.of(context);
    queuedNanos = control == null ? 0 : control.takeQueuedNanos();
    if (metrics != null) {
      metrics.queueWaits.record(queuedNanos);
    }
  }

  /** How long the handler's last request has waited in the node's queue. */
  public long queuedNanos() {
    return queuedNanos;
  }

  /** The time until the deadline, counted from the call's arrival; empty if it has none. */
  public OptionalLong remainingNanos() {
    Deadline deadline = context.getDeadline();
    long delay = control == null ? 0 : control.startDelayNanos();
    return deadline == null
        ? OptionalLong.empty()
        : OptionalLong.of(deadline.timeRemaining(TimeUnit.NANOSECONDS) - delay);
  }

  /** Returns whether the handler's last request, which has this time left, may be served. */
  public boolean admitRequest(long remainingNanos) {
    return shedding.admit(queuedNanos, remainingNanos);
  }

  /** The same for a unary call. One without a deadline, or that waits for a lock, always may. */
  boolean admitRequest() {
    if (queuedNanos < Shedding.MIN_QUEUED_NANOS
        || ConnectionGuard.kindOf(method) != CallKind.SHORT) {
      return true;
    }
    OptionalLong remaining = remainingNanos();
    if (remaining.isEmpty()) {
      return true;
    }
    // It has only just passed by its headers. Judging it again would waste what gRPC has done.
    boolean wasAdmitted = !isJson() && Shedding.isJudgedEarly(method) && remaining.getAsLong() > 0;
    return wasAdmitted || admitRequest(remaining.getAsLong());
  }

  /** Passes on the end of the requests, at which gRPC invokes the handler of a single request. */
  void whenAdmitted(Runnable halfClose) {
    Gate checker = gate;
    if (checker == null) {
      context.run(halfClose);
      return;
    }
    Runnable ifAdmitted =
        () -> {
          if (isOpen() && checker.admits()) {
            context.run(halfClose);
          }
        };
    context.run(() -> checker.whenCurrent(ifAdmitted));
  }

  /** Whether no response can reach the client any more. */
  public boolean isAbandoned() {
    return ended || isCancelled();
  }

  /** Whether the call came as JSON over HTTP/1.1. */
  public boolean isJson() {
    return getAttributes().get(GuardedMethods.HTTP1) != null;
  }

  /** The call's allowance. From now on, a stream is ready only while it has nothing unsent. */
  public Allowance allowance() {
    Allowance own = allowance;
    if (own == null) {
      own = (streaming ? connection.streams() : connection.calls()).open(this::reset);
      allowance = own;
      onProgress(own::progress);
      if (streaming) {
        setOnReadyThreshold(1);
      }
      closeAllowanceIfEnded();
    }
    return own;
  }

  /** Opens a further allowance, for one of many requests on a stream. The caller closes it. */
  public Allowance openAllowance() {
    return connection.calls().open(this::reset);
  }

  /** Sets what runs when the client has consumed data. */
  public void onProgress(Runnable action) {
    if (control != null) {
      control.onProgress(action);
    }
  }

  /** See {@link StreamControl#onOversizedRequest}. */
  void onOversizedRequest(Consumer<String> action) {
    if (control != null) {
      control.onOversizedRequest(action);
    }
  }

  /** Whether the transport supports {@link #sendPart}. */
  public boolean canSendParts() {
    return control != null && !isJson();
  }

  /**
   * Sends a part of a response that the handler frames itself. See {@link StreamControl#write}. The
   * method must be one of {@link GuardedMethods#PACED}.
   */
  public void sendPart(Bytes part, Runnable written) {
    CallMetrics metrics = CallMetrics.of(context);
    if (metrics != null) {
      metrics.traffic.sent(part.length());
    }
    Check.present(control, "the transport sends parts").write(part, written);
  }

  /** Cancels the call and discards what the client has not read. */
  public void reset() {
    reset("the client is not reading, and other calls need the memory");
  }

  /** Cancels the call in a way after which stock clients retry, even in the middle of a message. */
  public void reset(String reason) {
    if (ended) {
      return;
    }
    ended = true;
    LOG.warn(
        "cancelled {} of {}: {}",
        method.getFullMethodName(),
        getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR),
        reason);
    if (control != null) {
      control.reset();
    }
    closeAllowanceIfEnded();
  }

  /**
   * Runs {@code send} on the worker, and then {@code done} on the loop. The allowance is not
   * released in between, so a stream whose message fills its window cannot send another.
   */
  public void sendOn(Worker worker, Runnable send, Runnable done) {
    onWorker = true;
    if (!streaming) {
      loop.schedule(this::flushWhileOnWorker, FLUSH_NANOS);
    }
    worker.execute(() -> {
      try {
        send.run();
      } catch (RuntimeException failure) {
        LOG.warn("cannot send a response", failure);
      }
      loop.execute(() -> backOnLoop(done));
    });
  }

  /** The client receives a large response while it is serialized, so its buffers are reused. */
  private void flushWhileOnWorker() {
    if (onWorker && !ended && control != null) {
      control.flush();
      loop.schedule(this::flushWhileOnWorker, FLUSH_NANOS);
    }
  }

  private void backOnLoop(Runnable done) {
    onWorker = false;
    if (deferredClose != null) {
      deferredClose.run();
    }
    done.run();
    releaseIfDrained();
    closeAllowanceIfEnded();
  }

  @Override
  public void sendMessage(A message) {
    if (streaming && gate != null && (isAborted() || !gate.admits())) {
      return;
    }
    super.sendMessage(message);
    releaseIfDrained();
  }

  @Override
  protected void sendStatus(Status status, Metadata trailers) {
    if (onWorker) {
      deferredClose = () -> super.sendStatus(status, trailers);
    } else {
      super.sendStatus(status, trailers);
    }
  }

  /** Releases the allowance of a stream that has nothing unsent. */
  void releaseIfDrained() {
    if (streaming && !onWorker && allowance != null && isReady()) {
      allowance.release();
    }
  }

  /** Adds to what {@link #end} runs. Only for the last guard: a refused call has no such end. */
  void onEnd(Runnable action) {
    Runnable earlier = onEnd;
    onEnd =
        () -> {
          earlier.run();
          action.run();
        };
  }

  /** Lets the handler end this call itself when its port drains, after what it has already read. */
  public void onDrain(Consumer<Refusal> action) {
    onDrain = action;
  }

  /** Ends a call that would not end by itself. By default its handler sees a cancellation. */
  void drain(Refusal refusal, Function<Refusal, StatusRuntimeException> wording) {
    if (!isOpen()) {
      return;
    }
    if (onDrain == null) {
      abort(wording.apply(refusal));
    } else {
      onDrain.accept(refusal);
    }
  }

  /** The transport is done with the call. */
  void end() {
    ended = true;
    noteUser();
    onEnd.run();
    closeAllowanceIfEnded();
  }

  private void closeAllowanceIfEnded() {
    if (ended && !onWorker && allowance != null) {
      allowance.close();
    }
  }
}
