package raftkv.bench.flood;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.PipelineAnswer;
import raftkv.proto.kv.v1.PipelineCall;
import raftkv.proto.kv.v1.PipelineRequest;
import raftkv.proto.kv.v1.PipelineResponse;

/**
 * A pipeline with nearly the largest messages. Unlike that of kv-client, it has no window and does
 * not retry. Owned by the connection's thread.
 */
final class Pipeline extends ClientCall.Listener<PipelineResponse> {
  /** With the largest transactions, these take nearly the 2 MiB that a request may have. */
  private static final int CALLS_PER_MESSAGE = 768;

  private final Channel channel;
  private final Executor loop;
  private final Map<Long, Consumer<Status.Code>> waiting = new HashMap<>();
  private final PipelineRequest.Builder unsent = PipelineRequest.newBuilder();
  private @Nullable ClientCall<PipelineRequest, PipelineResponse> stream;
  private long lastId;

  Pipeline(Channel channel, Executor loop) {
    this.channel = channel;
    this.loop = loop;
  }

  /** Thread-safe. */
  void send(Transaction txn, Consumer<Status.Code> done) {
    loop.execute(() -> add(txn, done));
  }

  private void add(Transaction txn, Consumer<Status.Code> done) {
    waiting.put(++lastId, done);
    unsent.addCalls(
        PipelineCall.newBuilder()
            .setId(lastId)
            .setTimeoutMs(Sender.TIMEOUT_SECONDS * 1_000)
            .setTxn(txn.forKv()));
    if (unsent.getCallsCount() == CALLS_PER_MESSAGE) {
      flush();
    } else if (unsent.getCallsCount() == 1) {
      loop.execute(this::flush);
    }
  }

  private void flush() {
    if (unsent.getCallsCount() == 0) {
      return;
    }
    PipelineRequest message = unsent.build();
    unsent.clear();
    var open = stream;
    if (open == null) {
      open = channel.newCall(KvServiceGrpc.getPipelineMethod(), CallOptions.DEFAULT);
      stream = open;
      open.start(this, new Metadata());
      open.request(Integer.MAX_VALUE);
    }
    open.sendMessage(message);
  }

  @Override
  public void onMessage(PipelineResponse message) {
    loop.execute(() -> message.getAnswersList().forEach(this::onAnswer));
  }

  private void onAnswer(PipelineAnswer answer) {
    Consumer<Status.Code> done = waiting.remove(answer.getId());
    if (done != null) {
      done.accept(Status.fromCodeValue(answer.getError().getCode()).getCode());
    }
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    loop.execute(() -> {
      stream = null;
      unsent.clear();
      List<Consumer<Status.Code>> lost = List.copyOf(waiting.values());
      waiting.clear();
      lost.forEach(done -> done.accept(Status.Code.UNAVAILABLE));
    });
  }
}
