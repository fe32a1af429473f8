package raftkv.bench.flood;

import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import raftkv.bench.grpc.Channels;
import raftkv.bench.grpc.Unary;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.kv.v1.KvServiceGrpc;

/** Sends transactions to one node, on enough connections for the calls in flight. Thread-safe. */
public final class Sender implements AutoCloseable {
  /** The deadline of every call, which is the longest that a node allows. */
  static final int TIMEOUT_SECONDS = 60;

  /** A node lets a gRPC connection have this many unary calls in flight. */
  private static final int CALLS_PER_CONNECTION = 1_024;

  private final Channels channels = new Channels();
  private final ConnectionPool http;
  private final List<BiConsumer<Transaction, Consumer<Status.Code>>> links = new ArrayList<>();
  private final AtomicLong sent = new AtomicLong();

  /** Connects to {@code host:port} at the first call. */
  public Sender(Protocol protocol, String endpoint, int inFlight) {
    http = new ConnectionPool(endpoint, TIMEOUT_SECONDS);
    for (int calls = 0; calls < inFlight; calls += CALLS_PER_CONNECTION) {
      ManagedChannel channel = channels.open(endpoint);
      links.add(
          switch (protocol) {
            case KV ->
                (txn, done) -> call(channel, KvServiceGrpc.getTxnMethod(), txn.forKv(), done);
            case PIPELINE -> new Pipeline(channel, channels.loop())::send;
            case ETCD -> (txn, done) -> call(channel, KVGrpc.getTxnMethod(), txn.forEtcd(), done);
            case JSON -> (txn, done) -> http.post("/v3/kv/txn", txn.forJson(), done);
          });
    }
  }

  /** Starts a call. OVERLOADED is UNAVAILABLE in kv.v1, and RESOURCE_EXHAUSTED in etcd's API. */
  public void send(Transaction txn, Consumer<Status.Code> done) {
    links.get((int) (sent.getAndIncrement() % links.size())).accept(txn, done);
  }

  private static <Q> void call(
      ManagedChannel channel,
      MethodDescriptor<Q, ?> method,
      Q request,
      Consumer<Status.Code> done) {
    var _ =
        Unary.send(channel, method, request, TIMEOUT_SECONDS)
            .whenComplete((response, thrown) ->
                done.accept(
                    thrown == null ? Status.Code.OK : Status.fromThrowable(thrown).getCode()));
  }

  /** Closes the connections, which cancels all calls. */
  @Override
  public void close() {
    http.close();
    channels.closeAfterCancellingCalls();
  }
}
