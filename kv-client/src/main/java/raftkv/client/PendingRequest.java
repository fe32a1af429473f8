package raftkv.client;

import com.google.protobuf.MessageLite;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import raftkv.client.session.Attempts;
import raftkv.client.session.CopyFailure;
import raftkv.client.session.Outcome;
import raftkv.client.session.Recovery;
import raftkv.client.session.RequestId;
import raftkv.client.session.RequestKind;
import raftkv.client.session.SessionWindow;
import raftkv.client.session.Step;

/**
 * One request until it has a result: performs the steps that its {@link Attempts} decide on. Owned
 * by the loop.
 */
final class PendingRequest<Q extends MessageLite, A, R> {
  /** Just below the nodes' own limit, so that a message that is too large is refused unsent. */
  private static final int MAX_REQUEST_BYTES = 4 * 1024 * 1024 - 1024;

  /** A node may pass its health checks and still refuse a read that another one would serve. */
  private static final Set<String> NODE_REFUSALS = Set.of("TOO_STALE", "VALUE_DAMAGED");

  private final Engine engine;
  private final CallStyle style;
  private final Operation<Q, A, R> operation;
  private final Attempts attempts;
  private final Login.Renewals renewals;
  private final Reply<R> result;

  /** The session that the sequence number belongs to; null without one, or with a given one. */
  private @Nullable SessionWindow window;

  private @Nullable RequestId id;

  /** Of the last failure. */
  private Map<String, String> details = Map.of();

  /** Reported in place of a later transport error, which may be just another node's closed port. */
  private ErrorReader.@Nullable ParsedError tlsError;

  /** Of the newest copy. */
  private @Nullable Endpoint target;

  /** Withdraws the newest copy, if it has not reached a connection. */
  private @Nullable Runnable withdrawal;

  /** For a write with a given identity: an index that was applied before its first copy. */
  private long indexBefore;

  private int newestCopy;
  private long wakeNanos;
  private boolean sentOnce;
  private boolean ended;

  PendingRequest(Engine engine, CallStyle style, Operation<Q, A, R> operation, Reply<R> result) {
    this.engine = engine;
    this.style = style;
    this.operation = operation;
    this.result = result;
    this.renewals = engine.login().renewals();
    this.attempts =
        new Attempts(
            operation.kind(),
            engine.config().policy(),
            engine.leaders(),
            engine.random(),
            result.deadlineNanos());
    this.id = operation.given().requestId();
  }

  long deadlineNanos() {
    return attempts.deadlineNanos();
  }

  boolean isUnderWay() {
    return !ended;
  }

  /** Sends the request. A write may first have to wait for a sequence number, or for an index. */
  void begin() {
    if (operation.kind() == RequestKind.WRITE_IN_OWN_SESSION) {
      wakeAt(attempts.deadlineNanos());
      engine.sessions().admit(this);
    } else if (operation.kind() == RequestKind.WRITE_WITH_GIVEN_ID) {
      wakeAt(attempts.deadlineNanos());
      engine.seenIndex().admit(this);
    } else {
      perform(attempts.start(now()));
    }
  }

  /** Sends a write with a given identity. No copy of it can get this index or a lower one. */
  void beginAfter(long appliedIndex) {
    indexBefore = appliedIndex;
    perform(attempts.start(now()));
  }

  /** Takes a sequence number of that session, which has room, and sends the request. */
  void beginIn(SessionWindow session) {
    window = session;
    id = session.open();
    perform(sentOnce ? attempts.onNewSession(now()) : attempts.start(now()));
  }

  void onLeaderChange() {
    if (!ended && sentOnce && hasIdentity()) {
      perform(attempts.onNews(now()));
    }
  }

  /** False for a write that still waits for its sequence number: it must not be sent. */
  private boolean hasIdentity() {
    return operation.kind() != RequestKind.WRITE_IN_OWN_SESSION || window != null;
  }

  private void perform(Step step) {
    if (step instanceof Step.Send send) {
      send(send.copy(), send.endpoint());
    } else if (step instanceof Step.Ask ask) {
      engine.questions().ask(ask.endpoint());
    } else if (step instanceof Step.OpenSession open) {
      moveToNewSession(open.sessionStart());
      return;
    } else if (step instanceof Step.Finish finish) {
      fail(failureOf(finish));
      return;
    }
    if (!ended) {
      wakeAt(attempts.nextWakeNanos());
    }
  }

  /** When {@link #onTimer} has to be called. */
  long wakeNanos() {
    return wakeNanos;
  }

