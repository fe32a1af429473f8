package raftkv.bench.controlplane;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SettingsTest {
  @Test
  void parsesSizesAndDurations() {
    Settings settings =
        Settings.parse("--sizes=8g,7keys", "--seconds=3", "--phases=idle,updates:9,rest");
    assertThat(settings.sizes()).map(Size::keys).containsExactly(1_953_125, 7);
    assertThat(settings.steps()).map(Phase.Step::seconds).containsExactly(3, 9, 180);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--sizes=8",
        "--sizes=999999999g",
        "--value-bytes=0",
        "--phases=idle:0",
        "--phases=load,cold",
        "--phases=list",
        "--turns=cold",
        "--dir=x --rounds=2",
        "--systems=x"
      })
  void rejects(String line) {
    assertThatThrownBy(() -> Settings.parse(line.split(" ", -1)))
        .isInstanceOf(IllegalArgumentException.class);
  }
}
