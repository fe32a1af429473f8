package raftkv.storage.wal;

import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import raftkv.errors.MalformedEntry;
import raftkv.ports.Disk;
import raftkv.ports.EntryCodec;
import raftkv.ports.LogFragments;
import raftkv.raft.Bytes;
import raftkv.raft.LogEntry;

/**
 * Reads the intact parts of a log that {@link LogReplay} has refused. Where the chain breaks before
 * forced data, it continues at the next intact header.
 *
 * <pre>
 *   header intact, entries not   the chain continues; the batch's change of the log is known
 *   header lost                  the lost record may have replaced entries before it
 *   nothing intact after it      the hard state may be lost: see endIsLost
 * </pre>
 *
 * <p>Changes nothing on the disk.
 */
final class DamageScan {
  private final Disk disk;
  private final SalvagedEntries salvaged;
  private final LogFragmentsBuilder log = new LogFragmentsBuilder();
  private final List<String> damages = new ArrayList<>();
  private LogState state = LogState.BLANK;
  private int chain;

  /** A segment's header is lost, and with it the checksum that its first record continues. */
  private boolean chainIsLost;

  private long nextRecord = 1;
  private boolean closed;

  /** Something is lost after the last record that was read. */
  private boolean recordsLost;

  /** Acknowledged data is lost, and no intact header after it repeats the hard state. */
  private boolean endIsLost;

  DamageScan(Disk disk) {
    this.disk = disk;
    this.salvaged = new SalvagedEntries(disk);
  }

  /** Reads the intact parts of the log in those segments, which are in ascending order. */
  LogFragments scan(List<Long> numbers) {
    long first = numbers.isEmpty() ? 1 : numbers.get(0);
    long last = numbers.isEmpty() ? 1 : numbers.getLast();
    // Found first, because a full heap has no room for two segments.
    long lastEntered = lastEntered(numbers);
    for (long number = first; number <= last; number++) {
      SegmentImage segment =
          numbers.contains(number) ? SegmentImage.readLeniently(disk, number) : null;
      if (segment == null) {
        lose(Segments.name(number) + ": the segment cannot be read");
        endIsLost = true;
        closed = false;
      } else {
        read(segment, number == first, number < lastEntered);
      }
    }
    if (closed) {
      lose(Segments.name(last + 1) + ": the segment is missing, but the WAL continues in it");
      endIsLost = true;
    }
    return log.fragments(state, endIsLost, salvaged);
  }

  /** Describes the damage, a line for each place. */
  List<String> damages() {
    return damages;
  }

  /** The last segment that the log has entered, or 0. */
  private long lastEntered(List<Long> numbers) {
    for (int i = numbers.size() - 1; i >= 0; i--) {
      SegmentImage segment = SegmentImage.readLeniently(disk, numbers.get(i));
      if (segment != null && segment.wasEntered()) {
        return numbers.get(i);
      }
    }
    return 0;
  }

  private void read(SegmentImage segment, boolean first, boolean entersLater) {
    if (segment.isIncomplete()) {
      damages.add(segment.file() + ": some pages cannot be read");
    }
    SegmentHeader header = segment.header();
    boolean own = header != null && header.number() == segment.number();
    if (header != null && own) {
      enter(segment, header, first);
    } else if (first || segment.wasEntered() || entersLater) {
      lose(segment.file() + " at offset 0: invalid segment header");
      // The hard state in this header is lost too, unless a later record is intact.
      endIsLost |= first;
      chainIsLost = true;
      closed = false;
    }
    int end = follow(segment, entersLater);
    if (!closed && segment.mayHideForcedDataAfter(end)) {
      lose(segment.file() + " from offset " + end + ": invalid or unreadable records");
      endIsLost = true;
    }
  }

  private void enter(SegmentImage segment, SegmentHeader header, boolean first) {
    if (first) {
      log.resetTo(header.state().last());
    } else if (header.chain() != chain || header.firstRecord() != nextRecord) {
      lose(segment.file() + " at offset 0: the preceding records are missing");
    }
    afterLoss();
    log.segmentBeginsAfter(header.state().last());
    state = header.state();
    chain = header.checksum();
    chainIsLost = false;
    nextRecord = header.firstRecord();
    closed = false;
  }

