package raftkv.spring;

import java.time.Duration;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnExpression;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import raftkv.client.KvClient;

/** Provides the health indicator {@code raftkv}, if there is one client or a primary one. */
@AutoConfiguration(after = RaftKvAutoConfiguration.class)
@ConditionalOnSingleCandidate(KvClient.class)
public final class RaftKvHealthAutoConfiguration {
  RaftKvHealthAutoConfiguration() {}

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(HealthIndicator.class)
  @ConditionalOnEnabledHealthIndicator("raftkv")
  static final class Boot4 {
    @Bean
    @ConditionalOnMissingBean(name = "raftkvHealthIndicator")
    HealthIndicator raftkvHealthIndicator(
        KvClient client, Environment environment, ConfigRefresher refresher) {
      Duration timeout = RaftKvProperties.of(environment).health().timeout();
      return () -> {
        HealthReport report = HealthReport.check(client, timeout, refresher.state());
        return Health.status(report.status()).withDetails(report.details()).build();
      };
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(org.springframework.boot.actuate.health.HealthIndicator.class)
  @ConditionalOnMissingClass("org.springframework.boot.EnvironmentPostProcessor")
  @ConditionalOnExpression(
      "'${management.health.raftkv.enabled:${management.health.defaults.enabled:true}}'"
          + ".equalsIgnoreCase('true')")
  static final class Boot3 {
    @Bean
    @ConditionalOnMissingBean(name = "raftkvHealthIndicator")
    org.springframework.boot.actuate.health.HealthIndicator raftkvHealthIndicator(
        KvClient client, Environment environment, ConfigRefresher refresher) {
      Duration timeout = RaftKvProperties.of(environment).health().timeout();
      return () -> {
        HealthReport report = HealthReport.check(client, timeout, refresher.state());
        return org.springframework.boot.actuate.health.Health.status(report.status())
            .withDetails(report.details())
            .build();
      };
    }
  }
}
