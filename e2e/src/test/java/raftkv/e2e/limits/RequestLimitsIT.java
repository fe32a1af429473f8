package raftkv.e2e.limits;

import static java.util.Collections.nCopies;
import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.bench.pressure.Connection.NOW;
import static raftkv.bench.pressure.Connection.NO_LEASE;
import static raftkv.e2e.limits.MonitoredCluster.DATA;
import static raftkv.e2e.limits.Outcomes.assertRejected;
import static raftkv.e2e.limits.Outcomes.statusOf;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.Status.Code;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import raftkv.bench.pressure.Api;
import raftkv.bench.pressure.Bulk;
import raftkv.bench.pressure.Connection;
import raftkv.bench.pressure.Connection.Put;
import raftkv.bench.pressure.EtcdConnection;
import raftkv.bench.pressure.KeyRange;
import raftkv.bench.pressure.Watchers;
import raftkv.e2e.cluster.NodeProcess;

/** Value size, operations per transaction, keys per range and leases, with capped memory. */
@Tag("long")
@Tag("limits")
@Tag("release")
class RequestLimitsIT {
  private static final int MAX_KEY_BYTES = 64 << 10;
  private static final int MAX_VALUE_BYTES = 3 << 19;
  private static final int MAX_MESSAGE_BYTES = 4 << 20;
  private static final int MAX_OPERATIONS = 128;
  private static final int MAX_KEYS = 1 << 17;
  private static final Duration HOUR = Duration.ofHours(1);
  private static final ByteString SMALL = Bulk.value(16);

  @RegisterExtension static final MonitoredCluster CLUSTER = MonitoredCluster.withCappedMemory();

  @ParameterizedTest
  @EnumSource
  void valueSizeAtAndBeyondTheLimit(Api api) {
    Connection node = CLUSTER.connect(api, CLUSTER.follower());
    ByteString largest = Bulk.value(MAX_VALUE_BYTES);

    node.put(DATA.key(0), largest).join();

    assertRejected(Code.INVALID_ARGUMENT, node.put(DATA.key(0), Bulk.value(MAX_VALUE_BYTES + 1)));
    assertRejected(
        Code.RESOURCE_EXHAUSTED, node.put(DATA.key(0), Bulk.value(2 * MAX_MESSAGE_BYTES)));
    assertThat(node.get(DATA.key(0)).join()).isEqualTo(largest);
  }

  @ParameterizedTest
  @EnumSource
  void keySizeAtAndBeyondTheLimit(Api api) {
    Connection node = CLUSTER.connect(api, CLUSTER.follower());
    String longest = DATA.key(0) + "k".repeat(MAX_KEY_BYTES - DATA.key(0).length());

    node.put(longest, SMALL).join();

    assertRejected(Code.INVALID_ARGUMENT, node.put(longest + "k", SMALL));
    assertThat(node.get(longest).join()).isEqualTo(SMALL);
  }

  @ParameterizedTest
  @EnumSource
  void largestValuesAreWrittenAndReadConcurrently(Api api) {
    Connection node = CLUSTER.connect(api);
    ByteString largest = Bulk.value(MAX_VALUE_BYTES);

    Bulk.send(26, 26, i -> node.put(DATA.key(0), largest));
    List<Boolean> intact =
        Bulk.send(150, 150, i -> node.get(DATA.key(0)).thenApply(largest::equals));

    assertThat(intact).containsOnly(true);
  }

  @ParameterizedTest
  @EnumSource
  void operationsAtAndBeyondTheLimit(Api api) {
    Connection node = CLUSTER.connect(api);

    node.transact(puts(MAX_OPERATIONS, 8_000), List.of()).join();

    assertRejected(Code.INVALID_ARGUMENT, node.transact(puts(MAX_OPERATIONS + 1, 1), List.of()));
    assertRejected(Code.INVALID_ARGUMENT, node.transact(puts(50_000, 1), List.of()));
    assertThat(node.list(DATA).join()).isEqualTo(MAX_OPERATIONS);
  }

  /** The request fits into a gRPC message, but its log entry would not. */
  @ParameterizedTest
  @EnumSource
  void transactionJustUnderTheMessageLimitIsRejected(Api api) {
    int framingPerPut = 27;
    List<Put> puts = puts(4, MAX_MESSAGE_BYTES / 4 - framingPerPut - 1);

    for (NodeProcess member : CLUSTER.nodes()) {
      Status status = statusOf(CLUSTER.connect(api, member).transact(puts, List.of()));

      assertThat(status.getCode())
          .as("%s", status)
          .isIn(Code.INVALID_ARGUMENT, Code.RESOURCE_EXHAUSTED);
      if (api == Api.ETCD) {
        assertThat(status.getDescription()).isEqualTo("etcdserver: request is too large");
      }
    }
    assertThat(CLUSTER.connect(api).list(DATA).join()).isZero();
  }

