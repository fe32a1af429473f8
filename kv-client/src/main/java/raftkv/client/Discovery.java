package raftkv.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.proto.kv.v1.Member;
import raftkv.proto.kv.v1.MembersRequest;
import raftkv.proto.kv.v1.MembersResponse;
import raftkv.proto.kv.v1.ResponseHeader;

/**
 * Adds the members that no configured endpoint reaches to the client's endpoints (safety rule
 * 13.19). It works in rounds, one at a time:
 *
 * <ol>
 *   <li>Request the member list from every endpoint in use, and keep the newest.
 *   <li>Drop the discovered endpoints that it no longer lists, or that are no longer needed.
 *   <li>Connect to each member that did not respond. Use the connection if the node there has the
 *       expected cluster id and node id.
 * </ol>
 *
 * <p>A round runs at the start and when the configuration index rises, and is repeated with backoff
 * while a member is missing. That check holds for one connection only: by the time the client
 * reconnects, the address may belong to another cluster. Owned by the loop.
 */
final class Discovery {
  /** Long enough for a process's first TLS handshake. */
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private static final long MIN_PAUSE_NANOS = 100_000_000L;
  private static final long MAX_PAUSE_NANOS = 10_000_000_000L;

  private final Engine engine;
  private final List<Endpoint> configured;

  /** The verified connections, by node id. */
  private final Map<Integer, Endpoint> discovered = new TreeMap<>();

  /** The connections that this round is verifying. */
  private final List<Endpoint> candidates = new ArrayList<>();

  private final CompletableFuture<Void> firstRound = new CompletableFuture<>();
  private volatile List<String> endpoints;

  /** The cluster of the first configured endpoint that named one. */
  private String clusterId = "";

  private MembersResponse newest = MembersResponse.getDefaultInstance();
  private long highestIndex;
  private long pauseNanos = MIN_PAUSE_NANOS;
  private Runnable cancelTimer = () -> {};
  private boolean inRound;
  private long roundStartNanos;

  /** Until then, a caller is willing to wait for the nodes that the first round found too slow. */
  private volatile long patientUntilNanos;

  Discovery(Engine engine, List<Endpoint> configured) {
    this.engine = engine;
    this.configured = configured;
    this.endpoints = addresses();
    this.patientUntilNanos = engine.loop().nowNanos();
  }

  /** The endpoints in use, as soon as the first round has ended. Thread-safe. */
  CompletableFuture<List<String>> endpoints() {
    // After the caller's patience, a round may still ask for the lists and try two addresses.
    Reply<List<String>> reply =
        engine.replyWithin(
            Math.max(0, patientUntilNanos - engine.loop().nowNanos()) + 3 * TIMEOUT.toNanos());
    var unused = firstRound.thenRun(() -> reply.complete(endpoints));
    return reply;
  }

  /** The same, but a first round that times out is repeated with the rest of this time. */
  CompletableFuture<List<String>> endpoints(Duration patience) {
    patientUntilNanos = engine.loop().nowNanos() + patience.toNanos();
    return endpoints();
  }

  /** What is left of the caller's patience; nothing once it has got the endpoints. */
  private long patienceNanos() {
    return firstRound.isDone() ? 0 : patientUntilNanos - engine.loop().nowNanos();
  }

  private long timeoutNanos() {
    return Math.max(TIMEOUT.toNanos(), patienceNanos());
  }

  /** Notes the configuration index in a response or an error. */
  void onConfigurationIndex(long index) {
    if (index > highestIndex) {
      highestIndex = index;
      pauseNanos = MIN_PAUSE_NANOS;
      startRound();
    }
  }

  void startRound() {
    if (inRound || !engine.loop().isOpen()) {
      return;
    }
    inRound = true;
    roundStartNanos = engine.loop().nowNanos();
    cancelTimer.run();
    List<Endpoint> nodes = new ArrayList<>(configured);
    nodes.addAll(discovered.values());
    Map<Endpoint, CompletableFuture<MembersResponse>> responses = new LinkedHashMap<>();
    nodes.forEach(node -> responses.put(node, requestMembers(node)));
    whenAllEnd(List.copyOf(responses.values()), () -> onLists(responses));
  }

  private void onLists(Map<Endpoint, CompletableFuture<MembersResponse>> responses) {
    responses.values().removeIf(CompletableFuture::isCompletedExceptionally);
    List<MembersResponse> lists = responses.values().stream().map(CompletableFuture::join).toList();
    keepNewest(lists);
    Map<Integer, List<String>> needed = new TreeMap<>();
    newest.getMembersList().forEach(member -> needed.put(member.getNodeId(), addressesOf(member)));
    for (Endpoint node : configured) {
      CompletableFuture<MembersResponse> response = responses.get(node);
      if (response != null && isFromCurrentMember(response.join())) {
        needed.remove(response.join().getHeader().getNodeId());
      }
    }
    for (int id : List.copyOf(discovered.keySet())) {
      if (!needed.getOrDefault(id, List.of()).contains(String.valueOf(discovered.get(id)))) {
        drop(id);
      }
    }
    List<CompletableFuture<?>> checks = new ArrayList<>();
    needed.forEach((id, addresses) -> checks.add(connectToAny(id, addresses)));
    whenAllEnd(checks, () -> endRound(discovered.keySet().containsAll(needed.keySet())));
  }

