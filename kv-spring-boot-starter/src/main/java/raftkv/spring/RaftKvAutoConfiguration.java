package raftkv.spring;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import raftkv.client.KvClient;

/** Provides a {@link KvClient}, unless the application defines its own. */
@AutoConfiguration
@ConditionalOnBooleanProperty(name = "raftkv.enabled", matchIfMissing = true)
public final class RaftKvAutoConfiguration {
  RaftKvAutoConfiguration() {}

  @Bean
  @ConditionalOnMissingBean
  KvClient kvClient(Environment environment) {
    return RaftKvProperties.of(environment).newClient();
  }
}
