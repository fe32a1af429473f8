package raftkv.storage.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.storage.wal.WalFixture.cut;
import static raftkv.storage.wal.WalFixture.entries;
import static raftkv.storage.wal.WalFixture.entry;
import static raftkv.storage.wal.WalFixture.term;
import static raftkv.storage.wal.WalFixture.write;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.ports.DiskFile;
import raftkv.ports.EntryCodec;
import raftkv.ports.LogStore;
import raftkv.raft.Bytes;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.storage.MemoryDisk;

/** Finding entries in the segments. */
final class LogIndexTest {
  private final MemoryDisk disk = new MemoryDisk();
  private WalFixture log = new WalFixture(disk);

  @Test
  void locatesLargeEntriesOnceDurableAndAfterARestart() throws IOException {
    List<LogEntry> written = entries(1, 80, 1, LogStore.LOCATED_BYTES - EntryCodec.HEADER_BYTES);
    log.promises = ticket -> assertThat(log.wal.locate(new LogPosition(80, 1))).isPositive();
    log.wal.append(write(1, term(1), written, 0));
    assertThat(log.wal.locate(new LogPosition(1, 1))).isEqualTo(-1);
    log.run();
    assertLocated(written);
    restart();
    assertLocated(written);
  }

  @Test
  void doesNotLocateTruncatedOrSmallEntries() throws IOException {
    log.appendAndRun(write(1, term(1), entries(1, 5, 1, 600), 0));
    log.appendAndRun(cut(2, term(2), 3, List.of(entry(3, 2, 486), entry(4, 2, 600)), 0));
    for (int run = 0; run < 2; run++) {
      assertLocated(List.of(entry(2, 1, 600), entry(4, 2, 600)));
      assertThat(List.of(new LogPosition(3, 2), new LogPosition(4, 1), new LogPosition(5, 1)))
          .allMatch(position -> log.wal.locate(position) == -1);
      restart();
    }
  }

  private void restart() {
    log.close();
    log = new WalFixture(disk);
  }

  private void assertLocated(List<LogEntry> entries) throws IOException {
    for (LogEntry entry : entries) {
      long location = log.wal.locate(entry.position());
      ByteBuffer bytes = ByteBuffer.allocate(entry.sizeBytes());
      try (DiskFile file = disk.open(Segments.name(location >>> 32))) {
        file.read(bytes, (int) location);
      }
      assertThat(Bytes.wrap(bytes.array())).isEqualTo(entry.encoded());
    }
  }
}