  private void keepNewest(List<MembersResponse> lists) {
    for (MembersResponse list : lists) {
      if (clusterId.isEmpty()) {
        clusterId = list.getHeader().getClusterId();
      }
    }
    lists.stream()
        .filter(list -> isOwnCluster(list.getHeader()))
        .filter(list -> list.getConfigurationIndex() >= newest.getConfigurationIndex())
        .max(Comparator.comparingLong(MembersResponse::getConfigurationIndex))
        .ifPresent(list -> newest = list);
  }

  private boolean isOwnCluster(ResponseHeader header) {
    return !clusterId.isEmpty() && header.getClusterId().equals(clusterId);
  }

  /** A node that was removed or replaced still responds under its id, but from an older list. */
  private boolean isFromCurrentMember(MembersResponse response) {
    int id = response.getHeader().getNodeId();
    return isOwnCluster(response.getHeader())
        && (response.getConfigurationIndex() == newest.getConfigurationIndex()
            || addressIn(response, id).equals(addressIn(newest, id)));
  }

  private static String addressIn(MembersResponse list, int id) {
    return list.getMembersList().stream()
        .filter(member -> member.getNodeId() == id)
        .map(Member::getEndpoint)
        .findAny()
        .orElse("");
  }

  /** A client inside the peers' network may be unable to reach the address for clients. */
  private static List<String> addressesOf(Member member) {
    String forClients = member.getClientEndpoint();
    return forClients.equals(member.getEndpoint())
        ? List.of(member.getEndpoint())
        : List.of(forClients, member.getEndpoint());
  }

  private CompletableFuture<?> connectToAny(int id, List<String> addresses) {
    CompletableFuture<?> first = connect(id, addresses.get(0));
    return addresses.size() == 1
        ? first
        : first
            .handle((done, failure) -> addresses.subList(1, addresses.size()))
            .thenComposeAsync(rest -> connectToAny(id, rest), engine.loop()::executeIfOpen);
  }

  /** Verifies a member's address, unless it is in use already. */
  private CompletableFuture<?> connect(int id, String address) {
    if (discovered.containsKey(id) || endpoints.contains(address)) {
      return CompletableFuture.completedFuture(address);
    }
    Endpoint node;
    try {
      node = engine.endpointAt(address, Endpoint.Origin.DISCOVERED);
    } catch (IllegalArgumentException malformed) {
      return CompletableFuture.failedFuture(malformed);
    }
    candidates.add(node);
    return engine
        .cluster()
        .nodeAt(node.connection().channel(), clusterId, timeoutNanos())
        .thenAcceptAsync(found -> verify(id, node, found == id), engine.loop()::executeIfOpen);
  }

  private void verify(int id, Endpoint node, boolean matches) {
    if (!matches) {
      engine.trace(node + " is not node " + id + " of this cluster: not used");
      return;
    }
    engine.trace("discovered node " + id + " at " + node);
    candidates.remove(node);
    discovered.put(id, node);
    endpoints = addresses();
    engine.addEndpoint(id, node);
    node.connection()
        .whenDisconnected(() -> engine.loop().executeIfOpen(() -> onDisconnected(id, node)));
  }

  private void onDisconnected(int id, Endpoint node) {
    if (discovered.get(id) == node) {
      drop(id);
      pauseNanos = MIN_PAUSE_NANOS;
      scheduleRound();
    }
  }

  private void drop(int id) {
    engine.trace("node " + id + " at " + discovered.remove(id) + " is no longer used");
    endpoints = addresses();
    engine.removeEndpoint(id);
  }

  private void endRound(boolean allReached) {
    inRound = false;
    closeCandidates();
    boolean isComplete = allReached && !clusterId.isEmpty();
    boolean wasSlow = engine.loop().nowNanos() - roundStartNanos >= TIMEOUT.toNanos();
    if (!isComplete && wasSlow && patienceNanos() > 0) {
      startRound();
      return;
    }
    if (!isComplete || newest.getConfigurationIndex() < highestIndex) {
      scheduleRound();
    }
    firstRound.complete(null);
  }

  private void scheduleRound() {
    cancelTimer.run();
    cancelTimer = engine.loop().schedule(this::startRound, pauseNanos);
    pauseNanos = Math.min(2 * pauseNanos, MAX_PAUSE_NANOS);
  }

  /** Ends the round in flight. The engine closes the connections that are in use. */
  void close() {
    closeCandidates();
    firstRound.complete(null);
  }

  private void closeCandidates() {
    candidates.forEach(Endpoint::close);
    candidates.clear();
  }

  private List<String> addresses() {
    List<String> all = new ArrayList<>();
    configured.forEach(node -> all.add(node.toString()));
    discovered.values().forEach(node -> all.add(node.toString()));
    return List.copyOf(all);
  }

  private CompletableFuture<MembersResponse> requestMembers(Endpoint node) {
    return ClusterCalls.once(
        engine,
        node,
        ClusterServiceGrpc.getMembersMethod(),
        MembersRequest.getDefaultInstance(),
        Duration.ofNanos(timeoutNanos()));
  }

  private void whenAllEnd(List<? extends CompletableFuture<?>> futures, Runnable then) {
    var unused =
        CompletableFuture.allOf(futures.toArray(new CompletableFuture<?>[0]))
            .whenComplete((done, failure) -> engine.loop().executeIfOpen(then));
  }
}
