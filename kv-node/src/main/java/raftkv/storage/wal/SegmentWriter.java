package raftkv.storage.wal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Shortage;
import raftkv.errors.StorageFailure;
import raftkv.ports.DiskFile;
import raftkv.ports.LogFiles;
import raftkv.raft.Check;
import raftkv.raft.HardState;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.TermRuns;
import raftkv.storage.DataDirectory;
import raftkv.storage.FileAccess;
import raftkv.storage.io.Shortages;

/**
 * Appends records to the log's last segment. {@link #beginBatch}, {@link #add} and {@link
 * #endBatch} collect batches; {@link #flush} writes them together. Used by the thread that recovers
 * the log, then by the disk worker.
 *
 * <p>{@link #flush}, {@link #mark}, {@link #roll} and {@link #enter} consist of several steps. A
 * step that meets a shortage throws {@link WriteStall}; {@link #resume} repeats that step and does
 * the remaining ones. It repeats a write as a whole, so that the following force covers all its
 * bytes, also those that were written before the shortage.
 *
 * <p>A failed force is never repeated. It throws a {@link StorageFailure} that names file and
 * offset, as any other error does; the writer must not be used afterwards.
 */
final class SegmentWriter implements AutoCloseable {
  private final DataDirectory directory;
  private final WalConfig config;
  private final GroupBuffer group = new GroupBuffer();
  private final TermRuns terms;
  private final SegmentStarts starts;
  private final LogIndex index;
  private LogState state;

  private long segment;
  private @Nullable DiskFile file;
  private int segmentSizeBytes;

  /** The offset of the next group. Everything before it is forced. */
  private int position;

  private long nextRecord;
  private int chain;
  private boolean marked;
  private LogChange change = LogChange.NONE;

  /** Resets in the current group. Until they are forced, the segments before them are needed. */
  private final List<LogPosition> resets = new ArrayList<>();

  /** The remaining steps of the last call. */
  private final ArrayDeque<Step> steps = new ArrayDeque<>();

  /** A step, which is repeated from its beginning if it throws {@link WriteStall}. */
  @FunctionalInterface
  private interface Step {
    void make();
  }

  /** Where the log ends, and the writer continues. */
  record Resume(long segment, int sizeBytes, LogReplay.End end) {}

  SegmentWriter(DataDirectory directory, WalConfig config, LogReplay replay, Resume resume) {
    this.directory = directory;
    this.config = config;
    terms = replay.terms();
    starts = replay.starts();
    index = replay.index();
    index.durableThrough(terms.last().index());
    state = replay.state();
    nextRecord = replay.nextRecord();
    chain = replay.chain();
    segment = resume.segment;
    segmentSizeBytes = resume.sizeBytes;
    position = resume.end.offset();
    Check.that(terms.last().equals(state.last()), "terms and state end at the same position");
  }

  LogIndex index() {
    return index;
  }

  long segment() {
    return segment;
  }

  /** Whether a marker is the last record of the log. */
  boolean isMarked() {
    return marked;
  }

  /** The log's state after the last record. */
  LogState state() {
    return state;
  }

  /** Opens the last segment's file, to append to it. Its end is forced. */
  void open() {
    file = FileAccess.open(directory.disk(), Segments.name(segment));
  }

  /** Whether another batch fits into the segment; {@code first} is its first entry, or null. */
  boolean fits(@Nullable LogEntry first) {
    int entryBytes = first == null ? 0 : first.sizeBytes();
    return endsInside(group.sizeWith(RecordHeader.SIZE_BYTES + entryBytes));
  }

  /**
   * Whether the current batch can take that entry. The limit of a batch does not apply to its first
   * entry.
   */
  boolean takes(LogEntry entry) {
    boolean first = group.payloadBytes() == 0;
    boolean small = group.payloadBytes() + entry.sizeBytes() <= config.batchSizeBytes();
    return (first || small) && endsInside(group.sizeWith(entry.sizeBytes()));
  }

  int groupBytes() {
    return group.sizeBytes();
  }

  void beginBatch(LogChange batchChange) {
    change = batchChange;
    index.apply(change);
    LogPosition at = change.position();
    if (change.kind() == LogChange.Kind.CUT) {
      terms.cutAt(at.index());
      starts.cutAt(at.index());
    } else if (change.kind() == LogChange.Kind.RESET) {
      terms.reset(at);
      resets.add(at);
    }
    beginRecord();
  }

  void add(LogEntry entry) {
    terms.append(entry.index(), entry.term());
    index.add(
        segment, entry.index(), entry.term(), position + group.sizeBytes(), entry.sizeBytes());
    group.add(entry);
  }

  /** Completes the batch, with the hard state that applies after it. */
  void endBatch(HardState hardState, long commitIndex) {
    state = new LogState(hardState, terms.last(), Math.min(commitIndex, terms.last().index()));
    endRecord(RecordKind.BATCH, position + group.recordStart());
  }

  /** Writes the collected batches with one write, and forces them. */
  void flush() {
    marked = false;
    writeAt(position, group.take());
    force();
    steps.add(() -> {
      resets.forEach(starts::resetTo);
      resets.clear();
      index.durableThrough(state.last().index());
    });
    resume();
  }

  /** Whether a shortage has interrupted the last call. */
  boolean isStalled() {
    return !steps.isEmpty();
  }

