package raftkv.client;

import java.time.Duration;
import java.util.List;
import raftkv.proto.kv.v1.LeaseInfoResponse;

/**
 * The state of a lease.
 *
 * @param ttl the TTL that each keep-alive restores
 * @param remaining a lower bound on the time until it expires
 * @param keyCount number of its keys
 * @param keys its first keys, in order and without values
 */
public record LeaseInfo(
    Duration ttl, Duration remaining, long keyCount, List<KvEntry> keys, AnsweredBy by) {
  /** Copies the list. */
  public LeaseInfo {
    keys = List.copyOf(keys);
  }

  static LeaseInfo of(LeaseInfoResponse response) {
    return new LeaseInfo(
        Duration.ofMillis(response.getTtlMs()),
        Duration.ofMillis(response.getRemainingMs()),
        response.getKeyCount(),
        KvEntry.all(response.getEntriesList()),
        AnsweredBy.of(response.getHeader(), false));
  }
}
