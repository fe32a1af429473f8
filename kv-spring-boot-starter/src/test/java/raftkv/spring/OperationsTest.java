package raftkv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.spring.Applications.await;
import static raftkv.spring.Applications.start;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.TimeGauge;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggerConfiguration;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.context.ConfigurableApplicationContext;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.spring.lock.KvLeader;
import raftkv.testing.KvClusterExtension;

/** Log levels and meters. */
final class OperationsTest {
  @RegisterExtension
  static final KvClusterExtension KV = new KvClusterExtension(ConfigImportTest.PATIENT);

  private static final String IMPORT = "spring.config.import=raftkv:config/app/";
  private static final String LEVEL = "config/app/logging/level/";

  private final KvClient store = KV.client();

  @BeforeEach
  void clear() {
    store.deleteRange(KeyRange.prefix("config/"));
  }

  private static @Nullable LogLevel level(LoggingSystem logging, String logger) {
    LoggerConfiguration found = logging.getLoggerConfiguration(logger);
    return found == null ? null : found.getConfiguredLevel();
  }

  private static MeterRegistry meters(ConfigurableApplicationContext context) {
    MeterRegistry registry = new SimpleMeterRegistry();
    context.getBean(MeterBinder.class).bindTo(registry);
    return registry;
  }

  @Test
  void logLevelsFollowTheirKeysAndReturnWhenThoseAreDeleted() {
    store.put(LEVEL + "shop.AtStart", "debug");
    store.put(LEVEL + "root", "warn");
    try (var context = start(KV.cluster(), IMPORT, "logging.group.both=shop.a,shop.b")) {
      LoggingSystem logging = context.getBean(LoggingSystem.class);
      logging.setLogLevel("shop.a", LogLevel.ERROR);
      logging.setLogLevel("shop.AtStart", LogLevel.OFF);

      store.put(LEVEL + "both", "trace");
      await().until(() -> level(logging, "shop.a") == LogLevel.TRACE);
      await().until(() -> level(logging, "shop.b") == LogLevel.TRACE);
      assertThat(level(logging, "shop.AtStart")).isEqualTo(LogLevel.OFF);

      clear();
      await().until(() -> level(logging, "shop.a") == LogLevel.ERROR);
      await().until(() -> level(logging, "shop.b") == null);
      await().until(() -> level(logging, "shop.AtStart") == null);
      await().until(() -> level(logging, "ROOT") == LogLevel.INFO);
    }
  }

  @Test
  @Tag("long")
  void stalenessGrowsWhileAChangeIsRejectedAndDuringAnOutage() {
    try (var context = start(KV.cluster(), IMPORT)) {
      MeterRegistry meters = meters(context);
      TimeGauge staleness = meters.get("raftkv.config.staleness").timeGauge();
      store.put(LEVEL + "shop", "loud");
      await().until(() -> meters.get("raftkv.config.rejected").functionCounter().count() >= 1);
      await().until(() -> staleness.value(TimeUnit.SECONDS) > 4);
      clear();
      await().until(() -> staleness.value(TimeUnit.SECONDS) < 2);

      KV.cluster().kill(1);
      await().until(() -> staleness.value(TimeUnit.SECONDS) > 4);
      KV.cluster().restart(1);
      await().until(() -> staleness.value(TimeUnit.SECONDS) < 2);
    }
  }

  @Test
  void aLossIsCountedButAResignationIsNot() {
    try (var context = start(KV.cluster())) {
      var lost = meters(context).get("raftkv.locks.lost").functionCounter();
      double before = lost.count();
      KvLeader leader = new KvLeader(store, "job", Duration.ofHours(1));
      leader.start();
      await().until(leader::isLeader);
      store.delete(store.leaderOf("job").key());
      await().until(() -> lost.count() > before && leader.isLeader());
      leader.stop();
      assertThat(lost.count()).isEqualTo(before + 1);
    }
  }
}
