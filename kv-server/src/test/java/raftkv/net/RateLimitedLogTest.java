package raftkv.net;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RateLimitedLogTest {
  private long now;

  @Test
  void sameSubjectIsDueOnceInTenSecondsEachForItself() {
    RateLimitedLog log = new RateLimitedLog(() -> now);

    assertThat(log.isDue("node 2", "at " + now)).isTrue();
    now += RateLimitedLog.INTERVAL_NANOS - 1;
    assertThat(log.isDue("node 2", "at " + now)).isFalse();
    assertThat(log.isDue("node 3", "at " + now)).isTrue();
    now += 1;
    assertThat(log.isDue("node 2", "at " + now)).isTrue();
  }

  @Test
  void sameWordsAreDueOnceAMinute() {
    RateLimitedLog log = new RateLimitedLog(() -> now);

    assertThat(log.isDue("node 2", "refused")).isTrue();
    now += RateLimitedLog.REPEAT_NANOS - 1;
    assertThat(log.isDue("node 2", "refused")).isFalse();
    now += 1;
    assertThat(log.isDue("node 2", "refused")).isTrue();
  }
}
