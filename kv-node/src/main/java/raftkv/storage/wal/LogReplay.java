package raftkv.storage.wal;

import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.MalformedEntry;
import raftkv.errors.StorageFailure;
import raftkv.ports.EntryCodec;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.TermRuns;

/**
 * Reads the chain of records and rebuilds the index of the log from them. Later records change what
 * earlier ones wrote, as when they were written.
 */
final class LogReplay {
  private final List<LogEntry> controlEntries = new ArrayList<>();
  private final TermRuns terms = new TermRuns(LogPosition.ZERO);
  private final SegmentStarts starts = new SegmentStarts();
  private final LogIndex index = new LogIndex();
  private LogState state = LogState.BLANK;
  private int chain;
  private long nextRecord = 1;
  private long replayedEntries;

  /**
   * The oldest segments were left over by an interrupted compaction, and a record truncates the log
   * before their beginning. Nothing read so far belongs to the log; it begins with the next
   * segment.
   */
  private boolean leftover;

  private long replayedBytes;

  /**
   * Where the chain of records ends in a segment.
   *
   * @param forced everything before this offset was forced when the last record was written
   */
  record End(int offset, int forced, boolean closed) {
    /** The end in a segment without a header. */
    static final End OF_NOTHING = new End(0, 0, false);
  }

  /**
   * Continues in a segment whose header is intact: the first one, or the one after a closing
   * record.
   */
  void enter(SegmentImage segment, SegmentHeader header, boolean first) {
    if (first && (header.number() > 1 || header.beginsAnew())) {
      terms.reset(header.state().last());
      state = header.state();
      nextRecord = header.firstRecord();
    } else if (header.chain() != chain || header.firstRecord() != nextRecord) {
      throw Segments.damaged(segment.file(), 0, "the segment does not continue the previous one");
    }
    if (leftover) {
      terms.reset(header.state().last());
      leftover = false;
    }
    checkFits(header.state().last().equals(terms.last()), segment, 0);
    checkFits(header.sizeBytes() == segment.sizeBytes(), segment, 0);
    state = header.state();
    chain = header.checksum();
    starts.entered(header.number(), header.state().last());
  }

  /** Reads the segment's records as long as each continues the chain. */
  End follow(SegmentImage segment) {
    int offset = Layout.SECTOR;
    int forced = 0;
    while (true) {
      RecordHeader header = next(segment, offset);
      if (header == null || !isIntact(segment, header)) {
        return new End(offset, forced, false);
      }
      apply(segment, header);
      offset = header.end();
      forced = header.knownForced();
      if (header.kind() == RecordKind.CLOSE) {
        return new End(offset, forced, true);
      }
    }
  }

  List<LogEntry> controlEntries() {
    return controlEntries;
  }

  LogIndex index() {
    return index;
  }

  TermRuns terms() {
    return terms;
  }

  SegmentStarts starts() {
    return starts;
  }

  LogState state() {
    return state;
  }

  int chain() {
    return chain;
  }

  long nextRecord() {
    return nextRecord;
  }

  long replayedEntries() {
    return replayedEntries;
  }

  long replayedBytes() {
    return replayedBytes;
  }

  /**
   * The next record follows directly; a marker begins at the next page, and has a copy one page
   * later.
   */
  private @Nullable RecordHeader next(SegmentImage segment, int offset) {
    RecordHeader record = chained(segment, offset);
    int page = Layout.roundUp(offset, Layout.PAGE);
    if (record == null || record.offset() != offset) {
      record = chained(segment, page);
      if (record == null || record.kind() != RecordKind.MARKER) {
        record = chained(segment, page + Layout.PAGE);
      }
      if (record != null && (record.kind() != RecordKind.MARKER || record.offset() != page)) {
        record = null;
      }
    }
    return record;
  }

