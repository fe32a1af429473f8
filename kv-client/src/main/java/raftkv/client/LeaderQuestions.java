package raftkv.client;

import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import java.util.function.Function;
import raftkv.client.ErrorReader.ParsedError;
import raftkv.client.session.Questions;
import raftkv.proto.kv.v1.GetRequest;
import raftkv.proto.kv.v1.GetResponse;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.ResponseHeader;
import raftkv.proto.kv.v1.TxnRequest;
import raftkv.proto.kv.v1.TxnResponse;

/**
 * Asks an endpoint for the leader while another one is silent.
 *
 * <p>The question is a linearizable read, which a node holds until a leader confirms it. So the
 * response arrives as soon as there is a new leader; a status request would name the old one. A
 * user who may not read every key sends an empty transaction, which the first release lacks.
 *
 * <p>Owned by the loop.
 */
final class LeaderQuestions {
  /** If the node does not know by then, another one is asked. */
  private static final long TIMEOUT_NANOS = 1_000_000_000L;

  /** The key need not exist. */
  private static final String KEY = "who-leads";

  private final Engine engine;
  private final Questions rate;

  /** Whether reading the key was denied, to a user that a certificate names. */
  private boolean denied;

  LeaderQuestions(Engine engine) {
    this.engine = engine;
    this.rate = new Questions(engine.config().policy());
  }

  /** Asks the endpoint, unless a question was sent a moment ago or the client is logging in. */
  void ask(int endpoint) {
    if (engine.login().isNeeded() || !rate.mayAsk(engine.loop().nowNanos())) {
      return;
    }
    engine.trace("no answer so far; asking " + engine.node(endpoint) + " who leads");
    if (denied || !engine.login().token().isEmpty()) {
      TxnRequest empty = TxnRequest.getDefaultInstance();
      send(endpoint, KvServiceGrpc.getTxnMethod(), empty, TxnResponse::getHeader);
    } else {
      GetRequest get = GetRequest.newBuilder().setKey(KEY).build();
      send(endpoint, KvServiceGrpc.getGetMethod(), get, GetResponse::getHeader);
    }
  }

  private <Q extends MessageLite, A> void send(
      int endpoint, MethodDescriptor<Q, A> method, Q read, Function<A, ResponseHeader> header) {
    Token token = engine.login().token();
    ResponseCallback<A> callback =
        new ResponseCallback<>() {
          @Override
          public void onAnswer(A response) {
            engine.loop().executeIfOpen(() -> engine.learn(endpoint, header.apply(response)));
          }

          @Override
          public void onFailure(ParsedError error) {
            engine.loop().executeIfOpen(() -> onError(endpoint, token, error));
          }
        };
    engine.node(endpoint).call(method, read, token, TIMEOUT_NANOS, callback);
  }

  private void onError(int endpoint, Token sent, ParsedError error) {
    NodeChannel node = engine.node(endpoint);
    String reason = error.failure().reason();
    engine.trace(node + " does not know who leads: " + error.failure().text());
    engine.learn(endpoint, error);
    denied |= reason.equals(KvException.PERMISSION_DENIED);
    // The silent node will not report that the token has expired.
    if (engine.login().renewals().renewAfter(sent, reason)) {
      long deadlineNanos = engine.loop().nowNanos() + TIMEOUT_NANOS;
      engine.login().whenReady(node, deadlineNanos, () -> {}, failure -> {});
    }
  }
}
