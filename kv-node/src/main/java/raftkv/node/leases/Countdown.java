package raftkv.node.leases;

import raftkv.ports.LeaseBook.Lease;

/** The leader's timer for one lease. Times are milliseconds on the {@link LeaseClock}. */
final class Countdown {
  final long id;
  final long grantIndex;
  final long ttlMillis;

  /** Until when the holder may rely on the lease. */
  long untilMillis;

  /** When the leader ends the lease, which is later by a margin. It never falls. */
  long endMillis;

  /** When the lease is recorded as silent, unless it is renewed first. */
  long recordAtMillis;

  /** Whether the log may give the next leader less than the full TTL. */
  boolean recorded;

  /** Whether this leader has proposed its expiry. */
  boolean expiring;

  Countdown(Lease lease, long nowMillis, long marginMillis) {
    this.id = lease.id();
    this.grantIndex = lease.grantIndex();
    this.ttlMillis = lease.ttlMillis();
    this.untilMillis = nowMillis + lease.leftMillis();
    this.endMillis = untilMillis + marginMillis;
    this.recorded = lease.leftMillis() < ttlMillis;
  }

  /** Restarts the TTL. */
  void renew(long nowMillis, long marginMillis) {
    untilMillis = nowMillis + ttlMillis;
    endMillis = Math.max(endMillis, untilMillis + marginMillis);
  }

  long leftMillis(long nowMillis) {
    return Math.max(0, untilMillis - nowMillis);
  }

  /** Whether a keep-alive must wait for a log entry (safety rules 10.2 and 10.4). */
  boolean blocksRenewal() {
    return expiring || recorded;
  }

  Lease withLeft(long millis) {
    return new Lease(id, grantIndex, ttlMillis, millis);
  }
}
