package raftkv.e2e.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import raftkv.bench.pressure.Bulk;
import raftkv.bench.pressure.Bystander;
import raftkv.bench.pressure.Connection;
import raftkv.bench.pressure.KeyRange;
import raftkv.bench.pressure.Watchers;

/**
 * A bystander that keeps putting a small value, watching it, reading 20 KB and renewing a lease.
 */
final class SmallClient {
  private static final Duration INTERVAL = Duration.ofMillis(100);

  /** The default timeout of etcdctl. */
  private static final double MAX_LATENCY_MILLIS = 5_000;

  private final String name;
  private final Connection connection;
  private final long lease;
  private final Watchers watch;
  private final Bystander requests;

  /** Starts sending. The name is the prefix of the client's keys. */
  SmallClient(String name, Connection connection) {
    this.name = name;
    this.connection = connection;
    KeyRange watched = KeyRange.prefix(name + "/watched/");
    String document = name + "/document";
    connection.put(document, Bulk.value(20_000)).join();
    lease = connection.grant(Duration.ofSeconds(10)).join();
    watch = connection.watch(List.of(watched), Connection.NOW).awaitCreated();
    requests =
        Bystander.start(
            INTERVAL,
            () ->
                CompletableFuture.allOf(
                    connection.put(watched.key(0), Bulk.value(64)),
                    connection.get(document),
                    connection.keepAlive(lease)));
  }

  /** Stops sending, and asserts that each request succeeded in time and each put was reported. */
  void stopAndVerify() {
    Bystander.Result result = requests.stop();
    assertThat(result.failures().stream().map(Status::toString).distinct().limit(3))
        .as("failures of %s", name)
        .isEmpty();
    assertThat(result.millis().getMax())
        .as("longest request of %s, in ms", name)
        .isLessThan(MAX_LATENCY_MILLIS);
    watch.awaitEvents(result.millis().getCount());
    connection.revoke(lease).join();
  }
}
