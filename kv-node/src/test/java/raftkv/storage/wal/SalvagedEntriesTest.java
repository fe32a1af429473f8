package raftkv.storage.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.errors.StorageFailure;
import raftkv.ports.EntryCodec;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.LogSpan;
import raftkv.storage.MemoryDisk;

/** The scratch files in which log repair keeps the entries that it has fetched from peers. */
final class SalvagedEntriesTest {
  private static final long TERM = 2;
  private static final int ENTRIES = 3;

  @Test
  void noFlippedBitYieldsAWrongEntry() {
    MemoryDisk disk = new MemoryDisk();
    SalvagedEntries salvaged = new SalvagedEntries(disk);
    List<LogEntry> fetched = new ArrayList<>();
    for (int index = 1; index <= ENTRIES; index++) {
      Bytes body = Bytes.wrap(new byte[] {(byte) index, 7, 7});
      fetched.add(new EntryCodec().encode(new LogPosition(index, TERM), EntryKind.COMMAND, body));
    }
    salvaged.add(fetched);
    String name = RepairFiles.fetched(1);
    byte[] intact = disk.contents(name);
    assertThat(readAll(salvaged, new ArrayList<>())).isEqualTo(fetched);

    for (int bit = 0; bit < intact.length * Byte.SIZE; bit++) {
      byte[] flipped = intact.clone();
      flipped[bit / Byte.SIZE] ^= (byte) (1 << (bit % Byte.SIZE));
      disk.damage(name, flipped);
      List<LogEntry> read = new ArrayList<>();

      assertThatThrownBy(() -> readAll(salvaged, read)).isInstanceOf(StorageFailure.class);
      assertThat(read).isEqualTo(fetched.subList(0, read.size()));
    }
  }

  private static List<LogEntry> readAll(SalvagedEntries salvaged, List<LogEntry> into) {
    while (into.size() < ENTRIES) {
      List<LogEntry> next = salvaged.read(new LogSpan(TERM, into.size() + 1, ENTRIES), 1 << 20);
      assertThat(next).isNotEmpty();
      into.addAll(next);
    }
    return into;
  }
}
