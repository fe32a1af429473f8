package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.proto.etcd.AlarmRequest;
import raftkv.proto.etcd.AlarmRequest.AlarmAction;
import raftkv.proto.etcd.AlarmResponse;
import raftkv.proto.etcd.AlarmType;
import raftkv.proto.etcd.CompactionRequest;
import raftkv.proto.etcd.HashRequest;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.MaintenanceGrpc;
import raftkv.proto.etcd.PutRequest;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.StatusRequest;
import raftkv.proto.etcd.StatusResponse;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;

/** Maintenance calls of etcd's API that need a store of their own. */
@Timeout(120)
class EtcdMaintenanceTest {
  @TempDir static Path directory;
  private static KvCluster cluster;
  private static ManagedChannel channel;
  private static StatusResponse emptyStatus;

  @BeforeAll
  static void start() {
    cluster = Internals.clusterIn(directory, 1).start();
    channel = ManagedChannelBuilder.forAddress("127.0.0.1", cluster.port(1)).usePlaintext().build();
    // The first request to a new cluster waits for its format level.
    KVGrpc.newBlockingStub(channel)
        .range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("first")).build());
    emptyStatus =
        MaintenanceGrpc.newBlockingStub(channel).status(StatusRequest.getDefaultInstance());
    put("first");
  }

  @AfterAll
  static void stop() {
    channel.shutdownNow();
    cluster.close();
  }

  @Test
  void theHashChangesOnlyWithTheState() {
    int before = hash();
    assertThat(hash()).isEqualTo(before);

    put("other");

    assertThat(hash()).isNotEqualTo(before);
  }

  @Test
  void onlyTheFirstCompactionAtZeroSucceedsAndItDropsNothing() {
    KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
    long revision = put("key");
    put("key");

    kv.compact(CompactionRequest.getDefaultInstance());

    RangeRequest past =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("key"))
            .setRevision(revision)
            .build();
    assertThat(kv.range(past).getKvs(0).getVersion()).isEqualTo(1);
    assertThatThrownBy(() -> kv.compact(CompactionRequest.getDefaultInstance()))
        .hasMessageEndingWith("required revision has been compacted");
  }

  /** etcdctl 3.6 divides by the size. */
  @Test
  void anEmptyStoreHasASize() {
    assertThat(emptyStatus.getDbSize()).isPositive();
    assertThat(emptyStatus.getDbSizeInUse()).isEqualTo(emptyStatus.getDbSize());
  }

  @Test
  void raisingAnAlarmIsRefused() {
    AlarmRequest.Builder request =
        AlarmRequest.newBuilder().setMemberID(1).setAlarm(AlarmType.NOSPACE);

    assertThatThrownBy(() -> alarm(request.setAction(AlarmAction.ACTIVATE)))
        .hasMessageStartingWith("UNIMPLEMENTED: alarms cannot be raised");
    assertThatThrownBy(() -> alarm(request.setActionValue(7)))
        .hasMessage("INVALID_ARGUMENT: unknown alarm action 7");
    assertThat(alarm(request.setAction(AlarmAction.DEACTIVATE)).getAlarmsList()).isEmpty();
  }

  private static AlarmResponse alarm(AlarmRequest.Builder request) {
    return MaintenanceGrpc.newBlockingStub(channel).alarm(request.build());
  }

  private static int hash() {
    return MaintenanceGrpc.newBlockingStub(channel)
        .hash(HashRequest.getDefaultInstance())
        .getHash();
  }

  private static long put(String key) {
    PutRequest request = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    return KVGrpc.newBlockingStub(channel).put(request).getHeader().getRevision();
  }
}
