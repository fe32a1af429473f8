package raftkv.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import raftkv.e2e.cluster.Cluster;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.RangeRequest;

/**
 * A cluster of ours and one of etcd, with three nodes each.
 *
 * @param ours the cluster of this product
 * @param etcd the real etcd
 */
record ClusterPair(Cluster ours, RealEtcd etcd) implements AutoCloseable {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  /** Starts three nodes of ours and waits until they serve etcd's API. */
  static Cluster startOurs(Path directory, List<String> options) {
    Cluster cluster = Cluster.started(directory, options);
    try {
      cluster.awaitHealthy();
      awaitService(cluster.endpoints());
      return cluster;
    } catch (RuntimeException | Error failed) {
      cluster.close();
      throw failed;
    }
  }

  static ClusterPair start(Path directory) {
    RealEtcd etcd = RealEtcd.start(directory);
    try {
      awaitService(etcd.endpoints());
      return new ClusterPair(startOurs(directory, Cluster.STABLE_LEADER), etcd);
    } catch (RuntimeException | Error failed) {
      etcd.close();
      throw failed;
    }
  }

  /** Waits until each node answers a linearizable read. */
  private static void awaitService(List<String> endpoints) {
    RangeRequest read = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("any")).build();
    for (String endpoint : endpoints) {
      ManagedChannel channel = ManagedChannelBuilder.forTarget(endpoint).usePlaintext().build();
      try {
        await(endpoint + " answers")
            .atMost(PATIENCE)
            .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
            .until(() -> KVGrpc.newBlockingStub(channel).range(read).getCount() == 0);
      } finally {
        channel.shutdownNow();
      }
    }
  }

  /** Runs commands of etcdctl on both clusters, and compares all that is said. */
  void sayTheSame(Path directory, Consumer<Etcdctl> commands) {
    Etcdctl left = new Etcdctl(ours.endpoints(), directory);
    Etcdctl right = new Etcdctl(etcd.endpoints(), directory);
    commands.accept(left);
    commands.accept(right);
    List<String> said = Answers.comparable(left.record());
    List<String> expected = Answers.comparable(right.record());
    for (int i = 0; i < expected.size(); i++) {
      assertThat(said.get(i)).isEqualTo(expected.get(i));
    }
  }

  @Override
  public void close() {
    etcd.close();
    ours.close();
  }
}
