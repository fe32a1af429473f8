package raftkv.spring;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import raftkv.client.KvClient;
import raftkv.proto.kv.v1.ResponseHeader;
import raftkv.spring.internal.KnownCluster;

/** The result of a health check, without the types that differ between Spring Boot 3 and 4. */
record HealthReport(String status, Map<String, Object> details) {
  /**
   * Reports UP if a linearizable read succeeds in time, which takes a quorum and valid credentials.
   * It reads the cluster's limits, because every user may do that.
   */
  static HealthReport check(KvClient client, Duration timeout, @Nullable String config) {
    Map<String, Object> details = new LinkedHashMap<>();
    details.put("endpoints", client.cluster().endpoints());
    if (config != null) {
      details.put("config", config);
    }
    try {
      ResponseHeader header =
          client.cluster().limits().get(timeout.toNanos(), TimeUnit.NANOSECONDS).getHeader();
      details.put("leader", header.getLeaderId());
      String refusal =
          KnownCluster.of(client).observe(header.getClusterId(), header.getAppliedIndex());
      if (refusal != null) {
        details.put("cluster", refusal);
      }
      return new HealthReport("UP", details);
    } catch (TimeoutException late) {
      details.put("error", "no response from a quorum within " + timeout.toMillis() + " ms");
    } catch (ExecutionException failed) {
      details.put("error", String.valueOf(failed.getCause()));
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      return new HealthReport("UNKNOWN", details);
    }
    return new HealthReport("DOWN", details);
  }
}
