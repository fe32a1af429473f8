package raftkv.cli.ui;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.cluster.LockKeys;
import raftkv.cli.common.output.Escapes;
import raftkv.client.AsyncKv;
import raftkv.client.Compare;
import raftkv.client.KeyRange;
import raftkv.client.Keys;
import raftkv.client.KvEntry;
import raftkv.client.LeaseInfo;
import raftkv.client.ListPage;
import raftkv.client.OperationResult;
import raftkv.client.PageRequest;
import raftkv.client.PageRequest.Order;
import raftkv.client.ReadMode;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;
import raftkv.client.TxnResult;
import raftkv.html.Html;

/**
 * Locks and elections, with their holders and queues. A lock is a folder in which a key is named
 * after its own lease, in hex. The oldest key of the folder holds the lock.
 *
 * <p>The cluster has no list of locks. To find them among many keys, the page lets a node check
 * whether a range has any lease at all, and splits only the ranges that do.
 */
final class LocksPage {
  static final int LOCKS = 20;
  static final int LISTED_KEYS = 1_000;

  private static final int MAX_WAITERS = 10;

  private final Store store;
  private final String from;

  /** What remains to be searched, in order. */
  private final Deque<Span> rest = new ArrayDeque<>();

  private final Set<String> folders = new LinkedHashSet<>();
  private int shownLocks;

  LocksPage(Store store, Form query) {
    this.store = store;
    from = query.text("from");
  }

  Reply render() {
    Store.Scope scope = store.scope(Span.prefix(""));
    rest.addAll(Span.prefix("").startingAt(Span.bytes(from)).within(scope.spans()));
    BooleanSupplier isLate = Store.deadline();
    for (boolean hasMoved = false; !rest.isEmpty() && folders.size() < LOCKS; ) {
      hasMoved |= search(rest.pop());
      if (hasMoved && isLate.getAsBoolean()) {
        break;
      }
    }
    // Searching many keys is too expensive to repeat every few seconds.
    boolean isLive = scope.count() <= 100L * LISTED_KEYS;
    Page page = new Page(store, "Locks", Page.Tab.LOCKS, isLive ? Page.ALWAYS : null);
    page.html.open("header", "").add("h1", "", "Locks and elections");
    page.html.add("p", "dim", "The oldest key holds the lock. The others wait in order.").end();
    addLocks(page, scope);
    String next = rest.isEmpty() ? "" : Keys.of(rest.element().from().toByteArray());
    page.html.open("div", "heading");
    page.html.add("p", "dim", next.isEmpty() ? "" : "Searched up to " + Page.brief(next));
    page.html.open("nav", "actions", "aria-label", "Pages");
    if (!from.isEmpty()) {
      page.button("", "First", "locks", "[");
    }
    if (!next.isEmpty()) {
      page.button("", "Continue", Form.link("locks", "from", next), "]");
    }
    return page.endHeading().reply();
  }

  private void addLocks(Page page, Store.Scope scope) {
    List<Runnable> sections = folders.stream().map(folder -> read(page, folder, scope)).toList();
    sections.forEach(Runnable::run);
    if (shownLocks == 0) {
      String none = "No " + (from.isEmpty() ? "" : "further ") + "locks are held";
      String found = rest.isEmpty() ? none : "No locks so far";
      page.empty(found + (scope.isPartial() ? " in the folders that you may read." : "."));
    } else if (scope.isPartial()) {
      page.html.add("p", "dim", "Only locks in the folders that you may read are listed.");
    }
  }

  /** Returns false if the span was only split. */
  private boolean search(Span span) {
    KeyRange keys = span.keys();
    TxnResult probe =
        store
            .client()
            .txn(
                Txn.when(Compare.number(keys, Compare.Property.LEASE_ID, Compare.Relation.EQUAL, 0))
                    .otherwise(edge(keys, Order.ASCENDING), edge(keys, Order.DESCENDING)));
    if (probe.succeeded()) {
      return true;
    }
    if (((OperationResult.Found) probe.results().get(0)).count() <= LISTED_KEYS) {
      list(span);
      return true;
    }
    KvEntry first = Objects.requireNonNull(probe.entry(0));
    if (first.leaseId() != 0) {
      list(span);
      return true;
    }
    ByteString middle = middle(first.key(), Objects.requireNonNull(probe.entry(1)).key());
    rest.push(span.startingAt(middle));
    rest.push(span.endingAt(middle));
    return false;
  }

