package raftkv.bench.pressure;

import com.google.protobuf.ByteString;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import raftkv.bench.report.Spread;

/**
 * The two processes of {@code bench/bystander.sh}: {@code load ENDPOINTS SCENARIO PERCENT SECONDS |
 * bystander}. They are separate so that the load's garbage collection does not pause the bystander.
 *
 * <p>The load prints three lines: the leader's endpoint; {@code start} once its data is stored; and
 * how often it ran its action. The bystander measures between the last two.
 */
public final class PressureMain {
  private static final Duration INTERVAL = Duration.ofMillis(5);
  private static final ByteString VALUE = Bulk.value(256);
  private static final int UNMEASURED_SECONDS = 2;
  private static final long POLL_MILLIS = 200;

  private PressureMain() {}

  /** Runs one of the two processes. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    if (arguments[0].equals("load")) {
      String leader = awaitLeader(List.of(arguments[1].split(",", -1)));
      load(leader, arguments[2], Integer.parseInt(arguments[3]), Integer.parseInt(arguments[4]));
    } else {
      measure(new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)));
    }
  }

  /** Waits for a leader that accepts writes. */
  private static String awaitLeader(List<String> endpoints) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(Calls.TIMEOUT_SECONDS);
    CompletionException lastFailure = null;
    for (int i = 0; System.nanoTime() - deadline < 0; i++) {
      String endpoint = endpoints.get(i % endpoints.size());
      try (EtcdConnection node = new EtcdConnection(endpoint)) {
        node.put("warm-up", VALUE).join();
        if (node.isLeader().join()) {
          return endpoint;
        }
      } catch (CompletionException stillStarting) {
        lastFailure = stillStarting;
        Thread.sleep(POLL_MILLIS);
      }
    }
    throw new IllegalStateException("no leader among " + endpoints, lastFailure);
  }

  private static void load(String leader, String name, int percent, int seconds) {
    System.out.println(leader);
    try (EtcdConnection node = new EtcdConnection(leader)) {
      Scenario scenario = new Scenario(node, name, percent);
      Runnable action = scenario.prepare();
      repeat(action, UNMEASURED_SECONDS);
      System.out.println("start");
      System.out.println(repeat(action, seconds));
      scenario.deleteKeys();
    }
  }

  private static int repeat(Runnable action, int seconds) {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    int repetitions = 0;
    while (System.nanoTime() - end < 0) {
      action.run();
      repetitions++;
    }
    return repetitions;
  }

  /** Prints p50, p99 and the maximum in milliseconds, puts, failed puts, and the repetitions. */
  private static void measure(BufferedReader load) throws IOException {
    try (Connection node = new EtcdConnection(nextLine(load))) {
      Supplier<CompletableFuture<?>> put = () -> node.put("bystander", VALUE);
      Bystander warmUp = Bystander.start(INTERVAL, put);
      nextLine(load);
      // Stopping waits for puts in flight, which must not shift the measured interval.
      var unused = CompletableFuture.runAsync(warmUp::stop);
      Bystander measured = Bystander.start(INTERVAL, put);
      String repetitions = nextLine(load);
      Bystander.Result result = measured.stop();
      Spread millis = result.millis();
      System.out.printf(
          Locale.ROOT,
          "%.2f %.2f %.2f %d %d %s%n",
          millis.median(),
          millis.at(99),
          millis.most(),
          millis.count(),
          result.failures().size(),
          repetitions);
    }
  }

  private static String nextLine(BufferedReader load) throws IOException {
    String line = load.readLine();
    if (line == null) {
      throw new IOException("the load has failed");
    }
    return line;
  }
}
