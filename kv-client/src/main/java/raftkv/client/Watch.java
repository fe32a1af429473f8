package raftkv.client;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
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
  private final Inbox<WatchBatch> inbox;
  private final CompletableFuture<Void> begun = new CompletableFuture<>();
  private final Consumer<KvException> onClientClosed = this::end;
  private final int ahead;

  Watch(Engine engine, KeyRange keys, WatchOptions options) {
    this(engine, keys, options, 0, AHEAD);
  }

  /** Creates the watch of a {@link History}. */
  Watch(Engine engine, KeyRange keys, WatchOptions options, long lastIndex, int ahead) {
    this.engine = engine;
    this.ahead = ahead;
    this.inbox = new Inbox<>(engine.contract());
    this.source = new ResumingWatch(engine, keys, options, lastIndex, new Receiver());
  }

  private final class Receiver implements ResumingWatch.Receiver {
    @Override
    public void begun() {
      begun.complete(null);
    }

    @Override
    public void changed(WatchBatch batch) {
      inbox.add(batch);
    }

    @Override
    public void failed(KvException why) {
      end(why);
    }
  }

  /** Begins. The future completes when later changes will certainly be told. */
  CompletableFuture<Void> start() {
    request(ahead);
    engine.contract().start(source::start, onClientClosed);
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
    return Objects.requireNonNull(next(ChronoUnit.FOREVER.getDuration()), "the wait is unlimited");
  }

  /**
   * Waits for the next changes. Returns null if there are none before the timeout.
   *
   * @throws KvException if the watch has ended
   */
  public @Nullable WatchBatch next(Duration patience) throws InterruptedException {
    WatchBatch next = inbox.take(TimeUnit.NANOSECONDS.convert(patience));
    if (next != null) {
      request(1);
    }
    return next;
  }

  private void end(KvException why) {
    engine.contract().forget(onClientClosed);
    engine.loop().executeIfOpen(source::cancel);
    inbox.end(why);
    begun.completeExceptionally(why);
  }

  /** Cancels the watch. A thread blocked in {@link #next} gets {@link KvException#CLOSED}. */
  @Override
  public void close() {
    end(Contract.closed());
  }
}
