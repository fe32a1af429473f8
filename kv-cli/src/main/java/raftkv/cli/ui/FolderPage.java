package raftkv.cli.ui;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.output.Escapes;
import raftkv.client.Keys;
import raftkv.client.KvEntry;
import raftkv.client.ListPage;
import raftkv.client.PageRequest;
import raftkv.client.PageRequest.Order;
import raftkv.client.ReadMode;
import raftkv.html.Html;
import raftkv.html.Units;
import raftkv.units.ByteSizes;

/** One level of the keys with a prefix. It skips over each folder, so their sizes do not matter. */
final class FolderPage {
  static final int ROWS = 50;

  /** A slow connection shortens a page, but not below this. */
  private static final int MIN_ROWS = 10;

  static final int MAX_NAME_BYTES = 256 << 10;

  /** Folders up to this size are measured by reading them, which needs no special permission. */
  private static final int SMALL_FOLDER_KEYS = 200;

  private static final int MAX_VALUE_BYTES = 8 << 20;
  private static final int READS_IN_FLIGHT = 5;
  private static final int PREVIEW_BYTES = 120;
  private static final Duration SIZES_WAIT = Duration.ofMillis(150);

  private static final String FOLDER_ICON = "M1.5 3.5h4.5l1.5 1.8h7v7.7h-13z";
  private static final String KEY_ICON = "M3.5 1.5h6l3 3v10h-9zM6 8h4M6 11h4";

  private static final class Row {
    final Place place;
    final KvEntry first;
    long keys = 1;
    long bytes = -1;
    String preview = "";
    @Nullable KubernetesObject object;

    Row(Place place, KvEntry first) {
      this.place = place;
      this.first = first;
    }
  }

  private final Store store;
  private final FolderSizes sizes;
  private final Place place;
  private final BooleanSupplier isLate = Store.deadline();
  private final List<Row> rows = new ArrayList<>();

  /** The page starts at this name, or ends before that one. Both are relative to the prefix. */
  private final ByteString from;

  private final ByteString before;

  /** A deleted key or folder that the page links to; empty if none. */
  private final String deleted;

  private @Nullable Place following;
  private long nameBytes;

  FolderPage(Store store, FolderSizes sizes, Form query) {
    this.store = store;
    this.sizes = sizes;
    place = Place.prefix(query.text("prefix"));
    from = ByteString.copyFrom(query.bytes("from"));
    before = ByteString.copyFrom(query.bytes("before"));
    deleted = query.text("deleted");
  }

  /**
   * Opens the key or folder that the typed text names: a live one, or else the history of a deleted
   * one. If other keys start with the text, it lists them all, and links to a deleted namesake. If
   * it finds nothing, it searches for the text.
   */
  static Reply jump(Store store, Form query) throws InterruptedException {
    Place prefix = Place.prefix(query.escapedKey("to"));
    Store.Scope scope = store.mayRead(prefix.span()) ? store.scope(prefix.span()) : null;
    long count = scope == null ? 0 : scope.count();
    boolean isKey =
        scope != null
            && store.keys(scope.spans().get(0), 1, Order.ASCENDING).entries().stream()
                .anyMatch(entry -> entry.key().equals(prefix.name()));
    Place folder = prefix.name().endsWith("/") ? prefix : Place.prefix(prefix.name() + "/");
    boolean isFolder = store.mayRead(folder.span()) && store.scope(folder.span()).count() > 0;
    Place key = new Place(prefix.name(), true);
    Place deleted = null;
    if (!isKey
        && !key.name().isEmpty()
        && !folder.equals(prefix)
        && HistoryPage.exists(store, key)) {
      deleted = key;
    } else if (!isFolder && !key.name().isEmpty() && HistoryPage.exists(store, folder)) {
      deleted = folder;
    }
    if (deleted != null && !isKey && !isFolder) {
      return Reply.redirect(deleted.link("history"));
    } else if (deleted != null) {
      return Reply.redirect(prefix.link("", "deleted", deleted.name()));
    }
    Place found = isKey && count == 1 ? key : prefix;
    return Reply.redirect(count == 0 ? SearchPage.link(prefix.name()) : found.link());
  }

