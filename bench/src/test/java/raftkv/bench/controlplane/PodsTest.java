package raftkv.bench.controlplane;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.proto.etcd.KeyValue;

class PodsTest {
  private final Pods pods = new Pods(600);

  private KeyValue entry(int number, long version) {
    return KeyValue.newBuilder()
        .setKey(Pods.key(number))
        .setVersion(version)
        .setValue(pods.value(number, version))
        .build();
  }

  @Test
  void keysSortByNumber() {
    assertThat(Pods.key(1_203_045).toStringUtf8()).isEqualTo("/registry/pods/ns-001203/pod-045");
    assertThat(Stream.of(0, 9, 10, 999, 1_000, Size.MAX_KEYS).map(n -> Pods.key(n).toStringUtf8()))
        .isSorted()
        .doesNotHaveDuplicates();
  }

  @Test
  void checkFindsMissingKeysLostWritesAndStaleValues() {
    pods.check(7, 2, entry(7, 3));
    KeyValue stale = entry(7, 1).toBuilder().setVersion(2).build();
    assertThatThrownBy(() -> pods.check(7, 2, entry(8, 2))).hasMessageContaining("missing");
    assertThatThrownBy(() -> pods.check(7, 2, entry(7, 1))).hasMessageContaining("lost");
    assertThatThrownBy(() -> pods.check(7, 2, stale)).hasMessageContaining("wrong value");
  }

  @Test
  void savesTheNewestStateUpToTheFirstGap(@TempDir Path directory) throws IOException {
    pods.record(0, 20, 2);
    pods.record(0, 10, 1);
    pods.record(2, 30, 1);
    pods.save(directory.resolve("pods"));
    Pods read = Pods.read(directory.resolve("pods"));
    assertThat(read.count()).isEqualTo(1);
    assertThat(read.revision(0)).isEqualTo(20);
    assertThat(read.version(0)).isEqualTo(2);
  }
}
