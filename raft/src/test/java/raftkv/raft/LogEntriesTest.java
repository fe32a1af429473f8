package raftkv.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LogEntriesTest {
  @Test
  void behavesLikeAListUnderRandomChanges() {
    Xoshiro256 random = new Xoshiro256(1);
    LogEntries entries = new LogEntries();
    List<LogEntry> expected = new ArrayList<>();
    for (int step = 0; step < 3_000; step++) {
      long index =
          Xoshiro256.between(
              random, Math.max(1, entries.firstIndex() - 2), entries.lastIndex() + 1);
      long choice = Xoshiro256.between(random, 0, 15);
      if (choice == 0) {
        entries.cutFrom(index);
        expected.removeIf(entry -> entry.index() >= index);
        assertThat(entries.lastIndex()).isEqualTo(index - 1);
      } else if (choice == 1) {
        entries.shrink(0, index);
        expected.removeIf(entry -> entry.index() <= index);
      } else {
        LogEntry entry = TestFormat.command(entries.lastIndex() + 1, 1, "c" + step);
        entries.add(entry);
        expected.add(entry);
      }
      assertThat(entries.batch(entries.firstIndex(), Long.MAX_VALUE, Long.MAX_VALUE))
          .isEqualTo(expected);
      assertThat(entries.heapBytes() == 0).isEqualTo(expected.isEmpty());
    }
  }
}
