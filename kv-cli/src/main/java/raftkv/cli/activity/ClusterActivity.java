package raftkv.cli.activity;

import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import raftkv.client.ClusterCalls;
import raftkv.client.Keys;
import raftkv.proto.kv.v1.ClientLoad;
import raftkv.proto.kv.v1.PrefixLoad;
import raftkv.proto.kv.v1.RequestLoad;
import raftkv.proto.kv.v1.TopRequest;
import raftkv.proto.kv.v1.TopResponse;

/** Fetches which clients and prefixes cause load. It prints nothing. */
public final class ClusterActivity {
  /** A node that has just started would turn its first request into a huge rate. */
  private static final double MIN_WINDOW_SECONDS = 1;

  /** A user on a host or connection. The user is empty without authentication. */
  public record Client(String user, String address) {}

  /** One kind of request for the keys with a prefix. */
  public record Target(String operation, String prefix) {}

  /** Load per second, summed over the members. */
  public static final class Rates {
    public double requests;
    public double workMillis;
    public double keys;
    public double requestBytes;
    public double responseBytes;

    // The work on the members that have named each key and client.
    private final Map<String, Double> mainKeys = new TreeMap<>();
    private final Map<String, Double> mainClients = new TreeMap<>();

    private void add(RequestLoad load, double seconds) {
      requests += load.getRequests() / seconds;
      workMillis += load.getWorkNanos() / 1e6 / seconds;
      keys += load.getKeys() / seconds;
      requestBytes += load.getRequestBytes() / seconds;
      responseBytes += load.getResponseBytes() / seconds;
    }

    private void add(PrefixLoad row, double seconds) {
      add(row.getLoad(), seconds);
      double work = row.getLoad().getWorkNanos() / 1e6 / seconds;
      mainKeys.merge(Keys.of(row.getMainKey().toByteArray()), work, Double::sum);
      mainClients.merge(row.getMainClient(), work, Double::sum);
    }

    /** The key that stands out on the members that did most of the work, or an empty string. */
    public String mainKey() {
      return majorityOf(mainKeys);
    }

    /** The same for the client. */
    public String mainClient() {
      return majorityOf(mainClients);
    }

    private String majorityOf(Map<String, Double> work) {
      return work.entrySet().stream()
          .filter(each -> each.getValue() > workMillis / 2)
          .map(Map.Entry::getKey)
          .findFirst()
          .orElse("");
    }
  }

  public final Rates total = new Rates();
  public final MemberPoll<TopResponse> poll;

  /** The work per second that a row can lack. */
  public double maxErrorMillis;

  private final Map<Client, Rates> clients = new LinkedHashMap<>();
  private final Map<Target, Rates> prefixes = new LinkedHashMap<>();

  private ClusterActivity(MemberPoll<TopResponse> poll) {
    this.poll = poll;
    poll.responses.values().forEach(this::add);
  }

  /** Asks all endpoints for their load. See {@link MemberPoll}. */
  public static ClusterActivity top(
      ClusterCalls cluster, TopRequest request, boolean expectsAll, Duration timeout) {
    MemberPoll<TopResponse> poll = new MemberPoll<>(cluster, expectsAll, timeout);
    return new ClusterActivity(
        poll.ask(endpoint -> cluster.top(endpoint, request, timeout), TopResponse::getHeader));
  }

  private void add(TopResponse response) {
    double seconds = Math.max(MIN_WINDOW_SECONDS, response.getWindowNanos() / 1e9);
    total.add(response.getTotal(), seconds);
    maxErrorMillis += response.getMaxErrorNanos() / 1e6 / seconds;
    for (ClientLoad row : response.getClientsList()) {
      Client client = new Client(row.getUser(), row.getAddress());
      clients.computeIfAbsent(client, any -> new Rates()).add(row.getLoad(), seconds);
    }
    for (PrefixLoad row : response.getPrefixesList()) {
      Target target = new Target(row.getOperation(), Keys.of(row.getPrefix().toByteArray()));
      prefixes.computeIfAbsent(target, any -> new Rates()).add(row, seconds);
    }
  }

  /** The clients, with the most work first. */
  public List<Map.Entry<Client, Rates>> clients(int limit) {
    return busiest(clients, limit);
  }

  /** The operations on prefixes, with the most work first. */
  public List<Map.Entry<Target, Rates>> prefixes(int limit) {
    return busiest(prefixes, limit);
  }

  private static <N> List<Map.Entry<N, Rates>> busiest(Map<N, Rates> rows, int limit) {
    return rows.entrySet().stream()
        .sorted(Comparator.comparingDouble(row -> -row.getValue().workMillis))
        .limit(limit)
        .toList();
  }
}
