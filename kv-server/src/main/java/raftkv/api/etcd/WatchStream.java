package raftkv.api.etcd;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.api.ApiServer;
import raftkv.api.Errors;
import raftkv.api.GuardedCall;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.net.inbound.PausedRefusal;
import raftkv.node.contract.RequestDeadline;
import raftkv.proto.etcd.WatchCreateRequest;
import raftkv.proto.etcd.WatchCreateRequest.FilterType;
import raftkv.proto.etcd.WatchRequest;
import raftkv.proto.etcd.WatchResponse;
import raftkv.service.ValueLoader;
import raftkv.service.auth.AuthRefusals;
import raftkv.service.auth.Credentials;
import raftkv.service.watch.ClientWatch;
import raftkv.service.watch.Subscription;
import raftkv.state.store.History;
import raftkv.state.watch.Batch;
import raftkv.state.watch.Selection;

/**
 * One call of etcd's Watch: the ids and messages of a {@link Subscription}. Owned by the loop.
 *
 * <p>etcd's clients never retry a refused watch, but they resume a stream that ends with
 * UNAVAILABLE, Go's on its next endpoint. So if this node has no room for a watch:
 *
 * <pre>
 *   the stream                        then                     because
 *   holds a large share, or is JSON   the watch is refused     no other node would admit it; its
 *                                                              client has no such retry
 *   has no other watch                it ends after a pause    it has nothing to lose
 *   is young                          it ends after a pause    it is still restoring its watches
 *   is old                            the watch is refused     its client may be leaking watches
 * </pre>
 */
final class WatchStream implements StreamObserver<WatchRequest>, Subscription.Listener {
  private static final long NO_ID = -1;
  private static final long FROM_NOW = Long.MAX_VALUE;
  private static final ByteString SMALLEST_KEY = ByteString.copyFrom(new byte[1]);

  /**
   * With this many refusals unsent, further requests stay in the transport. All other requests are
   * read at once, because a write on the same connection would overtake them there.
   */
  private static final int MAX_UNSENT_REFUSALS = 128;

  /** A client has resumed all watches of a stream within this time. */
  private static final long YOUNG_NANOS = 30_000_000_000L;

  private final GuardedCall<?, ?> guarded = GuardedCall.current();
  private final Credentials credentials = guarded.credentials();
  private final EtcdNode node;
  private final Errors errors;
  private final WatchEvents events;
  private final ServerCallStreamObserver<WireMessage> call;
  private final Subscription subscription;
  private final Map<Long, Watcher> watchers = new HashMap<>();
  private final long openedNanos;
  private long nextId;

  /** Clients match responses to requests by their order, so none may follow an unanswered one. */
  private boolean isEnding;

  WatchStream(
      EtcdNode node,
      ApiServer.Shared shared,
      WatchEvents events,
      ServerCallStreamObserver<WireMessage> call,
      Consumer<WatchStream> onEnd) {
    this.node = node;
    this.openedNanos = node.requests.nowNanos();
    this.errors = shared.errors();
    this.events = events;
    this.call = call;
    this.subscription = shared.watches().subscribe(guarded.allowance(), this);
    guarded.carry(subscription);
    Runnable close =
        () -> {
          subscription.close();
          onEnd.accept(this);
        };
    call.setOnCancelHandler(close);
    call.setOnCloseHandler(close);
    call.disableAutoRequest();
    call.request(MAX_UNSENT_REFUSALS);
  }

  @Override
  public void onNext(WatchRequest request) {
    switch (request.getRequestUnionCase()) {
      case CREATE_REQUEST -> create(request.getCreateRequest());
      case CANCEL_REQUEST -> cancel(request.getCancelRequest().getWatchId());
      case PROGRESS_REQUEST -> {
        subscription.requestProgress(through -> send(response(NO_ID, through)));
        call.request(1);
      }
      case REQUESTUNION_NOT_SET -> call.request(1);
    }
  }

