package raftkv.cli.common.cluster;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import raftkv.client.ClusterCalls;
import raftkv.client.KvException;
import raftkv.proto.kv.v1.MemberRole;
import raftkv.proto.kv.v1.MembersResponse;
import raftkv.proto.kv.v1.Role;
import raftkv.proto.kv.v1.StatusResponse;

/**
 * The status of all nodes, requested at the same time.
 *
 * @param endpoints the configured endpoints
 * @param statuses the status of each endpoint; null if it did not answer
 * @param failures why those endpoints have no status
 */
public record ClusterView(
    List<String> endpoints, List<@Nullable StatusResponse> statuses, List<KvException> failures) {
  private static final long FRESH_MILLIS = 1_000;

  private static final Set<String> DENIALS =
      Set.of(KvException.UNAUTHENTICATED, KvException.AUTH_FAILED, KvException.PERMISSION_DENIED);

  /**
   * Requests the status of all nodes. A node that does not answer within the timeout has none.
   *
   * @throws KvException if there is no status because the caller may not ask
   */
  public static ClusterView ask(ClusterCalls cluster, Duration timeout) {
    List<CompletableFuture<StatusResponse>> questions = new ArrayList<>();
    for (int i = 0; i < cluster.endpoints().size(); i++) {
      questions.add(cluster.status(i, timeout));
    }
    List<@Nullable StatusResponse> statuses = new ArrayList<>();
    List<KvException> failures = new ArrayList<>();
    for (CompletableFuture<StatusResponse> question : questions) {
      try {
        statuses.add(Futures.on(question));
      } catch (KvException failure) {
        statuses.add(null);
        failures.add(failure);
      }
    }
    if (failures.size() == statuses.size()) {
      failures.forEach(ClusterView::throwIfDenial);
    }
    return new ClusterView(cluster.endpoints(), statuses, failures);
  }

  /** Ends a command for all nodes if the failure is due to who the caller is, not to one node. */
  public static void throwIfDenial(KvException failure) {
    if (DENIALS.contains(failure.reason())) {
      throw failure;
    }
  }

  /**
   * Returns the endpoints that respond if all members are among them, and otherwise all endpoints:
   * a silent one could be a member that is down.
   */
  public static List<String> endpointsInUse(ClusterCalls cluster, Duration timeout) {
    List<String> all = cluster.endpoints();
    MembersResponse members = firstMemberList(cluster, timeout);
    if (members == null
        || members.getMembersCount() == 0
        || members.getMembersCount() >= all.size()) {
      return all;
    }
    ClusterView view = ask(cluster, timeout);
    if (!view.includesAll(members)) {
      return all;
    }
    return IntStream.range(0, all.size())
        .filter(i -> view.statuses.get(i) != null)
        .mapToObj(all::get)
        .toList();
  }

  private static @Nullable MembersResponse firstMemberList(ClusterCalls cluster, Duration timeout) {
    CompletableFuture<@Nullable MembersResponse> first = new CompletableFuture<>();
    CompletableFuture<?>[] requests =
        IntStream.range(0, cluster.endpoints().size())
            .mapToObj(i -> cluster.members(i, timeout).thenAccept(first::complete))
            .toArray(CompletableFuture<?>[]::new);
    var _ = CompletableFuture.allOf(requests).whenComplete((all, failure) -> first.complete(null));
    return first.join();
  }

  /** The first failed TLS handshake, which a node's row would show only as a missing response. */
  public @Nullable KvException tlsFailure() {
    return failures.stream().filter(each -> each.tlsProblem() != null).findFirst().orElse(null);
  }

  /** The view without the nodes that say they were removed. They no longer follow the cluster. */
  public ClusterView withoutRemoved() {
    return without(ClusterView::isRemoved);
  }

  public ClusterView without(Predicate<@Nullable StatusResponse> isOmitted) {
    List<String> keptEndpoints = new ArrayList<>();
    List<@Nullable StatusResponse> kept = new ArrayList<>();
    for (int i = 0; i < statuses.size(); i++) {
      StatusResponse status = statuses.get(i);
      if (!isOmitted.test(status)) {
        keptEndpoints.add(endpoints.get(i));
        kept.add(status);
      }
    }
    return new ClusterView(keptEndpoints, kept, failures);
  }

  /** A node that was never a voter cannot know that it was removed, and says "suspended". */
  public static boolean isRemoved(@Nullable StatusResponse status) {
    return status != null
        && (status.getMemberRole() == MemberRole.MEMBER_ROLE_REMOVED
            || status.getMemberRole() == MemberRole.MEMBER_ROLE_SUSPENDED);
  }

  /** The id of a leader that the nodes follow, but that is not among them; otherwise 0. */
  public int leaderElsewhere() {
    ClusterView members = withoutRemoved();
    return leader() < 0 && members.isLedByAnotherNode()
        ? Objects.requireNonNull(members.statuses.get(0)).getLeaderId()
        : 0;
  }

  /** Says which endpoints belong to which cluster, or returns null if there is only one. */
  public @Nullable String clusterConflict() {
    Map<String, List<String>> clusters = new LinkedHashMap<>();
    for (int i = 0; i < statuses.size(); i++) {
      StatusResponse status = statuses.get(i);
      String cluster = status == null ? "" : status.getHeader().getClusterId();
      if (!cluster.isEmpty()) {
        clusters.computeIfAbsent(cluster, any -> new ArrayList<>()).add(endpoints.get(i));
      }
    }
    StringJoiner text = new StringJoiner("; ", "the endpoints belong to different clusters: ", "");
    clusters.forEach((cluster, nodes) -> text.add(String.join(", ", nodes) + " to " + cluster));
    return clusters.size() > 1 ? text.toString() : null;
  }

  public boolean anyAnswered() {
    return statuses.stream().anyMatch(status -> status != null);
  }

  /** Whether logging in has failed because none of the nodes that responded has a leader. */
  public boolean lacksQuorumToLogIn() {
    return !anyAnswered()
        && failures.stream().anyMatch(ClusterView::isLeaderless)
        && failures.stream().noneMatch(failure -> failure.details().containsKey("leader_id"));
  }

  /** Whether that endpoint has responded, but only to say that it has no leader for a login. */
  public boolean cannotLogInAt(int endpoint) {
    long earlierFailures = statuses.subList(0, endpoint).stream().filter(Objects::isNull).count();
    return statuses.get(endpoint) == null && isLeaderless(failures.get((int) earlierFailures));
  }

  private static boolean isLeaderless(KvException failure) {
    return failure.reason().equals("NO_LEADER") && failure.details().containsKey("node_id");
  }

  /** Returns the position of the leader with the highest term, or -1 if there is none. */
  public int leader() {
    int found = -1;
    long term = -1;
    for (int i = 0; i < statuses.size(); i++) {
      StatusResponse status = statuses.get(i);
      if (status != null && status.getRole() == Role.ROLE_LEADER && status.getTerm() > term) {
        found = i;
        term = status.getTerm();
      }
    }
    return found;
  }

  /**
   * Whether there is a working leader: no node has a higher term, it recently heard from a
   * majority, and another node names it, if others were asked. If the leader itself was not asked,
   * its followers tell.
   */
  public boolean hasSettledLeader() {
    int at = leader();
    if (at < 0) {
      return isLedByAnotherNode();
    }
    StatusResponse leads = statuses.get(at);
    if (leads == null || !Conditions.isServing(leads.getCondition())) {
      return false;
    }
    boolean alone = endpoints.size() == 1;
    return (alone || isFresh(leads))
        && isNotOutdated(leads)
        && (alone || isNamedByAnother(at, leads));
  }

  /**
   * Whether all nodes that were asked recently heard from the same leader, which is not among them.
   * All have to answer: a silent node could be that leader and have just stopped, since its
   * followers still name it for a while.
   */
  private boolean isLedByAnotherNode() {
    StatusResponse one = statuses.isEmpty() ? null : statuses.get(0);
    return one != null
        && one.getLeaderId() != 0
        && statuses.stream()
            .allMatch(status ->
                status != null
                    && status.getTerm() == one.getTerm()
                    && status.getLeaderId() == one.getLeaderId()
                    && isFresh(status));
  }

  private static boolean isFresh(StatusResponse status) {
    return status.hasContactAgeMs() && status.getContactAgeMs() <= FRESH_MILLIS;
  }

  /** Whether all nodes that were asked answered, are healthy and follow the same leader. */
  public boolean isHealthy() {
    StatusResponse guide = statuses.get(Math.max(0, leader()));
    return hasSettledLeader()
        && statuses.stream()
            .allMatch(status ->
                status != null
                    && guide != null
                    && status.getCondition().isEmpty()
                    && (status.getCounts() || isReplica(status))
                    && status.getTerm() == guide.getTerm());
  }

  /** Whether each of these members has responded. False if the list is unknown. */
  public boolean includesAll(@Nullable MembersResponse members) {
    return members != null
        && members.getMembersList().stream().allMatch(member -> hasStatusOf(member.getNodeId()));
  }

  /** Names the members that no endpoint has responded for, as in "node 2 at kv2:9001". */
  public List<String> missingMembers(ClusterCalls cluster, Duration timeout) {
    MembersResponse members = members(cluster, timeout);
    return members == null
        ? List.of()
        : members.getMembersList().stream()
            .filter(member -> !hasStatusOf(member.getNodeId()))
            .map(member -> "node " + member.getNodeId() + " at " + member.getEndpoint())
            .toList();
  }

  public boolean hasStatusOf(int nodeId) {
    return statuses.stream()
        .anyMatch(status -> status != null && status.getHeader().getNodeId() == nodeId);
  }

  public static boolean isReplica(StatusResponse status) {
    return status.getMemberRole() == MemberRole.MEMBER_ROLE_REPLICA;
  }

  private boolean isNotOutdated(StatusResponse leads) {
    return statuses.stream()
        .allMatch(status -> status == null || status.getTerm() <= leads.getTerm());
  }

  private boolean isNamedByAnother(int at, StatusResponse leads) {
    for (int i = 0; i < statuses.size(); i++) {
      StatusResponse status = statuses.get(i);
      boolean names =
          status != null
              && i != at
              && status.getTerm() == leads.getTerm()
              && status.getLeaderId() == leads.getHeader().getNodeId();
      if (names) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns the position of the node to ask for the cluster's health: the leader, else a follower
   * that knows one, since an isolated node sees only its own side. Returns -1 if no node has
   * responded.
   */
  public int bestInformed() {
    int best = -1;
    for (int i = 0; i < statuses.size(); i++) {
      if (insight(i) > (best < 0 ? 0 : insight(best))) {
        best = i;
      }
    }
    return best;
  }

  /** Ranks how much an endpoint knows. */
  private int insight(int endpoint) {
    StatusResponse status = statuses.get(endpoint);
    if (status == null) {
      return 0;
    }
    if (isRemoved(status)) {
      return 1;
    }
    if (status.getLeaderId() == 0 || !isFresh(status)) {
      return 2;
    }
    return endpoint == leader() ? 4 : 3;
  }

  /**
   * Returns the members as the leader sees them, or as any other node does if the leader did not
   * answer.
   */
  public @Nullable MembersResponse members(ClusterCalls cluster, Duration timeout) {
    int at = leader();
    if (at < 0) {
      // A removed node's list ends with its removal, so it is the last choice.
      at =
          IntStream.range(0, statuses.size())
              .filter(i -> statuses.get(i) != null)
              .boxed()
              .min(Comparator.comparing(i -> isRemoved(statuses.get(i))))
              .orElse(-1);
    }
    return at < 0 ? null : Futures.orNull(cluster.members(at, timeout));
  }
}
