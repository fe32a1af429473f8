package raftkv.bench.pressure;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import raftkv.bench.pressure.Connection.Put;

/** Sends many requests. Each method waits for all responses and throws at the first failure. */
public final class Bulk {
  private static final int PUTS_PER_TRANSACTION = 128;
  private static final int BYTES_PER_TRANSACTION = 100_000;
  private static final int TRANSACTIONS_IN_FLIGHT = 4;
  private static final int GRANTS_IN_FLIGHT = 512;

  private Bulk() {}

  /** Incompressible bytes, the same for each size. */
  public static ByteString value(int size) {
    byte[] bytes = new byte[size];
    new Random(size).nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  /** Sends the requests numbered from 0, and returns their results in that order. */
  public static <T> List<T> send(
      int count, int inFlight, IntFunction<CompletableFuture<? extends T>> request) {
    List<T> results = new ArrayList<>();
    Queue<CompletableFuture<? extends T>> pending = new ArrayDeque<>();
    for (int i = 0; i < count; i++) {
      if (pending.size() == inFlight) {
        results.add(pending.remove().join());
      }
      pending.add(request.apply(i));
    }
    pending.forEach(response -> results.add(response.join()));
    return results;
  }

  /** Stores the first keys of a range, and returns the revision of the earliest write. */
  public static long fill(Connection node, KeyRange range, int keys, int valueBytes) {
    return fill(node, range, Collections.nCopies(keys, Connection.NO_LEASE), valueBytes);
  }

  /** Stores a key for each of the leases, and returns the revision of the earliest write. */
  public static long fill(Connection node, KeyRange range, List<Long> leases, int valueBytes) {
    ByteString value = value(valueBytes);
    int batch = Math.clamp(BYTES_PER_TRANSACTION / valueBytes, 1, PUTS_PER_TRANSACTION);
    IntFunction<List<Put>> puts =
        number ->
            IntStream.range(number * batch, Math.min(leases.size(), (number + 1) * batch))
                .mapToObj(i -> new Put(range.key(i), value, leases.get(i)))
                .toList();
    int batches = (leases.size() + batch - 1) / batch;
    List<Long> revisions =
        send(batches, TRANSACTIONS_IN_FLIGHT, i -> node.transact(puts.apply(i), List.of()));
    return Collections.min(revisions);
  }

  /** Grants leases and returns their ids. */
  public static List<Long> grant(Connection node, int count, Duration ttl) {
    return send(count, GRANTS_IN_FLIGHT, i -> node.grant(ttl));
  }
}
