package raftkv.bench.load;

import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * Records latencies and errors. Thread-safe. The measured time ends with the last answer, so that
 * it includes a stall at the end.
 */
public final class Recorder {
  private static final long MAX_LATENCY_NANOS = 120_000_000_000L;
  private static final int DIGITS = 3;

  private final ConcurrentHistogram nanos = new ConcurrentHistogram(MAX_LATENCY_NANOS, DIGITS);
  private final Map<String, LongAdder> errors = new ConcurrentHashMap<>();
  private final long startNanos;

  Recorder(long startNanos) {
    this.startNanos = startNanos;
  }

  /**
   * The result of a run.
   *
   * @param nanos from the first operation to the last answer
   * @param latencies in nanoseconds, of successful operations
   * @param errors the number of failures by reason
   */
  public record Result(long nanos, Histogram latencies, Map<String, Long> errors) {
    /** The number of successful operations. */
    public long answered() {
      return latencies.getTotalCount();
    }

    /** Successful operations per second. */
    public double perSecond() {
      return answered() * 1e9 / nanos;
    }
  }

  /** Records an operation that began at {@code begunNanos} and ended at {@code nowNanos}. */
  void ended(long begunNanos, long nowNanos, @Nullable Failure failure) {
    if (failure != null) {
      errors.computeIfAbsent(failure.reason(), unseen -> new LongAdder()).increment();
    } else {
      nanos.recordValue(Math.min(nowNanos - begunNanos, MAX_LATENCY_NANOS));
    }
  }

  Result result(long nowNanos) {
    Map<String, Long> counts = new TreeMap<>();
    errors.forEach((what, count) -> counts.put(what, count.sum()));
    return new Result(nowNanos - startNanos, nanos, counts);
  }
}
