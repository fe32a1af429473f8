package raftkv.monitoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import raftkv.monitoring.TrafficHistory.Sample;
import raftkv.ports.DurationHistogram;

class TrafficHistoryTest {
  private long nowNanos;
  private long requests;
  private long errors;
  private final DurationHistogram latencies = new DurationHistogram();
  private final DurationHistogram fsyncs = new DurationHistogram();
  private final TrafficHistory history =
      new TrafficHistory(
          new TrafficHistory.Counters(() -> requests, () -> errors, latencies, fsyncs),
          () -> nowNanos);

  @Test
  void aSampleCoversOnlyItsOwnInterval() {
    requests = 1_000;
    latencies.record(TimeUnit.HOURS.toNanos(1));
    fsyncs.record(1);
    sampleAfter(5);
    requests += 100;
    errors += 5;
    latencies.record(TimeUnit.MICROSECONDS.toNanos(1_200));
    sampleAfter(10);

    assertThat(history.samples().get(0).latency().p99Seconds()).isEqualTo(16.384);
    Sample last = history.samples().get(1);
    assertThat(last.requestRate()).isEqualTo(10);
    assertThat(last.errorRate()).isEqualTo(0.5);
    // The bucket spans 1 to 2 ms.
    assertThat(last.latency().p50Seconds()).isCloseTo(0.001_5, within(1e-9));
    assertThat(last.latency().p99Seconds()).isCloseTo(0.001_99, within(1e-9));
    assertThat(last.fsync().p99Seconds()).isNaN();
  }

  @Test
  void samplesAreBoundedInNumberAndAge() {
    for (int i = 0; i < 200; i++) {
      sampleAfter(1);
    }
    assertThat(history.samples()).hasSize(180);

    sampleAfter(15 * 60);
    assertThat(history.samples()).hasSize(2);

    sampleAfter(0);
    assertThat(history.samples()).as("an empty interval has no rate").hasSize(2);
  }

  private void sampleAfter(long seconds) {
    nowNanos += TimeUnit.SECONDS.toNanos(seconds);
    history.sample();
  }
}
