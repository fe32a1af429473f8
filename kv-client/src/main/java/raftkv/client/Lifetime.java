package raftkv.client;

import java.time.Duration;

/** When a key expires. Each put replaces the previous lifetime. */
public sealed interface Lifetime {
  /** The key never expires. */
  Lifetime UNLIMITED = new Unlimited();

  /** The key never expires. */
  record Unlimited() implements Lifetime {}

  /** The key expires after this time. It gets its own lease, which {@link LeaseCalls} can renew. */
  record Ttl(Duration time) implements Lifetime {}

  /** The key is deleted when the lease expires or is revoked. */
  record OfLease(long leaseId) implements Lifetime {}

  /** The key keeps its current lease, and must exist. */
  record Unchanged() implements Lifetime {}
}
