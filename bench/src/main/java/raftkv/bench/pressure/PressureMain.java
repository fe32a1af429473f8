package raftkv.bench.pressure;

import com.google.protobuf.ByteString;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import raftkv.bench.report.Spread;

/**
 * The two processes of {@code bench/bystander.sh}: {@code load API ENDPOINTS PLACEMENT SCENARIO
 * PERCENT SECONDS | bystander API SCENARIO}. They are separate so that the load's garbage
 * collection does not pause the bystander.
 *
 * <p>The load prints three lines: the bystander's endpoint; {@code start} once it has stored its
 * data and rehearsed; and its repetitions and seconds. The bystander measures between the last two.
 */
public final class PressureMain {
  private static final Duration PUT_INTERVAL = Duration.ofMillis(5);
  private static final ByteString VALUE = Bulk.value(256);
  private static final int UNMEASURED_SECONDS = 2;
  private static final long POLL_MILLIS = 200;

  /** The letters of a placement: the leader, a follower, and the other follower. */
  private static final String ROLES = "LFO";

  private PressureMain() {}

  /** Runs one of the two processes. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    Api api = Api.valueOf(arguments[1].toUpperCase(Locale.ROOT));
    if (arguments[0].equals("load")) {
      List<String> nodes = leaderFirst(List.of(arguments[2].split(",", -1)));
      String placement = arguments[3];
      System.out.println(nodes.get(ROLES.indexOf(placement.charAt(1))));
      String heavy = nodes.get(ROLES.indexOf(placement.charAt(0)));
      try (var scenario = new Scenario(api, heavy, arguments[4], Integer.parseInt(arguments[5]))) {
        load(scenario, Integer.parseInt(arguments[6]));
      }
    } else {
      var load = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
      try (Connection node = api.connect(nextLine(load))) {
        measure(node, Scenario.bystanderReadBytes(arguments[2]), load);
      }
    }
  }

  /** Waits for a leader that accepts writes, and returns the endpoints with the leader's first. */
  public static List<String> leaderFirst(List<String> endpoints) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(Calls.TIMEOUT_SECONDS);
    CompletionException lastFailure = null;
    List<String> nodes = new ArrayList<>(endpoints);
    for (; System.nanoTime() - deadline < 0; nodes.add(nodes.remove(0))) {
      try (EtcdConnection node = new EtcdConnection(nodes.get(0))) {
        node.put("warm-up", VALUE).join();
        if (node.isLeader().join()) {
          return nodes;
        }
      } catch (CompletionException stillStarting) {
        lastFailure = stillStarting;
        Thread.sleep(POLL_MILLIS);
      }
    }
    throw new IllegalStateException("no leader among " + endpoints, lastFailure);
  }

  private static void load(Scenario scenario, int seconds) {
    Scenario.Load load = scenario.prepare();
    long rehearsalEnd = System.nanoTime() + TimeUnit.SECONDS.toNanos(UNMEASURED_SECONDS);
    load.action().run();
    sleepUntil(rehearsalEnd);
    System.out.println("start");

    // A system that cannot keep the schedule does the same work, and takes longer.
    long start = System.nanoTime();
    int repetitions = Math.max(1, seconds / load.periodSeconds());
    for (int done = 1; done <= repetitions; done++) {
      load.action().run();
      sleepUntil(start + done * TimeUnit.SECONDS.toNanos(load.periodSeconds()));
    }
    System.out.printf(Locale.ROOT, "%d %.1f%n", repetitions, (System.nanoTime() - start) / 1e9);
    scenario.deleteKeys();
  }

  static void sleepUntil(long nanos) {
    while (nanos - System.nanoTime() > 0) {
      LockSupport.parkNanos(nanos - System.nanoTime());
    }
  }

  /**
   * Prints p50, p99 and the maximum of puts, p99 and the maximum of gets, all in milliseconds; the
   * failed requests; and the last line of the load.
   */
  private static void measure(Connection node, int readBytes, BufferedReader load)
      throws IOException {
    node.put("bystander/read", Bulk.value(readBytes)).join();
    Supplier<CompletableFuture<?>> put = () -> node.put("bystander/written", VALUE);
    Supplier<CompletableFuture<?>> get = () -> node.get("bystander/read");
    // Large responses at the full rate would fill the connection's flow-control window.
    Duration getInterval = Duration.ofMillis(readBytes > VALUE.size() ? 50 : 10);
    List<Bystander> warmUp =
        List.of(Bystander.start(PUT_INTERVAL, put), Bystander.start(getInterval, get));
    nextLine(load);
    // Stopping waits for requests in flight, which must not shift the measured interval.
    warmUp.forEach(each -> new Thread(each::stop).start());
    Bystander putting = Bystander.start(PUT_INTERVAL, put);
    Bystander getting = Bystander.start(getInterval, get);
    String summary = nextLine(load);
    Bystander.Result puts = putting.stop();
    Bystander.Result gets = getting.stop();
    Spread millis = puts.millis();
    System.out.printf(
        Locale.ROOT,
        "%.2f %.2f %.2f %.2f %.2f %d %s%n",
        millis.median(),
        millis.at(99),
        millis.most(),
        gets.millis().at(99),
        gets.millis().most(),
        puts.failures().size() + gets.failures().size(),
        summary);
  }

  private static String nextLine(BufferedReader load) throws IOException {
    String line = load.readLine();
    if (line == null) {
      throw new IOException("the load has failed");
    }
    return line;
  }
}
