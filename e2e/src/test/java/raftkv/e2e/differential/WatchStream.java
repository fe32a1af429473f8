package raftkv.e2e.differential;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import raftkv.proto.etcd.Event;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.TxnRequest;
import raftkv.proto.etcd.WatchCreateRequest;
import raftkv.proto.etcd.WatchCreateRequest.FilterType;
import raftkv.proto.etcd.WatchProgressRequest;
import raftkv.proto.etcd.WatchRequest;
import raftkv.proto.etcd.WatchResponse;

/**
 * The watches of a program that share one stream. The stream's events are written down when the
 * program has ended. How many events a response carries is left to the server, so the events of a
 * watch are written one by one.
 *
 * <p>The program's thread sends, gRPC's threads deliver the responses; hence the locks.
 */
final class WatchStream implements StreamObserver<WatchResponse> {
  private static final long PATIENCE_MILLIS = 30_000;
  private static final long PROGRESS_MILLIS = 100;

  /** No server comes as far as this revision. */
  static final long FAR_REVISION = 1_000_000_000_000L;

  private final Dictionary names;
  private final List<String> problems;
  private final StreamObserver<WatchRequest> requests;
  private final Server server;
  private boolean isHalfClosed;

  /** Waits for the {@code created} of a step that has not done so itself. */
  private @Nullable Runnable unawaited;

  // Guarded by this.
  private final List<Watch> watches = new ArrayList<>();
  private final Map<Long, Watch> open = new LinkedHashMap<>();
  private final List<WatchResponse> strays = new ArrayList<>();
  private @Nullable Status ended;
  private int created;
  private int marks;

  /**
   * Watches that existed when progress was first asked for. Also etcd may answer when others were
   * created meanwhile, which have not caught up.
   */
  private List<Watch> marked = List.of();

  /** What the steps that asked for progress write if none is reported. */
  private final List<List<String>> progressLines = new ArrayList<>();

  /**
   * Opens the stream.
   *
   * @param problems gets what is wrong with the stream, not with one of its watches
   */
  WatchStream(Server server, Dictionary names, List<String> problems) {
    this.server = server;
    this.names = names;
    this.problems = problems;
    this.requests = server.watch(this);
  }

  /** One watch. Guarded by the stream. */
  private static final class Watch {
    private final WatchCreateRequest request;
    private final List<String> lines;
    private final List<WatchResponse> responses = new ArrayList<>();
    private final Set<String> problems = new TreeSet<>();
    private boolean isCancelledByClient;
    private boolean isWithinRevision;
    private long lastRevision;
    private long lastHeader;
    private long mark;
    private long resumesAfter;

    Watch(WatchCreateRequest request, List<String> lines) {
      this.request = request;
      this.lines = lines;
    }

    /** A watch without a key is one of the smallest key. */
    ByteString firstKey() {
      return request.getKey().isEmpty() ? ByteString.copyFrom(new byte[1]) : request.getKey();
    }

    /** Whether a write to its key has to be reported. */
    boolean reportsWrites() {
      return request.getStartRevision() < FAR_REVISION
          && !request.getFiltersList().containsAll(List.of(FilterType.NOPUT, FilterType.NODELETE));
    }

    void take(WatchResponse response, boolean canResumeAfterCreated) {
      long revision = response.getHeader().getRevision();
      if (response.getEventsCount() == 0 && !response.getCreated() && !response.getCanceled()) {
        mark = Math.max(mark, revision);
        isWithinRevision = false;
        return;
      }
      responses.add(response);
      for (Event event : response.getEventsList()) {
        long changed = event.getKv().getModRevision();
        problem(changed <= mark, "an event comes after a mark for its revision");
        problem(changed <= resumesAfter, "an event comes after a header with its revision");
        problem(changed > revision, "the header is older than the events");
        problem(changed < lastRevision, "events are out of order");
      }
      if (response.getEventsCount() > 0) {
        long first = response.getEvents(0).getKv().getModRevision();
        problem(first == lastRevision && !isWithinRevision, "a revision is split");
        boolean continuesLast = first == lastRevision || revision == lastHeader;
        problem(isWithinRevision && !continuesLast, "the last fragment is missing");
        lastHeader = revision;
        lastRevision = response.getEvents(response.getEventsCount() - 1).getKv().getModRevision();
        isWithinRevision = response.getFragment();
      }
      if (response.getEventsCount() > 0 ? !response.getFragment() : canResumeAfterCreated) {
        resumesAfter = Math.max(resumesAfter, revision);
      }
    }

