package raftkv.e2e.limits;

import static java.util.Collections.nCopies;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.bench.pressure.Connection.NOW;
import static raftkv.e2e.limits.MonitoredCluster.DATA;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import raftkv.bench.pressure.Api;
import raftkv.bench.pressure.Bulk;
import raftkv.bench.pressure.Connection;
import raftkv.bench.pressure.EtcdConnection;
import raftkv.bench.pressure.KeyRange;
import raftkv.bench.pressure.Watchers;

/** Watchers per key, streams per connection and slow readers, with capped memory. */
@Tag("long")
@Tag("limits")
@Tag("release")
class StreamLimitsIT {
  private static final int MAX_STREAMS_PER_CONNECTION = 6_144;
  private static final ByteString SMALL = Bulk.value(16);
  private static final ByteString MEGABYTE = Bulk.value(1_000_000);

  @RegisterExtension static final MonitoredCluster CLUSTER = MonitoredCluster.withCappedMemory();

  @ParameterizedTest
  @EnumSource
  void largeValueReachesManyWatchers(Api api) {
    Connection node = CLUSTER.connect(api);
    Watchers watchers = node.watch(nCopies(300, DATA), NOW).awaitCreated();

    node.put(DATA.key(0), MEGABYTE).join();

    watchers.awaitEvents(1);
  }

  @ParameterizedTest
  @EnumSource
  void manyWatchersReplayALargeHistory(Api api) {
    Connection node = CLUSTER.connect(api);
    long first = Bulk.fill(node, DATA, 200, 100_000);

    node.watch(nCopies(20, DATA), first).awaitEvents(200);
  }

  @ParameterizedTest
  @EnumSource
  void nestedWatchesAreNotifiedAndClosed(Api api) {
    Connection node = CLUSTER.connect(api);

    try (Watchers watchers = node.watch(DATA.nested(4_000), NOW).awaitCreated()) {
      Bulk.send(10, 1, i -> node.put(DATA.key(4_000), SMALL));
      watchers.awaitEvents(10);
    }
  }

  @ParameterizedTest
  @EnumSource
  void watchesSurviveADeleteLargerThanTheHistory(Api api) {
    Connection node = CLUSTER.connect(api);
    KeyRange other = KeyRange.prefix("other/");
    Bulk.fill(node, DATA, 400, 100_000);
    Watchers ofDeleted = node.watch(List.of(DATA), NOW).awaitCreated();
    Watchers ofOther = node.watch(List.of(other), NOW).awaitCreated();

    Bulk.send(201, 16, i -> i == 100 ? node.delete(DATA) : node.put(other.key(i), SMALL));

    ofDeleted.awaitEvents(400);
    ofOther.awaitEvents(200);
  }

  @ParameterizedTest
  @EnumSource
  void streamsAtAndBeyondTheLimitDoNotBlockTheirConnection(Api api) {
    Connection node = CLUSTER.connect(api);
    CLUSTER.addBystander(node);
    int ofBystander = 2;
    List<Watchers> accepted = openStreams(node, MAX_STREAMS_PER_CONNECTION - ofBystander);

    assertThatThrownBy(() -> openStreams(node, 100))
        .cause()
        .hasMessageContainingAll("RESOURCE_EXHAUSTED", "too many streams");
    node.put(DATA.key(0), SMALL).join();

    accepted.forEach(stream -> stream.awaitEvents(1));
  }

  /** Only etcd's API has several watches on a stream. With this heap, about 24,000 fit. */
  @Test
  void watchesPerStreamWithinAndBeyondTheLimit() {
    Connection node = CLUSTER.connect(Api.ETCD);

    try (Watchers accepted = node.watch(nCopies(23_000, DATA), NOW).awaitCreated()) {
      node.put(DATA.key(0), SMALL).join();
      accepted.awaitEvents(1);
    }

    assertThatThrownBy(node.watch(nCopies(25_000, DATA), NOW)::awaitCreated)
        .cause()
        .hasMessageContaining("watches on this");
  }

  private static List<Watchers> openStreams(Connection node, int count) {
    List<Watchers> streams =
        Stream.generate(() -> node.watch(List.of(DATA), NOW)).limit(count).toList();
    streams.forEach(Watchers::awaitCreated);
    return streams;
  }

  @Test
  void lockWaitersDoNotBlockTheirConnection() {
    EtcdConnection node = (EtcdConnection) CLUSTER.connect(Api.ETCD);
    CLUSTER.addBystander(node);
    long holder = node.grant(Duration.ofMinutes(1)).join();
    node.lock("lock", holder).join();
    Watchers queued = node.watch(List.of(KeyRange.prefix("lock/")), NOW).awaitCreated();

    List<CompletableFuture<String>> waiters =
        Bulk.grant(node, 1_030, Duration.ofHours(1)).stream()
            .map(lease -> node.lock("lock", lease))
            .toList();
    queued.awaitEvents(waiters.size());

    node.keepAlive(holder).join();
    assertThat(waiters).noneMatch(Future::isDone);
    node.revoke(holder).join();
    CompletableFuture.anyOf(waiters.toArray(CompletableFuture<?>[]::new)).join();
    assertThat(waiters).filteredOn(Future::isDone).hasSize(1);
  }

  /** One client asks for more than the node's direct memory, and reads none of it. */
  @ParameterizedTest
  @EnumSource
  void unreadListsDoNotBlockOtherClients(Api api) {
    Connection node = CLUSTER.connect(api);
    Bulk.fill(node, DATA, 400, 100_000);
    Connection slow = CLUSTER.connect(api);

    slow.listWithoutReading(DATA).join();
    for (int i = 0; i < 200; i++) {
      var _ = slow.listWithoutReading(DATA);
    }

    List<Integer> sizes =
        Bulk.send(
            400,
            1,
            i -> node.get(DATA.key(i)).thenApply(ByteString::size).orTimeout(5, TimeUnit.SECONDS));
    assertThat(sizes).containsOnly(100_000);
    slow.close();
    assertThat(node.list(DATA).join()).as("after the memory is released").isEqualTo(400);
  }

  @ParameterizedTest
  @EnumSource
  void unreadWatchesOfLargeValuesDoNotBlockOtherWatches(Api api) {
    Connection node = CLUSTER.connect(api);
    Connection slow = CLUSTER.connect(api);
    Bulk.send(100, 100, i -> slow.watchWithoutReading(DATA));
    Watchers reading = node.watch(List.of(DATA), NOW).awaitCreated();

    for (int puts = 1; puts <= 30; puts++) {
      node.put(DATA.key(0), MEGABYTE).join();
      reading.awaitEvents(puts);
    }
  }
}
