package raftkv.client.fake;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import raftkv.client.KvClient;
import raftkv.client.KvValue;

/** Lets tests with real deadlines pass on a machine where any thread can stall for seconds. */
public final class BusyMachine {
  /** The timeout of a call or a wait that is expected to succeed. */
  public static final Duration TIMEOUT = Duration.ofSeconds(20);

  private static final Duration SHORTEST_TIMEOUT = Duration.ofMillis(250);
  private static final Duration LONGEST_TIMEOUT = Duration.ofSeconds(8);
  private static final AtomicBoolean PREPARED = new AtomicBoolean();

  private BusyMachine() {}

  /**
   * Makes a call that is meant to time out, but only after it has reached a certain point. While
   * the deadline comes too early for that, the call is repeated with twice the timeout.
   *
   * @return the first result that got far enough, or else that of the longest timeout
   */
  public static <T> T timeOutAfter(Predicate<T> gotFarEnough, Function<Duration, T> call) {
    Duration timeout = SHORTEST_TIMEOUT;
    T result = call.apply(timeout);
    while (!gotFarEnough.test(result) && timeout.compareTo(LONGEST_TIMEOUT) < 0) {
      timeout = timeout.multipliedBy(2);
      result = call.apply(timeout);
    }
    return result;
  }

  /** Sets the default limit of waits, and makes the JVM's first calls, which take seconds. */
  static void prepareOnce() {
    if (PREPARED.getAndSet(true)) {
      return;
    }
    Awaitility.setDefaultTimeout(TIMEOUT);
    try (FakeCluster cluster = new FakeCluster();
        KvClient client = KvClient.connect(cluster.config())) {
      client.put("unary", "v");
      client.async().put("pipelined", KvValue.of("v")).join();
      client.cluster().membership().list().join();
    }
  }
}
