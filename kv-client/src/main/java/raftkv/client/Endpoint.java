package raftkv.client;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import raftkv.client.ConnectionCheck.Health;

/**
 * A source of connections (ADR 130). An address may be a load balancer, or a name with several
 * records, so the next connection may reach another node. Calls use the <i>current</i> connection.
 * The first call opens it, and so does the first after it is spent, if the {@link Dialer} allows.
 *
 * <p>While requests or streams use the endpoint, that connection is checked once a second. If it is
 * silent, its node is not ready, or a read on it stalls, the client looks for a better one:
 *
 * <pre>
 *   where             how                                        if it serves
 *   this endpoint     opens candidates, as the Dialer allows     it becomes current
 *   other endpoints   checks their connections once a second     it is preferred
 * </pre>
 *
 * <p>Either way the streams and a login move, and {@code Attempts} repeats the requests that it
 * may. Until then the old connection stays in use. Afterwards it is <i>retired</i>: it takes no new
 * calls, and closes when its calls have ended. Owned by the loop.
 */
final class Endpoint {
  private static final long CHECK_INTERVAL_NANOS = 1_000_000_000L;

  /** A request keeps its endpoint in use until the check after it has had time to fail. */
  private static final long USE_NANOS = 2_500_000_000L;

  private static final int MAX_RETIRED = 2;

  /** A stream that any node could serve. */
  interface Movable {
    /** Leaves its connection for the current one of that endpoint, which may be the same. */
    void moveTo(int endpoint);
  }

  private final Engine engine;
  private final Address address;
  private final Origin origin;
  private final Dialer dialer;
  private final SharedTimer checks;
  private final SharedTimer dials;

  /** Bounded by the dialer's pauses and the timeout of a check. */
  private final List<NodeChannel> candidates = new ArrayList<>();

  private final Deque<NodeChannel> retired = new ArrayDeque<>();
  private final Set<Movable> streams = new LinkedHashSet<>();

  private @Nullable NodeChannel current;
  private Health health = Health.SERVING;

  /** The connection whose check is in flight, unless that is a candidate. */
  private @Nullable NodeChannel checked;

  /** Null once it has failed, or has reached a node. */
  private @Nullable NodeChannel newestCandidate;

  private Dialer.Last lastAttempt = Dialer.Last.FAILED;

  /** A node says that it is ready for 3 s after its last read, so checks now read as well. */
  private boolean stalled;

  private boolean wantsAnotherNode;

  /** Whether {@link #tryAnotherNode} was called since the last check. */
  private boolean wasRefused;

  private long usedUntilNanos;
  private boolean closed;

  /** How the client came to know an endpoint. */
  enum Origin {
    CONFIGURED,
    /** Only its first connection was verified (safety rule 13.19), so it opens no other. */
    DISCOVERED
  }

  Endpoint(Engine engine, Address address, Origin origin) {
    this.engine = engine;
    this.address = address;
    this.origin = origin;
    this.usedUntilNanos = engine.loop().nowNanos();
    this.dialer = new Dialer(engine.random(), usedUntilNanos);
    this.checks = new SharedTimer(engine.loop(), this::onCheckDue);
    this.dials = new SharedTimer(engine.loop(), this::onDialDue);
  }

  /** The connection for a new call. During the dialer's pause, that is the spent one. */
  NodeChannel connection() {
    NodeChannel known = current;
    if (known == null || (known.isSpent() && mayDial() && redialDelayNanos() <= 0)) {
      known = newConnection();
      replaceCurrent(known);
      lastAttempt = Dialer.Last.SILENT;
      if (closed) {
        known.close();
      }
    }
    return known;
  }

  boolean isCurrent(@Nullable NodeChannel connection) {
    return connection == current;
  }

  /** How long a spent connection is not replaced. */
  long redialDelayNanos() {
    return dialer.nextNanos(Dialer.Last.FAILED) - engine.loop().nowNanos();
  }

  /** See {@link Dialer#isOutage}. */
  boolean isOutage() {
    return dialer.isOutage();
  }

  private boolean mayDial() {
    return origin == Origin.CONFIGURED && !closed;
  }

  /** Notes that a request depends on this endpoint now. */
  void use() {
    long now = engine.loop().nowNanos();
    usedUntilNanos = now + USE_NANOS;
    checks.fireBy(now + CHECK_INTERVAL_NANOS);
  }

  void add(Movable stream) {
    streams.add(stream);
    use();
  }

