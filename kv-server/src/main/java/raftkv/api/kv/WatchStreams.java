package raftkv.api.kv;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import raftkv.api.ApiServer;
import raftkv.api.Call;
import raftkv.api.GuardedCall;
import raftkv.api.InvalidRequest;
import raftkv.errors.Refusal;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.RequestDeadline;
import raftkv.node.contract.Requests;
import raftkv.proto.kv.v1.Entry;
import raftkv.proto.kv.v1.WatchEvent;
import raftkv.proto.kv.v1.WatchRequest;
import raftkv.proto.kv.v1.WatchResponse;
import raftkv.raft.Bytes;
import raftkv.service.auth.Credentials;
import raftkv.service.watch.ClientWatch;
import raftkv.service.watch.EventCache;
import raftkv.service.watch.Subscription;
import raftkv.service.watch.WatchRegistry;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvEntry;
import raftkv.state.model.Rejection;
import raftkv.state.store.History;
import raftkv.state.watch.Batch;
import raftkv.state.watch.Selection;

/** The method {@code Watch}: each call is a {@link Subscription} with one watch. */
final class WatchStreams {
  private static final long ROLLBACK_RETRY_NANOS = 500_000_000L;

  private final Requests requests;
  private final ApiServer.Node node;
  private final DataRequests data;
  private final WatchRegistry registry;
  private final EventCache<WatchEvent> events = new EventCache<>(WatchStreams::event);

  WatchStreams(ApiServer.Node node, DataRequests data, WatchRegistry registry) {
    this.requests = node.requests();
    this.node = node;
    this.data = data;
    this.registry = registry;
  }

  /** Starts a watch, inside the call's handler. */
  void open(WatchRequest request, ServerCallStreamObserver<WatchResponse> responses) {
    try {
      subscribe(request, responses);
    } catch (RuntimeException thrown) {
      StatusRuntimeException error = data.errors().ofFailure(thrown);
      data.errors().log().refused(GuardedCall.current(), error, request.getSerializedSize());
      responses.onError(error);
    }
  }

  private void subscribe(WatchRequest request, ServerCallStreamObserver<WatchResponse> responses) {
    ClientWatch.Request watch = parse(request);
    Stream stream = new Stream(request, watch.selection().range(), responses);
    Subscription subscription = registry.subscribe(stream.guarded.allowance(), stream);
    stream.guarded.carry(subscription);
    responses.setOnCancelHandler(subscription::close);
    responses.setOnCloseHandler(subscription::close);
    if (request.getProgressIndex() > 0) {
      stream.onStarted = () -> requestProgress(request.getProgressIndex(), subscription, stream);
    }
    Refusal refusal =
        subscription.create(watch, Call.answerBy(requests.nowNanos()), stream).refusal();
    if (refusal != null) {
      stream.undeliverable(refusal);
      data.errors().log().nameLargestClients();
    } else if (!request.getClusterId().isEmpty()) {
      endIfRolledBack(request.getFromIndex() - 1, subscription, stream);
    }
  }

  /**
   * A cluster that returns from an older copy of its data keeps its id. But a linearizable read
   * covers every index that a client has seen, so a watch that is still ahead after one comes from
   * an abandoned history. Without a leader, this node may only be behind, and the watch waits.
   */
  private void endIfRolledBack(long seenIndex, Subscription subscription, Stream stream) {
    if (!stream.isOpen() || seenIndex <= node.machine().appliedIndex()) {
      return;
    }
    long deadline = requests.nowNanos() + RequestDeadline.DEFAULT_NANOS;
    requests.read(
        new ReadRequest(new ReadRequest.Linearizable(), deadline),
        read -> {
          if (!read.isDone()) {
            Runnable retry = () -> endIfRolledBack(seenIndex, subscription, stream);
            node.loop().schedule(retry, ROLLBACK_RETRY_NANOS);
          } else if (stream.isOpen() && seenIndex > node.machine().appliedIndex()) {
            subscription.close();
            String text = "the cluster was rolled back behind this watch: list the keys again";
            stream.failed(new InvalidRequest("CLUSTER_MISMATCH", "from_index", text));
          }
        });
  }

  /** If this node does not reach the index in time, the periodic notification has to do. */
  private void requestProgress(long index, Subscription subscription, Stream stream) {
    long deadline = requests.nowNanos() + RequestDeadline.DEFAULT_NANOS;
    requests.read(
        new ReadRequest(new ReadRequest.Stale(index, 0), deadline),
        applied -> {
          if (applied.isDone() && stream.isOpen()) {
            subscription.requestProgress(stream::progress);
          }
        });
  }

