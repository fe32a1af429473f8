package raftkv.cli.undo;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.cluster.Futures;
import raftkv.client.ClusterCalls;
import raftkv.client.History;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.client.WatchOptions;
import raftkv.proto.kv.v1.TimeMarksResponse;
import raftkv.units.PointInTime;
import raftkv.units.TimeSearch;

/**
 * Converts between indexes and times, with the time marks of several nodes. One node's marks fill
 * the gaps that another has from being down or partitioned.
 */
public final class Timeline {
  /** A node's clock is corrected if it is further than this from the median of the nodes. */
  private static final long MAX_SKEW_MILLIS = 2_000;

  private final List<Node> nodes;
  private final List<String> problems;

  /** This index, and no later one, was committed by this time, in Unix milliseconds. */
  public record Mark(long index, long millis) {}

  /**
   * The marks on both sides of a time or an index; null where there is none.
   *
   * @param isTight whether they determine it to within a few seconds
   */
  public record Bounds(@Nullable Mark before, @Nullable Mark after, boolean isTight) {
    /**
     * The time to show for the write between the marks, in whole seconds; null if there is none. If
     * they are tight, it is before the write, so that going back to it undoes the write, whichever
     * marks are used for that. Otherwise it is an upper bound.
     */
    public @Nullable Instant shownTime() {
      if (isTight && before != null) {
        return Instant.ofEpochSecond(Math.floorDiv(before.millis, 1_000));
      }
      return after == null ? null : Instant.ofEpochSecond(Math.floorDiv(after.millis + 999, 1_000));
    }

    /**
     * Returns the index that has the state of some keys at this time, or null if it is unknown.
     *
     * @param nowIndex the index of the read that found the current state
     */
    public @Nullable Long select(KvClient client, KeyRange keys, long nowIndex)
        throws InterruptedException {
      if (before == null) {
        return null;
      }
      if (!isTight) {
        // A gap in the marks does not matter if the keys did not change during it.
        long lastIndex = after == null ? nowIndex : after.index;
        try (History gap = client.history(keys, WatchOptions.from(before.index + 1), lastIndex)) {
          if (gap.next() != null) {
            return null;
          }
        }
      }
      // A mark can be later than that read.
      return Math.min(before.index, nowIndex);
    }
  }

  /**
   * One node's marks, oldest first.
   *
   * @param nowMillis its clock when it was asked
   * @param skewMillis how far that is ahead of the local clock
   */
  record Node(List<Mark> marks, long nowMillis, long skewMillis) {
    Node shiftedBy(long millis) {
      List<Mark> shifted = marks.stream().map(m -> new Mark(m.index, m.millis + millis)).toList();
      return new Node(shifted, nowMillis + millis, skewMillis + millis);
    }

    /** Returns the last mark that is not yet {@code reached}, and the first that is. */
    Bounds around(Predicate<Mark> reached) {
      int low = 0;
      int high = marks.size();
      while (low < high) {
        int middle = (low + high) >>> 1;
        if (reached.test(marks.get(middle))) {
          high = middle;
        } else {
          low = middle + 1;
        }
      }
      return new Bounds(
          low == 0 ? null : marks.get(low - 1), low == marks.size() ? null : marks.get(low), false);
    }
  }

  Timeline(List<Node> nodes, List<String> problems) {
    List<Long> skews = nodes.stream().map(Node::skewMillis).sorted().toList();
    // Of two medians, the local clock picks one.
    long median =
        skews.isEmpty()
            ? 0
            : Math.max(skews.get((skews.size() - 1) / 2), Math.min(0, skews.get(skews.size() / 2)));
    this.nodes =
        nodes.stream()
            .map(node ->
                Math.abs(node.skewMillis - median) > MAX_SKEW_MILLIS
                    ? node.shiftedBy(median - node.skewMillis)
                    : node)
            .toList();
    this.problems = problems;
  }

