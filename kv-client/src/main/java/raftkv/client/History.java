package raftkv.client;

import java.util.Collections;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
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

  private final Engine engine;
  private final ResumingWatch source;
  private final long lastIndex;

  /** A batch, or the exception that ended the watch. */
  private final BlockingQueue<Object> queue = new LinkedBlockingQueue<>();

  private Iterator<WatchEvent> events = Collections.emptyIterator();
  private long receivedIndex;

  History(Engine engine, KeyRange keys, WatchOptions options, long lastIndex) {
    if (options.fromIndex() < 1) {
      throw new IllegalArgumentException("a history requires a start index of at least 1");
    }
    this.engine = engine;
    this.lastIndex = lastIndex;
    this.receivedIndex = options.fromIndex() - 1;
    this.source =
        new ResumingWatch(
            engine,
            keys,
            options,
            lastIndex,
            new ResumingWatch.Receiver() {
              @Override
              public void changed(WatchBatch batch) {
                queue.add(batch);
              }

              @Override
              public void failed(KvException why) {
                queue.add(why);
              }
            });
    if (receivedIndex < lastIndex) {
      engine.loop().executeIfOpen(() -> source.request(AHEAD));
      source.start();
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
    // Leaves time to give up on a silent node and to ask the next one.
    long patience = ResumingWatch.SILENCE_NANOS + engine.config().timeout().toNanos();
    Object next = queue.poll(patience, TimeUnit.NANOSECONDS);
    if (next == null) {
      String text = "no node sends the rest of the history";
      throw new KvException(
          KvException.DEADLINE, Outcome.NOT_APPLIED, Recovery.LATER, text, null, Map.of());
    }
    if (next instanceof KvException end) {
      queue.add(end);
      throw end;
    }
    engine.loop().executeIfOpen(() -> source.request(1));
    return (WatchBatch) next;
  }

  /** Releases the stream. */
  @Override
  public void close() {
    engine.loop().executeIfOpen(source::cancel);
    queue.add(Engine.closed(Outcome.NOT_APPLIED, null));
  }
}