  private @Nullable RecordHeader chained(SegmentImage segment, int offset) {
    RecordHeader header = segment.recordAt(offset);
    boolean chains =
        header != null
            && header.number() == nextRecord
            && header.chain() == chain
            && segment.holds(header);
    return chains ? header : null;
  }

  /** Whether all entries of the batch are there, intact, and written for this batch. */
  private static boolean isIntact(SegmentImage segment, RecordHeader header) {
    byte[] bytes = segment.bytes();
    int offset = header.offset() + RecordHeader.SIZE_BYTES;
    int end = offset + header.payload().sizeBytes();
    CRC32C headers = new CRC32C();
    int count = 0;
    for (; offset < end; count++) {
      int size = EntryCodec.intactSizeAt(bytes, offset, end);
      if (size < 0) {
        refuseNewerKind(segment, Bytes.wrap(bytes, offset, end - offset));
        return false;
      }
      headers.update(bytes, offset, EntryCodec.HEADER_BYTES);
      offset += size;
    }
    return count == header.payload().entries()
        && (count == 0 || (int) headers.getValue() == header.payload().checksum());
  }

  private static void refuseNewerKind(SegmentImage segment, Bytes entry) {
    try {
      EntryCodec.decodeFirst(entry);
    } catch (MalformedEntry malformed) {
      if (malformed.reason() == MalformedEntry.Reason.UNKNOWN_KIND) {
        throw new StorageFailure(
            ExitCode.NEWER_FORMAT, segment.file() + ": " + malformed.getMessage(), malformed);
      }
    }
  }

  private void apply(SegmentImage segment, RecordHeader header) {
    checkFits(header.knownForced() <= header.offset(), segment, header.offset());
    change(segment, header);
    if (!leftover) {
      append(segment, header);
    }
    state = header.state();
    chain = header.checksum();
    nextRecord++;
    replayedEntries += header.payload().entries();
    replayedBytes += header.payload().sizeBytes();
  }

  private void change(SegmentImage segment, RecordHeader header) {
    index.apply(header.change());
    LogPosition at = header.change().position();
    if (header.change().kind() == LogChange.Kind.RESET) {
      terms.reset(at);
      starts.resetTo(at);
      controlEntries.clear();
      leftover = false;
    } else if (header.change().kind() == LogChange.Kind.CUT) {
      starts.cutAt(at.index());
      controlEntries.removeIf(entry -> entry.index() >= at.index());
      if (at.index() <= terms.base().index()) {
        leftover = true;
      }
      if (!leftover) {
        checkFits(terms.reaches(at.index()), segment, header.offset());
        terms.cutAt(at.index());
      }
    }
  }

  private void append(SegmentImage segment, RecordHeader header) {
    int offset = header.offset() + RecordHeader.SIZE_BYTES;
    byte[] bytes = segment.bytes();
    for (int i = 0; i < header.payload().entries(); i++) {
      long next = EntryCodec.indexAt(bytes, offset);
      long term = EntryCodec.termAt(bytes, offset);
      int size = EntryCodec.sizeAt(bytes, offset);
      checkFits(next == terms.lastIndex() + 1, segment, header.offset());
      terms.append(next, term);
      index.add(segment.number(), next, term, offset, size);
      if (EntryCodec.kindAt(bytes, offset) != EntryKind.COMMAND) {
        controlEntries.add(EntryReader.copyAt(bytes, offset));
      }
      offset += size;
    }
    checkFits(header.state().last().equals(terms.last()), segment, header.offset());
  }

  /** Called after the last segment: refuses a log whose beginning was truncated. */
  void checkComplete(SegmentImage last) {
    if (leftover) {
      throw Segments.damaged(
          last.file(), 0, "the WAL was truncated to an index before its oldest segment");
    }
  }

  /** Refuses a record that is intact but contradicts the records before it. */
  private static void checkFits(boolean fits, SegmentImage segment, int offset) {
    if (!fits) {
      throw Segments.damaged(
          segment.file(), offset, "the record is inconsistent with the preceding records");
    }
  }
}
