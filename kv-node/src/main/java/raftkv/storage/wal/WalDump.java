package raftkv.storage.wal;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.MalformedEntry;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.ports.EntryCodec;
import raftkv.raft.Bytes;
import raftkv.raft.LogEntry;
import raftkv.storage.DumpLine;

/**
 * Lists the records of all segment files in order, and the damage in them. Whether a node would
 * start is decided by {@link LogRecovery}, not here.
 *
 * <p>Where no intact record follows, it searches the file for the next one. A gap or a bad batch is
 * damage or a torn tail by the rule of a start. Only reads.
 */
public final class WalDump {
  private final Disk disk;
  private final Function<LogEntry, String> meaning;
  private final Consumer<DumpLine> lines;

  /** The number that the next record must have, or -1 if it is not known. */
  private long nextRecord = -1;

  private int chain;
  private boolean closed;

  private WalDump(Disk disk, Function<LogEntry, String> meaning, Consumer<DumpLine> lines) {
    this.disk = disk;
    this.meaning = meaning;
    this.lines = lines;
  }

  /**
   * Reads all segments, and passes on a line for each part.
   *
   * @param meaning describes an intact entry
   * @return the number of segments
   * @throws StorageFailure if the directory or a segment cannot be opened
   */
  public static int dump(Disk disk, Function<LogEntry, String> meaning, Consumer<DumpLine> lines) {
    List<Long> numbers = Segments.numbers(disk);
    WalDump dump = new WalDump(disk, meaning, lines);
    for (int i = 0; i < numbers.size(); i++) {
      dump.gapBefore(numbers, i);
      dump.segment(numbers.get(i), numbers.subList(i + 1, numbers.size()));
    }
    if (dump.closed) {
      dump.missing(numbers.getLast() + 1);
    }
    return numbers.size();
  }

  private void gapBefore(List<Long> numbers, int at) {
    for (long i = at == 0 ? numbers.get(0) : numbers.get(at - 1) + 1; i < numbers.get(at); i++) {
      missing(i);
      nextRecord = -1;
    }
  }

  private void missing(long number) {
    damage(Segments.name(number), 0, "the file is missing, but the WAL continues in it");
  }

  private void segment(long number, List<Long> behind) {
    String file = Segments.name(number);
    try {
      SegmentImage image = SegmentImage.read(disk, number);
      SegmentHeader header = image.header();
      if (header == null && image.endOfData(0) == 0) {
        lines.accept(DumpLine.of("prepared", file, 0).with("bytes", image.sizeBytes()));
        return;
      }
      closed = false;
      if (header == null) {
        damage(file, 0, "invalid segment header");
        nextRecord = -1;
      } else {
        header(file, header);
      }
      records(file, image, behind);
    } catch (StorageFailure failure) {
      if (failure.exitCode() == ExitCode.UNAVAILABLE) {
        throw failure;
      }
      boolean newer = failure.exitCode() == ExitCode.NEWER_FORMAT;
      String what = String.valueOf(failure.getMessage());
      lines.accept(
          DumpLine.of(newer ? DumpLine.NEWER : DumpLine.DAMAGE, file, 0).with("what", what));
      nextRecord = -1;
    }
  }

  private void header(String file, SegmentHeader header) {
    boolean follows = header.chain() == chain && header.firstRecord() == nextRecord;
    if (nextRecord >= 0 && !follows) {
      damage(file, 0, "the segment does not continue the previous one");
    }
    lines.accept(
        state(DumpLine.of("segment", file, 0), header.state())
            .with("number", header.number())
            .with("node", header.node().value())
            .with("cluster", String.valueOf(header.cluster()))
            .with("bytes", header.sizeBytes())
            .with("firstRecord", header.firstRecord()));
    chain = header.checksum();
    nextRecord = header.firstRecord();
  }

  private void records(String file, SegmentImage image, List<Long> behind) {
    int offset = Layout.SECTOR;
    while (!closed) {
      RecordHeader record = following(image, offset);
      if (record == null) {
        int next = nextIntact(image, offset);
        if (next < 0) {
          end(file, image, offset, behind);
          return;
        }
        gap(file, image, offset, next);
        record = image.recordAt(next);
        nextRecord = -1;
      }
      if (record == null) {
        return;
      }
      record(file, image, record, behind);
      offset = endOf(record);
    }
  }

  /**
   * The next record follows directly; a marker begins at the next page, and has a copy one page
   * later.
   */
  private static @Nullable RecordHeader following(SegmentImage image, int offset) {
    RecordHeader record = image.recordAt(offset);
    if (record != null && record.offset() == offset) {
      return record;
    }
    int page = Layout.roundUp(offset, Layout.PAGE);
    for (int at : new int[] {page, page + Layout.PAGE}) {
      record = image.recordAt(at);
      if (record != null && record.kind() == RecordKind.MARKER && record.offset() == page) {
        return record;
      }
    }
    return null;
  }