  void onTimer() {
    if (target != null) {
      target.use();
    }
    if (sentOnce && hasIdentity()) {
      perform(attempts.onTimer(now()));
    } else {
      onNeverSent();
    }
  }

  private void wakeAt(long nanos) {
    wakeNanos = nanos;
    engine.timer().fireBy(nanos);
  }

  /**
   * A copy that waits for a login counts as in flight, and fails like one that was refused. One
   * that waits for a connection is replaced, so that the nodes see no needless duplicate.
   */
  private void send(int copy, int endpoint) {
    sentOnce = true;
    newestCopy = copy;
    target = engine.node(endpoint);
    target.use();
    if (withdrawal != null) {
      withdrawal.run();
      withdrawal = null;
    }
    if (!engine.login().isNeeded()) {
      transmit(copy, endpoint);
      return;
    }
    engine
        .login()
        .whenReady(
            engine.node(endpoint),
            attempts.deadlineNanos(),
            () -> transmit(copy, endpoint),
            error -> failed(copy, endpoint, null, error));
  }

  private void transmit(int copy, int endpoint) {
    if (ended) {
      return;
    }
    Q message = operation.encode().apply(sessionFields());
    int bytes = message.getSerializedSize();
    if (bytes > MAX_REQUEST_BYTES) {
      fail(tooLarge(bytes));
      return;
    }
    if (operation.kind().isWrite() && !result.beginWrite(id)) {
      fail(result.expire());
      return;
    }
    Token token = engine.login().token();
    NodeChannel node = engine.node(endpoint).connection();
    attempts.setSize(bytes);
    if (engine.isTraced()) {
      engine.trace(operation.name() + " copy " + copy + " to " + node);
    }
    CopyCallback callback = new CopyCallback(copy, endpoint, node, token);
    Operation.PipelineForm<Q, A> form = operation.form();
    if (style == CallStyle.PIPELINE && form != null) {
      node.pipeline()
          .call(
              new Pipeline.QueuedCall<>(
                  operation, form, message, bytes, token, attempts.deadlineNanos(), callback));
    } else {
      long timeoutNanos = Math.max(1, attempts.deadlineNanos() - now());
      node.call(operation.method(), message, token, timeoutNanos, callback);
    }
  }

  private SessionFields sessionFields() {
    SessionWindow session = window;
    RequestId own = id;
    if (!hasIdentity()) {
      throw new IllegalStateException("a write without a sequence number could be applied twice");
    }
    if (session == null || own == null) {
      return operation.given();
    }
    return new SessionFields(
        own.clientId(), own.seqNum(), session.ackSeq(), session.sessionStart(), true);
  }

  /** Hands the end of a copy to the loop. */
  private final class CopyCallback implements ResponseCallback<A> {
    private final int copy;
    private final int endpoint;
    private final NodeChannel connection;
    private final Token token;

    CopyCallback(int copy, int endpoint, NodeChannel connection, Token token) {
      this.connection = connection;
      this.copy = copy;
      this.endpoint = endpoint;
      this.token = token;
    }

    @Override
    public void onAnswer(A answer) {
      if (engine.loop().isCurrentThread()) {
        answered(endpoint, connection, answer);
      } else {
        engine.loop().executeIfOpen(() -> answered(endpoint, connection, answer));
      }
    }

    @Override
    public void onFailure(ErrorReader.ParsedError error) {
      // Never directly: a call may fail while it is being sent, in the middle of a step.
      engine
          .loop()
          .executeIfOpen(() -> failed(copy, endpoint, connection, retryingAfterLogin(error)));
    }

    /** The retry keeps the write's identity, so it still takes effect at most once. */
    private ErrorReader.ParsedError retryingAfterLogin(ErrorReader.ParsedError error) {
      return renewals.renewAfter(token, error.failure().reason()) ? error.untilLogin() : error;
    }

    @Override
    public void onWaiting(Runnable withdraw) {
      if (copy == newestCopy) {
        withdrawal = withdraw;
      }
    }

    @Override
    public void onSent() {
      if (!engine.loop().isCurrentThread()) {
        engine.loop().executeIfOpen(this::onSent);
      } else if (copy == newestCopy && withdrawal != null) {
        withdrawal = null;
        attempts.onConnected(copy, now());
      }
    }

    @Override
    public boolean isWanted() {
      return !ended;
    }
  }

