package raftkv.testing;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class KvClusterTest {
  @Test
  void oneNodeKeepsItsDataAcrossARestart() {
    try (KvCluster cluster = KvCluster.start(1)) {
      cluster.client().put("greeting", "hello");

      cluster.restart(1);

      assertThat(cluster.client().get("greeting").entry().value().toText()).isEqualTo("hello");
    }
  }

  @Test
  void threeNodesOutliveTheirLeader() {
    try (KvCluster cluster = KvCluster.builder().nodes(3).options("--heartbeat-ms", "50").start()) {
      cluster.client().put("greeting", "hello");
      int first = cluster.leader();

      cluster.kill(first);

      assertThat(cluster.leader()).isNotEqualTo(first);
      assertThat(cluster.client().get("greeting").entry().value().toText()).isEqualTo("hello");
      cluster.restart(first);
      assertThat(cluster.isRunning(first)).isTrue();
    }
  }
}
