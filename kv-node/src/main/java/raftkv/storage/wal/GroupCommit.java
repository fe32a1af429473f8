package raftkv.storage.wal;

import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.ports.LogStore;
import raftkv.raft.LogEntry;
import raftkv.raft.SnapshotMeta;
import raftkv.raft.Write;

/**
 * Turns queued writes into batches. All queued writes become one batch, with one write and one
 * force for all. A write that truncates or resets the log begins a new batch; one that does not fit
 * into a batch or segment is split. Owned by the disk worker.
 */
final class GroupCommit {
  private final WalConfig config;
  private final SegmentWriter writer;
  private final WriteQueue queue;
  private final LogStore.Listener listener;

  /** Writes that were taken from the queue and are not completely in a group yet. */
  private final ArrayDeque<Write> writes = new ArrayDeque<>();

  /** The number of entries of the first write that are in earlier batches. */
  private int entriesDone;

  /** Writes that are completely in the current group; durable when it is forced. */
  private final ArrayDeque<Write> inGroup = new ArrayDeque<>();

  GroupCommit(
      WalConfig config, SegmentWriter writer, WriteQueue queue, LogStore.Listener listener) {
    this.config = config;
    this.writer = writer;
    this.queue = queue;
    this.listener = listener;
  }

  /** Takes all queued writes. */
  void takeQueued() {
    queue.moveTo(writes);
  }

  boolean isEmpty() {
    return writes.isEmpty();
  }

  /**
   * The index up to which no waiting write truncates the log. The log must not begin after a
   * truncation, unless a reset follows.
   */
  long unchangedThrough() {
    long index = Long.MAX_VALUE;
    Write begun = entriesDone > 0 ? writes.peekFirst() : null;
    for (Write write : writes) {
      if (write.reset() != null) {
        index = Long.MAX_VALUE;
      } else if (write.cutAt() > 0 && !write.equals(begun)) {
        index = Math.min(index, write.cutAt() - 1);
      }
    }
    return index;
  }

  /**
   * Whether the next write, or the rest of it, fits into the current segment, at least its first
   * entry.
   */
  boolean fits() {
    return writer.fits(nextEntry(writes.getFirst()));
  }

  /**
   * Writes and forces one group, and reports the durable writes. If the writer stalls, the caller
   * that continues it must call {@link #report}.
   */
  void commitGroup() {
    do {
      fillBatch();
    } while (!writes.isEmpty() && writer.groupBytes() < config.batchSizeBytes() && fits());
    writer.flush();
    report();
  }

  /** Reports the writes of the last group, which is forced. */
  void report() {
    long ticket = -1;
    while (!inGroup.isEmpty()) {
      Write durable = inGroup.removeFirst();
      queue.forced(durable);
      ticket = durable.ticket();
    }
    if (ticket >= 0) {
      listener.persisted(ticket);
    }
  }

  private void fillBatch() {
    Write write = writes.getFirst();
    writer.beginBatch(entriesDone == 0 ? change(write) : LogChange.NONE);
    boolean whole = addEntries(write);
    while (whole && joins(writes.peekFirst())) {
      write = writes.getFirst();
      whole = addEntries(write);
    }
    writer.endBatch(write.hardState(), write.commitIndex());
  }

  /** Adds the entries that fit; returns whether the write is completely in the group. */
  private boolean addEntries(Write write) {
    List<LogEntry> entries = write.entries();
    while (entriesDone < entries.size() && writer.takes(entries.get(entriesDone))) {
      writer.add(entries.get(entriesDone));
      entriesDone++;
    }
    boolean whole = entriesDone == entries.size();
    if (whole) {
      inGroup.add(writes.removeFirst());
      entriesDone = 0;
    }
    return whole;
  }

  private boolean joins(@Nullable Write write) {
    if (write == null || !change(write).isNone()) {
      return false;
    }
    LogEntry first = nextEntry(write);
    return first == null || writer.takes(first);
  }

  private @Nullable LogEntry nextEntry(Write write) {
    List<LogEntry> entries = write.entries();
    return entriesDone < entries.size() ? entries.get(entriesDone) : null;
  }

  private static LogChange change(Write write) {
    SnapshotMeta reset = write.reset();
    if (reset != null) {
      return LogChange.resetTo(reset.lastIncluded());
    }
    return write.cutAt() > 0 ? LogChange.cutAt(write.cutAt()) : LogChange.NONE;
  }
}
