package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static raftkv.e2e.cluster.Waiting.PATIENCE;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.e2e.cluster.Certificates;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.Rights;
import raftkv.proto.etcd.AlarmMember;
import raftkv.proto.etcd.AlarmRequest;
import raftkv.proto.etcd.AlarmType;
import raftkv.proto.etcd.DeleteRangeRequest;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.MaintenanceGrpc;
import raftkv.proto.etcd.PutRequest;

/** The heap of a node is too small for the data that clients write. */
@Tag("long")
@Tag("release")
class MemoryIT {
  private static final int WRITES = 800;
  private static final String VALUE = "value";

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  /** The process ends instead of hanging, and acknowledged writes are there after a restart. */
  @Test
  void nodeThatRunsOutOfMemoryEndsAndLosesNothing() {
    try (Cluster cluster = Cluster.of(1, directory)) {
      NodeProcess node = cluster.node(1);
      start(node, "512m");
      cluster.awaitLeader();
      try (KvClient client = cluster.connect(PATIENCE)) {
        for (int i = 0; i < WRITES; i++) {
          client.put(key(i), VALUE);
        }
      }
      node.terminate();
      assertThat(node.exitCode()).isZero();

      start(node, "40m");

      assertThat(node.exitCode()).as("out of memory: %s", node.console()).isIn(3, 16);
      start(node, "512m");
      cluster.awaitLeader();
      try (KvClient client = cluster.connect(PATIENCE)) {
        for (int i = 0; i < WRITES; i++) {
          assertThat(client.get(key(i)).found()).as("key %d", i).isTrue();
        }
      }
    }
  }

  /** ADR 62: the node refuses writes that do not fit, and accepts them again after deletes. */
  @Test
  void nodeWithFullHeapAcceptsOnlyDeletes() {
    Certificates certificates = Certificates.in(directory);
    try (Cluster cluster = Cluster.of(1, directory)) {
      NodeProcess node = cluster.node(1);
      start(node, "128m");
      cluster.awaitLeader();
      KvException refused;
      // Without TLS, because encrypting the keys takes longer than storing them.
      try (KvClient client = cluster.connect(PATIENCE)) {
        refused = catchThrowableOfType(KvException.class, () -> putUntilRefused(client));
      }
      assertThat(refused).hasMessageContaining("store is full");
      assertThat(node.isRunning()).isTrue();
      node.terminate();
      assertThat(node.exitCode()).isZero();

      certificates.install(node);
      cluster.useTls(certificates.client("client-web"));
      node.start();
      cluster.awaitLeader();

      try (KvClient client = cluster.connect(PATIENCE)) {
        assertThat(client.get(key(WRITES)).found())
            .as("after a restart with a full index")
            .isTrue();
        Rights.assertTheyHold(cluster, certificates, refused.reason());
        for (int i = 0; i < 10; i++) {
          client.deleteRange(KeyRange.prefix(key(i)));
        }
        assertThat(client.put(key(0), VALUE).modIndex()).isPositive();
      }
    }
  }

  /** etcd's clients do not retry, so the only error on the way is the lasting one (ADR 53). */
  @Test
  void etcdClientsFillTheStoreWithoutOtherErrorsAndSeeTheAlarm() {
    try (Cluster cluster = Cluster.of(1, directory)) {
      start(cluster.node(1), "128m");
      cluster.awaitLeader();
      ManagedChannel channel =
          ManagedChannelBuilder.forTarget(cluster.endpoints().get(0)).usePlaintext().build();
      try {
        KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
        assertThatThrownBy(() -> putUntilRefused(kv))
            .hasMessage("RESOURCE_EXHAUSTED: etcdserver: mvcc: database space exceeded");
        assertThat(alarms(channel)).containsExactly(AlarmType.NOSPACE);
        assertThat(alarms(channel, AlarmRequest.newBuilder().setAlarm(AlarmType.CORRUPT)))
            .isEmpty();
        AlarmRequest.Builder disarm =
            AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                .setMemberID(1)
                .setAlarm(AlarmType.NOSPACE);
        assertThatThrownBy(() -> alarms(channel, disarm))
            .hasMessageStartingWith("FAILED_PRECONDITION: the alarm NOSPACE is still active");

        assertThat(
                kv.deleteRange(
                        DeleteRangeRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8(key(0)))
                            .build())
                    .getDeleted())
            .isOne();

        assertThat(alarms(channel)).isEmpty();
        assertThat(alarms(channel, disarm)).isEmpty();
      } finally {
        channel.shutdownNow();
      }
    }
  }

  private static void start(NodeProcess node, String heap) {
    node.limitHeap(heap);
    node.start();
  }

  private static List<AlarmType> alarms(ManagedChannel channel) {
    return alarms(channel, AlarmRequest.newBuilder());
  }

  private static List<AlarmType> alarms(ManagedChannel channel, AlarmRequest.Builder request) {
    return MaintenanceGrpc.newBlockingStub(channel).alarm(request.build()).getAlarmsList().stream()
        .map(AlarmMember::getAlarm)
        .toList();
  }

  private static void putUntilRefused(KVGrpc.KVBlockingStub kv) {
    PutRequest.Builder put = PutRequest.newBuilder().setValue(ByteString.copyFromUtf8(VALUE));
    for (int i = 0; i < 2 * WRITES; i++) {
      kv.put(put.setKey(ByteString.copyFromUtf8(key(i))).build());
    }
  }

  private static void putUntilRefused(KvClient client) {
    for (int i = 0; i < 2 * WRITES; i++) {
      client.put(key(i), VALUE);
    }
  }

  /** Keys stay on the heap, unlike large values. */
  private static String key(int number) {
    return number + "k".repeat(60_000);
  }
}
