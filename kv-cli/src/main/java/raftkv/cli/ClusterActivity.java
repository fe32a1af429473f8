package raftkv.cli;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.Futures;
import raftkv.cli.common.RemainingTime;
import raftkv.client.ClusterCalls;
import raftkv.client.Keys;
import raftkv.client.KvException;
import raftkv.client.session.CopyFailure;
import raftkv.proto.kv.v1.ClientLoad;
import raftkv.proto.kv.v1.Member;
import raftkv.proto.kv.v1.MembersResponse;
import raftkv.proto.kv.v1.PrefixLoad;
import raftkv.proto.kv.v1.PrefixUsageRequest;
import raftkv.proto.kv.v1.PrefixUsageResponse;
import raftkv.proto.kv.v1.RequestLoad;
import raftkv.proto.kv.v1.TopRequest;
import raftkv.proto.kv.v1.TopResponse;

/** Fetches which clients and prefixes cause load and take space. It prints nothing. */
final class ClusterActivity {
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(3);

  /** A node that has just started would turn its first request into a huge rate. */
  private static final double MIN_WINDOW_SECONDS = 1;

  record Client(String user, String address) {}

  record Target(String operation, String prefix) {}

  /** A node whose load is not included, and why. */
  record Missing(String endpoint, String reason) {}

  /** Load per second, summed over the members. */
  static final class Rates {
    double requests;
    double workMillis;
    double keys;
    double requestBytes;
    double responseBytes;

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
    String mainKey() {
      return majorityOf(mainKeys);
    }

    /** The same for the client. */
    String mainClient() {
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

  final Rates total = new Rates();

  /** The ids of the nodes that have responded. */
  final List<Integer> nodes = new ArrayList<>();

  final List<Missing> missing = new ArrayList<>();

  /** The work per second that a row can lack. */
  double maxErrorMillis;

  private final Map<Client, Rates> clients = new LinkedHashMap<>();
  private final Map<Target, Rates> prefixes = new LinkedHashMap<>();

  private ClusterActivity() {}

  /**
   * Asks all endpoints for their load.
   *
   * @param expectsAll whether a member counts as missing even if it is not among the endpoints
   * @throws KvException if the caller lacks the permission
   */
  static ClusterActivity top(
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
        activity.missing.add(new Missing(cluster.endpoints().get(i), reasonOf(failure)));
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
  List<Map.Entry<Client, Rates>> clients(int limit) {
    return busiest(clients, limit);
  }

  /** The operations on prefixes, with the most work first. */
  List<Map.Entry<Target, Rates>> prefixes(int limit) {
    return busiest(prefixes, limit);
  }

  private static <N> List<Map.Entry<N, Rates>> busiest(Map<N, Rates> rows, int limit) {
    return rows.entrySet().stream()
        .sorted(Comparator.comparingDouble(row -> -row.getValue().workMillis))
        .limit(limit)
        .toList();
  }

  /**
   * Returns the usage from the first endpoint that can serve it, or null if all nodes that respond
   * run an earlier release.
   */
  static @Nullable PrefixUsageResponse usage(
      ClusterCalls cluster, PrefixUsageRequest request, Duration timeout) {
    RemainingTime time = new RemainingTime(timeout);
    // A node that hangs must not use up the time, so those that respond are asked first.
    ClusterView view = ClusterView.ask(cluster, time.atMost(STATUS_TIMEOUT));
    List<Integer> endpoints =
        IntStream.range(0, view.endpoints().size())
            .boxed()
            .sorted(Comparator.comparing(i -> view.statuses().get(i) == null))
            .toList();
    KvException first = null;
    boolean hasOldNode = false;
    for (int endpoint : endpoints) {
      try {
        return Futures.on(cluster.prefixUsage(endpoint, request, time.atMost(timeout)));
      } catch (KvException failure) {
        throwIfDenial(failure);
        hasOldNode |= isOld(failure);
        boolean isTelling = !hasOldNode || view.statuses().get(endpoint) != null;
        first = first == null && !isOld(failure) && isTelling ? failure : first;
      }
    }
    if (first != null) {
      throw first;
    }
    return null;
  }

  private static void throwIfDenial(KvException failure) {
    AccessAdvice.throwIfDenial(failure);
    if (failure.reason().equals(KvException.NOT_PERMITTED)) {
      throw failure;
    }
  }

  private static boolean isOld(KvException failure) {
    return List.of("UNIMPLEMENTED", "METHOD_UNKNOWN").contains(failure.reason());
  }

  private static String reasonOf(KvException failure) {
    return isOld(failure)
        ? "it runs an earlier release, which does not count its load"
        : failure.reason() + ": " + failure.getMessage();
  }
}
