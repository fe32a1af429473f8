package raftkv.bench.clients;

import static raftkv.bench.clients.JetcdStore.bytes;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.WatchOption;
import java.util.Collections;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import raftkv.client.KvCache;
import raftkv.client.KvClient;
import raftkv.client.Lock;

/**
 * Times one call of kv-client, or its nearest equivalent in jetcd. {@code bench/cloud/features.py}
 * describes the commands. The only argument is the library's name.
 */
public final class Features implements Commands {
  private static final String DATA = "data/";
  private static final String FIRST_KEY = DATA + "0000000";
  private static final String OWN_KEY = "own/key";
  private static final String VALUE = "v".repeat(256);
  private static final long LEASE_SECONDS = 600;

  private final String library;
  private final ExecutorService threads = Executors.newCachedThreadPool();

  /** Returns whether the result was right. */
  private @Nullable Callable<Boolean> call;

  private Features(String library) {
    this.library = library;
  }

  public static void main(String[] arguments) throws Exception {
    Commands.serve(new Features(arguments[0]));
  }

  @Override
  public void obey(String[] words) throws Exception {
    switch (words[0]) {
      case "prepare" -> {
        int keys = Integer.parseInt(words[4]);
        call =
            library.equals("jetcd")
                ? jetcd(words[1], words[2], keys)
                : kvClient(words[1], words[2], keys);
      }
      case "time" -> time(Integer.parseInt(words[1]), Double.parseDouble(words[2]));
      default -> throw new IllegalArgumentException("no such command: " + words[0]);
    }
  }

  private void time(int inFlight, double seconds) throws Exception {
    long begin = System.nanoTime();
    Callable<Double> worker = () -> callsPerSecond(begin, seconds);
    double total = 0;
    for (Future<Double> rate : threads.invokeAll(Collections.nCopies(inFlight, worker))) {
      total += rate.get();
    }
    Commands.report("features", "rate", total);
  }

  private double callsPerSecond(long begin, double seconds) throws Exception {
    for (long calls = 1; ; calls++) {
      if (!Objects.requireNonNull(call).call()) {
        throw new IllegalStateException("wrong result");
      }
      double elapsed = (System.nanoTime() - begin) / 1e9;
      if (elapsed >= seconds) {
        return calls / elapsed;
      }
    }
  }

  private static Callable<Boolean> kvClient(String endpoints, String name, int keys) {
    KvClient client = KvClient.connect(endpoints);
    return switch (name) {
      case "put" -> () -> client.put(OWN_KEY, VALUE).modIndex() > 0;
      case "get" -> () -> client.get(FIRST_KEY).entry() != null;
      case "cache" ->
          () -> {
            try (KvCache cache = client.cache(DATA)) {
              return cache.view().size() == keys;
            }
          };
      case "lock" ->
          () -> {
            Lock lock = client.lock(OWN_KEY);
            boolean wasHeld = lock.isHeld();
            lock.release().join();
            return wasHeld;
          };
      default -> throw new IllegalArgumentException("no such call: " + name);
    };
  }

  /** jetcd has no cache, so it lists and then watches. Its locks can share a lease. */
  private static Callable<Boolean> jetcd(String endpoints, String name, int keys) {
    Client client = Client.builder().endpoints(endpoints.split(",", -1)).build();
    var kv = client.getKVClient();
    var locks = client.getLockClient();
    long lease = client.getLeaseClient().grant(LEASE_SECONDS).join().getID();
    return switch (name) {
      case "put" -> () -> kv.put(bytes(OWN_KEY), bytes(VALUE)).get().getHeader().getRevision() > 0;
      case "get" -> () -> kv.get(bytes(FIRST_KEY)).get().getKvs().size() == 1;
      case "cache" ->
          () -> {
            GetResponse all = kv.get(bytes(DATA), GetOption.builder().isPrefix(true).build()).get();
            long next = all.getHeader().getRevision() + 1;
            WatchOption later = WatchOption.builder().isPrefix(true).withRevision(next).build();
            client.getWatchClient().watch(bytes(DATA), later, events -> {}).close();
            return all.getKvs().size() == keys;
          };
      case "lock" ->
          () -> {
            ByteSequence key = locks.lock(bytes(OWN_KEY), lease).get().getKey();
            locks.unlock(key).get();
            return key.startsWith(bytes(OWN_KEY));
          };
      default -> throw new IllegalArgumentException("no such call: " + name);
    };
  }
}
