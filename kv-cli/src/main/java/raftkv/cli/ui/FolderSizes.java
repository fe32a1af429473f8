package raftkv.cli.ui;

import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import raftkv.client.ClusterCalls;
import raftkv.client.Keys;
import raftkv.proto.kv.v1.PrefixUsageRequest;

/**
 * The sizes of large folders. A node has to visit every key to add them up, so one request is in
 * flight at most, and its result is reused for a while.
 */
final class FolderSizes {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final long REUSE_NANOS = Duration.ofSeconds(15).toNanos();
  private static final int MAX_FOLDERS = 1_000;
  private static final int MAX_PREFIXES = 8;

  private record Measurement(long startedNanos, CompletableFuture<Map<String, Long>> sizes) {}

  private final ClusterCalls cluster;
  private final SequencedMap<String, Measurement> recent = new LinkedHashMap<>();
  private CompletableFuture<Map<String, Long>> latest = CompletableFuture.completedFuture(Map.of());

  /** The last endpoint that responded. */
  private volatile int preferred;

  FolderSizes(ClusterCalls cluster) {
    this.cluster = cluster;
  }

  /**
   * Returns the bytes in the largest folders under a prefix. The result is empty if the user is not
   * root, or no node has the call. Null means that another prefix is being measured.
   */
  synchronized @Nullable CompletableFuture<Map<String, Long>> under(String wanted) {
    Measurement known = recent.get(wanted);
    if (!latest.isDone()
        || (known != null && System.nanoTime() - known.startedNanos < REUSE_NANOS)) {
      return known == null ? null : known.sizes;
    }
    PrefixUsageRequest request =
        PrefixUsageRequest.newBuilder()
            .setPrefix(Span.bytes(wanted))
            .setDepth(1)
            .setLimit(MAX_FOLDERS)
            .build();
    latest = ask(request, preferred, cluster.endpoints().size());
    recent.remove(wanted);
    recent.put(wanted, new Measurement(System.nanoTime(), latest));
    if (recent.size() > MAX_PREFIXES) {
      recent.pollFirstEntry();
    }
    return latest;
  }

  private CompletableFuture<Map<String, Long>> ask(
      PrefixUsageRequest request, int endpoint, int attempts) {
    if (attempts == 0) {
      return CompletableFuture.completedFuture(Map.of());
    }
    return cluster
        .prefixUsage(endpoint, request, TIMEOUT)
        .thenApply(usage -> {
          preferred = endpoint;
          Map<String, Long> sizes = new HashMap<>();
          usage
              .getFoldersList()
              .forEach(f -> sizes.put(Keys.of(f.getPrefix().toByteArray()), f.getLiveBytes()));
          return sizes;
        })
        .exceptionallyCompose(
            failure -> ask(request, (endpoint + 1) % cluster.endpoints().size(), attempts - 1));
  }
}