  /**
   * Asks all endpoints for their marks. Those that fail become {@link #problems}.
   *
   * @param clusterId the cluster whose indexes are meant
   * @param fromIndex earlier indexes are not needed
   */
  public static Timeline load(
      ClusterCalls cluster, String clusterId, long fromIndex, Duration timeout) {
    List<CompletableFuture<TimeMarksResponse>> pages = new ArrayList<>();
    List<CompletableFuture<Long>> skews = new ArrayList<>();
    for (int i = 0; i < cluster.endpoints().size(); i++) {
      pages.add(cluster.timeMarks(i, fromIndex, timeout));
      skews.add(pages.get(i).thenApply(page -> page.getNowMs() - System.currentTimeMillis()));
    }
    List<Node> nodes = new ArrayList<>();
    List<String> problems = new ArrayList<>();
    for (int i = 0; i < pages.size(); i++) {
      String endpoint = cluster.endpoints().get(i);
      try {
        TimeMarksResponse first = Futures.on(pages.get(i));
        if (first.getHeader().getClusterId().equals(clusterId)) {
          List<Mark> marks = readAll(cluster, i, first, timeout);
          nodes.add(new Node(marks, first.getNowMs(), Futures.on(skews.get(i))));
        } else {
          problems.add(endpoint + " is not a member of this cluster");
        }
      } catch (KvException failure) {
        problems.add(endpoint + " sent no time marks: " + failure.reason());
      }
    }
    return new Timeline(nodes, problems);
  }

  private static List<Mark> readAll(
      ClusterCalls cluster, int endpoint, TimeMarksResponse first, Duration timeout) {
    List<Mark> marks = new ArrayList<>();
    Mark last = new Mark(0, Long.MIN_VALUE);
    for (TimeMarksResponse page = first; ; ) {
      int known = marks.size();
      for (var mark : page.getMarksList()) {
        if (mark.getTimeMs() > last.millis) {
          last = new Mark(mark.getIndex(), mark.getTimeMs());
          marks.add(last);
        }
      }
      if (!page.getMore() || marks.size() == known) {
        return marks;
      }
      page = Futures.on(cluster.timeMarks(endpoint, last.index, timeout));
    }
  }

  /** One sentence for each endpoint that contributed nothing. */
  public List<String> problems() {
    return problems;
  }

  /** Whether no node has a mark. */
  public boolean isEmpty() {
    return nodes.stream().allMatch(node -> node.marks.isEmpty());
  }

  /** Whether a time is still to come on all nodes. */
  public boolean isFuture(PointInTime.Time time) {
    return !nodes.isEmpty() && nodes.stream().allMatch(n -> time.millis(n.nowMillis) > n.nowMillis);
  }

  /**
   * Returns the last mark at or before a time, which includes no later write, and the first mark
   * after it. "5m" is measured on the nodes' clocks, so the local one may be wrong.
   */
  public Bounds around(PointInTime.Time time) {
    List<Bounds> all = new ArrayList<>();
    for (Node node : nodes) {
      TimeSearch<Mark> search = new TimeSearch<>(time.millis(node.nowMillis));
      node.marks.forEach(mark -> search.add(mark, mark.index, mark.millis));
      all.add(new Bounds(search.before(), search.after(), search.isCovered()));
    }
    return narrowest(all);
  }

  /** Returns the last mark below an index, and the first mark by which it was committed. */
  public Bounds around(long index) {
    Bounds found = narrowest(nodes.stream().map(n -> n.around(m -> m.index >= index)).toList());
    Mark before = found.before;
    Mark after = found.after;
    boolean isTight =
        before != null
            && after != null
            && after.millis - before.millis <= TimeSearch.MAX_GAP_MILLIS;
    return new Bounds(before, after, isTight);
  }

  private static Bounds narrowest(List<Bounds> all) {
    Comparator<Mark> order = Comparator.comparingLong(Mark::index).thenComparingLong(Mark::millis);
    Stream<Mark> before = all.stream().map(Bounds::before).filter(Objects::nonNull);
    Stream<Mark> after = all.stream().map(Bounds::after).filter(Objects::nonNull);
    return new Bounds(
        before.max(order).orElse(null),
        after.min(Comparator.comparingLong(Mark::millis)).orElse(null),
        all.stream().anyMatch(Bounds::isTight));
  }
}
