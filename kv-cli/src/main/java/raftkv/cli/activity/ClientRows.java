package raftkv.cli.activity;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import raftkv.proto.kv.v1.ClientRow;
import raftkv.proto.kv.v1.ClientsRequest;
import raftkv.proto.kv.v1.ClientsResponse;

/** Combines the members' lists of clients. */
public final class ClientRows {
  private static final List<String> STATES = List.of("stalled", "behind", "current");

  private static final Comparator<Row> ORDER =
      Comparator.<Row>comparingInt(row -> STATES.indexOf(row.facts.getState()))
          .thenComparingLong(row -> -row.facts.getWatches())
          .thenComparingLong(row -> -row.facts.getRefusals())
          .thenComparingLong(row -> -row.facts.getConnections());

  /** A row of one node, or the sum over all if the node is 0. */
  public record Row(int node, ClientRow facts) {}

  private ClientRows() {}

  /** Returns the rows that answer a request, the most important first. */
  public static List<Row> of(ClientsRequest request, Map<Integer, ClientsResponse> responses) {
    List<Row> all = new ArrayList<>();
    responses.forEach((node, each) -> each.getRowsList().forEach(it -> all.add(new Row(node, it))));
    if (request.hasLeaseId()) {
      return all.stream().min(Comparator.comparingLong(row -> row.facts.getAgeNanos())).stream()
          .toList();
    }
    return (request.hasWatching() || request.getConnections() ? all.stream() : sums(all))
        .sorted(ORDER)
        .toList();
  }

  private static Stream<Row> sums(List<Row> rows) {
    Map<List<String>, ClientRow> sums = new LinkedHashMap<>();
    for (Row row : rows) {
      ClientRow it = row.facts;
      sums.merge(List.of(it.getUser(), it.getHost(), it.getAgent()), it, ClientRows::sum);
    }
    return sums.values().stream().map(sum -> new Row(0, sum));
  }

  private static ClientRow sum(ClientRow a, ClientRow b) {
    boolean isBLater =
        a.getRefusals() == 0
            || (b.getRefusals() > 0 && b.getLastRefusalAgeNanos() < a.getLastRefusalAgeNanos());
    var keys = Stream.concat(a.getKeysList().stream(), b.getKeysList().stream());
    return (isBLater ? b : a)
        .toBuilder()
            .setConnections(a.getConnections() + b.getConnections())
            .setStreams(a.getStreams() + b.getStreams())
            .setWatches(a.getWatches() + b.getWatches())
            .setLockWaits(a.getLockWaits() + b.getLockWaits())
            .setRenewals(a.getRenewals() + b.getRenewals())
            .setRefusals(a.getRefusals() + b.getRefusals())
            .clearKeys()
            .addAllKeys(keys.distinct().limit(3).toList())
            .build();
  }
}
