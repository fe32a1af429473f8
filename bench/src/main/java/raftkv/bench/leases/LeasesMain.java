package raftkv.bench.leases;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import raftkv.client.AsyncKv;
import raftkv.client.ClientConfig;
import raftkv.client.KvClient;
import raftkv.client.KvValue;
import raftkv.client.Lease;
import raftkv.client.Lifetime;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;
import raftkv.client.WriteOptions;

/** Runs {@code idle ENDPOINTS COUNT TTL_SECONDS} or {@code renewed ENDPOINTS COUNT TTL_SECONDS}. */
public final class LeasesMain {
  private static final int IN_FLIGHT = 256;
  private static final int PUTS_PER_TXN = 125;
  private static final int TXNS_IN_FLIGHT = 8;
  private static final KvValue VALUE = KvValue.of("x");

  private LeasesMain() {}

  /** Stores keys that have one lease each. */
  public static void main(String[] arguments) throws IOException {
    int count = Integer.parseInt(arguments[2]);
    Duration ttl = Duration.ofSeconds(Long.parseLong(arguments[3]));
    ClientConfig config =
        ClientConfig.of(List.of(arguments[1].split(",", -1)))
            .withTimeout(Duration.ofSeconds(30))
            .withMaxWaiting(count + IN_FLIGHT);
    try (KvClient client = KvClient.connect(config)) {
      switch (arguments[0]) {
        case "idle" -> storeWithTtl(client.async(), count, ttl);
        case "renewed" -> renewUntilEof(client.async(), count, ttl);
        default -> throw new IllegalArgumentException("unknown part: " + arguments[0]);
      }
    }
  }

  private static void storeWithTtl(AsyncKv kv, int count, Duration ttl) {
    runAll(
        (count + PUTS_PER_TXN - 1) / PUTS_PER_TXN,
        TXNS_IN_FLIGHT,
        txn -> {
          TxnOperation[] puts =
              IntStream.range(txn * PUTS_PER_TXN, count)
                  .limit(PUTS_PER_TXN)
                  .mapToObj(i -> TxnOperation.put("idle/" + i, VALUE).withTtl(ttl))
                  .toArray(TxnOperation[]::new);
          return kv.txn(Txn.of(puts), WriteOptions.DEFAULT);
        });
  }

  /** Prints how many leases are alive by the client's clock: at first, and for each input line. */
  private static void renewUntilEof(AsyncKv kv, int count, Duration ttl) throws IOException {
    List<Lease> leases = runAll(count, IN_FLIGHT, i -> kv.openLease(ttl));
    runAll(
        count,
        IN_FLIGHT,
        i ->
            kv.put(
                "renewed/" + i,
                VALUE,
                new Lifetime.OfLease(leases.get(i).id()),
                WriteOptions.DEFAULT));
    do {
      System.out.println(leases.stream().filter(Lease::isAlive).count());
    } while (System.in.read() == '\n');
  }

  private static <T> List<T> runAll(
      int count, int inFlight, IntFunction<CompletableFuture<T>> request) {
    List<CompletableFuture<T>> started = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      if (i >= inFlight) {
        started.get(i - inFlight).join();
      }
      started.add(request.apply(i));
    }
    return started.stream().map(CompletableFuture::join).toList();
  }
}
