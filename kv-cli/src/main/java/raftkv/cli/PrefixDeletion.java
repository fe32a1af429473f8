package raftkv.cli;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.cluster.Pages;
import raftkv.cli.common.options.RootCommand;
import raftkv.client.DeletedKeys;
import raftkv.client.KeyRange;
import raftkv.client.KvEntry;
import raftkv.client.KvException;
import raftkv.client.ListPage;
import raftkv.client.PageRequest;
import raftkv.client.WriteOptions;

/**
 * Removes all keys with a prefix: at once, or in steps if they are more than one request may
 * delete.
 */
final class PrefixDeletion {
  /** A step deletes half of what it may, because others can add keys meanwhile. */
  private static final int PAGES_A_STEP = 5;

  private final RootCommand root;
  private final String prefix;
  private final WriteOptions options;

  /** Volatile, and written after {@link #indexBefore}: an interrupt reports both. */
  private volatile long count;

  private int steps;
  private long indexBefore;
  private @Nullable DeletedKeys last;

  PrefixDeletion(RootCommand root, String prefix, WriteOptions options) {
    this.root = root;
    this.prefix = prefix;
    this.options = options;
  }

  /**
   * Removes the keys.
   *
   * @param mayTakeSteps false if the request has an identity, which belongs to a single write
   * @throws KvException if a request failed. Those before it have deleted {@link #count} keys
   */
  void run(boolean mayTakeSteps) {
    KvException tooMany = delete(KeyRange.prefix(prefix));
    while (tooMany != null) {
      if (!mayTakeSteps) {
        throw tooMany;
      }
      String end = endOfStep();
      KeyRange step = end == null ? KeyRange.prefix(prefix) : KeyRange.between(prefix, end);
      KvException failure = delete(step);
      tooMany = end == null ? failure : tooMany;
    }
  }

  /** Deletes the keys; returns the refusal if they are too many for one request. */
  private @Nullable KvException delete(KeyRange keys) {
    try {
      DeletedKeys deleted = Futures.on(root.client().async().deleteRange(keys, options));
      last = deleted;
      long before = count;
      indexBefore = before == 0 ? deleted.index() - 1 : indexBefore;
      count = before + deleted.count();
      steps++;
      return null;
    } catch (KvException failure) {
      if (failure.reason().equals("TOO_MANY_KEYS")) {
        return failure;
      }
      throw failure;
    }
  }

  /** Returns the key behind those of the next step; null if no more than one step is left. */
  private @Nullable String endOfStep() {
    PageRequest first =
        PageRequest.of(prefix).with(PageRequest.Part.KEYS).withSize(Pages.MAX_ENTRIES);
    Pages pages = Pages.eachCurrent(root.pageSource(), first);
    String lastKey = null;
    for (int i = 0; i < PAGES_A_STEP; i++) {
      ListPage page = pages.next();
      if (page == null) {
        return null;
      }
      for (KvEntry entry : page.entries()) {
        lastKey = entry.key();
      }
    }
    return lastKey + '\0';
  }

  /** The number of keys that were deleted. */
  long count() {
    return count;
  }

  /** The last index at which all deleted keys existed. */
  long indexBefore() {
    return indexBefore;
  }

  /** The number of requests that did it. */
  int steps() {
    return steps;
  }

  /** The answer to the last request. */
  DeletedKeys last() {
    return Objects.requireNonNull(last);
  }
}
