package raftkv.spring.lock;

import java.time.Duration;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.integration.support.locks.LockRegistry;
import raftkv.client.KvClient;
import raftkv.client.KvValue;
import raftkv.spring.RaftKvAutoConfiguration;

/**
 * Provides {@link KvLocks} if Spring Integration is on the class path, unless the application
 * defines its own {@link LockRegistry}.
 */
@AutoConfiguration(after = RaftKvAutoConfiguration.class)
@ConditionalOnClass(LockRegistry.class)
@ConditionalOnBean(KvClient.class)
@ConditionalOnBooleanProperty(name = "raftkv.lock.enabled", matchIfMissing = true)
@EnableConfigurationProperties(KvLockAutoConfiguration.LockProperties.class)
public final class KvLockAutoConfiguration {
  private static final String SINCE_INTEGRATION_7 =
      "org.springframework.integration.support.locks.DistributedLock";

  KvLockAutoConfiguration() {}

  /** Described in {@code spring-configuration-metadata.json}. */
  @ConfigurationProperties(prefix = "raftkv.lock", ignoreUnknownFields = false)
  record LockProperties(
      @DefaultValue("true") boolean enabled,
      @DefaultValue("locks/") String prefix,
      @DefaultValue("10s") Duration ttl) {
    LockProperties {
      KvLocks.requireValidTtl("raftkv.lock.ttl", ttl);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = SINCE_INTEGRATION_7)
  static final class Boot4 {
    @Bean
    @ConditionalOnMissingBean(LockRegistry.class)
    KvLockRegistry kvLockRegistry(KvClient client, LockProperties lock, Environment environment) {
      return new KvLockRegistry(client, lock.prefix(), lock.ttl(), KvLocks.holderIn(environment));
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnMissingClass(SINCE_INTEGRATION_7)
  static final class Boot3 {
    @Bean
    @ConditionalOnMissingBean(LockRegistry.class)
    RawRegistry kvLockRegistry(KvClient client, LockProperties lock, Environment environment) {
      return new RawRegistry(client, lock.prefix(), lock.ttl(), KvLocks.holderIn(environment));
    }
  }

  /** The interface has no type parameter in Spring Integration 6. */
  @SuppressWarnings({"rawtypes", "unchecked"})
  static final class RawRegistry extends KvLocks implements LockRegistry {
    RawRegistry(KvClient client, String prefix, Duration ttl, KvValue holder) {
      super(client, prefix, ttl, holder);
    }
  }

  @Bean
  static ShutdownOrder kvLockShutdownOrder(ConfigurableApplicationContext context) {
    return new ShutdownOrder(context);
  }
}
