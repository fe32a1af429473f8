package raftkv.client;

import java.util.Deque;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import raftkv.client.session.Outcome;
import raftkv.proto.kv.v1.StatusResponse;

/**
 * Asks a node for its applied index, for writes that must know one before they are sent. One
 * question is in flight at a time. It has the deadline of the oldest write, which fails with it.
 * Owned by the loop.
 */
final class IndexQuestion {
  private final Engine engine;
  private final Deque<PendingRequest<?, ?, ?>> waiting;
  private final LongConsumer onIndex;
  private boolean inFlight;

  IndexQuestion(Engine engine, Deque<PendingRequest<?, ?, ?>> waiting, LongConsumer onIndex) {
    this.engine = engine;
    this.waiting = waiting;
    this.onIndex = onIndex;
  }

  /** Asks, unless no write is waiting. */
  void ask() {
    while (!waiting.isEmpty() && !waiting.element().isUnderWay()) {
      waiting.remove();
    }
    PendingRequest<?, ?, ?> first = waiting.peek();
    if (inFlight || first == null) {
      return;
    }
    inFlight = true;
    Reply<StatusResponse> answer = new Reply<>(engine.contract(), first.deadlineNanos());
    var unused = answer.whenComplete(this::onStatus);
    engine.launch(Reads.status(), CallStyle.UNARY, answer);
  }

  private void onStatus(@Nullable StatusResponse status, @Nullable Throwable failure) {
    inFlight = false;
    if (status != null) {
      onIndex.accept(status.getHeader().getAppliedIndex());
      return;
    }
    if (failure instanceof KvException why) {
      PendingRequest<?, ?, ?> first = waiting.poll();
      if (first != null) {
        first.fail(why.of(Outcome.NOT_APPLIED, null));
      }
    }
    ask();
  }
}
