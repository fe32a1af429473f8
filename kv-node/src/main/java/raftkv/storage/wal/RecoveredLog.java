package raftkv.storage.wal;

import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.LogSource;
import raftkv.ports.LogStore;
import raftkv.raft.DurableState;
import raftkv.raft.HardState;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.LogSpan;
import raftkv.raft.SnapshotMeta;
import raftkv.raft.StoredLog;
import raftkv.storage.DataDirectory;

/**
 * The log that was read at start; its end is repaired, forced and marked. {@link #start} is called
 * once.
 */
public final class RecoveredLog {
  /**
   * What the recovery did, to be logged.
   *
   * @param segments number of segments that hold the log
   * @param entries number of entries that were read, including replaced ones
   * @param bytes size of these entries
   * @param tornTail what was cut off at the end, or null
   */
  public record Facts(int segments, long entries, long bytes, @Nullable TornTail tornTail) {}

  /**
   * Bytes after the last record, which were never acknowledged.
   *
   * @param file path of the segment
   * @param offset where they began
   * @param bytes their number, up to the last that was not zero
   */
  public record TornTail(String file, long offset, long bytes) {}

  private record OnDisk(
      LogPosition base, List<LogSpan> spans, List<LogEntry> controlEntries, LogSource source)
      implements StoredLog {
    @Override
    public List<LogEntry> cached() {
      return List.of();
    }

    @Override
    public Iterable<LogEntry> after(long index) {
      return source.entries(LogSpan.after(index, spans));
    }
  }

  private final DataDirectory directory;
  private final WalConfig config;
  private final SegmentWriter writer;
  private final int preparedAhead;
  private final LogPosition base;
  private final StoredLog entries;
  private final LogState state;
  private final Facts facts;

  RecoveredLog(
      DataDirectory directory,
      WalConfig config,
      SegmentWriter writer,
      int preparedAhead,
      LogReplay replay,
      Facts facts) {
    this.directory = directory;
    this.config = config;
    this.writer = writer;
    this.preparedAhead = preparedAhead;
    this.base = replay.terms().base();
    this.entries =
        new OnDisk(
            base,
            replay.terms().spans(),
            List.copyOf(replay.controlEntries()),
            new EntryReader(directory.disk(), replay.index()::slice, Segments::name));
    this.state = writer.state();
    this.facts = facts;
  }

  /** The newest hard state; {@link HardState#BLANK} for a new log. */
  public HardState hardState() {
    return state.hardState();
  }

  /** The position before the first entry; above zero if a snapshot covers the beginning. */
  public LogPosition base() {
    return base;
  }

  /** The entries after {@link #base()}, streamed from the segments until the log is changed. */
  public StoredLog entries() {
    return entries;
  }

  /** An index that is known to be committed, at most that of the last entry. */
  public long commitIndex() {
    return Math.min(state.commitIndex(), base.index() + entries.size());
  }

  /** See {@link LogStore#locate}. */
  public long locate(LogPosition position) {
    return writer.index().locate(position);
  }

  /** What the recovery did. */
  public Facts facts() {
    return facts;
  }

  /**
   * Checks that log and snapshot have no gap between them.
   *
   * @throws StorageFailure with {@link ExitCode#DAMAGED} if entries between snapshot and log are
   *     missing: nothing may be dropped then (safety rule 6.6)
   */
  public void checkReaches(@Nullable SnapshotMeta newest) {
    long end = newest == null ? 0 : newest.lastIncluded().index();
    if (end < base.index()) {
      throw new StorageFailure(
          ExitCode.DAMAGED,
          "the WAL "
              + directory.disk().describe(DataDirectory.SEGMENT_PREFIX + "*")
              + (" starts after " + base + ", but no snapshot covers the entries up to there"));
    }
  }

  /**
   * The state from which the Raft core starts.
   *
   * @param newest the newest valid snapshot, or null if there is none
   * @throws StorageFailure as {@link #checkReaches}
   */
  public DurableState startingFrom(@Nullable SnapshotMeta newest) {
    checkReaches(newest);
    return new DurableState(hardState(), newest, entries, commitIndex());
  }

  /** Creates the log that appends; from now on its disk worker owns the files. */
  public SegmentedWal start(SegmentedWal.Dependencies dependencies, LogStore.Listener listener) {
    directory.handOver(writer);
    SegmentedWal wal = new SegmentedWal(directory, config, writer, dependencies, listener);
    wal.begin(preparedAhead);
    return wal;
  }
}
