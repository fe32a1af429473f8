package raftkv.spring;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import raftkv.client.KvClient;
import raftkv.proto.kv.v1.ResponseHeader;

/**
 * Reports UP if a linearizable read succeeds in time, which takes a quorum and valid credentials.
 * It reads the cluster's limits, because every user may do that.
 */
final class RaftKvHealthIndicator implements HealthIndicator {
  private final KvClient client;
  private final Duration timeout;
  private final ConfigRefresher refresher;

  RaftKvHealthIndicator(KvClient client, Duration timeout, ConfigRefresher refresher) {
    this.client = client;
    this.timeout = timeout;
    this.refresher = refresher;
  }

  @Override
  public Health health() {
    Health.Builder health = Health.down().withDetail("endpoints", client.cluster().endpoints());
    String config = refresher.state();
    if (config != null) {
      health.withDetail("config", config);
    }
    try {
      ResponseHeader header =
          client.cluster().limits().get(timeout.toNanos(), TimeUnit.NANOSECONDS).getHeader();
      health.up().withDetail("leader", header.getLeaderId());
    } catch (TimeoutException late) {
      health.withDetail("error", "no response from a quorum within " + timeout.toMillis() + " ms");
    } catch (ExecutionException failed) {
      health.withDetail("error", String.valueOf(failed.getCause()));
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      health.unknown();
    }
    return health.build();
  }
}
