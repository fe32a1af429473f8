package raftkv.e2e.cluster;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import raftkv.client.KvClient;
import raftkv.client.KvValue;
import raftkv.client.PutResult;
import raftkv.client.WriteOptions;
import raftkv.client.session.RequestId;

/** Ages a cluster by clients that write once, each in a session of its own. */
public final class PastClients {
  private static final String KEY = "past-clients";

  /** Too few to evict a session that was opened after their common start. */
  private static final int BATCH = 500;

  private PastClients() {}

  /**
   * Every other id has the form of kv-cli's own, and the rest begin with the name. Leaves no key.
   */
  public static void write(KvClient client, String name, int count) {
    for (int first = 0; first < count; first += BATCH) {
      long start = client.get(KEY).by().appliedIndex();
      List<CompletableFuture<PutResult>> puts =
          IntStream.range(first, Math.min(count, first + BATCH))
              .mapToObj(i -> i % 2 == 0 ? name + i : "%016x%016x".formatted(start, i))
              .map(id -> WriteOptions.DEFAULT.withId(new RequestId(id, 1), start))
              .map(options -> client.async().put(KEY, KvValue.of(""), options))
              .toList();
      puts.forEach(CompletableFuture::join);
    }
    client.delete(KEY);
  }
}
