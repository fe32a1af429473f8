package raftkv.api.kv;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import raftkv.api.InvalidRequest;
import raftkv.node.contract.NodeHeader;
import raftkv.node.contract.ReadRequest;
import raftkv.ports.EventLoop;
import raftkv.ports.Refusal;
import raftkv.proto.kv.v1.Entry;
import raftkv.proto.kv.v1.WatchEvent;
import raftkv.proto.kv.v1.WatchRequest;
import raftkv.proto.kv.v1.WatchResponse;
import raftkv.raft.Bytes;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvEntry;
import raftkv.state.model.Rejection;
import raftkv.state.store.History;
import raftkv.state.watch.Watch;

/**
 * One call of {@code Watch}. The state reports the changes up to an index. They are sent in
 * messages of limited size, as fast as the client reads. Until then the state reports nothing more:
 * it continues later, from its history. Owned by the loop.
 */
final class WatchStream implements Watch.Receiver {
  /** The time between two marks. A mark tells a client that nothing has changed. */
  static final long MARK_NANOS = 5_000_000_000L;

  /** The maximum size of the events in a message. A single larger event is sent alone. */
  private static final int MAX_MESSAGE_BYTES = 1 << 20;

  private final WatchStreams streams;
  private final WatchRequest request;
  private final KeyRange keys;
  private final ServerCallStreamObserver<WatchResponse> responses;

  private @Nullable Watch watch;
  private EventLoop.@Nullable Timer mark;
  private boolean closed;

  /** The client has got all changes up to this index. */
  private long toldIndex;

  /** The changes of the last report, of which the first {@link #sent} were sent. */
  private List<History.Change> reported = List.of();

  private int sent;
  private long reportedIndex;

  /** Whether changes were sent since the last mark was due. */
  private boolean busy;

  /**
   * Creates a watch that has not begun. Runs on gRPC's thread.
   *
   * @throws InvalidRequest if the request is malformed
   */
  WatchStream(
      WatchStreams streams,
      WatchRequest request,
      ServerCallStreamObserver<WatchResponse> responses) {
    this.streams = streams;
    this.request = request;
    this.responses = responses;
    this.keys =
        new KeySelection(
                request.getKeysCase() == WatchRequest.KeysCase.KEY ? request.getKey() : null,
                request.getKeysCase() == WatchRequest.KeysCase.PREFIX ? request.getPrefix() : null,
                request.getFrom(),
                request.getTo())
            .orAll(streams.data.fields());
    InvalidRequest.unlessNumber(request.getFromIndex(), "from_index");
  }

  /**
   * Begins the watch. Without a start it begins behind everything that was acknowledged before, so
   * the read has to be confirmed. A start is an index that the client has seen; this node may not
   * have reached it yet.
   */
  void begin(long answerBy) {
    ReadRequest.Consistency consistency =
        hasStart() ? new ReadRequest.Stale(0, 0) : new ReadRequest.Linearizable();
    streams.data.whenRaised(
        new ReadRequest(consistency, answerBy), this::fail, this::beginWhenReadable);
  }

  private boolean hasStart() {
    return request.getFromIndex() != 0;
  }

  private void beginWhenReadable() {
    if (closed) {
      return;
    }
    History.View history = Objects.requireNonNull(streams.machine.history(), "history");
    checkCluster(streams.requests.header());
    long applied = streams.machine.appliedIndex();
    toldIndex = hasStart() ? request.getFromIndex() - 1 : applied;
    if (toldIndex <= applied && toldIndex + 1 >= history.oldest) {
      // Tells the client at once that the watch has begun, and where.
      responses.onNext(message(toldIndex).build());
    }
    watch = streams.turns.watches.open(keys, toldIndex + 1, this);
    streams.turns.serve();
    mark = streams.loop.schedule(this::onMarkDue, MARK_NANOS);
  }

  /** The indexes of another cluster mean something else. */
  private void checkCluster(NodeHeader node) {
    String wanted = request.getClusterId();
    InvalidRequest.unless(
        wanted.isEmpty() || wanted.equals(String.valueOf(node.clusterId())),
        "CLUSTER_MISMATCH",
        "cluster_id",
        "this node belongs to another cluster: list the keys again");
  }

