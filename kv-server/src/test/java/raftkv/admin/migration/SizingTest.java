package raftkv.admin.migration;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import raftkv.admin.etcd.EtcdSurvey;

final class SizingTest {
  /** The formulas in docs/sizing.md, for its rows with 100 writes a second. */
  @Test
  void tenMillionKeysNeedWhatTheManualSays() {
    long keys = 10_000_000;

    assertThat(Sizing.of(new EtcdSurvey.Data(keys, 0, keys * (112 + 50 + 256), 0)))
        .isEqualTo(new Sizing(60_000, 8_192, 48));
    assertThat(Sizing.of(new EtcdSurvey.Data(keys, 0, keys * (144 + 50), keys * 4_096)))
        .isEqualTo(new Sizing(60_000, 3_840, 105));
  }

  @Test
  void emptyStoreGetsTheMinimum() {
    assertThat(Sizing.of(new EtcdSurvey.Data(0, 0, 0, 0))).isEqualTo(new Sizing(0, 512, 1));
  }
}