  private ClientWatch.Request parse(WatchRequest request) {
    KeyRange keys =
        KeySelection.of(
                request.getKeysCase() == WatchRequest.KeysCase.KEY ? request.getKey() : null,
                request.getKeysCase() == WatchRequest.KeysCase.PREFIX ? request.getPrefix() : null,
                request.getFrom(),
                request.getTo())
            .or(request.hasBinaryKeys(), request.getBinaryKeys())
            .orAll(data.fields());
    InvalidRequest.unlessNumber(request.getFromIndex(), "from_index");
    Selection selection = new Selection(keys, true, true, request.getWithPrevious(), true);
    return new ClientWatch.Request(selection, request.getFromIndex(), true);
  }

  private static WatchEvent event(History.Change change, boolean withPrevious) {
    WatchEvent.Builder event = WatchEvent.newBuilder();
    KvEntry before = change.before();
    if (before != null && withPrevious) {
      event.setPrevious(EntryMessages.entry(before));
    }
    KvEntry after = change.after();
    if (after != null) {
      return event.setEntry(EntryMessages.entry(after)).build();
    }
    Entry.Builder deleted = EntryMessages.key(Bytes.wrap(change.key()));
    return event.setDeleted(true).setEntry(deleted.setModIndex(change.index())).build();
  }

  /** One call. Each message names the index at which the one before it ended. */
  private final class Stream implements Subscription.Listener, ClientWatch.Receiver {
    private final String clusterId;
    private final boolean withPrevious;
    private final ServerCallStreamObserver<WatchResponse> responses;
    private final GuardedCall<?, ?> guarded = GuardedCall.current();
    private final KeyRange keys;
    private long sentThrough;
    private boolean closed;
    private Runnable onStarted = () -> {};

    Stream(WatchRequest request, KeyRange keys, ServerCallStreamObserver<WatchResponse> responses) {
      this.keys = keys;
      this.clusterId = request.getClusterId();
      this.withPrevious = request.getWithPrevious();
      this.responses = responses;
    }

    @Override
    public Credentials credentials() {
      return guarded.credentials();
    }

    @Override
    public void started(long from, boolean available) {
      // The indexes of another cluster mean something else.
      InvalidRequest.unless(
          clusterId.isEmpty() || clusterId.equals(String.valueOf(requests.header().clusterId())),
          "CLUSTER_MISMATCH",
          "cluster_id",
          "this node belongs to another cluster: list the keys again");
      sentThrough = from - 1;
      if (available) {
        confirmStart();
      }
    }

    @Override
    public void crossedGap() {
      confirmStart();
    }

    private void confirmStart() {
      progress(sentThrough);
      onStarted.run();
    }

    @Override
    public void events(Batch batch) {
      send(
          WatchResponse.newBuilder()
              .setIndex(batch.through())
              .setMore(batch.more())
              .addAllEvents(events.eventsOf(batch.changes(), withPrevious)));
    }

    @Override
    public void progress(long through) {
      // A requested notification can outlive the watch, and must not cover what it failed to send.
      if (!closed) {
        send(WatchResponse.newBuilder().setIndex(through));
      }
    }

    boolean isOpen() {
      return !closed && !responses.isCancelled();
    }

    private void send(WatchResponse.Builder message) {
      responses.onNext(message.setHeader(data.header()).setPrevIndex(sentThrough).build());
      if (!message.getMore()) {
        sentThrough = message.getIndex();
      }
    }

    @Override
    public void compacted(long oldest) {
      undeliverable(new Rejection(Rejection.Reason.COMPACTED, oldest).answer(0).refusal());
    }

    @Override
    public void undeliverable(Refusal refusal) {
      data.errors().log().refused(guarded, refusal, keys, 0);
      ended(refusal);
    }

    /** The client continues at another node. */
    @Override
    public boolean waitsForNode() {
      return false;
    }

    @Override
    public void ended(Refusal refusal) {
      failed(data.errors().of(refusal, requests::header));
    }

    @Override
    public void failed(RuntimeException failure) {
      if (!closed) {
        closed = true;
        responses.onError(data.errors().ofFailure(failure));
      }
    }
  }
}
