package raftkv.cli.undo;

import org.jspecify.annotations.Nullable;
import raftkv.client.History;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.client.WatchEvent;
import raftkv.client.WatchOptions;

/** The part of a range's history that the cluster still has, oldest change first. */
public final class Changes implements AutoCloseable {
  private final KvClient client;
  private final KeyRange keys;
  private final long lastIndex;
  private WatchOptions options;
  private History history;
  private boolean hasBegun;

  /** Reads from the index in the options, or the oldest retained one, up to {@code lastIndex}. */
  public Changes(KvClient client, KeyRange keys, WatchOptions options, long lastIndex) {
    this.client = client;
    this.keys = keys;
    this.options = options;
    this.lastIndex = lastIndex;
    this.history = client.history(keys, options, lastIndex);
  }

  /**
   * Returns the next change, or null after the last one.
   *
   * @throws KvException with COMPACTED if compaction overtakes the reader
   */
  public @Nullable WatchEvent next() throws InterruptedException {
    while (true) {
      try {
        WatchEvent event = history.next();
        hasBegun = true;
        return event;
      } catch (KvException failure) {
        // Each retry starts later, and at the latest after lastIndex.
        if (hasBegun || failure.oldestIndex() <= options.fromIndex()) {
          throw failure;
        }
        history.close();
        options = new WatchOptions(failure.oldestIndex(), options.previous());
        history = client.history(keys, options, lastIndex);
      }
    }
  }

  /** The index at which the changes start. Known after the first {@link #next}. */
  public long firstIndex() {
    return options.fromIndex();
  }

  @Override
  public void close() {
    history.close();
  }
}
