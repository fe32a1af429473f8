package raftkv.client;

import java.time.Duration;
import raftkv.proto.kv.v1.LeaseGrantResponse;

/**
 * A newly granted lease.
 *
 * @param ttl the time without a keep-alive after which the lease expires
 */
public record LeaseGrant(long leaseId, Duration ttl, AnsweredBy by) {
  static LeaseGrant of(LeaseGrantResponse response, boolean retried) {
    return new LeaseGrant(
        response.getLeaseId(),
        Duration.ofMillis(response.getTtlMs()),
        AnsweredBy.of(response.getHeader(), retried));
  }
}
