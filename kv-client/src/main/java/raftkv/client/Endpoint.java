package raftkv.client;

import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import raftkv.client.ConnectionCheck.Health;

/**
 * A source of connections (ADR 130). An address may be a load balancer, or a name with several
 * records, so the next connection may reach another node. Calls use the <i>current</i> connection,
 * which gRPC makes at the first call, and again after it was closed.
 *
 * <p>While requests or watches use the endpoint, that connection is checked once a second. If it is
 * silent, its node is not ready, or a read on it stalls, the client looks for a better one:
 *
 * <pre>
 *   where             how                                        if it serves
 *   this endpoint     opens candidates, as DialPace allows       it becomes current
 *   other endpoints   checks their connections once a second     it is preferred
 * </pre>
 *
 * <p>Either way the watches and a login move, and {@code Attempts} repeats the requests that it
 * may. Until then the old connection stays in use. Afterwards it is <i>retired</i>: it takes no new
 * calls, and closes when its calls have ended. Owned by the loop.
 */
final class Endpoint {
  private static final long CHECK_INTERVAL_NANOS = 1_000_000_000L;

  /** A request keeps its endpoint in use until the check after it has had time to fail. */
  private static final long USE_NANOS = 2_500_000_000L;

  /** Another candidate is opened only while all earlier ones are silent. */
  static final int MAX_CANDIDATES = 3;

  private static final int MAX_RETIRED = 2;
  private static final int MAX_REMEMBERED_RECORDS = 16;

  private final Engine engine;
  private final Address address;
  private final Origin origin;
  private final DialPace pace;
  private final SharedTimer checks;
  private final SharedTimer dials;
  private final List<NodeChannel> candidates = new ArrayList<>();
  private final Deque<NodeChannel> retired = new ArrayDeque<>();
  private final Set<ResumingWatch> watches = new LinkedHashSet<>();

  /** The records of the name, the most recently dialed last. */
  private final List<InetAddress> dialed = new ArrayList<>();

  private NodeChannel current;
  private Health health = Health.SERVING;

  /** The connection whose check is in flight, unless that is a candidate. */
  private @Nullable NodeChannel checked;

  /** The candidate that has neither responded nor been silent yet. */
  private @Nullable NodeChannel awaited;

  /** A node says that it is ready for 3 s after its last read, so checks now read as well. */
  private boolean stalled;

  private long usedUntilNanos;
  private boolean closed;

  /** How the client came to know an endpoint. */
  enum Origin {
    CONFIGURED,
    /** Only its first connection was verified (safety rule 13.19), so it opens no candidates. */
    DISCOVERED
  }

  Endpoint(Engine engine, Address address, Origin origin) {
    this.engine = engine;
    this.address = address;
    this.origin = origin;
    this.usedUntilNanos = engine.loop().nowNanos();
    this.pace = new DialPace(engine.random(), usedUntilNanos);
    this.checks = new SharedTimer(engine.loop(), this::onCheckDue);
    this.dials = new SharedTimer(engine.loop(), this::onDialDue);
    this.current = newConnection();
  }

  /** The connection for new calls. */
  NodeChannel connection() {
    return current;
  }

  /** Notes that a request depends on this endpoint now. */
  void use() {
    long now = engine.loop().nowNanos();
    usedUntilNanos = now + USE_NANOS;
    checks.fireBy(now + CHECK_INTERVAL_NANOS);
  }

  void add(ResumingWatch watch) {
    watches.add(watch);
    use();
  }

  void remove(ResumingWatch watch) {
    watches.remove(watch);
  }

  private boolean isInUse() {
    return !closed && (!watches.isEmpty() || engine.loop().nowNanos() - usedUntilNanos < 0);
  }

  /** Takes note of whether a linearizable read on a connection completed in time. */
  void onRead(NodeChannel connection, boolean completed) {
    if (connection != current || !isInUse()) {
      return;
    }
    if (!completed && health == Health.SERVING) {
      stalled = true;
      onHealth(Health.UNREADY);
    } else if (completed && stalled) {
      onHealth(Health.SERVING);
    }
  }

