package raftkv.e2e.kill;

import static raftkv.e2e.cluster.Waiting.eventually;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.KvValue;
import raftkv.client.Lifetime;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;
import raftkv.client.WriteOptions;

/**
 * Two writers. One counts up in a key and records when each write was acknowledged. The other makes
 * every other kind of change: large values, leases, expiring keys, transactions and range deletes.
 */
final class ArchiveLoad implements AutoCloseable {
  static final String COUNTER = "counter";

  /** The prefix of the keys that expire within seconds. */
  static final String EXPIRING = "expiring/";

  /** Paces the second writer, so that a fast machine does not write gigabytes. */
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final KvClient client;
  private final Random random;
  private final Queue<Long> leases = new ArrayDeque<>();

  /** When the counter's value n + 1 was acknowledged. */
  private final List<Long> ackNanos = Collections.synchronizedList(new ArrayList<>());

  private final List<CompletableFuture<Void>> writers;
  private volatile long lastIndex;
  private volatile long changes;
  private volatile boolean stopped;

  /** Starts to write. Closing the load closes the client. */
  ArchiveLoad(KvClient client, long seed) {
    this.client = client;
    this.random = new Random(seed);
    this.writers = List.of(repeat(this::count), repeat(this::change));
  }

  private CompletableFuture<Void> repeat(Runnable step) {
    Runnable loop =
        () -> {
          try {
            while (!stopped) {
              step.run();
            }
          } catch (RuntimeException failure) {
            if (!stopped) {
              throw failure;
            }
          }
        };
    return CompletableFuture.runAsync(loop, task -> new Thread(task, "writer").start());
  }

  private void count() {
    lastIndex = client.put(COUNTER, Integer.toString(ackNanos.size() + 1)).modIndex();
    ackNanos.add(System.nanoTime());
  }

  // Only one thread changes the field.
  @SuppressWarnings("NonAtomicVolatileUpdate")
  private void change() {
    int n = random.nextInt(100);
    Lifetime unlimited = new Lifetime.Unlimited();
    switch ((int) (changes % 10)) {
      case 0 -> put("large/" + n % 8, 20_000 + random.nextInt(400_000), unlimited);
      case 1 -> put(EXPIRING + n, 10, new Lifetime.Ttl(Duration.ofSeconds(2)));
      case 2 -> putUnderNewLease("leased/" + n);
      case 3 -> client.deleteRange(KeyRange.prefix("small/" + n));
      case 4 ->
          client.txn(
              Txn.of(TxnOperation.put("small/" + n, "txn"), TxnOperation.delete("large/" + n)));
      default -> put("small/" + random.nextInt(1_000), 100, unlimited);
    }
    changes++;
    LockSupport.parkNanos(PAUSE_NANOS);
  }

  private void putUnderNewLease(String key) {
    long lease = client.leases().grant(Duration.ofHours(1)).join().leaseId();
    put(key, 100, new Lifetime.OfLease(lease));
    leases.add(lease);
    if (leases.size() > 3) {
      client.leases().revoke(leases.remove()).join();
    }
  }

  private void put(String key, int bytes, Lifetime lifetime) {
    byte[] value = new byte[bytes];
    random.nextBytes(value);
    client.put(key, KvValue.of(value), lifetime, WriteOptions.DEFAULT);
  }

  /** The index of the counter's last acknowledged write. */
  long lastIndex() {
    return lastIndex;
  }

  /** The counter's last acknowledged value. */
  int acknowledged() {
    return ackNanos.size();
  }

  long changes() {
    return changes;
  }

  /** When this value of the counter was acknowledged, by {@link System#nanoTime}. */
  long ackNanos(int value) {
    return ackNanos.get(value - 1);
  }

  /** Waits until both writers have made this many more writes. Fails if one of them has. */
  void awaitProgress(int writes) {
    long counterTarget = acknowledged() + (long) writes;
    long changesTarget = changes + writes;
    eventually(writes + " more writes")
        .until(() -> {
          writers.forEach(writer -> writer.getNow(null));
          return acknowledged() >= counterTarget && changes >= changesTarget;
        });
  }

  /** Abandons the writes in flight, so that it returns even if the cluster is down. */
  @Override
  public void close() {
    if (!stopped) {
      stopped = true;
      client.close();
      writers.forEach(CompletableFuture::join);
    }
  }
}
