package raftkv.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import raftkv.raft.Bytes;
import raftkv.state.model.Delete;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.Put;
import raftkv.state.store.History;

final class LoadedHistoryTest {
  @Test
  void changesAreRelinkedAndShareOneArrayPerKey() {
    TestLog log = TestLog.with(KvLimits.DEFAULTS).raised(ModelLimits.withHistory(20_000));
    Random random = new Random(1);
    for (int i = 0; i < 500; i++) {
      Bytes key = KvValue.text("key" + random.nextInt(20)).bytes();
      log.apply(i % 3 == 0 ? new Delete(null, key) : new Put(null, key, KvValue.text("v" + i)));
    }
    History.View written = log.machine.history();

    History.View loaded = log.reloaded().history();

    assertThat(loaded.end).isEqualTo(written.end - written.first).isGreaterThan(40);
    Map<Bytes, byte[]> arrays = new HashMap<>();
    for (long number = 0; number < loaded.end; number++) {
      History.Change change = loaded.at(number);
      assertThat(change).isEqualTo(written.at(written.first + number));
      assertThat(Stream.of(change.before(), change.after()).filter(Objects::nonNull))
          .allSatisfy(entry ->
              assertThat(entry.keyArray())
                  .isSameAs(arrays.computeIfAbsent(entry.key(), Bytes::array)));
    }
  }
}