  private void create(WatchCreateRequest request) {
    Selection selection = selection(request);
    long wanted = request.getWatchId();
    if (isEnding) {
      return;
    } else if (request.getStartRevision() < 0) {
      refuse(EtcdErrors.COMPACTED.text());
    } else if (selection.range().isEmpty()) {
      refuse("mvcc: watcher range is empty");
    } else if (wanted == NO_ID || (wanted != 0 && watchers.containsKey(wanted))) {
      refuse("mvcc: duplicate watch ID provided on the WatchStream");
    } else {
      new Watcher(wanted == 0 ? freeId() : wanted, selection)
          .open(
              new ClientWatch.Request(
                  selection, request.getStartRevision(), request.getProgressNotify()));
    }
  }

  private static Selection selection(WatchCreateRequest request) {
    ByteString key = request.getKey().isEmpty() ? SMALLEST_KEY : request.getKey();
    return new Selection(
        KvMessages.keys(key, request.getRangeEnd()),
        !request.getFiltersList().contains(FilterType.NOPUT),
        !request.getFiltersList().contains(FilterType.NODELETE),
        request.getPrevKv(),
        request.getFragment());
  }

  private long freeId() {
    while (watchers.containsKey(nextId)) {
      nextId++;
    }
    return nextId++;
  }

  private void onNoRoom(ClientWatch.Request request, String reason) {
    errors.log().nameLargestClients();
    boolean isYoung = node.requests.nowNanos() - openedNanos < YOUNG_NANOS;
    boolean isAtFault = subscription.hasLargeShareWith(request);
    if ((isYoung || watchers.isEmpty()) && !isAtFault && !guarded.isJson()) {
      isEnding = true;
      node.loop.schedule(() -> sendAway(reason), PausedRefusal.PAUSE_NANOS);
    } else {
      refuse(reason);
    }
  }

  /** Ends the stream so that its client resumes it. */
  void sendAway(String reason) {
    if (guarded.isOpen()) {
      guarded.abort(Status.UNAVAILABLE.withDescription(reason).asRuntimeException());
    }
  }

  /** Whether Go's client could resume all watches on a new stream, without COMPACTED. */
  boolean canResume() {
    History.View history = node.machine.history();
    return history == null || watchers.values().stream().allMatch(it -> it.canResume(history));
  }

  private void refuse(String reason) {
    subscription.respondInOrder(() -> {
      sendRefusal(reason);
      call.request(1);
    });
  }

  private void sendRefusal(String reason) {
    send(
        response(NO_ID, node.revision())
            .setCreated(true)
            .setCanceled(true)
            .setCancelReason(reason));
  }

  /** Go's client compares the reason with this form of the error, to decide whether to log in. */
  private static String reasonOf(Refusal refusal) {
    if (!AuthRefusals.isDenial(refusal)) {
      return refusal.sentence();
    }
    Status error = EtcdErrors.of(refusal).getStatus();
    String code =
        switch (error.getCode()) {
          case INVALID_ARGUMENT -> "InvalidArgument";
          case UNAUTHENTICATED -> "Unauthenticated";
          default -> "PermissionDenied";
        };
    return "rpc error: code = " + code + " desc = " + error.getDescription();
  }

  private void cancel(long id) {
    Watcher watcher = watchers.remove(id);
    if (watcher != null) {
      subscription.respondInOrder(watcher::cancel);
    }
    call.request(1);
  }

  /**
   * Clients and proxies resume after the revision in a header, so it names what has been sent, not
   * what the store has (safety rule 9.3).
   */
  private WatchResponse.Builder response(long id, long sentThrough) {
    // Log entries after the last change are future revisions to a client. The first revision is 1.
    long revision = Math.max(1, Math.min(sentThrough, node.revision()));
    return WatchResponse.newBuilder().setHeader(node.header(revision)).setWatchId(id);
  }

  private void send(WatchResponse.Builder response) {
    call.onNext(WireMessage.of(response.build()));
  }

  /** A client that has sent its last request still receives events. */
  @Override
  public void onCompleted() {}

  @Override
  public void onError(Throwable broken) {
    subscription.close();
  }

  @Override
  public Credentials credentials() {
    return credentials;
  }

  /** A client that wants to move on when there is no leader says so: {@code LeaderGuard}. */
  @Override
  public boolean waitsForNode() {
    return true;
  }

