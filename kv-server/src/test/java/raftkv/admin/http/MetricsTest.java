package raftkv.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import raftkv.api.CallMetrics;
import raftkv.ports.DurationHistogram;
import raftkv.state.model.OnlineLimits;

class MetricsTest {
  /** The index takes a tenth of its limit, for 5,000 bytes of data. */
  private static String withFreeDisk(long bytes) {
    NodeFacts facts =
        new NodeFacts(
            DataSafetyTest.leader(""),
            1,
            0,
            0,
            100,
            5_000,
            0,
            OnlineLimits.DEFAULTS,
            0,
            0,
            0,
            0,
            0);
    return new Metrics(new CallMetrics(() -> 0), new DurationHistogram(), () -> bytes).text(facts);
  }

  @Test
  void etcdQuotaIsWhatHeapAndDiskCanHold() {
    assertThat(withFreeDisk(Long.MAX_VALUE).lines())
        .contains("etcd_server_quota_backend_bytes 50000");
    assertThat(withFreeDisk(70).lines()).contains("etcd_server_quota_backend_bytes 5070");
  }
}
