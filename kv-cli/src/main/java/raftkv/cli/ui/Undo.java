package raftkv.cli.ui;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.undo.Revert;
import raftkv.cli.undo.RevertPlan;
import raftkv.client.FateResult;
import raftkv.client.History;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;
import raftkv.client.ListPage;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;
import raftkv.client.WatchEvent;
import raftkv.client.WatchOptions;
import raftkv.html.Tone;

/**
 * Plans to take back the writes at some indexes, and no other write. It reads only the keys that
 * they changed, and leaves out those that have changed again.
 */
final class Undo {
  private static final int MAX_READS_IN_FLIGHT = 64;
  private static final int MAX_BYTES_IN_FLIGHT = 2 << 20;
  private static final int MAX_NAMED = 10;

  /** A change, and the request for its key's present version. */
  private record Pending(WatchEvent event, long bytes, CompletableFuture<ListPage> version) {}

  private final KvClient client;
  private final NavigableSet<Long> indexes = new TreeSet<>();

  /** The state at the index of the preview. */
  private final ReadMode present;

  private final List<String> named = new ArrayList<>();
  private final String remark;
  private long changedAgain;

  /**
   * The writes to take back.
   *
   * @param field their indexes, as {@link Undo#field} writes them
   * @param remark why a transaction with an unknown outcome is not among them; or empty
   */
  record Writes(String field, String remark) {}

  Undo(KvClient client, Writes writes, long presentIndex) {
    this.client = client;
    remark = writes.remark;
    present = ReadMode.LINEARIZABLE.at(presentIndex);
    for (String word : writes.field.isEmpty() ? new String[0] : writes.field.split(" ", -1)) {
      if (!word.matches("[1-9][0-9]{0,17}") || Long.parseLong(word) > presentIndex) {
        throw new UsageError(
            "The write to undo must have an index from 1 to " + presentIndex + ".");
      }
      indexes.add(Long.parseLong(word));
    }
  }

  /** Finds the writes of a run whose last transaction has an unknown outcome. */
  static Writes resolve(Revert revert) {
    FateResult last = revert.cancelUncertain();
    List<Long> written = new ArrayList<>(revert.indexes());
    String remark = "";
    if (last != null && last.index() > 0 && last.fate() == FateResult.Fate.APPLIED) {
      // If its guards failed, that index has no changes.
      written.add(last.index());
    } else if (last != null && last.fate() == FateResult.Fate.NOT_APPLIED) {
      remark = "It was not applied, and never will be.";
    } else {
      remark = "The cluster no longer knows its outcome. If the history shows it, undo it there.";
    }
    return new Writes(field(written), remark);
  }

  static String field(Collection<Long> indexes) {
    return indexes.stream().map(String::valueOf).collect(Collectors.joining(" "));
  }

  String field() {
    return field(indexes);
  }

  String question() {
    return indexes.size() == 1
        ? "Undo the write at index " + indexes.first() + "?"
        : "Undo " + Page.count(indexes.size(), "write") + " from index " + indexes.first() + "?";
  }

  /**
   * Adds the changes within a span to the plan.
   *
   * @param progress receives the number of changes that have been read
   */
  void compare(Span span, RevertPlan plan, LongConsumer progress)
      throws IOException, InterruptedException {
    if (indexes.isEmpty()) {
      return;
    }
    WatchOptions options = WatchOptions.from(indexes.first()).withPrevious();
    Deque<Pending> reads = new ArrayDeque<>();
    long bytes = 0;
    long read = 0;
    try (History history = client.history(span.keys(), options, indexes.last())) {
      for (WatchEvent event = history.next(); event != null; event = history.next()) {
        if (indexes.contains(event.index())) {
          reads.add(readVersion(event));
          bytes += reads.getLast().bytes;
        }
        while (reads.size() > MAX_READS_IN_FLIGHT || bytes > MAX_BYTES_IN_FLIGHT) {
          bytes -= reads.element().bytes;
          add(reads.remove(), plan);
        }
        progress.accept(++read);
      }
    }
    for (Pending pending : reads) {
      add(pending, plan);
    }
  }

  /**
   * Passes on the permanent keys that changed after the preview, up to an index, while the receiver
   * returns true. It reads the history, because the span may be a whole store.
   */
  void findChanges(Span span, long previewIndex, long lastIndex, Predicate<String> receiver)
      throws InterruptedException {
    WatchOptions options = WatchOptions.from(previewIndex + 1).withPrevious();
    try (History history = client.history(span.keys(), options, lastIndex)) {
      for (WatchEvent event = history.next(); event != null; event = history.next()) {
        boolean isPermanent =
            Stream.of(event.entry(), event.previous()).anyMatch(e -> e != null && e.leaseId() == 0);
        if (isPermanent
            && !isSame(event.entry(), event.previous())
            && !receiver.test(event.key())) {
          return;
        }
      }
    }
  }

  private Pending readVersion(WatchEvent event) {
    PageRequest key = PageRequest.of(KeyRange.key(event.key())).with(PageRequest.Part.KEYS);
    return new Pending(event, HistoryPage.bytesOf(event), client.async().list(key, present));
  }

  private void add(Pending pending, RevertPlan plan) throws IOException {
    WatchEvent event = pending.event;
    KvEntry written = event.entry();
    List<KvEntry> version = Futures.on(pending.version).entries();
    KvEntry current = version.isEmpty() ? null : written;
    if (!version.isEmpty() && version.get(0).modIndex() != event.index()) {
      // A later write may have been undone already.
      current = client.get(event.key(), present).entry();
    }
    if (isSame(current, written)) {
      plan.compare(only(current), only(previous(event)), read -> {});
    } else if (!isSame(current, previous(event)) && changedAgain++ < MAX_NAMED) {
      named.add(Page.brief(event.key()));
    }
  }

  /** An event lacks a previous version that has been compacted. Reading it then fails. */
  private @Nullable KvEntry previous(WatchEvent event) {
    KvEntry written = event.entry();
    return event.previous() != null || (written != null && written.version() == 1)
        ? event.previous()
        : client.get(event.key(), ReadMode.LINEARIZABLE.at(event.index() - 1)).entry();
  }

  private static boolean isSame(@Nullable KvEntry one, @Nullable KvEntry other) {
    if (one == null || other == null) {
      return one == null && other == null;
    }
    return one.value().equals(other.value()) && one.leaseId() == other.leaseId();
  }

  private static RevertPlan.State only(@Nullable KvEntry entry) {
    Iterator<KvEntry> entries = Stream.ofNullable(entry).iterator();
    return () -> entries.hasNext() ? entries.next() : null;
  }

  boolean skipsAny() {
    return changedAgain > 0;
  }

  void addSkipped(Page page) {
    if (!remark.isEmpty()) {
      page.notice(Tone.WARNING, "Skipping the last transaction", remark);
    }
    if (changedAgain > 0) {
      page.notice(
          Tone.WARNING,
          "Skipping " + Page.count(changedAgain, "key") + " that changed again later",
          String.join(", ", named)
              + (changedAgain > named.size() ? ", …" : "")
              + ". To discard those changes too, revert a key from its own history.");
    }
  }
}
