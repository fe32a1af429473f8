package raftkv.bench.load;

import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Counts successes and errors. Thread-safe. The measured time ends with the last answer, so that it
 * includes a stall at the end.
 */
public final class Recorder {
  private final LongAdder answered = new LongAdder();
  private final Map<String, LongAdder> errors = new ConcurrentHashMap<>();
  private final long startNanos;

  Recorder(long startNanos) {
    this.startNanos = startNanos;
  }

  /**
   * The result of a run.
   *
   * @param nanos from the first operation to the last answer
   * @param answered the number of successful operations
   * @param errors the number of failures by reason
   */
  public record Result(long nanos, long answered, Map<String, Long> errors) {
    /** Successful operations per second. */
    public double perSecond() {
      return answered * 1e9 / nanos;
    }
  }

  void ended(@Nullable Failure failure) {
    if (failure != null) {
      errors.computeIfAbsent(failure.reason(), unseen -> new LongAdder()).increment();
    } else {
      answered.increment();
    }
  }

  Result result(long nowNanos) {
    Map<String, Long> counts = new TreeMap<>();
    errors.forEach((what, count) -> counts.put(what, count.sum()));
    return new Result(nowNanos - startNanos, answered.sum(), counts);
  }
}
