package raftkv.client;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.client.ErrorReader.ParsedError;
import raftkv.client.session.CopyFailure;
import raftkv.client.session.Outcome;
import raftkv.client.session.Recovery;

/**
 * A call to one particular endpoint, which is repeated only after a login.
 *
 * <p>Such calls also diagnose a cluster without a quorum, where no login succeeds. So if the login
 * is unavailable or takes half of the timeout, the call is sent anyway: the node may not require a
 * token. Owned by the loop.
 */
final class DirectCall<A> {
  private final Engine engine;
  private final Endpoint node;
  private final Sender<A> sender;
  private final BooleanSupplier repeatable;
  private final Login.Renewals renewals;
  private final Reply<A> result;

  /** Sends the call once. The future fails with a {@link KvException} if the node refuses it. */
  interface Sender<A> {
    CompletableFuture<A> send(Token token, long timeoutNanos);
  }

  private DirectCall(
      Engine engine,
      Endpoint node,
      Duration timeout,
      Sender<A> sender,
      BooleanSupplier repeatable) {
    this.engine = engine;
    this.node = node;
    this.sender = sender;
    this.repeatable = repeatable;
    this.result = engine.replyWithin(timeout.toNanos());
    this.renewals = engine.login().renewals();
  }

  /**
   * Starts a call, from any thread.
   *
   * @param repeatable false once the caller has received part of a response
   */
  static <A> CompletableFuture<A> start(
      Engine engine,
      Endpoint node,
      Duration timeout,
      Sender<A> sender,
      BooleanSupplier repeatable) {
    DirectCall<A> call = new DirectCall<>(engine, node, timeout, sender, repeatable);
    long loginDeadlineNanos = call.result.deadlineNanos() - timeout.toNanos() / 2;
    Consumer<KvException> onClientClosed = call.result::completeExceptionally;
    engine.contract().start(() -> call.begin(loginDeadlineNanos), onClientClosed);
    var unused =
        call.result.whenComplete((response, failure) -> engine.contract().forget(onClientClosed));
    return call.result;
  }

  private void begin(long loginDeadlineNanos) {
    engine.login().whenReady(node, loginDeadlineNanos, this::send, this::onFirstLoginFailed);
  }

  private void onFirstLoginFailed(ParsedError error) {
    if (error.failure().recovery() == Recovery.NONE) {
      fail(error);
    } else {
      send();
    }
  }

  private void send() {
    if (result.isDone()) {
      return;
    }
    Token token = engine.login().token();
    var unused =
        sender
            .send(token, Math.max(1, result.deadlineNanos() - engine.loop().nowNanos()))
            .whenComplete((response, failure) ->
                engine.loop().executeIfOpen(() -> onEnd(token, response, failure)));
  }

  private void onEnd(Token sent, @Nullable A response, @Nullable Throwable failure) {
    if (failure == null) {
      engine.cluster().learnFrom(response);
      result.complete(response);
    } else if (failure instanceof KvException why
        && renewals.renewAfter(sent, why.reason())
        && repeatable.getAsBoolean()) {
      engine
          .login()
          .whenReady(node, result.deadlineNanos(), this::send, error -> fail(explain(error, why)));
    } else {
      if (failure instanceof KvException why && why.details().containsKey(KvException.TIMED_OUT)) {
        // The caller's next call should not meet the same silent connection.
        node.use();
      }
      result.completeExceptionally(failure);
    }
  }

  /**
   * A login without a quorum usually just times out. But the node's rejection of the call shows
   * whether it has a leader, so the error passes on those details.
   */
  private static ParsedError explain(ParsedError login, KvException rejection) {
    Map<String, String> node = rejection.details();
    if (login.failure().recovery() == Recovery.NONE || !node.containsKey("node_id")) {
      return login;
    }
    if (node.containsKey("leader_id")) {
      Map<String, String> details = new HashMap<>(login.details());
      details.putAll(node);
      return new ParsedError(login.failure(), null, details);
    }
    String text = "cannot log in: node " + node.get("node_id") + " has no leader";
    return new ParsedError(
        new CopyFailure("NO_LEADER", Outcome.NOT_APPLIED, Recovery.LATER, 0, 0, text), null, node);
  }

  private void fail(ParsedError error) {
    result.completeExceptionally(error.asException());
  }
}
