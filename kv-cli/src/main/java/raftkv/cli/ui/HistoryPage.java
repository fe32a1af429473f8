package raftkv.cli.ui;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import raftkv.cli.undo.Changes;
import raftkv.cli.undo.Timeline;
import raftkv.client.KeyRange;
import raftkv.client.KvEntry;
import raftkv.client.WatchEvent;
import raftkv.client.WatchOptions;
import raftkv.html.Html;
import raftkv.html.Tone;
import raftkv.html.Units;

/**
 * The changes of a key or prefix, newest first.
 *
 * <p>The cluster sends history only oldest first, so the page reads windows of indexes, going back.
 * A window grows while it finds little, and shrinks if it holds more than a page should read. With
 * {@code index}, it lists the keys of one write instead.
 */
final class HistoryPage {
  static final int WRITES = 20;

  private static final int KEYS_PER_WRITE = 3;
  private static final int FOLDER_DIFF_LINES = 16;
  private static final int KEY_DIFF_LINES = 100;

  private static final int FIRST_WINDOW = 256;
  private static final int GROWTH = 32;
  private static final int MAX_WINDOW_EVENTS = 2_000;
  private static final int MAX_WINDOW_BYTES = 6 << 20;

  /** Each permitted range takes a stream of its own. */
  private static final int MAX_SPANS = 8;

  private static final Duration MARKS_TIMEOUT = Duration.ofMillis(250);

  /** One change. Its values are not kept. */
  private record Change(String key, String verb, Tone tone, ValueDiff diff) {}

  /** The changes at one index. */
  private static final class Write {
    final List<WatchEvent> events = new ArrayList<>();
    final List<Change> changes = new ArrayList<>();
    long keys;
    boolean isCut;
  }

  private final Store store;
  private final Place place;
  private final long before;

  /** The one write to show, or 0; and how many of its keys earlier pages have shown. */
  private final long only;

  private final long skipped;
  private final TreeMap<Long, Write> writes = new TreeMap<>();

  /** The oldest index that the cluster has, as far as known. */
  private long oldest = 1;

  HistoryPage(Store store, Form query) {
    this.store = store;
    place = Place.ofQuery(query);
    only = query.number("index");
    skipped = only == 0 ? 0 : query.number("skip");
    before = only == 0 ? query.number("before") : only + 1;
  }

  /** Whether the history has a change of a place that the user may read. */
  static boolean exists(Store store, Place place) throws InterruptedException {
    if (!store.mayRead(place.span())) {
      return false;
    }
    Store.Scope scope = store.scope(place.span());
    KeyRange keys = scope.spans().get(0).keys();
    try (Changes changes = new Changes(store.client(), keys, WatchOptions.from(1), scope.index())) {
      return changes.next() != null;
    }
  }

  static String pollLink(Place place, Store.Scope scope) {
    return scope.spans().size() > MAX_SPANS ? Page.ALWAYS : pollLink(place, scope.index());
  }

  static String pollLink(Place place, long index) {
    return place.link("poll", "since", Long.toString(index));
  }

  /**
   * Tells a live page whether its keys have changed: the response is "changed", or the next link to
   * poll. No stream outlives the request, so open tabs hold neither threads nor watches.
   */
  static Reply poll(Store store, Form query) throws InterruptedException {
    Place place = Place.ofQuery(query);
    Store.Scope scope = store.scope(place.span());
    long since = query.number("since");
    // A restored cluster can have a lower index.
    boolean hasChanged = scope.index() < since || scope.spans().size() > MAX_SPANS;
    for (int i = 0; i < scope.spans().size() && !hasChanged; i++) {
      KeyRange keys = scope.spans().get(i).keys();
      try (Changes changes =
          new Changes(store.client(), keys, WatchOptions.from(since + 1), scope.index())) {
        hasChanged = changes.next() != null || changes.firstIndex() > since + 1;
      }
    }
    return Reply.plain(200, hasChanged ? "changed" : pollLink(place, scope));
  }

  Reply render() throws InterruptedException {
    Store.Scope scope = store.scope(place.span());
    Page.Tab tab = place.name().isEmpty() ? Page.Tab.CHANGES : Page.Tab.KEYS;
    String poll = before > 0 ? null : pollLink(place, scope);
    Page page = new Page(store, "History of " + place.title(), tab, poll).heading(place);
    page.button("", place.isKey() ? "Value" : "Browse", place.link(), "h");
    if (!store.isReadOnly()) {
      page.button("", "Revert…", place.link("revert"), "");
    }
    page.endHeading();
    if (scope.spans().size() > MAX_SPANS) {
      return page.empty("Your permissions cover too many separate ranges here. Open a folder.")
          .reply();
    }
    long unread =
        search(scope.spans(), before > 0 ? Math.min(before - 1, scope.index()) : scope.index());
    if (writes.isEmpty()) {
      page.empty(
          scope.limit(
              unread < oldest ? "The history has no changes" : "No changes after index " + unread));
    } else {
      Timeline times =
          Timeline.load(
              store.client().cluster(), scope.by().clusterId(), writes.firstKey(), MARKS_TIMEOUT);
      writes.descendingMap().forEach((index, write) -> addWrite(page, index, write, times));
    }
    String end = oldest > 1 ? "Changes before index " + oldest + " have been compacted." : "";
    page.html.open("div", "heading").add("p", "dim", unread < oldest ? end : "");
    page.html.open("nav", "actions", "aria-label", "Pages");
    if (before > 0) {
      page.button("", "Newest", place.link("history"), "[");
    }
    if (unread >= oldest) {
      page.button("", "Older", place.link("history", "before", Long.toString(unread + 1)), "]");
    }
    return page.endHeading().reply();
  }

