package raftkv.spring.lock;

import java.time.Duration;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.integration.support.locks.LockRegistry;
import raftkv.client.KvClient;
import raftkv.spring.RaftKvAutoConfiguration;

/**
 * Provides a {@link KvLockRegistry} if Spring Integration is on the class path, unless the
 * application defines its own {@link LockRegistry}.
 */
@AutoConfiguration(after = RaftKvAutoConfiguration.class)
@ConditionalOnClass(LockRegistry.class)
@ConditionalOnBean(KvClient.class)
@ConditionalOnBooleanProperty(name = "raftkv.lock.enabled", matchIfMissing = true)
@EnableConfigurationProperties(KvLockAutoConfiguration.LockProperties.class)
public final class KvLockAutoConfiguration {
  KvLockAutoConfiguration() {}

  /** Described in {@code spring-configuration-metadata.json}. */
  @ConfigurationProperties(prefix = "raftkv.lock", ignoreUnknownFields = false)
  record LockProperties(
      @DefaultValue("true") boolean enabled,
      @DefaultValue("locks/") String prefix,
      @DefaultValue("10s") Duration ttl) {
    LockProperties {
      KvLockRegistry.requireValidTtl("raftkv.lock.ttl", ttl);
    }
  }

  @Bean
  @ConditionalOnMissingBean(LockRegistry.class)
  KvLockRegistry kvLockRegistry(KvClient client, LockProperties properties) {
    return new KvLockRegistry(client, properties.prefix(), properties.ttl());
  }

  @Bean
  static ShutdownOrder kvLockShutdownOrder(ConfigurableApplicationContext context) {
    return new ShutdownOrder(context);
  }
}
