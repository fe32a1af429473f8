package raftkv.e2e.limits;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.KvClient;
import raftkv.client.Lock;
import raftkv.client.LockOptions;
import raftkv.client.ReadMode;
import raftkv.client.Turn;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;

/**
 * One lock with many waiters. Their leases have the default TTL, so the test needs about a core to
 * itself, which the tag {@code limits} ensures.
 */
@Tag("long")
@Tag("limits")
@Tag("release")
class ManyWaitersIT {
  private static final int WAITERS = 10_000;

  @Test
  @Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void waitersWithDefaultSettingsAreServedInTheOrderOfTheirTokens(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) {
    try (Cluster cluster = Cluster.of(1, directory)) {
      NodeProcess node = cluster.node(1);
      node.startWithHeap("768m");
      cluster.awaitHealthy();
      List<KvClient> clients = Stream.generate(() -> Cluster.connectTo(node)).limit(4).toList();
      try {
        assertThat(tokensOfWaiters(clients)).hasSize(WAITERS).isSorted();
        assertThat(clients.get(0).count("popular/", ReadMode.LINEARIZABLE).count()).isZero();
      } finally {
        clients.forEach(KvClient::close);
      }
    }
  }

  private static List<Long> tokensOfWaiters(List<KvClient> clients) {
    List<Long> tokens = Collections.synchronizedList(new ArrayList<>());
    List<CompletableFuture<Void>> served = new ArrayList<>();
    for (int i = 0; i < WAITERS; i++) {
      Turn<Lock> turn =
          clients.get(i % clients.size()).async().lock("popular", LockOptions.DEFAULT);
      served.add(
          turn.thenCompose(lock -> {
            tokens.add(lock.token());
            return lock.release();
          }));
    }
    served.forEach(CompletableFuture::join);
    return tokens;
  }
}