  private static int nextIntact(SegmentImage image, int offset) {
    for (int at = offset; at < image.sizeBytes(); at += Layout.SECTOR) {
      RecordHeader record = image.recordAt(at);
      if (record != null && record.offset() == at) {
        return at;
      }
    }
    return -1;
  }

  private void gap(String file, SegmentImage image, int offset, int next) {
    String damage = image.damageAt(offset);
    if (damage != null) {
      damage(file, offset, damage);
    } else {
      tail(file, offset, next - offset);
    }
  }

  private void end(String file, SegmentImage image, int offset, List<Long> behind) {
    int bytes = image.endOfData(offset) - offset;
    if (behind.stream().anyMatch(this::wasEntered)) {
      damage(file, offset, "the end-of-segment record is missing");
    } else if (bytes > 0) {
      gap(file, image, offset, offset + bytes);
    }
  }

  private boolean wasEntered(long number) {
    try {
      return SegmentImage.read(disk, number).wasEntered();
    } catch (StorageFailure unreadable) {
      return false; // reported when that segment is read
    }
  }

  private void tail(String file, int offset, int bytes) {
    lines.accept(
        DumpLine.of("tail", file, offset)
            .with("bytes", bytes)
            .with("what", "torn write: never acknowledged, truncated at the next start"));
  }

  private void record(String file, SegmentImage image, RecordHeader record, List<Long> behind) {
    boolean follows = record.chain() == chain && record.number() == nextRecord;
    if (nextRecord >= 0 && !follows) {
      damage(file, record.offset(), "the record does not continue the previous one");
    }
    String kind =
        switch (record.kind()) {
          case BATCH -> "batch";
          case MARKER -> "marker";
          case CLOSE -> "close";
        };
    DumpLine line =
        DumpLine.of(kind, file, record.offset())
            .with("record", record.number())
            .with("entries", record.payload().entries())
            .with("bytes", record.payload().sizeBytes())
            .with("forcedUpTo", record.knownForced());
    lines.accept(state(withChange(line, record.change()), record.state()));
    if (!image.holds(record)) {
      damage(file, record.offset(), "the record extends past the end of the file");
    } else if (isTorn(image, record, behind)) {
      tail(file, record.offset(), record.end() - record.offset());
    } else {
      entries(file, record, Bytes.wrap(image.payload(record)));
    }
    chain = record.checksum();
    nextRecord = record.number() + 1;
    closed = record.kind() == RecordKind.CLOSE;
  }

  private boolean isTorn(SegmentImage image, RecordHeader record, List<Long> behind) {
    return LastWrite.isTorn(image, record)
        && image.damageAt(record.offset()) == null
        && behind.stream().noneMatch(this::wasEntered);
  }

  private void entries(String file, RecordHeader record, Bytes payload) {
    Bytes rest = payload;
    int at = record.offset() + RecordHeader.SIZE_BYTES;
    for (int i = 0; i < record.payload().entries(); i++) {
      try {
        LogEntry entry = EntryCodec.decodeFirst(rest);
        lines.accept(
            DumpLine.of("entry", file, at)
                .with("index", entry.index())
                .with("term", entry.term())
                .with("kind", entry.kind().toString())
                .with("bytes", entry.sizeBytes())
                .with("says", meaning.apply(entry)));
        at += entry.sizeBytes();
        rest = rest.from(entry.sizeBytes());
      } catch (MalformedEntry malformed) {
        boolean newer = malformed.reason() == MalformedEntry.Reason.UNKNOWN_KIND;
        lines.accept(
            DumpLine.of(newer ? DumpLine.NEWER : DumpLine.DAMAGE, file, at)
                .with("what", "cannot decode an entry of the batch: " + malformed.getMessage()));
        return;
      }
    }
  }

  private static DumpLine withChange(DumpLine line, LogChange change) {
    return switch (change.kind()) {
      case NONE -> line;
      case CUT -> line.with("cutAt", change.position().index());
      case RESET -> line.with("resetTo", change.position().toString());
    };
  }

  private static DumpLine state(DumpLine line, LogState state) {
    return line.with("last", state.last().toString())
        .with("commit", state.commitIndex())
        .with("term", state.hardState().term())
        .with("votedFor", String.valueOf(state.hardState().votedFor()))
        .with("incarnation", state.hardState().incarnation().toString())
        .with("admitted", state.hardState().admitted());
  }

  private static int endOf(RecordHeader record) {
    int sizeBytes = RecordHeader.SIZE_BYTES + Math.max(0, record.payload().sizeBytes());
    int copy = record.kind() == RecordKind.MARKER ? Layout.PAGE : 0;
    return record.offset() + copy + Layout.roundUp(sizeBytes, Layout.SECTOR);
  }

  private void damage(String file, long offset, String what) {
    lines.accept(DumpLine.damage(file, offset, what));
  }
}
