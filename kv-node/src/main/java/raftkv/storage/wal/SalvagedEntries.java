package raftkv.storage.wal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.ports.LogFragments;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.LogSpan;

/**
 * The entries from which a damaged log is rebuilt. Intact ones stay in the damaged segments, and
 * those from peers go to scratch files; memory holds only an index. Thread-safe: the loop fills it,
 * and another thread writes the new log.
 */
final class SalvagedEntries implements LogFragments.Store {
  private final Disk disk;
  private final EntryReader reader;

  /** In the order of discovery; they may overlap. Scratch files have negative segment numbers. */
  private final List<EntryRun> runs = new ArrayList<>();

  private final List<LogEntry> controlEntries = new ArrayList<>();

  private long scratchFile = -1;
  private int scratchBytes;

  SalvagedEntries(Disk disk) {
    this.disk = disk;
    this.reader = new EntryReader(disk, this::slice, SalvagedEntries::name);
  }

  /** Records where an intact entry is. */
  synchronized void found(LogEntry entry, long segment, int offset) {
    if (runs.isEmpty() || !runs.getLast().continuesWith(segment, entry.index(), entry.term())) {
      runs.add(new EntryRun(segment, entry.term(), entry.index()));
    }
    runs.getLast().add(offset, entry.sizeBytes());
    if (entry.kind() != EntryKind.COMMAND) {
      controlEntries.add(EntryReader.copyAt(entry.encoded().array(), entry.encoded().offset()));
    }
  }

  @Override
  public synchronized List<LogEntry> controlEntries() {
    return List.copyOf(controlEntries);
  }

  @Override
  public synchronized void add(List<LogEntry> entries) {
    if (scratchBytes >= WalConfig.MAX_SEGMENT_BYTES) {
      scratchFile--;
      scratchBytes = 0;
    }
    ByteBuffer bytes = ByteBuffer.allocate(entries.stream().mapToInt(LogEntry::sizeBytes).sum());
    entries.forEach(
        entry -> bytes.put(entry.encoded().array(), entry.encoded().offset(), entry.sizeBytes()));
    String name = name(scratchFile);
    try (DiskFile file = scratchBytes == 0 ? RepairFiles.create(disk, name) : disk.open(name)) {
      file.write(new ByteBuffer[] {bytes.flip()}, scratchBytes);
    } catch (IOException e) {
      throw Segments.notWritten("cannot write the entries fetched from peers", e);
    }
    for (LogEntry entry : entries) {
      found(entry, scratchFile, scratchBytes);
      scratchBytes += entry.sizeBytes();
    }
  }

  @Override
  public synchronized List<LogEntry> read(LogSpan span, int maxBytes) {
    return reader.read(span, maxBytes);
  }

  synchronized long locate(LogPosition position) {
    EntryRun run = runOf(position.index(), position.term());
    return run == null ? -1 : run.locate(position.index());
  }

  private @Nullable EntryRun slice(LogSpan span, int maxBytes) {
    EntryRun run = runOf(span.firstIndex(), span.term());
    return run == null ? null : run.slice(span, maxBytes);
  }

  private @Nullable EntryRun runOf(long index, long term) {
    for (int i = runs.size() - 1; i >= 0; i--) {
      if (runs.get(i).contains(index, term)) {
        return runs.get(i);
      }
    }
    return null;
  }

  private static String name(long segment) {
    return segment < 0 ? RepairFiles.fetched(-segment) : Segments.name(segment);
  }
}
