package raftkv.client.fake;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.List;
import raftkv.proto.kv.v1.WatchEvent;
import raftkv.proto.kv.v1.WatchRequest;
import raftkv.proto.kv.v1.WatchResponse;

/** An open watch at a fake node. It tells each change in a message of its own. */
public final class FakeWatch {
  private final FakeNode node;
  private final WatchRequest request;
  private final StreamObserver<WatchResponse> out;
  private final FakeRange keys;
  private long toldIndex;
  private boolean ended;

  FakeWatch(FakeNode node, WatchRequest request, StreamObserver<WatchResponse> out) {
    this.node = node;
    this.request = request;
    this.out = out;
    this.keys =
        request.hasKey()
            ? FakeRange.of(request.getKey())
            : FakeRange.of(request.getPrefix(), request.getFrom(), request.getTo());
    ((ServerCallStreamObserver<WatchResponse>) out).setOnCancelHandler(this::forget);
  }

  /** The request that opened it. */
  public WatchRequest request() {
    return request;
  }

  /** Begins, at an index of the store. */
  synchronized void begin(long index, long oldestIndex) {
    if (request.getFromIndex() == 0) {
      toldIndex = index;
      mark(index);
      return;
    }
    toldIndex = request.getFromIndex() - 1;
    if (request.getFromIndex() < oldestIndex) {
      end(
          Refusal.of(Status.Code.OUT_OF_RANGE, "COMPACTED")
              .with("oldest_index", oldestIndex)
              .exception());
    }
  }

  /** Sends a message without events. */
  public synchronized void mark(long index) {
    send(WatchResponse.newBuilder().setPrevIndex(toldIndex).setIndex(index));
    toldIndex = index;
  }

  /** Sends a message as it is, but for its header. */
  public synchronized void send(WatchResponse.Builder message) {
    if (!ended) {
      out.onNext(message.setHeader(node.header()).build());
    }
  }

  /** Tells the changes of one index. */
  synchronized void tell(long index, List<WatchEvent> changes) {
    List<WatchEvent> mine =
        changes.stream()
            .filter(event -> keys.contains(event.getEntry().getKey()))
            .map(event -> request.getWithPrevious() ? event : withoutPrevious(event))
            .toList();
    if (index > toldIndex && !mine.isEmpty()) {
      send(WatchResponse.newBuilder().setPrevIndex(toldIndex).setIndex(index).addAllEvents(mine));
      toldIndex = index;
    }
  }

  private static WatchEvent withoutPrevious(WatchEvent event) {
    return event.toBuilder().clearPrevious().build();
  }

  /** Whether the client still listens. */
  public synchronized boolean isOpen() {
    return !ended;
  }

  /** Ends it with an error. */
  public synchronized void end(StatusRuntimeException why) {
    if (!ended) {
      ended = true;
      out.onError(why);
    }
  }

  /** Tells nothing more. */
  public synchronized void forget() {
    ended = true;
  }
}
