package raftkv.client;

import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A blocking stream of changes to keys. Only one thread may read it at a time.
 *
 * <pre>{@code
 * try (Watch watch = client.watch(KeyRange.prefix("config/"), WatchOptions.NOW)) {
 *   while (true) {
 *     watch.next().events().forEach(this::reload);
 *   }
 * }
 * }</pre>
 *
 * <p>The watch fails over without losing or repeating events. {@link #next} throws a {@link
 * KvException} with {@link KvException#COMPACTED} if the reader has fallen behind the retained
 * history. It also fails if the user has lost the permission or can no longer log in.
 */
public final class Watch implements AutoCloseable {
  /** Batches that are fetched before they are taken. */
  private static final int AHEAD = 16;

  private final Engine engine;
  private final ResumingWatch source;

  /** A batch, or the exception that ended the watch. */
  private final BlockingQueue<Object> queue = new LinkedBlockingQueue<>();

  private final CompletableFuture<Void> begun = new CompletableFuture<>();

  Watch(Engine engine, KeyRange keys, WatchOptions options) {
    this.engine = engine;
    this.source = new ResumingWatch(engine, keys, options, new Queue());
  }

  private final class Queue implements ResumingWatch.Receiver {
    @Override
    public void begun() {
      begun.complete(null);
    }

    @Override
    public void changed(WatchBatch batch) {
      queue.add(batch);
    }

    @Override
    public void failed(KvException why) {
      begun.completeExceptionally(why);
      queue.add(why);
    }
  }

  /** Begins. The future completes when later changes will certainly be told. */
  CompletableFuture<Void> start() {
    request(AHEAD);
    source.start();
    return begun;
  }

  private void request(int batches) {
    engine.loop().executeIfOpen(() -> source.request(batches));
  }

  /**
   * Waits for the next changes.
   *
   * @throws KvException if the watch has ended
   */
  public WatchBatch next() throws InterruptedException {
    return taken(queue.take());
  }

  /**
   * Waits for the next changes. Returns null if there are none before the timeout.
   *
   * @throws KvException if the watch has ended
   */
  public @Nullable WatchBatch next(Duration patience) throws InterruptedException {
    Object next = queue.poll(patience.toNanos(), TimeUnit.NANOSECONDS);
    return next == null ? null : taken(next);
  }

  private WatchBatch taken(Object next) {
    if (next instanceof KvException end) {
      // Each later call tells it too.
      queue.add(end);
      throw end;
    }
    request(1);
    return (WatchBatch) next;
  }

  /** Cancels the watch. A thread blocked in {@link #next} gets {@link KvException#CLOSED}. */
  @Override
  public void close() {
    engine.loop().executeIfOpen(source::cancel);
    queue.add(Engine.closed(raftkv.client.session.Outcome.NOT_APPLIED, null));
  }
}
