package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.proto.kv.v1.Condition;
import raftkv.proto.kv.v1.GetRequest;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.LeaseGrantRequest;
import raftkv.proto.kv.v1.LeaseInfoRequest;
import raftkv.proto.kv.v1.LeaseInfoResponse;
import raftkv.proto.kv.v1.LeaseKeepAliveRequest;
import raftkv.proto.kv.v1.Operation;
import raftkv.proto.kv.v1.PutOperation;
import raftkv.proto.kv.v1.PutRequest;
import raftkv.proto.kv.v1.PutResponse;
import raftkv.proto.kv.v1.TxnRequest;
import raftkv.proto.kv.v1.WatchEvent;
import raftkv.proto.kv.v1.WatchRequest;
import raftkv.proto.kv.v1.WatchResponse;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;

/** Transactions, leases and watches of a cluster, on all of its nodes. */
@Timeout(180)
class ServedLeasesTest {
  @TempDir static Path directory;

  private static KvCluster cluster;
  private static final List<ManagedChannel> CHANNELS = new ArrayList<>();

  @BeforeAll
  static void start() {
    cluster = Internals.clusterIn(directory, 3).start();
    for (String endpoint : cluster.endpoints()) {
      CHANNELS.add(ManagedChannelBuilder.forTarget(endpoint).usePlaintext().build());
    }
    put("formed");
  }

  @AfterAll
  static void stop() {
    CHANNELS.forEach(ManagedChannel::shutdownNow);
    cluster.close();
  }

  @Test
  @Tag("long")
  void aKeyEndsWithItsTimeAndEveryNodeTellsIt() {
    List<Iterator<WatchResponse>> watches = new ArrayList<>();
    for (int id = 1; id <= 3; id++) {
      Iterator<WatchResponse> watch = node(id).watch(WatchRequest.newBuilder().setKey("t").build());
      // The first message comes once the watch has begun.
      assertThat(watch.next().getEventsList()).isEmpty();
      watches.add(watch);
    }

    PutResponse put = node(2).put(PutRequest.newBuilder().setKey("t").setTtlMs(500).build());

    for (Iterator<WatchResponse> watch : watches) {
      List<WatchEvent> events = events(watch, 2);
      assertThat(events.get(0).getEntry().getModIndex()).isEqualTo(put.getModIndex());
      assertThat(events.get(0).getEntry().getLeaseId()).isEqualTo(put.getLeaseId());
      assertThat(events.get(1).getDeleted()).isTrue();
    }
    assertThat(get(3, "t")).isFalse();
  }

  @Test
  void aLeaseIsRenewedAndDescribedByAnyNode() {
    long lease =
        node(1).leaseGrant(LeaseGrantRequest.newBuilder().setTtlMs(60_000).build()).getLeaseId();
    node(2).put(PutRequest.newBuilder().setKey("leased").setLeaseId(lease).build());

    for (int id = 1; id <= 3; id++) {
      LeaseKeepAliveRequest keepAlive =
          LeaseKeepAliveRequest.newBuilder().setLeaseId(lease).build();
      assertThat(node(id).leaseKeepAlive(keepAlive).getTtlMs()).isEqualTo(60_000);
      LeaseInfoResponse info =
          node(id).leaseInfo(LeaseInfoRequest.newBuilder().setLeaseId(lease).build());
      assertThat(info.getRemainingMs()).isBetween(1L, 60_000L);
      assertThat(info.getEntries(0).getKey()).isEqualTo("leased");
    }
  }

  @Test
  void onlyOneTransactionTakesALock() {
    List<Boolean> taken = new ArrayList<>();
    for (int id = 1; id <= 3; id++) {
      TxnRequest take =
          TxnRequest.newBuilder()
              .addIf(Condition.newBuilder().setKey("lock").setAbsent(true))
              .addThen(
                  Operation.newBuilder()
                      .setPut(PutOperation.newBuilder().setKey("lock").setValue("" + id)))
              .build();
      taken.add(node(id).txn(take).getSucceeded());
    }

    assertThat(taken).containsExactly(true, false, false);
    assertThat(get(3, "lock")).isTrue();
  }

  @Test
  void aWatchContinuesAtAnotherNodeWithoutGapOrRepetition() {
    Iterator<WatchResponse> first = node(1).watch(WatchRequest.newBuilder().setPrefix("w").build());
    long begin = first.next().getIndex();
    put("w1");
    WatchResponse seen = first.next();
    put("w2");

    Iterator<WatchResponse> second =
        node(2)
            .watch(
                WatchRequest.newBuilder()
                    .setPrefix("w")
                    .setFromIndex(seen.getIndex() + 1)
                    .setClusterId(seen.getHeader().getClusterId())
                    .build());

    assertThat(seen.getPrevIndex()).isEqualTo(begin);
    assertThat(seen.getEvents(0).getEntry().getKey()).isEqualTo("w1");
    assertThat(events(second, 1).get(0).getEntry().getKey()).isEqualTo("w2");
  }

  private static List<WatchEvent> events(Iterator<WatchResponse> watch, int count) {
    List<WatchEvent> events = new ArrayList<>();
    while (events.size() < count) {
      events.addAll(watch.next().getEventsList());
    }
    return events;
  }

  private static void put(String key) {
    node(3).put(PutRequest.newBuilder().setKey(key).build());
  }

  private static boolean get(int node, String key) {
    return node(node).get(GetRequest.newBuilder().setKey(key).build()).getFound();
  }

  private static KvServiceGrpc.KvServiceBlockingStub node(int id) {
    return KvServiceGrpc.newBlockingStub(CHANNELS.get(id - 1))
        .withDeadlineAfter(60, TimeUnit.SECONDS);
  }
}
