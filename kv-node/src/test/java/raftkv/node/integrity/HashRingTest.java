package raftkv.node.integrity;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.ports.StateHash;

final class HashRingTest {
  @ParameterizedTest
  @CsvSource({"0, 4096", "100000000, 45056", "1073741824, 524288", "9223372036854775807, 1048576"})
  void keepsAsManyHashesAsTheHeapAllows(long heapBytes, int kept) {
    HashRing ring = new HashRing(heapBytes);
    for (long index = 1; index <= kept + 10; index++) {
      ring.record(index, new StateHash(index, -index));
    }

    assertThat(ring.at(10)).isNull();
    assertThat(ring.oldestIndex()).isEqualTo(11);
    assertThat(ring.at(11)).isEqualTo(new StateHash(11, -11));
    assertThat(ring.at(kept + 10)).isEqualTo(new StateHash(kept + 10, -kept - 10));
    assertThat(ring.at(kept + 11)).isNull();
  }

  @Test
  void forgetsTheHashesOfAReplacedState() {
    HashRing ring = new HashRing(0);
    ring.record(7, new StateHash(1, 1));
    ring.record(8, new StateHash(2, 2));

    ring.clear();
    assertThat(ring.at(0)).isNull();
    ring.record(7, new StateHash(3, 3));

    assertThat(ring.at(7)).isEqualTo(new StateHash(3, 3));
    assertThat(ring.at(8)).isNull();
  }
}
