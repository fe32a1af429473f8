package raftkv.e2e.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.e2e.limits.MonitoredCluster.DATA;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import raftkv.bench.pressure.Api;
import raftkv.bench.pressure.Bulk;
import raftkv.e2e.cluster.NodeProcess;

/** With default memory, every node answers the list that a restarting kube-apiserver sends. */
@Tag("long")
@Tag("limits")
@Tag("release")
class LargeListIT {
  @RegisterExtension static final MonitoredCluster CLUSTER = MonitoredCluster.withDefaultMemory();

  @Test
  void listOf270MegabytesIsAnswered() {
    Bulk.fill(CLUSTER.connect(Api.ETCD), DATA, 2_700, 100_000);

    for (NodeProcess node : CLUSTER.nodes()) {
      assertThat(CLUSTER.connect(Api.ETCD, node).list(DATA).join()).isEqualTo(2_700);
    }
    assertThat(CLUSTER.connect(Api.KV).list(DATA).join()).isEqualTo(2_700);
  }
}