  @Override
  public boolean isReady() {
    return sent == reported.size() && responses.isReady();
  }

  @Override
  public void changes(long through, List<History.Change> changes) {
    reported = changes;
    reportedIndex = through;
    sent = 0;
    busy = true;
    send();
  }

  /** The client can take more. */
  void onReady() {
    Watch open = watch;
    if (closed || open == null) {
      return;
    }
    send();
    if (isReady() && streams.turns.watches.isReady(open)) {
      streams.turns.serve();
    }
  }

  private void send() {
    streams.data.errors().answer(this::fail, this::sendWhileReady);
  }

  private void sendWhileReady() {
    while (sent < reported.size() && responses.isReady()) {
      WatchResponse.Builder message = message(reportedIndex);
      int bytes = 0;
      for (; sent < reported.size(); sent++) {
        WatchEvent event = event(reported.get(sent));
        int size = event.getSerializedSize();
        if (bytes > 0 && bytes + size > MAX_MESSAGE_BYTES) {
          break;
        }
        message.addEvents(event);
        bytes += size;
      }
      boolean more = sent < reported.size();
      responses.onNext(message.setMore(more).build());
      if (!more) {
        toldIndex = reportedIndex;
      }
    }
    if (sent == reported.size()) {
      // The entries can be large, and the history may have dropped them.
      reported = List.of();
      sent = 0;
    }
  }

  /** A message about the changes behind the last one, up to the index. */
  private WatchResponse.Builder message(long index) {
    return WatchResponse.newBuilder()
        .setHeader(streams.data.header())
        .setPrevIndex(toldIndex)
        .setIndex(index);
  }

  private WatchEvent event(History.Change change) {
    WatchEvent.Builder event = WatchEvent.newBuilder();
    KvEntry before = change.before();
    if (before != null && request.getWithPrevious()) {
      event.setPrevious(EntryMessages.entry(before));
    }
    KvEntry after = change.after();
    if (after != null) {
      return event.setEntry(EntryMessages.entry(after)).build();
    }
    Entry.Builder deleted = EntryMessages.key(Bytes.wrap(change.key()));
    return event.setDeleted(true).setEntry(deleted.setModIndex(change.index())).build();
  }

  /**
   * A mark says something about the state, so it is a read. If this node cannot answer, the call
   * ends and the client continues at another one.
   */
  private void onMarkDue() {
    mark = streams.loop.schedule(this::onMarkDue, MARK_NANOS);
    streams.requests.read(
        new ReadRequest(new ReadRequest.Stale(0, 0), streams.requests.nowNanos() + MARK_NANOS),
        outcome -> {
          Refusal refusal = outcome.refusal();
          if (refusal == null) {
            streams.data.errors().answer(this::fail, this::markWhenReadable);
          } else if (refusal.reason() != Refusal.Reason.OVERLOADED) {
            fail(streams.data.errors().of(refusal, streams.requests::header));
          }
        });
  }

  private void markWhenReadable() {
    Watch open = watch;
    long through = open == null ? -1 : open.reportedThrough();
    if (!closed && !busy && through >= toldIndex && isReady()) {
      responses.onNext(message(through).build());
      toldIndex = through;
    }
    busy = false;
  }

  @Override
  public void compacted(long oldest) {
    Refusal refusal = new Rejection(Rejection.Reason.COMPACTED, oldest).answer(0).refusal();
    fail(streams.data.errors().of(refusal, streams.requests::header));
  }

  /** Ends the call with an error. */
  void fail(StatusRuntimeException status) {
    if (!closed) {
      close();
      responses.onError(status);
    }
  }

  /** Ends the watch. The client has gone, or gets an error. */
  void close() {
    closed = true;
    reported = List.of();
    sent = 0;
    if (watch != null) {
      streams.turns.watches.close(watch);
    }
    if (mark != null) {
      mark.cancel();
    }
    streams.closed(this);
  }
}