    private void problem(boolean isThere, String sentence) {
      if (isThere) {
        problems.add("! " + sentence);
      }
    }
  }

  /** Sends a request and waits for its answer, if it gets one. */
  void send(Step step, WatchRequest request, List<String> lines) {
    awaitCreated();
    if (isHalfClosed) {
      lines.add("not sent: the stream is half-closed");
    } else if (step.method().equals(Step.HALF_CLOSE)) {
      isHalfClosed = true;
      requests.onCompleted();
    } else if (request.hasCreateRequest()) {
      create(step, request, lines);
    } else if (request.hasCancelRequest()) {
      cancel(request, lines);
    } else {
      if (request.hasProgressRequest()) {
        progressLines.add(lines);
        markWatches();
      }
      requests.onNext(request);
    }
  }

  private void create(Step step, WatchRequest request, List<String> lines) {
    Watch watch = new Watch(request.getCreateRequest(), lines);
    synchronized (this) {
      watches.add(watch);
    }
    requests.onNext(request);
    // etcd usually keeps the order of a connection, but does not guarantee it. So it shows what a
    // client gets that waits. Over JSON, each call has a connection of its own.
    if (step.method().equals(Step.WATCH_NO_WAIT)
        && server.isOurs()
        && server.protocol() == Server.Protocol.GRPC) {
      unawaited = () -> awaitCreated(step, watch);
    } else {
      awaitCreated(step, watch);
    }
  }

  /** Waits until every watch has been created. */
  void awaitCreated() {
    Runnable wait = unawaited;
    unawaited = null;
    if (wait != null) {
      wait.run();
    }
  }

  private void awaitCreated(Step step, Watch watch) {
    if (await(PATIENCE_MILLIS, () -> !watch.responses.isEmpty())) {
      long id = watch.responses.get(0).getWatchId();
      if (watch.request.getWatchId() == 0 && id >= 0) {
        names.sawNumber(Name.WATCH, step.number(), id);
      }
    } else {
      watch.lines.add("! not answered");
    }
  }

  private synchronized void markWatches() {
    marked = progressLines.size() == 1 ? List.copyOf(watches) : marked;
  }

  private void cancel(WatchRequest request, List<String> lines) {
    Watch watch;
    synchronized (this) {
      watch = open.get(request.getCancelRequest().getWatchId());
      if (watch != null) {
        watch.isCancelledByClient = true;
      }
    }
    requests.onNext(request);
    if (watch != null && !await(PATIENCE_MILLIS, () -> !open.containsValue(watch))) {
      lines.add("! not answered");
    }
  }

  /**
   * Writes something that each open watch has to report.
   *
   * @return the revision of that write; 0 if there was none
   */
  static long writeMarkers(Server server, List<WatchStream> streams) {
    Set<ByteString> keys = new TreeSet<>(ByteString.unsignedLexicographicalComparator());
    for (WatchStream stream : streams) {
      synchronized (stream) {
        stream.open.values().forEach(watch -> keys.add(watch.firstKey()));
      }
    }
    TxnRequest.Builder puts = TxnRequest.newBuilder();
    keys.forEach(key -> puts.addSuccessBuilder().getRequestPutBuilder().setKey(key));
    return keys.isEmpty()
        ? 0
        : server.call(KVGrpc.getTxnMethod(), puts.build()).getHeader().getRevision();
  }

  /** Waits until each watch has reported the marker, and writes down what it reported before. */
  void finish(long marker) {
    List<Watch> all;
    synchronized (this) {
      all = List.copyOf(watches);
    }
    try {
      all.stream().filter(Watch::reportsWrites).forEach(watch -> awaitMarker(watch, marker));
      awaitProgress();
    } catch (StatusRuntimeException e) {
      problems.add("! the stream ended: " + e.getStatus());
    }
    synchronized (this) {
      all.forEach(watch -> write(watch, marker == 0 ? Long.MAX_VALUE : marker));
      for (WatchResponse stray : strays) {
        problems.add("! for no open watch: " + Messages.toText(names.toNames(stray)));
      }
    }
    // Etcd goes on sending events to a client that only says that it sends nothing more.
    ((ClientCallStreamObserver<?>) requests).cancel("the program has ended", null);
  }