  /**
   * Does the remaining steps of the last call.
   *
   * @throws WriteStall on a shortage; call this method again later
   */
  void resume() {
    for (Step next = steps.peekFirst(); next != null; next = steps.peekFirst()) {
      next.make();
      steps.removeFirst();
    }
  }

  /** The space left in this segment, about. */
  int restBytes() {
    return Math.max(0, segmentSizeBytes - Layout.SECTOR - position);
  }

  /** Whether there is room for a marker in this segment. */
  boolean fitsMarker() {
    return markerOffset() + Layout.PAGE + Layout.SECTOR <= segmentSizeBytes - Layout.SECTOR;
  }

  /**
   * Writes and forces a marker: the same sector at the beginning of two pages, so that one bad page
   * cannot destroy a batch and also every proof that it was forced.
   */
  void mark() {
    Check.that(fitsMarker(), "there is room for the marker");
    Check.that(group.sizeBytes() == 0, "all batches are written before a marker");
    int offset = markerOffset();
    beginRecord();
    endRecord(RecordKind.MARKER, offset);
    ByteBuffer sector = group.take();
    writeAt(offset, sector);
    writeAt(offset + Layout.PAGE, sector);
    force();
    steps.add(() -> marked = true);
    resume();
  }

  /** Closes this segment and continues in the next one, which must be prepared. */
  void roll() {
    Check.that(group.sizeBytes() == 0, "all batches are written before a segment is closed");
    beginRecord();
    endRecord(RecordKind.CLOSE, position);
    writeAt(position, group.take());
    force();
    steps.add(this::closeFile);
    enter(segment + 1);
  }

  /** Writes and forces the header of a prepared segment, and continues there. */
  void enter(long number) {
    ByteBuffer sector = ByteBuffer.allocateDirect(Layout.SECTOR);
    steps.add(() -> openNext(number));
    steps.add(() -> {
      segmentSizeBytes = sizeOf(opened());
      chain = header().encode(sector);
    });
    writeAt(0, sector);
    force();
    steps.add(() -> {
      starts.entered(number, state.last());
      marked = false;
    });
    resume();
  }

  private void openNext(long number) {
    segment = number;
    position = 0;
    try {
      file = directory.disk().open(Segments.name(number));
    } catch (IOException e) {
      throw failed("open", 0, e);
    }
  }

  private int sizeOf(DiskFile entered) {
    try {
      return Math.toIntExact(entered.sizeBytes());
    } catch (IOException e) {
      throw failed("stat", 0, e);
    }
  }

  private SegmentHeader header() {
    return new SegmentHeader(
        directory.node(),
        directory.clusterId(),
        segment,
        segmentSizeBytes,
        chain,
        nextRecord,
        state,
        false,
        0);
  }

  /** The oldest segment of the log. */
  long oldestSegment() {
    return starts.oldest();
  }

  /** The segments that hold the log. */
  LogFiles files() {
    return new LogFiles(config.segmentSizeBytes(), starts.beginsAfter());
  }

  /**
   * Forgets the segments that a snapshot up to that index covers; returns the oldest one that is
   * still needed. Called between two groups.
   */
  long compactTo(long throughIndex) {
    long oldest = starts.compactTo(throughIndex);
    index.dropBefore(oldest);
    return oldest;
  }

  void closeFile() {
    DiskFile open = file;
    file = null;
    if (open != null) {
      try {
        open.close();
      } catch (IOException e) {
        throw Segments.writeFailed("close", describe(), position, e);
      }
    }
  }

  @Override
  public void close() {
    closeFile();
  }

  private boolean endsInside(int groupBytes) {
    return position + groupBytes <= segmentSizeBytes - Layout.SECTOR;
  }

  private int markerOffset() {
    return Layout.roundUp(position, Layout.PAGE);
  }

  private void beginRecord() {
    Check.that(!isStalled(), "the last call is complete before the next record");
    group.beginRecord();
  }

  private void endRecord(RecordKind kind, int offset) {
    RecordHeader header =
        new RecordHeader(
            kind,
            segment,
            offset,
            group.payload(),
            nextRecord++,
            chain,
            position,
            change,
            state,
            0);
    chain = group.endRecord(header);
    change = LogChange.NONE;
  }

  private void writeAt(int offset, ByteBuffer bytes) {
    steps.add(() -> {
      try {
        opened().write(new ByteBuffer[] {bytes.duplicate()}, offset);
      } catch (IOException e) {
        throw failed("write", offset, e);
      }
      position = offset + bytes.remaining();
    });
  }

  /**
   * Forces the file. Never repeated after an error: the system may have dropped the unwritten data
   * (safety rule 6.10).
   */
  private void force() {
    steps.add(() -> {
      try {
        opened().force();
      } catch (IOException e) {
        throw Segments.writeFailed("fsync", describe(), position, e);
      }
    });
  }

  private RuntimeException failed(String call, int offset, IOException error) {
    Shortage shortage = Shortages.of(error);
    return shortage == null
        ? Segments.writeFailed(call, describe(), offset, error)
        : new WriteStall(call + " of " + describe(), shortage, error);
  }

  private DiskFile opened() {
    DiskFile open = file;
    if (open == null) {
      throw new IllegalStateException("segment " + segment + " is not open");
    }
    return open;
  }

  private String describe() {
    return directory.disk().describe(Segments.name(segment));
  }
}
