package raftkv.spring;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.TimeGauge;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import raftkv.spring.internal.LostLocks;

/** Provides the {@code raftkv.*} meters if Micrometer is on the class path. */
@AutoConfiguration(after = RaftKvAutoConfiguration.class)
@ConditionalOnClass(MeterBinder.class)
@ConditionalOnBean(ConfigRefresher.class)
public final class RaftKvMetricsAutoConfiguration {
  RaftKvMetricsAutoConfiguration() {}

  @Bean
  MeterBinder raftKvMeters(ConfigRefresher config) {
    return registry -> {
      FunctionCounter.builder("raftkv.locks.lost", LostLocks.COUNT, LongAdder::sum)
          .description("Locks and leaderships that this process lost while it held them")
          .register(registry);
      if (config.isEnabled()) {
        TimeGauge.builder(
                "raftkv.config.staleness",
                config,
                TimeUnit.NANOSECONDS,
                ConfigRefresher::stalenessNanos)
            .description("Time since the imported configuration was last known to be current")
            .register(registry);
        FunctionCounter.builder("raftkv.config.rejected", config, ConfigRefresher::rejections)
            .description("Changes of the imported configuration that were rejected as invalid")
            .register(registry);
      }
    };
  }
}