  private void awaitMarker(Watch watch, long marker) {
    if (!await(PATIENCE_MILLIS, () -> watch.lastRevision >= marker || !open.containsValue(watch))) {
      watch.lines.add("! the last write was not reported");
    }
  }

  /** A server may drop a request for progress while a watch catches up, so it is repeated. */
  private void awaitProgress() {
    if (progressLines.isEmpty() || isHalfClosed || !hasOnlyCurrentWatches()) {
      return;
    }
    for (long waited = 0; waited < PATIENCE_MILLIS; waited += PROGRESS_MILLIS) {
      if (await(PROGRESS_MILLIS, () -> marks > 0)) {
        return;
      }
      requests.onNext(
          WatchRequest.newBuilder()
              .setProgressRequest(WatchProgressRequest.getDefaultInstance())
              .build());
    }
    progressLines.forEach(lines -> lines.add("! no progress was reported"));
  }

  private synchronized boolean hasOnlyCurrentWatches() {
    return !open.isEmpty()
        && open.values().stream()
            .allMatch(watch -> watch.request.getStartRevision() < FAR_REVISION);
  }

  private void write(Watch watch, long marker) {
    for (WatchResponse response : watch.responses) {
      if (watch.isCancelledByClient && !response.getCreated()) {
        // Which events came before the cancellation is a matter of luck.
        watch.lines.addAll(response.getCanceled() ? List.of("canceled: true") : List.of());
        continue;
      }
      if (response.getCreated() || response.getCanceled()) {
        watch.lines.add(Messages.toText(names.toNames(withoutEvents(watch, response))));
      }
      WatchResponse.Builder events = WatchResponse.newBuilder();
      response.getEventsList().stream()
          .filter(event -> event.getKv().getModRevision() < marker)
          .forEach(events::addEvents);
      watch.lines.addAll(Messages.toLines(names.toNames(events.build())));
    }
    watch.lines.addAll(watch.problems);
  }

  /**
   * Drops the headers that differ. If the start was compacted, etcd's has no revision. If the watch
   * may start in the past, etcd's {@code created} names the newest revision, and the product's the
   * one before the start.
   */
  private static WatchResponse withoutEvents(Watch watch, WatchResponse response) {
    long start = watch.request.getStartRevision();
    boolean mayReplay = !response.getCanceled() && start > 0 && start < FAR_REVISION;
    WatchResponse.Builder without = response.toBuilder().clearEvents();
    return (mayReplay || response.getCompactRevision() != 0 ? without.clearHeader() : without)
        .build();
  }

  @Override
  public synchronized void onNext(WatchResponse response) {
    Watch watch = open.get(response.getWatchId());
    if (response.getCreated() && created < watches.size()) {
      watch = watches.get(created++);
      if (!response.getCanceled()) {
        open.put(response.getWatchId(), watch);
      }
    }
    if (watch != null) {
      watch.take(response, server.isOurs());
    } else if (response.getWatchId() == -1 && response.getEventsCount() == 0) {
      marks++;
      long revision = response.getHeader().getRevision();
      marked.forEach(each -> each.mark = Math.max(each.mark, revision));
    } else {
      strays.add(response);
    }
    if (response.getCanceled()) {
      open.remove(response.getWatchId());
    }
    notifyAll();
  }

  @Override
  public synchronized void onError(Throwable thrown) {
    ended = Status.fromThrowable(thrown);
    notifyAll();
  }

  @Override
  public synchronized void onCompleted() {
    ended = Status.OK;
    notifyAll();
  }

  /** Waits for a condition. Returns false after the given time, and throws if the stream ends. */
  private synchronized boolean await(long millis, BooleanSupplier condition) {
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
    while (!condition.getAsBoolean()) {
      long left = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
      if (ended != null) {
        throw new StatusRuntimeException(ended);
      } else if (left <= 0) {
        return false;
      }
      try {
        wait(left);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException(e);
      }
    }
    return true;
  }
}