  void remove(Movable stream) {
    streams.remove(stream);
  }

  private boolean isInUse() {
    return !closed && (!streams.isEmpty() || engine.loop().nowNanos() - usedUntilNanos < 0);
  }

  /**
   * Tries one new connection, because a node that serves has refused a call that another node may
   * accept. The streams move too, because only the current connection is checked.
   */
  void tryAnotherNode() {
    wantsAnotherNode = true;
    wasRefused = true;
    dials.fireBy(dialer.nextNanos(lastAttempt));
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
    NodeChannel connection = connection();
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
      if (result == Health.SERVING && !wasRefused) {
        dialer.onServing();
      }
      wasRefused = false;
      onHealth(result);
    }
  }

  private void onHealth(Health found) {
    boolean served = health == Health.SERVING;
    if (found == Health.SILENT && health != found) {
      lastAttempt = Dialer.Last.FAILED;
      dials.fireBy(dialer.nextNanos(lastAttempt));
    }
    health = found;
    if (found == Health.SERVING && !served) {
      stalled = false;
      closeCandidates();
    } else if (found != Health.SERVING && served) {
      engine.trace(this + (found == Health.SILENT ? " is silent" : " does not serve"));
      lookElsewhere();
    }
  }

  private void lookElsewhere() {
    dials.fireBy(dialer.nextNanos(lastAttempt));
    for (Endpoint other : engine.nodesInUse()) {
      if (other != this) {
        new ConnectionCheck(engine, other.connection(), stalled, () -> {}, h -> onOther(other, h))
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
    List.copyOf(streams).forEach(stream -> stream.moveTo(number));
    engine.login().onMove(this, target);
  }

  private long onDialDue(long now) {
    if (!mayDial() || !isInUse() || (health == Health.SERVING && !wantsAnotherNode)) {
      wantsAnotherNode = false;
      return SharedTimer.NEVER;
    }
    backOffIfGreeted();
    if (now - dialer.nextNanos(lastAttempt) >= 0) {
      wantsAnotherNode = false;
      NodeChannel candidate = newConnection();
      candidates.add(candidate);
      newestCandidate = candidate;
      lastAttempt = Dialer.Last.SILENT;
      new ConnectionCheck(engine, candidate, stalled, () -> {}, h -> onCandidate(candidate, h))
          .start();
    }
    return dialer.nextNanos(lastAttempt) - now;
  }

  /**
   * A node that has sent its greeting is slow rather than gone, and more connections would hurt.
   */
  private void backOffIfGreeted() {
    if (newestCandidate != null && newestCandidate.receivedBytes() > 0) {
      newestCandidate = null;
      lastAttempt = Dialer.Last.RESPONDED;
      dialer.backOff();
    }
  }

  private void onCandidate(NodeChannel candidate, Health found) {
    if (!candidates.remove(candidate)) {
      return;
    }
    backOffIfGreeted();
    if (candidate == newestCandidate) {
      newestCandidate = null;
      lastAttempt = Dialer.Last.FAILED;
    }
    dials.fireBy(dialer.nextNanos(lastAttempt));
    if (found.compareTo(health) <= 0 && found != Health.SERVING) {
      candidate.close();
      return;
    }
    engine.trace(this + ": continuing on a new connection");
    replaceCurrent(candidate);
    onHealth(found);
    moveTo(this);
  }

  private void replaceCurrent(NodeChannel next) {
    NodeChannel old = current;
    current = next;
    if (old == null) {
      return;
    }
    engine.leaders().onReconnect(engine.numberOf(this));
    old.retire();
    retired.add(old);
    retired.removeIf(NodeChannel::hasEnded);
    if (retired.size() > MAX_RETIRED) {
      retired.remove().close();
    }
  }

  private NodeChannel newConnection() {
    ClientTls tls = engine.reloadTls();
    return new NodeChannel(
        address, engine.loop(), tls, engine.tlsServerName(), dialer, engine.cluster());
  }

  private void closeCandidates() {
    candidates.forEach(NodeChannel::close);
    candidates.clear();
  }

  /** See {@link Pipeline#endIfIdle}. */
  CompletableFuture<Void> endIdlePipeline() {
    return current == null ? CompletableFuture.completedFuture(null) : current.endIdlePipeline();
  }

  void close() {
    closed = true;
    closeCandidates();
    retired.forEach(NodeChannel::close);
    if (current != null) {
      current.close();
    }
  }

  @Override
  public String toString() {
    return address.toString();
  }
}
