package raftkv.cli.common.cluster;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import raftkv.client.ListPage;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;

/** Requests the pages of a list in order. */
public final class Pages {
  /** The maximum size of a page. */
  public static final int MAX_ENTRIES = 1_000;

  /** Requests one page. */
  public interface Source {
    CompletableFuture<ListPage> request(PageRequest page, ReadMode mode);
  }

  private final Source source;
  private ReadMode mode;
  private @Nullable PageRequest next;
  private @Nullable CompletableFuture<ListPage> ahead;

  /** How many more entries the caller wants from the state of the first page. */
  private long entriesOfOneState;

  private Pages(Source source, ReadMode mode, PageRequest first, long entriesOfOneState) {
    this.source = source;
    this.mode = mode;
    this.next = first;
    this.entriesOfOneState = entriesOfOneState;
  }

  /**
   * Pages that all show one state. They fail with COMPACTED if the history drops it meanwhile.
   *
   * @param limit the caller asks for no further page once it has this many entries
   */
  public static Pages ofOneState(Source source, ReadMode mode, PageRequest first, long limit) {
    return new Pages(source, mode, first, limit);
  }

  /** Pages that each show the current state. They need no history, but can miss a renamed key. */
  public static Pages eachCurrent(Source source, PageRequest first) {
    return new Pages(source, ReadMode.LINEARIZABLE, first, 0);
  }

  /** Returns the next page, or null after the last one. */
  public @Nullable ListPage next() {
    PageRequest wanted = next;
    if (wanted == null) {
      return null;
    }
    ListPage page = Futures.on(ahead == null ? source.request(wanted, mode) : ahead);
    boolean hasMore = !page.nextPageToken().isEmpty();
    if (hasMore && mode.atIndex() == 0 && page.entries().size() < entriesOfOneState) {
      // Only the token of a page that was read at an index keeps that index. Most lists have a
      // single page, which so costs one request and needs no history.
      mode = mode.at(page.index());
      page = Futures.on(source.request(wanted, mode));
    }
    next = page.nextPageToken().isEmpty() ? null : wanted.after(page);
    entriesOfOneState -= page.entries().size();
    // The node reads the next page while the caller prints this one.
    ahead = next != null && entriesOfOneState > 0 ? source.request(next, mode) : null;
    return page;
  }
}