  private static TxnOperation edge(KeyRange keys, Order order) {
    return new TxnOperation.Read(keys, 1, order, TxnOperation.Content.KEYS, 0);
  }

  /** Returns a bound that is above the first key, and not above the last. */
  private static ByteString middle(String first, String last) {
    byte[] low = Keys.toBytes(first);
    byte[] high = Keys.toBytes(last);
    int at = Arrays.mismatch(low, high);
    int lowByte = at < low.length ? Byte.toUnsignedInt(low[at]) : -1;
    high[at] = (byte) ((lowByte + Byte.toUnsignedInt(high[at]) + 1) / 2);
    return ByteString.copyFrom(high, 0, at + 1);
  }

  private void list(Span span) {
    ListPage found = store.keys(span, LISTED_KEYS, Order.ASCENDING);
    Span left = span;
    for (KvEntry entry : found.entries()) {
      left = left.after(Span.key(entry.key()));
      if (LockKeys.isLockKey(entry)) {
        String folder = entry.key().substring(0, entry.key().lastIndexOf('/') + 1);
        folders.add(folder);
        left = left.after(Span.prefix(folder));
      }
      if (folders.size() == LOCKS) {
        break;
      }
    }
    if (!left.isEmpty() && (folders.size() == LOCKS || !found.nextPageToken().isEmpty())) {
      rest.push(left);
    }
  }

  /** Starts to read a lock, and returns what adds it to the page. */
  private Runnable read(Page page, String folder, Store.Scope scope) {
    Span span = Span.prefix(folder);
    if (!span.within(scope.spans()).equals(List.of(span))) {
      return () -> {};
    }
    AsyncKv client = store.client().async();
    PageRequest request = PageRequest.of(folder).with(PageRequest.Part.KEYS).withSize(LISTED_KEYS);
    CompletableFuture<Long> count = store.count(List.of(span));
    CompletableFuture<List<KvEntry>> line =
        client
            .list(request, ReadMode.LINEARIZABLE)
            .thenApply(found ->
                found.entries().stream()
                    .filter(entry -> found.nextPageToken().isEmpty())
                    .sorted(Comparator.comparingLong(KvEntry::createIndex))
                    .limit(1 + MAX_WAITERS)
                    .toList());
    return () -> add(page, folder, Futures.on(count), Futures.on(line));
  }

  /** The line is empty if it is too long to be sorted. */
  private void add(Page page, String folder, long count, List<KvEntry> line) {
    String name = folder.substring(0, folder.length() - 1);
    KvEntry holder = store.client().leaderOf(name);
    if (holder == null) {
      return;
    }
    shownLocks++;
    List<KvEntry> shown = new ArrayList<>(List.of(holder));
    line.stream()
        .filter(entry -> entry.createIndex() > holder.createIndex())
        .limit(MAX_WAITERS)
        .forEach(shown::add);
    Html html = page.html.open("section", "").open("header", "").open("h2", "");
    html.add("a", "row", Page.brief(folder), "href", Place.prefix(folder).link()).end();
    String value = Escapes.visible(Page.shorten(holder.value().toText(), 80));
    html.open("div", "dim");
    if (!value.isEmpty()) {
      Secrets.mask(html, holder.key(), () -> html.text("held by " + value + ", "));
    }
    html.text(Page.number(Math.max(0, count - 1)) + " waiting").end().end();
    addQueue(page, shown);
    html.end();
  }

  private void addQueue(Page page, List<KvEntry> shown) {
    Html html = page.html;
    page.table("queue", "Position", "Key", "#Fencing token", "#Lease expires");
    List<CompletableFuture<LeaseInfo>> leases =
        shown.stream()
            .filter(e -> e.leaseId() != 0)
            .map(e -> store.client().leases().info(e.leaseId()))
            .toList();
    Iterator<CompletableFuture<LeaseInfo>> lease = leases.iterator();
    for (int i = 0; i < shown.size(); i++) {
      KvEntry entry = shown.get(i);
      Place key = Place.key(entry.key());
      html.open("tr", "", "data-id", entry.createIndex() + (i == 0 ? " holds" : "")).open("td", "");
      html.add("span", i == 0 ? "badge good" : "dim", i == 0 ? "holder" : Integer.toString(i))
          .end();
      html.open("td", "").add("a", "", key.label(), "href", key.link()).end();
      html.add("td", "number", Long.toString(entry.createIndex()));
      html.add(
              "td",
              "number",
              entry.leaseId() == 0 ? "never" : KeyPage.expiry(Futures.orNull(lease.next())))
          .end();
    }
    page.endTable();
  }
}
