package raftkv.bench.clients;

import static raftkv.bench.clients.Commands.report;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerArray;
import raftkv.client.AsyncKv;
import raftkv.client.ClientConfig;
import raftkv.client.KvClient;
import raftkv.client.KvValue;
import raftkv.client.ReadMode;

/** The part of an overload that uses kv-client. crowd.py describes the commands. */
public final class Crowd implements Commands {
  private static final int KEYS = 1_000;
  private static final int MAX_SECONDS = 600;
  private static final int MAX_CALLS = Integer.MAX_VALUE;
  private static final long TICK_MILLIS = 2;
  private static final long QUIET_PAUSE_MILLIS = 1_000;
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);
  private static final KvValue VALUE = KvValue.of("v".repeat(256));

  private record Load(int perSecond, int attempts) {}

  private final ScheduledExecutorService timers = Executors.newScheduledThreadPool(4);
  private final List<Future<?>> loops = new ArrayList<>();
  private final List<KvClient> clients = new ArrayList<>();
  private final List<AsyncKv> loaders = new ArrayList<>();
  private final Semaphore calls = new Semaphore(MAX_CALLS);
  private AtomicIntegerArray offered = new AtomicIntegerArray(MAX_SECONDS);
  private AtomicIntegerArray served = new AtomicIntegerArray(MAX_SECONDS);
  private volatile Load load = new Load(0, 1);
  private long beginNanos;

  // Owned by the loop that offers calls.
  private long lastTickNanos;
  private double dueCalls;
  private int nextLoader;

  private Crowd() {}

  public static void main(String[] arguments) throws Exception {
    Commands.serve(new Crowd());
  }

  @Override
  public void obey(String[] words) throws InterruptedException {
    switch (words[0]) {
      case "connect" -> {
        KvClient client = connect(words[1], Duration.ofSeconds(Integer.parseInt(words[2])));
        loaders.add(client.async());
      }
      case "hold" -> {
        var end = connect(words[1], CALL_TIMEOUT).openLease(Store.LOCK_TTL).end();
        var _ = end.thenAccept(why -> report("crowd", "lost", "kv-client: " + why));
      }
      case "quiet" -> {
        AsyncKv client = connect(words[1], CALL_TIMEOUT).async();
        repeat(() -> callQuietly(client), QUIET_PAUSE_MILLIS);
      }
      case "begin" -> begin();
      case "offer" -> load = new Load(Integer.parseInt(words[1]), Integer.parseInt(words[2]));
      case "finish" -> finish();
      case "count" -> {
        for (int second = 0; second < Integer.parseInt(words[1]); second++) {
          report("crowd", "calls", second + " " + offered.get(second) + " " + served.get(second));
        }
      }
      case "close" -> {
        clients.forEach(KvClient::close);
        clients.clear();
        loaders.clear();
      }
      default -> throw new IllegalArgumentException("no such command: " + words[0]);
    }
  }

  private KvClient connect(String endpoints, Duration timeout) {
    KvClient client = KvClient.connect(ClientConfig.of(List.of(endpoints)).withTimeout(timeout));
    clients.add(client);
    // Finds the leader. Slow first calls are not what is measured.
    putOrGet(client.async()).exceptionally(failure -> null).join();
    return client;
  }

  private void repeat(Runnable task, long pauseMillis) {
    loops.add(timers.scheduleWithFixedDelay(task, 0, pauseMillis, TimeUnit.MILLISECONDS));
  }

  private void begin() {
    offered = new AtomicIntegerArray(MAX_SECONDS);
    served = new AtomicIntegerArray(MAX_SECONDS);
    load = new Load(0, 1);
    beginNanos = System.nanoTime();
    lastTickNanos = beginNanos;
    repeat(this::offerCalls, TICK_MILLIS);
  }

  private void offerCalls() {
    long now = System.nanoTime();
    Load how = load;
    dueCalls += how.perSecond() * (now - lastTickNanos) / 1e9;
    lastTickNanos = now;
    int second = (int) Math.min(TimeUnit.NANOSECONDS.toSeconds(now - beginNanos), MAX_SECONDS - 1);
    for (; dueCalls >= 1; dueCalls--) {
      calls.acquireUninterruptibly();
      offered.incrementAndGet(second);
      call(loaders.get(nextLoader++ % loaders.size()), second, how.attempts());
    }
  }

  private void call(AsyncKv client, int second, int attempts) {
    var _ =
        putOrGet(client)
            .whenComplete((result, failure) -> {
              if (failure != null && attempts > 1) {
                call(client, second, attempts - 1);
              } else {
                served.addAndGet(second, failure == null ? 1 : 0);
                calls.release();
              }
            });
  }

  private void callQuietly(AsyncKv client) {
    calls.acquireUninterruptibly();
    long begin = System.nanoTime();
    boolean hasFailed = putOrGet(client).handle((result, failure) -> failure != null).join();
    report("crowd", "took", (System.nanoTime() - begin) / 1e6 + " " + hasFailed + " kv-client");
    calls.release();
  }

  private static CompletableFuture<?> putOrGet(AsyncKv client) {
    ThreadLocalRandom random = ThreadLocalRandom.current();
    String key = "load/" + random.nextInt(KEYS);
    return random.nextBoolean() ? client.put(key, VALUE) : client.get(key, ReadMode.LINEARIZABLE);
  }

  private void finish() throws InterruptedException {
    loops.forEach(loop -> loop.cancel(false));
    loops.clear();
    // Waits for the calls in flight.
    calls.acquire(MAX_CALLS);
    calls.release(MAX_CALLS);
  }
}
