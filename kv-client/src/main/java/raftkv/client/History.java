package raftkv.client;

import java.time.Duration;
import java.util.Collections;
import java.util.Iterator;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import raftkv.client.session.Outcome;
import raftkv.client.session.Recovery;

/**
 * Past changes to keys, in log order. Only one thread may read it at a time.
 *
 * <p>It fails over like a {@link Watch}. Unlike a watch, it ends, and its memory use is bounded
 * even if one write changed many keys.
 */
public final class History implements AutoCloseable {
  /** Messages that are fetched before they are taken. */
  private static final int AHEAD = 2;

  private final Watch watch;
  private final long lastIndex;

  /** Leaves time to give up on a silent node and to ask the next one. */
  private final Duration patience;

  private Iterator<WatchEvent> events = Collections.emptyIterator();
  private long receivedIndex;

  History(Engine engine, KeyRange keys, WatchOptions options, long lastIndex) {
    if (options.fromIndex() < 1) {
      throw new IllegalArgumentException("a history requires a start index of at least 1");
    }
    this.patience = engine.config().timeout().plusNanos(ResumingWatch.SILENCE_NANOS);
    this.lastIndex = lastIndex;
    this.receivedIndex = options.fromIndex() - 1;
    this.watch = new Watch(engine, keys, options, lastIndex, AHEAD);
    if (receivedIndex < lastIndex) {
      var unused = watch.start();
    }
  }

  /**
   * Returns the next change, or null after the last one.
   *
   * @throws KvException if the changes have been compacted, or no node sends them
   */
  public @Nullable WatchEvent next() throws InterruptedException {
    while (!events.hasNext() && receivedIndex < lastIndex) {
      WatchBatch batch = take();
      receivedIndex = batch.index();
      events = batch.events().iterator();
    }
    WatchEvent event = events.hasNext() ? events.next() : null;
    if (event != null && event.index() > lastIndex) {
      receivedIndex = lastIndex;
      return null;
    }
    return event;
  }

  private WatchBatch take() throws InterruptedException {
    WatchBatch next = watch.next(patience);
    if (next == null) {
      String text = "no node sends the rest of the history";
      throw new KvException(
          KvException.DEADLINE, Outcome.NOT_APPLIED, Recovery.LATER, text, null, Map.of());
    }
    return next;
  }

  /** Releases the stream. */
  @Override
  public void close() {
    watch.close();
  }
}
