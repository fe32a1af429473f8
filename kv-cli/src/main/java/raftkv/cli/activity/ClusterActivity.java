package raftkv.cli.activity;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import raftkv.cli.common.cluster.ClusterView;
import raftkv.cli.common.cluster.Futures;
import raftkv.client.ClusterCalls;
import raftkv.client.Keys;
import raftkv.client.KvException;
import raftkv.client.session.CopyFailure;
import raftkv.proto.kv.v1.ClientLoad;
import raftkv.proto.kv.v1.Member;
import raftkv.proto.kv.v1.MembersResponse;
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

  /** A node whose load is not included, and why. */
  public record Missing(String endpoint, String reason) {}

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

  /** The ids of the nodes that have responded. */
  public final List<Integer> nodes = new ArrayList<>();

  public final List<Missing> missing = new ArrayList<>();

  /** The work per second that a row can lack. */
  public double maxErrorMillis;

  private final Map<Client, Rates> clients = new LinkedHashMap<>();
  private final Map<Target, Rates> prefixes = new LinkedHashMap<>();

  private ClusterActivity() {}

  /**
   * Asks all endpoints for their load.
   *
   * @param expectsAll whether a member counts as missing even if it is not among the endpoints
   * @throws KvException if the caller lacks the permission
   */
  public static ClusterActivity top(
      ClusterCalls cluster, TopRequest request, boolean expectsAll, Duration timeout) {
    List<CompletableFuture<TopResponse>> calls =
        IntStream.range(0, cluster.endpoints().size())
            .mapToObj(endpoint -> cluster.top(endpoint, request, timeout))
            .toList();
    ClusterActivity activity = new ClusterActivity();
    MembersResponse members = null;
    for (int i = 0; i < calls.size(); i++) {
      try {
        activity.add(Futures.on(calls.get(i)));
        if (expectsAll && members == null) {
          members = Futures.orNull(cluster.members(i, timeout));
        }
      } catch (KvException failure) {
        throwIfDenial(failure);
        String reason = failure.reason() + ": " + failure.getMessage();
        activity.missing.add(new Missing(cluster.endpoints().get(i), reason));
      }
    }
    if (members != null) {
      activity.compareWith(members.getMembersList());
    }
    return activity;
  }

  private void add(TopResponse response) {
    // Two endpoints can lead to one node.
    if (nodes.contains(response.getHeader().getNodeId())) {
      return;
    }
    nodes.add(response.getHeader().getNodeId());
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

  /** An endpoint that has failed may stand for a member under another address, or for none. */
  private void compareWith(List<Member> members) {
    List<Member> silent = members.stream().filter(m -> !nodes.contains(m.getNodeId())).toList();
    if (silent.isEmpty() && !members.isEmpty()) {
      missing.clear();
    }
    for (Member member : silent) {
      boolean isListed = missing.stream().anyMatch(m -> m.endpoint.equals(member.getEndpoint()));
      if (!isListed && missing.size() < silent.size()) {
        missing.add(new Missing(member.getEndpoint(), CopyFailure.NOT_CONNECTED));
      }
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

  /** Throws a failure that is due to the user or the certificate, not to one node. */
  public static void throwIfDenial(KvException failure) {
    ClusterView.throwIfDenial(failure);
    if (failure.reason().equals(KvException.NOT_PERMITTED)) {
      throw failure;
    }
  }
}
