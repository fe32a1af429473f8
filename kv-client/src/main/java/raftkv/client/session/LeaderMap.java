package raftkv.client.session;

import java.util.ArrayList;
import java.util.List;

/**
 * Which of the endpoints leads, as far as this client knows. Endpoints are numbered in the order in
 * which they were given or discovered; {@link #NONE} stands for none.
 *
 * <p>A leader is named by node id and an address. The address may be a name from inside a container
 * network, so it is the last thing to be believed: first the id, learned from the answers of the
 * endpoints themselves; then an address that was configured literally; then a port that only one
 * configured endpoint has. The address itself is never connected to.
 *
 * <p>An endpoint is not a node: behind a load balancer, the node that answers there can change.
 *
 * <p>An endpoint that let a whole deadline pass without a word is distrusted for a while: it is no
 * leader, whoever names it so, since a follower may hear it well while its connection to this
 * client is dead and nobody has noticed. Any answer of its own ends that, and so does time.
 *
 * <p>Not thread-safe: owned by the client's loop.
 */
public final class LeaderMap {
  /** No endpoint. */
  public static final int NONE = -1;

  /** The configured endpoints, then at most one discovered endpoint per node id. */
  private final List<Endpoint> endpoints = new ArrayList<>();

  private final int configured;
  private int inUse;
  private long term;
  private int leader = NONE;
  private int cursor;
  private boolean isLeaderElsewhere;

  /** What is known of one endpoint. */
  private static final class Endpoint {
    String address;

    /** 0 until it has answered. */
    int nodeId;

    /** How often it has answered anything. */
    long answers;

    /** How often it came to lead elsewhere: by a new connection, or to another node. */
    long moves;

    /** Whether {@link #nodeId} is that of an earlier connection. */
    boolean hasReconnected;

    boolean distrusted;
    long distrustedUntilNanos;
    boolean removed;

    Endpoint(String address) {
      this.address = address;
    }
  }

  /** Endpoints as {@code host:port}, at least one. */
  public LeaderMap(List<String> endpoints) {
    if (endpoints.isEmpty()) {
      throw new IllegalArgumentException("at least one endpoint is required");
    }
    endpoints.forEach(address -> this.endpoints.add(new Endpoint(address)));
    this.configured = endpoints.size();
    this.inUse = configured;
  }

  /** Number of endpoints in use. */
  public int size() {
    return inUse;
  }

  /** The address of an endpoint, as it was given. */
  public String address(int endpoint) {
    return endpoints.get(endpoint).address;
  }

  /**
   * Adds a discovered endpoint for a node that has none, and returns its number. A node always gets
   * the same number, so the numbers that requests in flight hold never come to mean another node.
   */
  public int add(int nodeId, String address) {
    int number = discoveredNumberOf(nodeId);
    if (number == NONE) {
      number = endpoints.size();
      endpoints.add(new Endpoint(address));
    }
    Endpoint endpoint = endpoints.get(number);
    endpoint.address = address;
    endpoint.nodeId = nodeId;
    endpoint.distrusted = false;
    endpoint.removed = false;
    inUse++;
    // The next response names the leader again, which may be better reached here.
    leader = NONE;
    return number;
  }

  /** Stops using a node's discovered endpoint, and returns its number. */
  public int remove(int nodeId) {
    int number = discoveredNumberOf(nodeId);
    endpoints.get(number).removed = true;
    inUse--;
    suspect(number);
    return number;
  }

  private int discoveredNumberOf(int nodeId) {
    for (int i = configured; i < endpoints.size(); i++) {
      if (endpoints.get(i).nodeId == nodeId) {
        return i;
      }
    }
    return NONE;
  }

  /** The endpoint that leads, or {@link #NONE}. */
  public int leader() {
    return leader;
  }

  /** Whether the nodes name a leader that no endpoint is known to reach. */
  boolean isLeaderElsewhere() {
    return isLeaderElsewhere;
  }

  /** The highest term heard of; 0 at first. */
  public long term() {
    return term;
  }

  /** Whom to send a request to: the leader if known, else the next that is not suspected. */
  public int target() {
    return leader == NONE ? cursor : leader;
  }

  /** Whom to try after an endpoint that failed: the leader if it is another, else the next one. */
  public int targetAfter(int failed) {
    return leader == NONE || leader == failed ? following(failed) : leader;
  }

  /** The endpoint behind this one in the order given, the first behind the last. */
  public int following(int endpoint) {
    int next = (endpoint + 1) % endpoints.size();
    // Ends at 0 at the latest: configured endpoints are never removed.
    return endpoints.get(next).removed ? following(next) : next;
  }

