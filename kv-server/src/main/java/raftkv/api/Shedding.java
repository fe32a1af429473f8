package raftkv.api;

import io.grpc.MethodDescriptor;
import java.util.function.LongSupplier;
import raftkv.proto.etcd.KVGrpc;

/**
 * Decides when the node refuses calls that have waited in its queue (ADR 132). Serving them in
 * order would spend all its time on calls whose clients are about to give up.
 *
 * <pre>
 *   serving ---a call has expired in the queue---&gt; shedding: refuses each call that has
 *           &lt;------no refusal for a second-------            spent half of its time there
 * </pre>
 *
 * <p>So a burst that finishes in time sees no refusal. An expired call only shows that the queue is
 * too long for its own timeout, so calls with a clearly longer one are still served. Thread-safe.
 */
public final class Shedding {
  /** A shorter wait is no overload, however short the call's deadline is. */
  public static final long MIN_QUEUED_NANOS = 100_000_000;

  static final long CALM_NANOS = 1_000_000_000;

  private final LongSupplier clock;
  private long endNanos;

  /** The longest timeout that has expired in this overload. */
  private long expiredTimeoutNanos;

  Shedding(LongSupplier clock) {
    this.clock = clock;
    this.endNanos = clock.getAsLong();
  }

  /**
   * Whether calls of the method are shed before they are parsed. Those of etcd's service KV have no
   * identity, so NOT_APPLIED is true of each. A write of {@code kv.v1} may be a retry (safety rule
   * 3.3).
   */
  public static boolean isJudgedEarly(MethodDescriptor<?, ?> method) {
    return KVGrpc.SERVICE_NAME.equals(method.getServiceName())
        && method.getType() == MethodDescriptor.MethodType.UNARY;
  }

  /** Takes note of a call with a deadline that leaves the queue. Returns whether it is served. */
  public boolean admit(long queuedNanos, long remainingNanos) {
    return queuedNanos < MIN_QUEUED_NANOS
        || queuedNanos < remainingNanos
        || admitLate(queuedNanos + remainingNanos, remainingNanos <= 0);
  }

  private synchronized boolean admitLate(long timeoutNanos, boolean hasExpired) {
    long now = clock.getAsLong();
    if (now - endNanos >= 0) {
      expiredTimeoutNanos = 0;
    }
    if (hasExpired) {
      expiredTimeoutNanos = Math.max(expiredTimeoutNanos, timeoutNanos);
    }
    // Clients send what is left of a timeout, so equal ones arrive with slightly different values.
    if (timeoutNanos > expiredTimeoutNanos + expiredTimeoutNanos / 4) {
      return true;
    }
    // Nor may much shorter ones prolong the shedding of long ones. Their next expiry restarts it.
    if (timeoutNanos >= expiredTimeoutNanos / 2) {
      endNanos = now + CALM_NANOS;
    }
    return false;
  }
}