  Reply render() throws InterruptedException {
    Store.Scope scope = store.scope(place.span());
    ByteString start = Span.bytes(place.name());
    if (before.isEmpty()) {
      list(place.span().startingAt(start.concat(from)).within(scope.spans()), Order.ASCENDING);
    } else {
      List<Span> spans =
          new ArrayList<>(place.span().endingAt(start.concat(before)).within(scope.spans()));
      Collections.reverse(spans);
      list(spans, Order.DESCENDING);
      Collections.reverse(rows);
    }
    boolean isMeasured = measure(scope);
    String poll = isMeasured ? HistoryPage.pollLink(place, scope) : Page.ALWAYS;
    Page page = new Page(store, place.title(), Page.Tab.KEYS, poll).heading(place);
    page.button("", "History", place.link("history"), "h");
    if (!store.isReadOnly()) {
      page.button("", "Revert…", place.link("revert"), "");
      if (!place.name().isEmpty() && scope.count() > 0) {
        page.post("danger", "Delete…", "plan", "prefix", Page.shown(place.name()), "delete", "all");
      }
      page.button("primary", "New key", place.link("edit"), "n");
    }
    page.endHeading();
    linkToDeleted(page);
    if (rows.isEmpty()) {
      page.empty(
          scope.count() > 0
              ? "No more keys."
              : scope.isPartial()
                  ? "There are no keys here that you may read."
                  : "There are no keys here.");
    } else {
      page.table("listing", "Name", "Value", "#Size", "#Modified at index");
      rows.forEach(row -> addRow(page.html, row));
      page.endTable();
    }
    addPaging(page, scope);
    return page.reply();
  }

  private void linkToDeleted(Page page) {
    if (!deleted.isEmpty()) {
      Place gone = new Place(deleted, !deleted.endsWith("/"));
      String text = "History of the deleted " + (gone.isKey() ? "key " : "folder ") + gone.title();
      page.html.open("p", "").add("a", "", text, "href", gone.link("history")).end();
    }
  }

  private void list(List<Span> spans, Order order) {
    for (Span span : spans) {
      Span rest = rows.isEmpty() ? span : withoutLastRow(span, order);
      while (!rest.isEmpty()) {
        ListPage found = store.keys(rest, ROWS + 1, order);
        if (!found.entries().stream().allMatch(this::add)) {
          return;
        }
        if (found.nextPageToken().isEmpty()) {
          break;
        }
        rest = withoutLastRow(rest, order);
      }
    }
  }

  private Span withoutLastRow(Span span, Order order) {
    Span last = rows.getLast().place.span();
    return order == Order.ASCENDING ? span.after(last) : span.endingAt(last.from());
  }

  /** Returns false if the page is full. */
  private boolean add(KvEntry entry) {
    Place child = place.child(entry.key());
    if (!rows.isEmpty() && rows.getLast().place.equals(child)) {
      return true;
    }
    boolean isSlow = !child.isKey() && rows.size() >= MIN_ROWS && isLate.getAsBoolean();
    if (rows.size() == ROWS || nameBytes > MAX_NAME_BYTES || isSlow) {
      following = child;
      return false;
    }
    nameBytes += Span.bytes(entry.key()).size();
    return rows.add(new Row(child, entry));
  }

  /** Finds counts, sizes and previews. Returns false if some sizes are still being computed. */
  private boolean measure(Store.Scope scope) throws InterruptedException {
    List<Row> folders = rows.stream().filter(row -> !row.place.isKey()).toList();
    List<CompletableFuture<Long>> counts =
        folders.stream().map(row -> store.count(row.place.span().within(scope.spans()))).toList();
    for (int i = 0; i < folders.size(); i++) {
      folders.get(i).keys = Futures.on(counts.get(i));
    }
    readSmallRows(scope);
    if (scope.isPartial() || folders.stream().allMatch(row -> row.bytes >= 0)) {
      return true;
    }
    CompletableFuture<Map<String, Long>> usage = sizes.under(place.name());
    if (usage == null) {
      return false;
    }
    Futures.await(usage, SIZES_WAIT);
    boolean isDone = usage.isDone();
    Map<String, Long> bytes = usage.getNow(Map.of());
    for (Row row : folders) {
      row.bytes = row.bytes >= 0 ? row.bytes : bytes.getOrDefault(row.place.name(), -1L);
    }
    return isDone;
  }

