package raftkv.client;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a {@link KvCache} up to date. A watch delivers the changes, but its silence proves nothing:
 * the node may be cut off from the leader. So the feed also repeats this check:
 *
 * <pre>
 *   IDLE --&gt; READING ----------------------&gt; CATCHING_UP --------------&gt; IDLE
 *            gets the cluster's index with   until the view has that index. It was then
 *            a linearizable read. At first,  current when the read was sent. If no event
 *            and after a compaction, also    gets it there, the watch asks the leader for
 *            lists the keys at that index    a progress notification
 * </pre>
 *
 * <p>An error leads back to IDLE, or stops the cache. Owned by the loop, except for {@link #start}
 * and {@link #close}.
 */
final class CacheFeed implements ResumingWatch.Receiver {
  static final Duration CHECK_INTERVAL = Duration.ofSeconds(2);

  /** Time for events in flight to arrive, and the shortest pause between two checks. */
  private static final long SHORT_PAUSE_NANOS = 50_000_000L;

  /** The largest page that nodes allow. */
  private static final int PAGE_SIZE = 1_000;

  /** Each rejected login doubles the pause, this many times. Nodes throttle repeated failures. */
  private static final int MAX_DOUBLINGS = 3;

  /** Once it has started, only these errors and a rejected fixed password stop the cache. */
  private static final Set<String> FATAL =
      Set.of(
          KvException.CLOSED,
          KvException.CLUSTER_MISMATCH,
          KvException.UNAUTHENTICATED,
          KvException.PERMISSION_DENIED,
          KvException.NOT_PERMITTED);

  private enum State {
    IDLE,
    READING,
    CATCHING_UP,
    STOPPED
  }

  private final Engine engine;
  private final String prefix;
  private final long intervalNanos;
  private final KvCache cache;
  private final Operation<?, ?, ListPage> readIndex;
  private final CompletableFuture<Void> started = new CompletableFuture<>();
  private final Consumer<KvException> onClientClosed = this::close;
  private final long createdNanos;
  private State state = State.IDLE;
  private Runnable cancelTimer = () -> {};
  private @Nullable ResumingWatch watch;
  private String clusterId = "";
  private boolean needsList = true;
  private boolean failing;
  private int rejectedLogins;
  private long nextCheckNanos;
  private Moment checkBegan;
  private long checkIndex;

  /** The highest index that a caller has asked for since the last check began. */
  private long wantedIndex;

  CacheFeed(Engine engine, String prefix, Duration checkInterval, KvCache cache) {
    this.engine = engine;
    this.prefix = prefix;
    this.intervalNanos = checkInterval.toNanos();
    this.cache = cache;
    this.checkBegan = engine.loop().now();
    this.createdNanos = checkBegan.nanos();
    PageRequest oneKey = PageRequest.of(prefix).withSize(1).with(PageRequest.Part.KEYS);
    this.readIndex = Reads.list(oneKey, ReadMode.LINEARIZABLE);
  }

  /** Starts from any thread. The future completes once the keys are loaded and watched. */
  CompletableFuture<Void> start() {
    engine.contract().start(this::check, onClientClosed);
    return started;
  }

  /** Stops from any thread. */
  void close(KvException why) {
    cache.fail(why);
    started.completeExceptionally(why);
    engine.loop().executeIfOpen(() -> stop(why));
  }

  /** Brings the next check forward, in case no event takes the view to this index. */
  void hurryTo(long index) {
    wantedIndex = Math.max(wantedIndex, index);
    boolean checksSoon = nextCheckNanos - engine.loop().nowNanos() <= SHORT_PAUSE_NANOS;
    if (state == State.IDLE && isWanted() && !checksSoon) {
      idle(SHORT_PAUSE_NANOS);
    }
  }

  private boolean isWanted() {
    return wantedIndex > cache.view().index();
  }

  private void idle(long pauseNanos) {
    enter(State.IDLE);
    nextCheckNanos = engine.loop().nowNanos() + pauseNanos;
    cancelTimer = engine.loop().schedule(this::check, pauseNanos);
  }

  private void enter(State next) {
    cancelTimer.run();
    state = next;
  }

  private void check() {
    enter(State.READING);
    wantedIndex = 0;
    checkBegan = engine.loop().now();
    long seenIndex = cache.view().index();
    read(
        readIndex,
        page -> {
          checkIndex = page.index();
          if (checkIndex < seenIndex) {
            String text = "the cluster went back from index " + seenIndex + " to " + checkIndex;
            stop(KvException.permanent(KvException.CLUSTER_MISMATCH, text));
          } else if (needsList) {
            list(PageRequest.of(prefix).withSize(PAGE_SIZE), EntryTree.EMPTY);
          } else {
            catchUp();
          }
        });
  }

  private void list(PageRequest request, EntryTree earlierPages) {
    read(
        Reads.list(request, ReadMode.LINEARIZABLE.at(checkIndex)),
        page -> {
          EntryTree entries = earlierPages;
          for (KvEntry entry : page.entries()) {
            entries = entries.with(entry);
          }
          if (page.nextPageToken().isEmpty()) {
            needsList = false;
            publish(new CacheView(checkIndex, entries), "listed");
            catchUp();
          } else {
            list(request.after(page), entries);
          }
        });
  }

  private void read(Operation<?, ?, ListPage> operation, Consumer<ListPage> next) {
    var unused =
        engine
            .submit(operation, CallStyle.UNARY)
            .handle((page, error) -> onResponse(page, error, next))
            .exceptionally(this::onBug);
  }

  private @Nullable Void onResponse(
      ListPage page, @Nullable Throwable error, Consumer<ListPage> next) {
    if (state == State.STOPPED) {
      return null;
    }
    if (error instanceof KvException cause) {
      onError(cause);
    } else if (error != null) {
      onBug(error);
    } else if (clusterId.isEmpty() || clusterId.equals(page.by().clusterId())) {
      clusterId = page.by().clusterId();
      next.accept(page);
    } else {
      String text = "the nodes now belong to cluster " + page.by().clusterId();
      stop(KvException.permanent(KvException.CLUSTER_MISMATCH, text + ", not " + clusterId));
    }
    return null;
  }

  /** A future would swallow this, for example an OutOfMemoryError during a list. */
  private @Nullable Void onBug(Throwable thrown) {
    KvException cause = KvException.permanent("INTERNAL", cache + " failed: " + thrown);
    cause.initCause(thrown);
    stop(cause);
    return null;
  }

  private void catchUp() {
    enter(State.CATCHING_UP);
    ResumingWatch open = watch;
    if (open == null) {
      WatchOptions from = WatchOptions.from(cache.view().index() + 1);
      open = new ResumingWatch(engine, KeyRange.prefix(prefix), from, this);
      watch = open;
      open.expectCluster(clusterId);
      open.requestProgress(checkIndex);
      open.request(Long.MAX_VALUE);
      open.start();
      warnUnlessCaughtUp();
    } else {
      ResumingWatch lagging = open;
      Runnable hurry =
          () -> {
            warnUnlessCaughtUp();
            lagging.requestProgress(checkIndex);
          };
      cancelTimer = engine.loop().schedule(hurry, SHORT_PAUSE_NANOS);
    }
    finishCheck();
  }

  /** A watch retries silently and without end, so an outage that begins now causes no error. */
  private void warnUnlessCaughtUp() {
    Runnable late = () -> warn("its watch has not reached index " + checkIndex);
    cancelTimer = engine.loop().schedule(late, intervalNanos);
  }

  private void warn(@Nullable String why) {
    if (!failing && started.isDone()) {
      failing = true;
      KvCache.LOG.log(Level.WARNING, cache + " may be out of date, and retries: " + why);
    }
  }

  private void finishCheck() {
    if (state == State.CATCHING_UP && cache.view().index() >= checkIndex) {
      cache.confirm(checkBegan);
      rejectedLogins = 0;
      if (failing) {
        failing = false;
        KvCache.LOG.log(Level.INFO, cache + " is up to date again");
      }
      idle(isWanted() ? SHORT_PAUSE_NANOS : intervalNanos);
    }
  }

  @Override
  public void begun() {
    started.complete(null);
  }

  @Override
  public void changed(WatchBatch batch) {
    EntryTree entries = cache.view().entries();
    for (WatchEvent event : batch.events()) {
      KvEntry entry = event.entry();
      entries = entry == null ? entries.without(event.key()) : entries.with(entry);
    }
    advance(batch.index(), entries);
  }

  @Override
  public void progressed(long index) {
    advance(index, cache.view().entries());
  }

  private void advance(long index, EntryTree entries) {
    if (index > cache.view().index()) {
      publish(new CacheView(index, entries), "has");
      finishCheck();
    }
  }

  private void publish(CacheView view, String verb) {
    cache.publish(view);
    if (engine.isTraced()) {
      engine.trace(cache + " " + verb + " " + view);
    }
  }

  @Override
  public void failed(KvException why) {
    watch = null;
    needsList = why.reason().equals(KvException.COMPACTED);
    // A read in flight continues the check by itself.
    if (state != State.READING || isFatal(why)) {
      onError(why);
    }
  }

  private boolean isFatal(KvException error) {
    if (started.isDone()) {
      return FATAL.contains(error.reason())
          || (error.reason().equals(KvException.AUTH_FAILED) && !engine.login().canPasswordChange);
    }
    boolean timedOut =
        engine.loop().nowNanos() - createdNanos >= engine.config().timeout().toNanos();
    return timedOut || !error.reason().equals(KvException.COMPACTED);
  }

  private void onError(KvException error) {
    if (isFatal(error)) {
      stop(error);
      return;
    }
    warn(error.getMessage());
    boolean isRejected = error.reason().equals(KvException.AUTH_FAILED);
    long pauseNanos = intervalNanos << (isRejected ? Math.min(rejectedLogins++, MAX_DOUBLINGS) : 0);
    idle(error.reason().equals(KvException.COMPACTED) ? SHORT_PAUSE_NANOS : pauseNanos);
  }

  private void stop(KvException cause) {
    if (state == State.STOPPED) {
      return;
    }
    enter(State.STOPPED);
    engine.contract().forget(onClientClosed);
    if (watch != null) {
      watch.cancel();
    }
    if (started.isDone() && !cause.reason().equals(KvException.CLOSED)) {
      KvCache.LOG.log(Level.ERROR, cache + " has stopped: " + cause.getMessage());
    }
    cache.fail(cause);
    started.completeExceptionally(cause);
  }
}