  /** Reads every intact record, up to the end of the acknowledged data; returns that offset. */
  private int follow(SegmentImage segment, boolean entersLater) {
    int offset = Layout.SECTOR;
    while (!closed) {
      RecordHeader record = nextIntact(segment, offset);
      boolean chains =
          record != null
              && record.number() == nextRecord
              && (record.chain() == chain || chainIsLost);
      boolean forced = entersLater || segment.proofOfForceAfter(offset) >= 0;
      if (record == null || !(chains || forced)) {
        return offset;
      }
      if (!chains) {
        String extent = ": invalid records up to offset " + record.offset();
        lose(segment.file() + " at offset " + offset + extent);
      }
      if (!take(segment, record, entersLater)) {
        // A torn record proves that the records before it were forced, and nothing else is left of
        // them.
        endIsLost |= !chains;
        return offset;
      }
      offset = record.end();
    }
    return offset;
  }

  private @Nullable RecordHeader nextIntact(SegmentImage segment, int offset) {
    for (int at = offset; at < segment.sizeBytes(); at += Layout.SECTOR) {
      RecordHeader record = segment.recordAt(at);
      if (record != null && record.number() >= nextRecord && segment.holds(record)) {
        return record;
      }
    }
    return null;
  }

  /**
   * Takes a record. Returns false at a torn record, which was never acknowledged and ends the log.
   */
  private boolean take(SegmentImage segment, RecordHeader record, boolean entersLater) {
    List<LogEntry> entries = new ArrayList<>();
    boolean whole = readEntries(segment, record, entries);
    if (!whole && !entersLater && segment.proofOfForceAfter(record.offset()) < 0) {
      return segment.mayHideForcedDataAfter(record.offset())
          && takeDamaged(segment, record, entries);
    }
    return whole ? takeWhole(record, entries) : takeDamaged(segment, record, entries);
  }

  private boolean takeWhole(RecordHeader record, List<LogEntry> entries) {
    change(record);
    entries.forEach(log::append);
    accept(record);
    return true;
  }

  private boolean takeDamaged(SegmentImage segment, RecordHeader record, List<LogEntry> entries) {
    damages.add(
        segment.file()
            + " at offset "
            + record.offset()
            + (": " + (record.payload().entries() - entries.size()) + " corrupt entries")
            + (" in the batch that ends at " + record.state().last()));
    change(record);
    entries.forEach(log::appendUncertain);
    accept(record);
    return true;
  }

  private void change(RecordHeader record) {
    afterLoss();
    if (record.change().kind() == LogChange.Kind.RESET) {
      log.resetTo(record.change().position());
    } else if (record.change().kind() == LogChange.Kind.CUT) {
      log.cutAt(record.change().position().index());
    }
  }

  private void accept(RecordHeader record) {
    log.endsAt(record.state().last());
    state = record.state();
    chain = record.checksum();
    chainIsLost = false;
    nextRecord = record.number() + 1;
    closed = record.kind() == RecordKind.CLOSE;
  }

  /**
   * Adds the batch's intact entries; returns whether all of them are there and were written for
   * this batch.
   */
  private boolean readEntries(SegmentImage segment, RecordHeader record, List<LogEntry> entries) {
    Bytes rest = Bytes.wrap(segment.payload(record));
    CRC32C headers = new CRC32C();
    boolean whole = true;
    while (rest.length() >= EntryCodec.HEADER_BYTES) {
      int length = EntryCodec.lengthOfFirst(rest);
      if (length < 0) {
        break;
      }
      headers.update(rest.array(), rest.offset(), EntryCodec.HEADER_BYTES);
      try {
        LogEntry entry = EntryCodec.decode(Bytes.wrap(rest.array(), rest.offset(), length));
        entries.add(entry);
        salvaged.found(
            entry, segment.number(), record.offset() + RecordHeader.SIZE_BYTES + rest.offset());
      } catch (MalformedEntry malformed) {
        whole = false;
      }
      rest = rest.from(length);
    }
    return whole
        && rest.length() == 0
        && entries.size() == record.payload().entries()
        && (entries.isEmpty() || (int) headers.getValue() == record.payload().checksum());
  }

  private void lose(String damage) {
    damages.add(damage);
    recordsLost = true;
  }

  /** Called when an intact record follows lost ones. */
  private void afterLoss() {
    if (recordsLost) {
      log.recordsAreLost();
      recordsLost = false;
    }
    endIsLost = false;
  }
}