  private long onCheckDue(long now) {
    if (!isInUse()) {
      onHealth(Health.SERVING);
      return SharedTimer.NEVER;
    }
    if (health != Health.SERVING) {
      lookElsewhere();
    }
    NodeChannel connection = current;
    if (checked != connection) {
      checked = connection;
      new ConnectionCheck(
              engine,
              connection,
              stalled,
              () -> onChecked(connection, Health.SILENT),
              result -> {
                checked = checked == connection ? null : checked;
                onChecked(connection, result);
              })
          .start();
    }
    return CHECK_INTERVAL_NANOS;
  }

  private void onChecked(NodeChannel connection, Health result) {
    if (connection == current && isInUse()) {
      onHealth(result);
    }
  }

  private void onHealth(Health found) {
    boolean served = health == Health.SERVING;
    health = found;
    if (found == Health.SERVING) {
      stalled = false;
      closeCandidates();
    } else if (served) {
      engine.trace(this + (found == Health.SILENT ? " is silent" : " does not serve"));
      lookElsewhere();
    }
  }

  private void lookElsewhere() {
    pace.onTrouble(engine.loop().nowNanos());
    dials.fireBy(pace.nextNanos());
    for (Endpoint other : engine.nodesInUse()) {
      if (other != this) {
        new ConnectionCheck(engine, other.current, stalled, () -> {}, h -> onOther(other, h))
            .start();
      }
    }
  }

  private void onOther(Endpoint other, Health found) {
    if (found == Health.SERVING && health != Health.SERVING && !closed && !other.closed) {
      moveTo(other);
    }
  }

  private void moveTo(Endpoint target) {
    int number = engine.numberOf(target);
    long untilNanos = engine.loop().nowNanos() + engine.config().policy().distrustNanos();
    engine.leaders().move(engine.numberOf(this), number, untilNanos);
    List.copyOf(watches).forEach(watch -> watch.moveTo(number));
    engine.login().onMove(this, target);
  }

  private long onDialDue(long now) {
    boolean wanted = origin == Origin.CONFIGURED && health != Health.SERVING && isInUse();
    if (!wanted || awaited != null || candidates.size() >= MAX_CANDIDATES) {
      return SharedTimer.NEVER;
    }
    if (now - pace.nextNanos() < 0) {
      return pace.nextNanos() - now;
    }
    pace.onDial(now);
    NodeChannel candidate = newConnection();
    candidates.add(candidate);
    awaited = candidate;
    new ConnectionCheck(
            engine,
            candidate,
            stalled,
            () -> stopAwaiting(candidate),
            result -> onCandidate(candidate, result))
        .start();
    return SharedTimer.NEVER;
  }

  private void stopAwaiting(NodeChannel candidate) {
    awaited = awaited == candidate ? null : awaited;
    dials.fireBy(pace.nextNanos());
  }

  private void onCandidate(NodeChannel candidate, Health found) {
    if (!candidates.remove(candidate)) {
      return;
    }
    stopAwaiting(candidate);
    if (found.compareTo(health) <= 0) {
      candidate.close();
      return;
    }
    engine.trace(this + ": continuing on a new connection");
    retire(current);
    current = candidate;
    onHealth(found);
    moveTo(this);
  }

  private void retire(NodeChannel connection) {
    retired.removeIf(NodeChannel::hasEnded);
    if (retired.size() == MAX_RETIRED) {
      retired.remove().close();
    }
    retired.add(connection);
    connection.retire();
  }

  private NodeChannel newConnection() {
    return new NodeChannel(
        address,
        engine.loop(),
        engine.tls(),
        engine.tlsServerName(),
        List.copyOf(dialed),
        this::onDialed);
  }

  private void onDialed(InetAddress record) {
    dialed.remove(record);
    if (dialed.size() == MAX_REMEMBERED_RECORDS) {
      dialed.remove(0);
    }
    dialed.add(record);
  }

  private void closeCandidates() {
    candidates.forEach(NodeChannel::close);
    candidates.clear();
    awaited = null;
  }

  void close() {
    closed = true;
    closeCandidates();
    retired.forEach(NodeChannel::close);
    current.close();
  }

  @Override
  public String toString() {
    return address.toString();
  }
}
