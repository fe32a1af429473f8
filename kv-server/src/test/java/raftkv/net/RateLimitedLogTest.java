package raftkv.net;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RateLimitedLogTest {
  private long now;

  @Test
  void sameSubjectIsDueOnceInTenSecondsEachForItself() {
    RateLimitedLog log = new RateLimitedLog(() -> now);

    assertThat(log.isDue("node 2")).isTrue();
    now += RateLimitedLog.INTERVAL_NANOS - 1;
    assertThat(log.isDue("node 2")).isFalse();
    assertThat(log.isDue("node 3")).isTrue();
    now += 1;
    assertThat(log.isDue("node 2")).isTrue();
  }
}
