package raftkv.e2e.differential;

import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import raftkv.proto.etcd.Event;
import raftkv.proto.etcd.WatchCreateRequest;
import raftkv.proto.etcd.WatchRequest;
import raftkv.proto.etcd.WatchResponse;

/** One watch on a stream of its own, whose responses the caller reads one by one. */
final class WatchClient implements StreamObserver<WatchResponse>, AutoCloseable {
  private static final int PATIENCE_SECONDS = 60;

  /** Responses, and last a {@link Status}. */
  private final BlockingQueue<Object> received = new LinkedBlockingQueue<>();

  private final StreamObserver<WatchRequest> requests;

  /** Creates the watch, and waits for {@code created}. */
  WatchClient(Server server, WatchCreateRequest watch) {
    requests = server.watch(this);
    requests.onNext(WatchRequest.newBuilder().setCreateRequest(watch).build());
    next();
  }

  /**
   * Reads the events of a watch as a client whose connection breaks after each response, and which
   * resumes after the revision in its header.
   *
   * @param last the revision of the last event that the watch will report
   */
  static List<Event> resumingFromHeaders(Server server, WatchCreateRequest watch, long last) {
    List<Event> events = new ArrayList<>();
    for (long start = watch.getStartRevision(); start <= last; ) {
      try (WatchClient client =
          new WatchClient(server, watch.toBuilder().setStartRevision(start).build())) {
        WatchResponse response = client.next();
        events.addAll(response.getEventsList());
        if (response.getHeader().getRevision() < start) {
          throw Status.DATA_LOSS
              .withDescription("the header is older than the start")
              .asRuntimeException();
        }
        start = response.getHeader().getRevision() + 1;
      }
    }
    return events;
  }

  /** Reads responses until an event reaches a revision, and returns the events' revisions. */
  List<Long> revisionsThrough(long revision) {
    List<Long> seen = new ArrayList<>();
    while (seen.isEmpty() || seen.getLast() < revision) {
      next().getEventsList().forEach(event -> seen.add(event.getKv().getModRevision()));
    }
    return seen;
  }

  /** Returns the next response. Throws if the watch or its stream has ended. */
  private WatchResponse next() {
    Object next;
    try {
      next = received.poll(PATIENCE_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
    if (!(next instanceof WatchResponse response)) {
      throw (next instanceof Status status ? status : Status.DEADLINE_EXCEEDED)
          .asRuntimeException();
    }
    if (response.getCanceled()) {
      String reason = response.getCompactRevision() > 0 ? "compacted" : response.getCancelReason();
      throw Status.CANCELLED.withDescription(reason).asRuntimeException();
    }
    return response;
  }

  @Override
  public void onNext(WatchResponse response) {
    received.add(response);
  }

  @Override
  public void onError(Throwable thrown) {
    received.add(Status.fromThrowable(thrown));
  }

  @Override
  public void onCompleted() {
    received.add(Status.OK);
  }

  @Override
  public void close() {
    ((ClientCallStreamObserver<?>) requests).cancel("the client has left", null);
  }
}
