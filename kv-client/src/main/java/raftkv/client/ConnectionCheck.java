package raftkv.client;

import com.google.protobuf.Empty;
import com.google.protobuf.Int32Value;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoUtils;
import java.util.function.Consumer;
import raftkv.client.ErrorReader.ParsedError;

/**
 * Finds out once whether a connection leads to a node that serves. It asks gRPC's health service,
 * which every release offers without a login, and which costs the node no work in Raft. Owned by
 * the loop.
 */
final class ConnectionCheck implements ResponseCallback<Int32Value> {
  /** A response may wait behind a large message, so a connection is silent if no byte arrives. */
  private static final long SILENCE_NANOS = 1_000_000_000L;

  /** Includes the time to connect, for which gRPC has no limit once TCP is established. */
  private static final long TIMEOUT_NANOS = 5_000_000_000L;

  /** These two types have the encoding of the service's own, which would take another library. */
  private static final MethodDescriptor<Empty, Int32Value> METHOD =
      MethodDescriptor.newBuilder(
              ProtoUtils.marshaller(Empty.getDefaultInstance()),
              ProtoUtils.marshaller(Int32Value.getDefaultInstance()))
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("grpc.health.v1.Health/Check")
          .build();

  private static final int STATUS_SERVING = 1;

  private final Engine engine;
  private final NodeChannel connection;
  private final boolean reads;
  private final Runnable silent;
  private final Consumer<Health> ended;
  private Runnable cancelTimer = () -> {};

  /** What a connection is good for, from worst to best. */
  enum Health {
    SILENT,
    /** It may still serve stale reads. */
    UNREADY,
    SERVING
  }

  /**
   * Creates a check. Neither callback is ever called directly.
   *
   * @param reads whether a ready node must also complete a linearizable read
   * @param silent called at most once, if nothing arrives for a second. The check goes on
   * @param ended called once, with the result
   */
  ConnectionCheck(
      Engine engine,
      NodeChannel connection,
      boolean reads,
      Runnable silent,
      Consumer<Health> ended) {
    this.engine = engine;
    this.connection = connection;
    this.reads = reads;
    this.silent = silent;
    this.ended = ended;
  }

  void start() {
    awaitBytes();
    connection.call(METHOD, Empty.getDefaultInstance(), Token.NONE, TIMEOUT_NANOS, this);
  }

  private void awaitBytes() {
    long before = connection.receivedBytes();
    Runnable look =
        () -> {
          if (connection.receivedBytes() == before) {
            silent.run();
          } else {
            awaitBytes();
          }
        };
    cancelTimer = engine.loop().schedule(look, SILENCE_NANOS);
  }

  @Override
  public void onAnswer(Int32Value status) {
    end(status.getValue() == STATUS_SERVING ? Health.SERVING : Health.UNREADY);
  }

  /** A refusal of the check, as by a proxy that passes on only some methods, shows no fault. */
  @Override
  public void onFailure(ParsedError error) {
    end(error.isTransportError() ? Health.SILENT : Health.SERVING);
  }

  private void end(Health health) {
    engine.loop().executeIfOpen(() -> conclude(health));
  }

  private void conclude(Health health) {
    cancelTimer.run();
    if (health == Health.SERVING && reads) {
      engine.questions().test(connection, ok -> ended.accept(ok ? health : Health.UNREADY));
    } else {
      ended.accept(health);
    }
  }
}
