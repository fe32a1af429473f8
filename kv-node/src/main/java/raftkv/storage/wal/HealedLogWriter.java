package raftkv.storage.wal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.ports.LogFragments;
import raftkv.raft.Check;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.storage.DataDirectory;

/**
 * Streams a healed log into new segments. The header of the first says that it replaces all earlier
 * ones, and it gets its name when all of them are durable. So one rename replaces the log, and
 * after a crash either the damaged or the healed log is there (see {@link RepairFiles}).
 */
final class HealedLogWriter {
  private final DataDirectory directory;
  private final WalConfig config;
  private final long first;
  private final LogFragments log;
  private final Iterator<LogEntry> entries;
  private final GroupBuffer group = new GroupBuffer();
  private @Nullable LogEntry next;
  private LogPosition last;
  private long segment;
  private int position;
  private int chain;
  private long nextRecord = 1;

  private HealedLogWriter(DataDirectory directory, WalConfig config, long first, LogFragments log) {
    this.directory = directory;
    this.config = config;
    this.first = first;
    this.log = log;
    this.entries = log.entries().iterator();
    this.last = log.base();
  }

  /**
   * Writes the segments from number {@code first} on; they are durable on return.
   *
   * @param log has no gaps
   */
  static void write(DataDirectory directory, WalConfig config, long first, LogFragments log)
      throws IOException {
    new HealedLogWriter(directory, config, first, log).write();
  }

  private void write() throws IOException {
    Disk disk = directory.disk();
    advance();
    for (segment = first; segment == first || next != null; segment++) {
      try (DiskFile file = RepairFiles.create(disk, RepairFiles.staged(first, segment))) {
        writeSegment(file);
        file.force();
      }
    }
    disk.forceDirectory();
    disk.rename(RepairFiles.staged(first, first), Segments.name(first));
    disk.forceDirectory();
  }

  private void writeSegment(DiskFile file) throws IOException {
    Check.that(
        next == null || next.sizeBytes() <= config.maxEntryBytes(), "an entry fits into a segment");
    writeHeader(file);
    do {
      writeBatch(file);
    } while (next != null && fits(RecordHeader.SIZE_BYTES + next.sizeBytes()));
    if (next != null) {
      group.beginRecord();
      writeRecord(file, RecordKind.CLOSE);
    }
    if (position < config.segmentSizeBytes()) {
      file.write(Segments.zeros(config.segmentSizeBytes() - position), position);
    }
  }

  private void writeHeader(DiskFile file) throws IOException {
    ByteBuffer sector = ByteBuffer.allocate(Layout.SECTOR);
    chain =
        new SegmentHeader(
                directory.node(),
                directory.clusterId(),
                segment,
                config.segmentSizeBytes(),
                chain,
                nextRecord,
                state(),
                segment == first,
                0)
            .encode(sector);
    file.write(new ByteBuffer[] {sector}, 0);
    position = Layout.SECTOR;
  }

  private void writeBatch(DiskFile file) throws IOException {
    group.beginRecord();
    while (next != null
        && fits(next.sizeBytes())
        && group.payloadBytes() < config.batchSizeBytes()) {
      group.add(next);
      last = next.position();
      advance();
    }
    writeRecord(file, RecordKind.BATCH);
  }

  private void writeRecord(DiskFile file, RecordKind kind) throws IOException {
    int knownForced = position; // the file gets its name only when it is forced
    RecordHeader header =
        new RecordHeader(
            kind,
            segment,
            position,
            group.payload(),
            nextRecord++,
            chain,
            knownForced,
            LogChange.NONE,
            state(),
            0);
    chain = group.endRecord(header);
    file.write(new ByteBuffer[] {group.take()}, position);
    position = header.end();
  }

  /** Whether that many more bytes leave a sector for the closing record. */
  private boolean fits(int bytes) {
    return position + group.sizeWith(bytes) <= config.segmentSizeBytes() - Layout.SECTOR;
  }

  private LogState state() {
    return new LogState(log.hardState(), last, Math.min(log.commitIndex(), last.index()));
  }

  private void advance() {
    next = entries.hasNext() ? entries.next() : null;
  }
}
