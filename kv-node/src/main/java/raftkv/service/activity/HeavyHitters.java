package raftkv.service.activity;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The costliest of any number of names, in a table of fixed size: the Space-Saving algorithm of
 * Metwally, Agrawal and El Abbadi. In a full table, a new name replaces the one with the lowest
 * rank, and inherits that rank. A row counts only what came after that, so it is never too high,
 * and it lacks at most 1/{@link #CAPACITY} of the total cost.
 */
public final class HeavyHitters<N> {
  static final int CAPACITY = 128;

  /** The load of one name. */
  public static final class Row<N> {
    public final N name;
    public final Load load = new Load();
    private final Vote key = new Vote();
    private final Vote client = new Vote();

    private Row(N name) {
      this.name = name;
    }

    /** The key that causes most of the load, or an empty string. */
    public String mainKey() {
      return key.winnerOf(load.cost());
    }

    /** The same for the client. */
    public String mainClient() {
      return client.winnerOf(load.cost());
    }
  }

  /**
   * Boyer and Moore's majority vote, with weights. It names a candidate only if that has more than
   * half of all votes, and always if it has more than three quarters.
   */
  private static final class Vote {
    private String candidate = "";
    private long lead;

    void add(String name, long votes) {
      lead += name.equals(candidate) ? votes : -votes;
      if (lead < 0) {
        candidate = name;
        lead = -lead;
      }
    }

    String winnerOf(long allVotes) {
      return lead > allVotes / 2 ? candidate : "";
    }
  }

  private final Map<N, Integer> positions = new HashMap<>();
  private final List<Row<N>> rows = new ArrayList<>();
  private final long[] ranks = new long[CAPACITY];
  private long maxError;

  void add(N name, Measurement request, long weight, String key, String client) {
    int at = positionOf(name, positions.get(name));
    long cost = weight * request.cost;
    ranks[at] += cost;
    Row<N> row = rows.get(at);
    row.load.add(request, weight);
    row.key.add(key, cost);
    row.client.add(client, cost);
  }

  private int positionOf(N name, @Nullable Integer known) {
    if (known != null) {
      return known;
    }
    int at = rows.size();
    if (at < CAPACITY) {
      rows.add(new Row<>(name));
    } else {
      at = lowest();
      maxError = ranks[at];
      positions.remove(rows.set(at, new Row<>(name)).name);
    }
    positions.put(name, at);
    return at;
  }

  private int lowest() {
    int lowest = 0;
    for (int i = 1; i < CAPACITY; i++) {
      if (ranks[i] < ranks[lowest]) {
        lowest = i;
      }
    }
    return lowest;
  }

  /** The cost that a row can lack, and that a name without a row can have. */
  long maxError() {
    return maxError;
  }

  /** Returns the sums of the rows of two tables, costliest first. */
  static <N> List<Row<N>> merge(HeavyHitters<N> one, HeavyHitters<N> other) {
    LinkedHashMap<N, Row<N>> sums = new LinkedHashMap<>();
    for (HeavyHitters<N> table : List.of(one, other)) {
      for (Row<N> row : table.rows) {
        Row<N> sum = sums.computeIfAbsent(row.name, Row::new);
        sum.load.add(row.load);
        sum.key.add(row.key.candidate, row.key.lead);
        sum.client.add(row.client.candidate, row.client.lead);
      }
    }
    return sums.values().stream()
        .sorted(Comparator.comparingLong(row -> -row.load.cost()))
        .toList();
  }
}