  @ParameterizedTest
  @EnumSource
  void transactionThatReadsGigabytesIsRejected(Api api) {
    Connection node = CLUSTER.connect(api);
    Bulk.fill(node, DATA, 20, 1_000_000);
    List<KeyRange> reads = nCopies(120, DATA);

    assertRejected(
        Code.INVALID_ARGUMENT,
        node.transact(List.of(new Put(DATA.key(20), SMALL, NO_LEASE)), reads));
    assertRejected(
        api == Api.ETCD ? Code.RESOURCE_EXHAUSTED : Code.INVALID_ARGUMENT,
        node.transact(List.of(), reads));
    assertThat(node.list(DATA).join()).isEqualTo(20);
  }

  @ParameterizedTest
  @EnumSource
  void keysPerWriteAtAndBeyondTheLimit(Api api) {
    Connection node = CLUSTER.connect(api);
    Bulk.fill(node, DATA, MAX_KEYS + 1, 16);
    KeyRange allowed = new KeyRange(DATA.key(0), DATA.key(MAX_KEYS));

    assertRejected(Code.INVALID_ARGUMENT, node.delete(DATA));
    assertRejected(
        Code.INVALID_ARGUMENT, node.transact(puts(1, 1), nCopies(MAX_OPERATIONS - 1, allowed)));
    assertThat(node.list(DATA).join()).isEqualTo(MAX_KEYS + 1);
    assertThat(node.delete(allowed).join()).isEqualTo(MAX_KEYS);
  }

  @Test
  void rangeOfManyKeysIsListedAndSorted() {
    EtcdConnection node = (EtcdConnection) CLUSTER.connect(Api.ETCD);
    int keys = 2 * MAX_KEYS;
    Bulk.fill(node, DATA, keys, 16);
    long newest = node.put(DATA.key(keys / 2), SMALL).join();

    assertThat(node.list(DATA).join()).isEqualTo(keys);
    assertThat(CLUSTER.connect(Api.KV).list(DATA).join()).isEqualTo(keys);
    assertThat(node.newestRevision(DATA).join()).isEqualTo(newest);
    for (int from = 0; from < keys; from += MAX_KEYS) {
      assertThat(node.delete(new KeyRange(DATA.key(from), DATA.key(from + MAX_KEYS))).join())
          .isEqualTo(MAX_KEYS);
    }
  }

  /** Responses that fit the budget take turns. One that never fits is sent while it is read. */
  @Test
  void responseSizeWithinAndBeyondTheBudget() {
    Connection node = CLUSTER.connect(Api.ETCD);
    Bulk.fill(node, DATA, 600, 100_000);
    KeyRange fitting = new KeyRange(DATA.key(0), DATA.key(450));

    List<Integer> listed = Bulk.send(4, 4, i -> CLUSTER.connect(Api.ETCD).list(fitting));

    assertThat(listed).containsOnly(450);
    assertThat(node.list(DATA).join()).isEqualTo(600);
    assertThat(CLUSTER.connect(Api.KV).list(DATA).join()).as("in pages").isEqualTo(600);
  }

  @ParameterizedTest
  @EnumSource
  void keysPerLeaseAtAndBeyondTheLimitWithWatchers(Api api) {
    Connection node = CLUSTER.connect(api);
    long lease = node.grant(HOUR).join();
    Bulk.fill(node, DATA, nCopies(MAX_KEYS, lease), 16);
    Watchers watchers = node.watch(nCopies(5, DATA), NOW).awaitCreated();

    assertRejected(
        Code.RESOURCE_EXHAUSTED,
        node.transact(List.of(new Put(DATA.key(MAX_KEYS), SMALL, lease)), List.of()));
    node.revoke(lease).join();

    watchers.awaitEvents(MAX_KEYS);
  }

  @ParameterizedTest
  @EnumSource
  void manyLeasesAreRenewedAtOnce(Api api) {
    Connection node = CLUSTER.connect(api, CLUSTER.follower());
    List<Long> leases = Bulk.grant(node, 5_000, HOUR);

    List<? extends CompletableFuture<?>> renewals = leases.stream().map(node::keepAlive).toList();

    assertThat(renewals.stream().map(Outcomes::statusOf).map(Status::getCode).distinct())
        .containsOnly(Code.OK);
  }

  private static List<Put> puts(int count, int valueBytes) {
    ByteString value = Bulk.value(valueBytes);
    return IntStream.range(0, count).mapToObj(i -> new Put(DATA.key(i), value, NO_LEASE)).toList();
  }
}
