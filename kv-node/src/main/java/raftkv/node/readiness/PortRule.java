package raftkv.node.readiness;

/**
 * Decides when the client port is open. etcd's clients rotate over all open connections, so a node
 * that does not serve has to refuse connections, not only calls.
 *
 * <pre>
 *   the node   another voter is ready     none is known to be
 *   serves     reopens after 2 s          reopens at once
 *   does not   closes after 1 s           reopens after 3 s
 * </pre>
 *
 * <p>The port first opens when the node first serves. So a fault of the whole cluster closes no
 * port, and a node that starts without a quorum takes no clients.
 */
final class PortRule {
  private static final long CLOSE_NANOS = 1_000_000_000L;
  private static final long RECOVER_NANOS = 2_000_000_000L;
  private static final long LAST_RESORT_NANOS = 3_000_000_000L;

  private boolean isOpen;
  private boolean wasEverOpen;

  // The inputs of the last check, and since when each has had that value.
  private boolean serves;
  private long servesSinceNanos;
  private boolean isOtherReady;
  private long otherSinceNanos;

  boolean isOpen() {
    return isOpen;
  }

  /** Whether the port is closed, after it had been open. */
  boolean hasClosed() {
    return wasEverOpen && !isOpen;
  }

  /** Takes the present facts. The clock must not count pauses of the process. */
  void check(long nowNanos, boolean servesNow, boolean isOtherReadyNow) {
    if (servesNow != serves) {
      serves = servesNow;
      servesSinceNanos = nowNanos;
    }
    if (isOtherReadyNow != isOtherReady) {
      isOtherReady = isOtherReadyNow;
      otherSinceNanos = nowNanos;
    }
    long unchangedNanos = nowNanos - Math.max(servesSinceNanos, otherSinceNanos);
    if (serves) {
      isOpen |= !wasEverOpen || !isOtherReady || nowNanos - servesSinceNanos >= RECOVER_NANOS;
    } else if (isOtherReady) {
      isOpen &= unchangedNanos < CLOSE_NANOS;
    } else {
      isOpen |= wasEverOpen && unchangedNanos >= LAST_RESORT_NANOS;
    }
    wasEverOpen |= isOpen;
  }
}
