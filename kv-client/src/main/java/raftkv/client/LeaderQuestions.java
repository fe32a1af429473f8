package raftkv.client;

import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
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
 * Asks an endpoint for the leader while a request gets no response.
 *
 * <p>The question is a linearizable read, which a node holds until a leader confirms it. So the
 * response arrives as soon as there is a new leader; a status request would name the old one. A
 * user who may not read every key sends an empty transaction.
 *
 * <p>A question that stalls also shows that its node does not serve, sooner than the node says so.
 * Owned by the loop.
 */
final class LeaderQuestions {
  /** If the node does not know by then, another one is asked. */
  private static final long TIMEOUT_NANOS = 1_000_000_000L;

  /** If this much arrived meanwhile, the response may have waited behind a large one. */
  private static final long BUSY_BYTES = 16 << 10;

  /** The refusals of a node that could not complete the read. */
  private static final Set<String> STALLS = Set.of("NO_LEADER", "NOT_READY");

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
    Endpoint node = engine.node(endpoint);
    NodeChannel connection = node.connection();
    Token token = engine.login().token();
    engine.trace("no answer so far; asking " + node + " who leads");
    read(
        connection,
        header -> {
          engine.learn(endpoint, connection, header);
          node.onRead(connection, true);
        },
        (error, stalled) -> {
          engine.learn(endpoint, connection, error);
          onError(endpoint, token, error);
          if (stalled) {
            node.onRead(connection, false);
          }
        });
  }

  /** Sends the same read on any connection, and tells whether it did not stall. */
  void test(NodeChannel connection, Consumer<Boolean> passed) {
    read(connection, header -> passed.accept(true), (error, stalled) -> passed.accept(!stalled));
  }

  private void read(
      NodeChannel connection,
      Consumer<ResponseHeader> answered,
      BiConsumer<ParsedError, Boolean> failed) {
    long before = connection.receivedBytes();
    Consumer<ParsedError> judge =
        error -> {
          String reason = error.failure().reason();
          denied |= reason.equals(KvException.PERMISSION_DENIED);
          boolean busy = connection.receivedBytes() - before > BUSY_BYTES;
          failed.accept(error, !busy && (error.isTransportError() || STALLS.contains(reason)));
        };
    if (denied || !engine.login().token().isEmpty()) {
      TxnRequest empty = TxnRequest.getDefaultInstance();
      send(
          connection, KvServiceGrpc.getTxnMethod(), empty, TxnResponse::getHeader, answered, judge);
    } else {
      GetRequest get = GetRequest.newBuilder().setKey(KEY).build();
      send(connection, KvServiceGrpc.getGetMethod(), get, GetResponse::getHeader, answered, judge);
    }
  }

  private <Q extends MessageLite, A> void send(
      NodeChannel connection,
      MethodDescriptor<Q, A> method,
      Q read,
      Function<A, ResponseHeader> header,
      Consumer<ResponseHeader> answered,
      Consumer<ParsedError> failed) {
    ResponseCallback<A> callback =
        new ResponseCallback<>() {
          @Override
          public void onAnswer(A response) {
            engine.loop().executeIfOpen(() -> answered.accept(header.apply(response)));
          }

          @Override
          public void onFailure(ParsedError error) {
            engine.loop().executeIfOpen(() -> failed.accept(error));
          }
        };
    connection.call(method, read, engine.login().token(), TIMEOUT_NANOS, callback);
  }

  private void onError(int endpoint, Token sent, ParsedError error) {
    Endpoint node = engine.node(endpoint);
    engine.trace(node + " does not know who leads: " + error.failure().text());
    // The silent node will not report that the token has expired.
    if (engine.login().renewals().renewAfter(sent, error.failure().reason())) {
      long deadlineNanos = engine.loop().nowNanos() + TIMEOUT_NANOS;
      engine.login().whenReady(node, deadlineNanos, () -> {}, failure -> {});
    }
  }
}
