package raftkv.spring;

import java.util.List;
import java.util.concurrent.CompletionException;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Role;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.type.AnnotatedTypeMetadata;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.proto.kv.v1.ResponseHeader;
import raftkv.spring.internal.KnownCluster;

/**
 * Provides a {@link KvClient} unless the application defines its own, and {@link LiveConfig}. The
 * latter exists even with {@code raftkv.enabled=false}, so that its users run without a cluster.
 */
@AutoConfiguration
public final class RaftKvAutoConfiguration {
  private static final Log LOG = LogFactory.getLog(RaftKvAutoConfiguration.class);

  RaftKvAutoConfiguration() {}

  /** Spring AOT fixes the set of beans at build time, before the endpoints are known. */
  static final class UsesCluster extends SpringBootCondition {
    @Override
    public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata bean) {
      ConfigurableEnvironment environment = (ConfigurableEnvironment) context.getEnvironment();
      return RaftKvProperties.isBuildTime()
              || !ImportedProperties.areOptional(environment)
              || RaftKvProperties.of(environment).isActive(environment)
          ? ConditionOutcome.match()
          : ConditionOutcome.noMatch("raftkv.endpoints is not set, or raftkv.enabled is false");
    }
  }

  @Bean
  @Lazy(false)
  @ConditionalOnMissingBean
  @Conditional(UsesCluster.class)
  @ConditionalOnBooleanProperty(name = "raftkv.enabled", matchIfMissing = true)
  KvClient kvClient(ConfigurableEnvironment environment) {
    RaftKvProperties properties = RaftKvProperties.of(environment);
    Boolean failFast = properties.failFast();
    KvClient client = properties.newClient();
    if (failFast == null ? !ImportedProperties.areOptional(environment) : failFast) {
      check(client, properties);
    }
    return client;
  }

  /** One node may be down for maintenance, so a single bad endpoint gets only a warning. */
  private static void check(KvClient client, RaftKvProperties properties) {
    try {
      ResponseHeader header = client.cluster().limits().join().getHeader();
      KnownCluster.of(client).observe(header.getClusterId(), header.getAppliedIndex());
    } catch (CompletionException failed) {
      client.close();
      throw failed.getCause() instanceof KvException cause
          ? properties.explain("Cannot use the raft-kv cluster", cause)
          : failed;
    }
    List<String> endpoints = client.cluster().endpoints();
    for (int i = 0; i < endpoints.size(); i++) {
      String endpoint = endpoints.get(i);
      var unused =
          client
              .cluster()
              .status(i, properties.timeout())
              .whenComplete((status, error) -> warnAbout(endpoint, error));
    }
  }

  private static void warnAbout(String endpoint, @Nullable Throwable error) {
    Throwable cause = error instanceof CompletionException ? error.getCause() : error;
    if (cause instanceof KvException why && !why.reason().equals(KvException.CLOSED)) {
      LOG.warn(endpoint + " in raftkv.endpoints is wrong or down: " + why.getMessage());
    }
  }

  /** Static, because other auto-configurations bind their properties before this one exists. */
  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static ConfigurationPropertiesBindHandlerAdvisor raftKvListGaps() {
    return ListGaps::new;
  }

  @Bean
  LiveConfig raftKvLiveConfig(ConfigurableApplicationContext context) {
    // Tests can process imports without a SpringApplication, and so without post-processors.
    ConfigImport.fill(context.getEnvironment(), LOG);
    return new LiveConfig(context);
  }

  @Bean
  ConfigRefresher raftKvConfigRefresher(ConfigurableApplicationContext context, LiveConfig live) {
    return new ConfigRefresher(context, live);
  }
}
