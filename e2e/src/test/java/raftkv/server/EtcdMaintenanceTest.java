package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.proto.etcd.AlarmRequest;
import raftkv.proto.etcd.AlarmRequest.AlarmAction;
import raftkv.proto.etcd.AlarmResponse;
import raftkv.proto.etcd.AlarmType;
import raftkv.proto.etcd.CompactionRequest;
import raftkv.proto.etcd.HashKVRequest;
import raftkv.proto.etcd.HashRequest;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.MaintenanceGrpc;
import raftkv.proto.etcd.PutRequest;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.SnapshotRequest;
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
    cluster = Internals.clusterIn(directory, 1).options("--etcd-version", "3.9.2").start();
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
  void theConfiguredVersionIsReportedEverywhere() throws IOException {
    assertThat(emptyStatus.getVersion()).isEqualTo("3.9.2");
    assertThat(emptyStatus.getStorageVersion()).isEqualTo("3.9.0");
    MaintenanceGrpc.newBlockingStub(channel)
        .snapshot(SnapshotRequest.getDefaultInstance())
        .forEachRemaining(part -> assertThat(part.getVersion()).isEqualTo("3.9.0"));
    assertThat(page("/version"))
        .isEqualTo("{\"etcdserver\":\"3.9.2\",\"etcdcluster\":\"3.9.0\",\"storage\":\"3.9.0\"}");
    assertThat(page("/metrics")).contains("etcd_server_version{server_version=\"3.9.2\"} 1");
  }

  @Test
  void statusHasTheQuotaOfTheMetricsAndNoDowngrade() throws IOException {
    String metric = page("/metrics").split("\netcd_server_quota_backend_bytes ", -1)[1];
    double quota = Double.parseDouble(metric.lines().findFirst().orElseThrow());

    assertThat((double) emptyStatus.getDbSizeQuota()).isCloseTo(quota, withinPercentage(10));
    assertThat(emptyStatus.hasDowngradeInfo()).isTrue();
    assertThat(emptyStatus.getDowngradeInfo().getEnabled()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"3.7", "v3.7.0", "3.7.0-rc.1", "3.07.0", ""})
  void versionThatClientsCannotParseIsRejected(String version) {
    String[] words = {"--id=1", "--port=9001", "--etcd-version", version};
    assertThatThrownBy(() -> OptionParser.parse(words, Map.of(), "test"))
        .hasMessageStartingWith("invalid --etcd-version '" + version + "': use three numbers");
  }

  private static String page(String path) throws IOException {
    try (InputStream body = cluster.uris().get(0).resolve(path).toURL().openStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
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

    kv.compact(CompactionRequest.newBuilder().setRevision(revision).build());
    HashKVRequest newest = HashKVRequest.getDefaultInstance();
    assertThat(MaintenanceGrpc.newBlockingStub(channel).hashKV(newest).getCompactRevision())
        .isEqualTo(revision);
  }

  @Test
  void historyDoesNotCountAgainstTheQuota() {
    var maintenance = MaintenanceGrpc.newBlockingStub(channel);
    put("rewritten");
    long before = maintenance.status(StatusRequest.getDefaultInstance()).getDbSize();

    put("rewritten");

    assertThat(maintenance.status(StatusRequest.getDefaultInstance()).getDbSize())
        .isEqualTo(before);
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
