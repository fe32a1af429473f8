package samples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.integration.support.locks.LockRegistry;
import raftkv.client.KvClient;
import raftkv.spring.test.AutoConfigureKvCluster;

/** Uses the beans of the manual's samples. */
@SpringBootTest(properties = "jasypt.encryptor.password=only-for-this-test")
@AutoConfigureKvCluster
class SamplesTest {
  private static final Duration LIMIT = Duration.ofMinutes(1);

  @Autowired KvClient client;

  @Test
  void theLeaderRunsItsJob() {
    client.put("reports/draft", "x");
    await().atMost(LIMIT).until(() -> !client.get("reports/draft").found());
  }

  @Test
  void locksWork(@Autowired Reports reports, @Autowired LockRegistry registry) {
    assertThat(reports.publish("text")).isTrue();
    assertThat(registry.obtain("other").tryLock()).isTrue();
  }

  @Test
  void actuatorHasHealthAndMeters(
      @Autowired HealthIndicator raftkvHealthIndicator, @Autowired MeterRegistry meters) {
    await().atMost(LIMIT).until(() -> raftkvHealthIndicator.health().getStatus().equals(Status.UP));
    assertThat(raftkvHealthIndicator.health().getDetails()).containsKeys("leader", "config");
    assertThat(meters.get("raftkv.config.staleness").timeGauge().value()).isNotNaN();
  }
}