  /** Fills the page, and returns the newest index that it does not cover. */
  private long search(List<Span> spans, long newest) throws InterruptedException {
    BooleanSupplier isLate = Store.deadline();
    long last = newest;
    long width = only == 0 ? FIRST_WINDOW : 1;
    long crowded = 0;
    // Until a write is found, each window grows, or ends at one that is known.
    while (last >= Math.max(oldest, only)
        && writes.size() < WRITES
        && (writes.isEmpty() || !isLate.getAsBoolean())) {
      long first = Math.max(oldest, last - width + 1);
      TreeMap<Long, Write> found = new TreeMap<>();
      long stoppedAt = read(spans, first, last, found);
      first = Math.max(first, oldest);
      if (stoppedAt > 0 && first < last) {
        crowded = stoppedAt;
        width = Math.max(1, Math.min((stoppedAt - first) / 2, last - stoppedAt));
        continue;
      }
      keep(found);
      last = first - 1;
      // Stops short of a crowded index, which then gets a window of its own.
      width = Math.max(1, Math.min(width * GROWTH, last < crowded ? last : last - crowded));
    }
    return writes.size() == WRITES ? writes.firstKey() - 1 : last;
  }

  /** Returns the index at which the window proved too large, or 0. */
  private long read(List<Span> spans, long first, long last, TreeMap<Long, Write> found)
      throws InterruptedException {
    long events = 0;
    long bytes = 0;
    WatchOptions options = WatchOptions.from(first).withPrevious();
    for (Span span : spans) {
      try (Changes changes = new Changes(store.client(), span.keys(), options, last)) {
        WatchEvent event = changes.next();
        oldest = changes.firstIndex() > first ? changes.firstIndex() : oldest;
        for (; event != null; event = changes.next()) {
          Write write = found.computeIfAbsent(event.index(), index -> new Write());
          if (write.keys++ < skipped) {
            continue;
          }
          if (write.events.size() < (only == 0 ? KEYS_PER_WRITE : FolderPage.ROWS)) {
            write.events.add(event);
          }
          bytes += bytesOf(event);
          if (++events > MAX_WINDOW_EVENTS || bytes > MAX_WINDOW_BYTES) {
            write.isCut = true;
            return event.index();
          }
        }
      }
    }
    return 0;
  }

  static long bytesOf(WatchEvent event) {
    return (long) event.key().length() + size(event.entry()) + size(event.previous());
  }

  private static int size(@Nullable KvEntry entry) {
    return entry == null ? 0 : entry.value().toBytes().length;
  }

  private void keep(TreeMap<Long, Write> found) {
    while (!found.isEmpty() && writes.size() < WRITES) {
      Map.Entry<Long, Write> newest = found.pollLastEntry();
      Write write = newest.getValue();
      write.events.forEach(event -> write.changes.add(describe(event)));
      write.events.clear();
      writes.put(newest.getKey(), write);
    }
  }

  private Change describe(WatchEvent event) {
    KvEntry old = event.previous();
    KvEntry now = event.entry();
    ValueDiff diff =
        old == null && now == null
            ? ValueDiff.remark("the previous value has been compacted")
            : ValueDiff.of(
                old == null ? null : old.value(),
                now == null ? null : now.value(),
                place.isKey() ? KEY_DIFF_LINES : FOLDER_DIFF_LINES);
    if (now == null) {
      return new Change(event.key(), "deleted", Tone.BAD, diff);
    }
    return now.version() == 1
        ? new Change(event.key(), "created", Tone.GOOD, diff)
        : new Change(event.key(), "updated", Tone.NEUTRAL, diff);
  }

  private void addWrite(Page page, long index, Write write, Timeline times) {
    Html html = page.html.open("section", "card write", "data-id", Long.toString(index));
    html.open("div", "heading").open("p", "").add("b", "", "Index " + index);
    html.add("span", "dim", time(times.around(index))).end();
    if (!store.isReadOnly() && index > 1) {
      String name = Page.shown(place.name());
      html.open("div", "actions");
      if (!place.isKey()) {
        page.post(
            "small", "Undo this write…", "plan", "prefix", name, "undo", Long.toString(index));
      }
      String to = Long.toString(index - 1);
      page.post("small", "Revert to before this…", "plan", place.field(), name, "to", to);
      html.end();
    }
    html.end();
    for (Change change : write.changes) {
      html.open("p", "change").add("span", "badge " + change.tone.style(), change.verb);
      html.add("a", "row", Page.brief(change.key), "href", Place.key(change.key).link()).end();
      Secrets.mask(html, change.key, () -> change.diff.addTo(html));
    }
    addRest(html, index, write);
    html.end();
  }

  private void addRest(Html html, long index, Write write) {
    long shown = skipped + write.changes.size();
    long more = write.keys - shown;
    if (more > 0 || (write.isCut && !place.isKey())) {
      String count = (write.isCut ? "and at least " : "and ") + Page.count(more, "more key");
      String skip = only == 0 ? "" : Long.toString(shown);
      String link = place.link("history", "index", Long.toString(index), "skip", skip);
      html.open("p", "")
          .add("a", "", more > 0 ? count : "and perhaps more keys", "href", link)
          .end();
    }
  }

  private static String time(Timeline.Bounds bounds) {
    Instant shown = bounds.shownTime();
    if (shown != null) {
      return (bounds.isTight() ? "" : "by ") + Units.time(shown.toEpochMilli());
    }
    return bounds.before() == null ? "" : "after " + Units.time(bounds.before().millis());
  }
}