  private void answered(int endpoint, NodeChannel connection, A answer) {
    engine.learn(endpoint, connection, operation.header().apply(answer));
    if (ended) {
      return;
    }
    if (engine.isTraced()) {
      engine.trace(engine.node(endpoint) + ": " + operation.name() + " answered");
    }
    if (window != null && answer instanceof MessageLite response) {
      engine.sessions().onResponse(window, response);
    }
    boolean retried = attempts.otherCopiesMayHaveBeenApplied() && !precedesThisCall(answer);
    try {
      end(Outcome.APPLIED);
    } finally {
      // Even if a write that takes over the sequence number throws.
      complete(answer, retried);
    }
  }

  private boolean precedesThisCall(A answer) {
    return operation.header().apply(answer).getDeduplicated()
        && SeenIndex.indexOf(answer) <= indexBefore;
  }

  private void complete(A answer, boolean retried) {
    try {
      result.complete(operation.result().of(answer, retried));
    } catch (RuntimeException unusable) {
      result.completeExceptionally(unusable);
    }
  }

  private void failed(
      int copy, int endpoint, @Nullable NodeChannel connection, ErrorReader.ParsedError error) {
    engine.learn(endpoint, connection, error);
    if (ended) {
      return;
    }
    withdrawal = copy == newestCopy ? null : withdrawal;
    CopyFailure failure = error.failure();
    if (engine.isTraced()) {
      engine.trace(engine.node(endpoint) + ": " + failure.reason() + ", " + failure.text());
    }
    SessionWindow session = window;
    int width = (int) Math.min(Integer.MAX_VALUE, error.number("window"));
    if (session != null && width > 0 && failure.reason().equals("SEQ_NUM_AHEAD")) {
      engine.sessions().narrow(width);
    }
    if (NODE_REFUSALS.contains(failure.reason()) && copy >= engine.leaders().size()) {
      engine.node(endpoint).tryAnotherNode();
    }
    tlsError = error.hasTlsProblem() ? error : tlsError;
    Step step = attempts.onFailure(copy, failure, now());
    if (failure.equals(attempts.lastFailure())) {
      details = error.details();
    }
    perform(step);
  }

  private void moveToNewSession(long sessionStart) {
    SessionWindow evicted = window;
    RequestId old = id;
    window = null;
    id = null;
    wakeAt(attempts.deadlineNanos());
    if (evicted != null && old != null) {
      evicted.settle(old.seqNum());
      engine.sessions().replace(evicted, sessionStart);
    }
    engine.sessions().admit(this);
  }

  /** The deadline passed while the write waited for a sequence number or an index. */
  private void onNeverSent() {
    fail(
        new KvException(
            KvException.DEADLINE,
            Outcome.NOT_APPLIED,
            Recovery.LATER,
            "timed out before the request could be sent",
            null,
            details));
  }

  void onClosed() {
    boolean unknown = attempts.mayHaveBeenApplied();
    fail(Contract.closed(unknown ? Outcome.UNKNOWN : Outcome.NOT_APPLIED, id));
  }

  private KvException failureOf(Step.Finish finish) {
    CopyFailure last = finish.last();
    if (last == null) {
      return new KvException(
          KvException.DEADLINE,
          finish.outcome(),
          Recovery.LATER,
          "timed out waiting for a response",
          id,
          details);
    }
    if (tlsError != null
        && ErrorReader.isTransportError(last)
        && finish.outcome() != Outcome.UNKNOWN) {
      return tlsError.asException().of(finish.outcome(), id);
    }
    boolean wasLast = finish.deadlinePassed() && !details.containsKey(KvException.TIMED_OUT);
    String text = last.text() + (wasLast ? " (no time left to retry)" : "");
    return new KvException(last.reason(), finish.outcome(), last.recovery(), text, id, details);
  }

  private static KvException tooLarge(int bytes) {
    return new KvException(
        KvException.REQUEST_TOO_LARGE,
        Outcome.NOT_APPLIED,
        Recovery.NONE,
        "a request of " + bytes + " bytes exceeds the limit of " + MAX_REQUEST_BYTES,
        null,
        Map.of());
  }

  /** Ends the request without a result, unless it has ended. */
  void fail(KvException why) {
    if (ended) {
      return;
    }
    end(why.outcome());
    result.completeExceptionally(why);
  }

  private void end(Outcome outcome) {
    ended = true;
    engine.remove(this);
    SessionWindow session = window;
    RequestId own = id;
    if (session == null || own == null) {
      return;
    }
    // A caller that has given up never gets this outcome, and may still ask for it.
    if (outcome == Outcome.UNKNOWN || result.isDone()) {
      session.abandon(own.seqNum());
    } else {
      session.settle(own.seqNum());
    }
    engine.sessions().startWaiting();
  }

  private long now() {
    return engine.loop().nowNanos();
  }
}
