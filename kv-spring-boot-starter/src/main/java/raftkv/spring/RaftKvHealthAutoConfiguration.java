package raftkv.spring;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import raftkv.client.KvClient;
import raftkv.spring.internal.KnownCluster;
import raftkv.proto.kv.v1.ResponseHeader;

/** Provides the health indicator {@code raftkv}, if there is one client or a primary one. */
@AutoConfiguration(after = RaftKvAutoConfiguration.class)
@ConditionalOnClass(HealthIndicator.class)
@ConditionalOnEnabledHealthIndicator("raftkv")
@ConditionalOnSingleCandidate(KvClient.class)
public final class RaftKvHealthAutoConfiguration {
  RaftKvHealthAutoConfiguration() {}

  @Bean
  @ConditionalOnMissingBean(name = "raftkvHealthIndicator")
  HealthIndicator raftkvHealthIndicator(
      KvClient client, Environment environment, ConfigRefresher refresher) {
    Duration timeout = RaftKvProperties.of(environment).health().timeout();
    return () -> check(client, timeout, refresher.state());
  }

  /**
   * Reports UP if a linearizable read succeeds in time, which takes a quorum and valid credentials.
   * It reads the cluster's limits, because every user may do that.
   */
  private static Health check(KvClient client, Duration timeout, @Nullable String config) {
    Health.Builder health = Health.down().withDetail("endpoints", client.cluster().endpoints());
    if (config != null) {
      health.withDetail("config", config);
    }
    try {
      ResponseHeader header =
          client.cluster().limits().get(timeout.toNanos(), TimeUnit.NANOSECONDS).getHeader();
      health.up().withDetail("leader", header.getLeaderId());
      String refusal =
          KnownCluster.of(client).observe(header.getClusterId(), header.getAppliedIndex());
      if (refusal != null) {
        health.withDetail("cluster", refusal);
      }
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
