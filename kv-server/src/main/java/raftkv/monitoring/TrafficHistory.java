package raftkv.monitoring;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.LongSupplier;
import raftkv.ports.DurationHistogram;

/**
 * The last 15 minutes of request rates and latencies, for the charts (ADR 72). It reads only atomic
 * counters, so sampling continues while the node's loop is stalled. Thread-safe.
 */
final class TrafficHistory {
  static final Duration INTERVAL = Duration.ofSeconds(5);
  static final Duration SPAN = Duration.ofMinutes(15);

  private static final long MAX_SAMPLES = SPAN.dividedBy(INTERVAL);

  /** What is sampled. All counters are cumulative. */
  record Counters(
      LongSupplier requests,
      LongSupplier errors,
      DurationHistogram latencies,
      DurationHistogram fsyncs) {}

  /** The interval that ended at {@code atNanos}. Rates are per second. */
  record Sample(
      long atNanos, double requestRate, double errorRate, Quantiles latency, Quantiles fsync) {}

  private final Counters counters;
  private final LongSupplier clock;

  // Guarded by this.
  private final ArrayDeque<Sample> samples = new ArrayDeque<>();
  private Reading last;

  /** The counters at one moment. */
  private final class Reading {
    final long atNanos = clock.getAsLong();
    final long requests = counters.requests.getAsLong();
    final long errors = counters.errors.getAsLong();
    final long[] latencies = counters.latencies.countsUpToBounds();
    final long[] fsyncs = counters.fsyncs.countsUpToBounds();
  }

  TrafficHistory(Counters counters, LongSupplier clock) {
    this.counters = counters;
    this.clock = clock;
    this.last = new Reading();
  }

  /** Ends the current interval. To be called every {@link #INTERVAL}; a late call is harmless. */
  synchronized void sample() {
    Reading now = new Reading();
    double seconds = (now.atNanos - last.atNanos) / 1e9;
    if (seconds <= 0) {
      return;
    }
    if (samples.size() == MAX_SAMPLES) {
      samples.removeFirst();
    }
    samples.addLast(
        new Sample(
            now.atNanos,
            (now.requests - last.requests) / seconds,
            (now.errors - last.errors) / seconds,
            Quantiles.between(last.latencies, now.latencies),
            Quantiles.between(last.fsyncs, now.fsyncs)));
    last = now;
  }

  /** The samples of the last {@link #SPAN}, oldest first. */
  synchronized List<Sample> samples() {
    long now = clock.getAsLong();
    return samples.stream().filter(sample -> now - sample.atNanos <= SPAN.toNanos()).toList();
  }
}