  /**
   * Go's client resumes a stream, and logs in again for it, only after UNAVAILABLE, and not after
   * "no leader". Patroni, over JSON, logs in again only after the error's own code.
   */
  @Override
  public void ended(Refusal refusal) {
    if (!AuthRefusals.isDenial(refusal)) {
      call.onError(EtcdErrors.STOPPED.status());
    } else if (guarded.isJson()) {
      call.onError(EtcdErrors.of(refusal));
    } else {
      String text = EtcdErrors.of(refusal).getStatus().getDescription();
      call.onError(Status.UNAVAILABLE.withDescription(text).asRuntimeException());
    }
  }

  @Override
  public void failed(RuntimeException failure) {
    call.onError(errors.ofFailure(failure));
  }

  /** The messages of one watch. */
  private final class Watcher implements ClientWatch.Receiver {
    private final long id;
    private final Selection selection;
    private @Nullable ClientWatch watch;

    /** The log index up to which all events have been sent. */
    private long sentThrough;

    /** The revision that Go's client would ask for on a new stream. */
    private long resumesAt;

    Watcher(long id, Selection selection) {
      this.id = id;
      this.selection = selection;
    }

    void open(ClientWatch.Request request) {
      watchers.put(id, this);
      resumesAt = request.from() == 0 ? FROM_NOW : request.from();
      long deadline = node.requests.nowNanos() + RequestDeadline.DEFAULT_NANOS;
      Outcome<ClientWatch> created = subscription.create(request, deadline, this);
      watch = created.result();
      Refusal refusal = created.refusal();
      if (refusal == null) {
        call.request(1);
      } else {
        watchers.remove(id);
        record(refusal);
        onNoRoom(request, refusal.sentence());
      }
    }

    private void record(Refusal refusal) {
      errors.log().refused(guarded, refusal, selection.range(), 0);
    }

    /** A watch of an existing key, such as a lock waiter's, outlives the history (ADR 103). */
    boolean canResume(History.View history) {
      boolean outlivesHistory =
          selection.range().isOneKey()
              && selection.deletes()
              && !selection.withPrevious()
              && node.machine.now().get(selection.range().from()) != null;
      return resumesAt >= Math.max(history.compacted, outlivesHistory ? 0 : history.completeFrom);
    }

    void cancel() {
      if (watch != null) {
        watch.close();
      }
      send(response(id, sentThrough).setCanceled(true));
    }

    @Override
    public void started(long from, boolean available) {
      sentThrough = from - 1;
      resumesAt = resumesAt == FROM_NOW ? Math.min(sentThrough, node.revision()) : from;
      send(response(id, sentThrough).setCreated(true));
    }

    /** As in etcd, a refused watch uses up no id, unless a later one has taken the next. */
    @Override
    public void refused(Refusal denial) {
      if (watchers.remove(id, this) && nextId == id + 1) {
        nextId = id;
      }
      record(denial);
      sendRefusal(reasonOf(denial));
    }

    @Override
    public void events(Batch batch) {
      // Go's client joins fragments under the first one's header, so each names its own revision.
      WireMessage head =
          WireMessage.of(response(id, batch.through()).setFragment(batch.more()).build());
      if (!batch.more()) {
        sentThrough = batch.through();
        resumesAt = batch.changes().getLast().index() + 1;
      }
      boolean streamed = ValueLoader.isStreamed(batch.bytes(), batch.changes().size());
      WireMessage body =
          streamed
              ? WatchEvents.streamed(batch.changes(), selection.withPrevious())
              : WireMessage.concat(events.shared(batch.changes(), selection.withPrevious()));
      WireMessage response = WireMessage.concat(List.of(head, body));
      if (streamed) {
        guarded.sendOn(node.service.readWorker(), () -> call.onNext(response), () -> {});
      } else {
        call.onNext(response);
      }
    }

    @Override
    public void progress(long through) {
      sentThrough = through;
      resumesAt = through + 1;
      send(response(id, through));
    }

    @Override
    public void compacted(long oldest) {
      record(Refusal.logCompacted(oldest));
      end(response(id, sentThrough).setCompactRevision(oldest));
    }

    @Override
    public void undeliverable(Refusal refusal) {
      record(refusal);
      end(response(id, sentThrough).setCancelReason(reasonOf(refusal)));
    }

    private void end(WatchResponse.Builder response) {
      watchers.remove(id, this);
      send(response.setCanceled(true));
    }
  }
}