  /**
   * Takes note of what an endpoint said.
   *
   * @return whether the term or the leader changed
   */
  public boolean learn(int endpoint, Sighting said) {
    heard(endpoint);
    Endpoint source = endpoints.get(endpoint);
    if (said.nodeId() > 0) {
      boolean isOtherNode = source.nodeId != 0 && source.nodeId != said.nodeId();
      source.moves += isOtherNode && !source.hasReconnected ? 1 : 0;
      source.hasReconnected = false;
      source.nodeId = said.nodeId();
    }
    if (said.term() < term || (said.leaderId() == 0 && said.term() == term)) {
      return false;
    }
    int reaching = endpointOf(said.leaderId(), said.leaderEndpoint());
    isLeaderElsewhere = said.leaderId() != 0 && reaching == NONE;
    int named = trusted(reaching);
    boolean changed = said.term() != term || named != leader;
    term = said.term();
    leader = named;
    return changed;
  }

  /**
   * Whether an endpoint that says this says nothing new, as nearly all answers do: then {@link
   * #learn} would change nothing.
   */
  public boolean knows(int endpoint, int nodeId, long saidTerm, int leaderId) {
    return leader != NONE
        && saidTerm == term
        && leaderId > 0
        && endpoints.get(leader).nodeId == leaderId
        && endpoints.get(endpoint).nodeId == nodeId
        && !endpoints.get(endpoint).hasReconnected;
  }

  /**
   * An endpoint cannot be reached or cannot answer: it is not asked first any more. Behind a leader
   * the next is asked, which is the first to stand for election if the order given is that of the
   * ids.
   */
  public void suspect(int endpoint) {
    if (leader == endpoint || cursor == endpoint) {
      cursor = following(endpoint);
    }
    if (leader == endpoint) {
      leader = NONE;
    }
  }

  /** An endpoint has answered, whatever it said: it is to be trusted again. */
  public void heard(int endpoint) {
    endpoints.get(endpoint).answers++;
    endpoints.get(endpoint).distrusted = false;
  }

  /** How often an endpoint has answered anything. */
  public long answersOf(int endpoint) {
    return endpoints.get(endpoint).answers;
  }

  /**
   * An endpoint has let a deadline pass without a word: it is suspected, and until that time not
   * taken for the leader, unless it answers.
   */
  public void distrust(int endpoint, long untilNanos) {
    suspect(endpoint);
    endpoints.get(endpoint).distrusted = true;
    endpoints.get(endpoint).distrustedUntilNanos = untilNanos;
  }

  /**
   * An endpoint's connection does not serve, and a better one was found. If that belongs to another
   * endpoint, this one is distrusted until that time.
   */
  public void move(int from, int to, long untilNanos) {
    endpoints.get(from).moves++;
    endpoints.get(to).distrusted = false;
    if (from != to) {
      boolean wasPreferred = leader == from || cursor == from;
      distrust(from, untilNanos);
      cursor = wasPreferred ? to : cursor;
    }
  }

  /**
   * An endpoint has a new connection. If another node responds on it, that is no reason to repeat
   * the requests which were sent there.
   */
  public void onReconnect(int endpoint) {
    endpoints.get(endpoint).hasReconnected = true;
  }

  /** If this has changed, a request that is sent again may fare better than an earlier copy. */
  long movesOf(int endpoint) {
    return endpoints.get(endpoint).moves;
  }

  /** Time has passed: distrust that has lasted long enough ends. */
  public void forgive(long nowNanos) {
    for (Endpoint endpoint : endpoints) {
      endpoint.distrusted &= nowNanos - endpoint.distrustedUntilNanos < 0;
    }
  }

  private int trusted(int endpoint) {
    return endpoint != NONE && endpoints.get(endpoint).distrusted ? NONE : endpoint;
  }

  private int endpointOf(int nodeId, String address) {
    if (nodeId == 0) {
      return NONE;
    }
    // A node has a discovered endpoint only while no configured one reaches it.
    int discovered = discoveredNumberOf(nodeId);
    if (discovered != NONE && !endpoints.get(discovered).removed) {
      return discovered;
    }
    for (int i = 0; i < configured; i++) {
      if (endpoints.get(i).nodeId == nodeId) {
        return i;
      }
    }
    for (int i = 0; i < configured; i++) {
      if (address(i).equals(address)) {
        return i;
      }
    }
    return onlyEndpointWithPortOf(address);
  }

  private int onlyEndpointWithPortOf(String address) {
    String port = portOf(address);
    int found = NONE;
    for (int i = 0; i < configured; i++) {
      if (port.isEmpty() || endpoints.get(i).nodeId != 0 || !portOf(address(i)).equals(port)) {
        continue;
      }
      if (found != NONE) {
        return NONE;
      }
      found = i;
    }
    return found;
  }

  private static String portOf(String address) {
    return address.substring(address.lastIndexOf(':') + 1);
  }
}
