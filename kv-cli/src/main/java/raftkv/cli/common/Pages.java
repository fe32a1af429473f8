package raftkv.cli.common;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import raftkv.client.ListPage;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;

/**
 * Requests the pages of a list in order. A --timeout applies to all of them together; the default
 * timeout applies to each.
 */
public final class Pages {
  /** The maximum size of a page. */
  public static final int MAX_ENTRIES = 1_000;

  private final RootCommand root;
  private final RemainingTime time;
  private ReadMode mode;
  private @Nullable PageRequest next;
  private @Nullable CompletableFuture<ListPage> ahead;

  /** How many more entries the caller wants from the state of the first page. */
  private long entriesOfOneState;

  private Pages(RootCommand root, ReadMode mode, PageRequest first, long entriesOfOneState) {
    this.root = root;
    this.mode = mode;
    this.next = first;
    this.entriesOfOneState = entriesOfOneState;
    this.time = new RemainingTime(root.timeoutOr(RootCommand.DEFAULT_TIMEOUT));
  }

  /**
   * Pages that all show one state. They fail with COMPACTED if the history drops it meanwhile.
   *
   * @param limit the caller asks for no further page once it has this many entries
   */
  public static Pages ofOneState(RootCommand root, ReadMode mode, PageRequest first, long limit) {
    return new Pages(root, mode, first, limit);
  }

  /** Pages that each show the current state. They need no history, but can miss a renamed key. */
  public static Pages eachCurrent(RootCommand root, PageRequest first) {
    return new Pages(root, ReadMode.LINEARIZABLE, first, 0);
  }

  /** Returns the next page, or null after the last one. */
  public @Nullable ListPage next() {
    PageRequest wanted = next;
    if (wanted == null) {
      return null;
    }
    ListPage page = Futures.on(ahead == null ? request(wanted) : ahead);
    boolean hasMore = !page.nextPageToken().isEmpty();
    if (hasMore && mode.atIndex() == 0 && page.entries().size() < entriesOfOneState) {
      // Only the token of a page that was read at an index keeps that index. Most lists have a
      // single page, which so costs one request and needs no history.
      mode = mode.at(page.index());
      page = Futures.on(request(wanted));
    }
    next = page.nextPageToken().isEmpty() ? null : wanted.after(page);
    entriesOfOneState -= page.entries().size();
    // The node reads the next page while the caller prints this one.
    ahead = next != null && entriesOfOneState > 0 ? request(next) : null;
    return page;
  }

  private CompletableFuture<ListPage> request(PageRequest wanted) {
    Duration timeout = root.hasTimeout() ? time.rest() : RootCommand.DEFAULT_TIMEOUT;
    return root.client().async().list(wanted, mode, timeout);
  }
}