  private void readSmallRows(Store.Scope scope) {
    List<Row> small =
        rows.stream()
            .filter(row -> row.keys <= SMALL_FOLDER_KEYS)
            .filter(row -> row.place.span().within(scope.spans()).size() == 1)
            .toList();
    long read = 0;
    for (int at = 0; at < small.size() && read < MAX_VALUE_BYTES; at += READS_IN_FLIGHT) {
      if (at >= MIN_ROWS && isLate.getAsBoolean()) {
        return;
      }
      List<Row> group = small.subList(at, Math.min(small.size(), at + READS_IN_FLIGHT));
      List<CompletableFuture<ListPage>> reads = new ArrayList<>();
      for (Row row : group) {
        PageRequest request = PageRequest.of(row.place.span().within(scope.spans()).get(0).keys());
        reads.add(
            store
                .client()
                .async()
                .list(request.withSize(SMALL_FOLDER_KEYS + 1), ReadMode.LINEARIZABLE));
      }
      for (int i = 0; i < group.size(); i++) {
        read += describe(group.get(i), Futures.orNull(reads.get(i)));
      }
    }
  }

  /** Returns the bytes that were read. A damaged value must not hide the other rows. */
  private static long describe(Row row, @Nullable ListPage entries) {
    if (entries == null) {
      return 0;
    }
    long bytes = 0;
    for (KvEntry entry : entries.entries()) {
      byte[] value = entry.value().toBytes();
      bytes += value.length + (row.place.isKey() ? 0 : Span.bytes(entry.key()).size());
      if (row.place.isKey()) {
        row.object = KubernetesObject.of(value);
        byte[] start = Arrays.copyOf(value, Math.min(value.length, 4 * PREVIEW_BYTES));
        String text = Page.shorten(Keys.of(start).replaceAll("\\s+", " "), PREVIEW_BYTES);
        row.preview = ValueFormat.of(start) == ValueFormat.HEX ? "(binary)" : Escapes.visible(text);
      }
    }
    row.bytes = entries.nextPageToken().isEmpty() ? bytes : -1;
    return bytes;
  }

  private static void addRow(Html html, Row row) {
    boolean isKey = row.place.isKey();
    String label = row.place.label();
    html.open("tr", "", "data-id", label + " " + (isKey ? row.first.modIndex() : row.keys));
    addName(html, row.place, label);
    html.open("td", isKey ? "preview" : "dim");
    if (isKey && row.first.leaseId() != 0) {
      html.add("span", "badge neutral", "lease");
    }
    if (row.object != null) {
      html.text(row.object.title());
    } else if (row.preview.isEmpty()) {
      html.text(isKey ? "" : Page.count(row.keys, "key"));
    } else {
      Secrets.mask(html, row.place.name(), () -> html.text(row.preview));
    }
    html.end();
    html.add("td", "number", row.bytes < 0 ? Units.NONE : ByteSizes.format(row.bytes));
    html.add("td", "number dim", isKey ? Long.toString(row.first.modIndex()) : "").end();
  }

  static void addName(Html html, Place place, String label) {
    boolean isKey = place.isKey();
    html.open("td", "").open("a", "row " + (isKey ? "leaf" : "folder"), "href", place.link());
    html.open("svg", "icon", "viewBox", "0 0 16 16", "aria-hidden", "true");
    html.add("path", "", "", "d", isKey ? KEY_ICON : FOLDER_ICON).end();
    html.add("span", "", label).end().end();
  }

  private void addPaging(Page page, Store.Scope scope) {
    String total = Page.count(scope.count(), "key");
    page.html.open("div", "heading");
    page.html.add("p", "dim", scope.isPartial() ? total + " that you may read" : total);
    page.html.open("nav", "actions", "aria-label", "Pages");
    boolean isBackward = !before.isEmpty();
    if (isBackward ? following != null : !from.isEmpty()) {
      page.button("", "First", place.link(), "");
      String first = isBackward ? relative(rows.get(0).place) : Keys.of(from.toByteArray());
      page.button("", "Previous", place.link("", "before", first), "[");
    }
    if (isBackward) {
      page.button("", "Next", place.link("", "from", Keys.of(before.toByteArray())), "]");
    } else if (following != null) {
      page.button("", "Next", place.link("", "from", relative(following)), "]");
    }
    page.endHeading();
  }

  private String relative(Place child) {
    return Keys.of(
        Span.bytes(child.name()).substring(Span.bytes(place.name()).size()).toByteArray());
  }
}
