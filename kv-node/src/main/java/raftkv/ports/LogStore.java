package raftkv.ports;

import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.Shortage;
import raftkv.errors.StorageFailure;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.LogSpan;
import raftkv.raft.Write;

/**
 * The node's durable log: hard state and entries in one stream. The implementation opens and
 * recovers it, which gives a {@code DurableState}.
 */
public interface LogStore extends AutoCloseable {
  /** The encoded size from which {@link #locate} finds an entry. */
  int LOCATED_BYTES = 512;

  /**
   * Queues a write. {@link Listener#persisted} is called when this write and all before it are
   * durable. Called on the loop; does not block.
   */
  void append(Write write);

  /**
   * Allows the store to delete the log up to this index, which a durable snapshot covers. The store
   * decides what it deletes and when, but only after the writes that are queued already. After a
   * restart the log begins at or before the index after this one. Called on the loop; does not
   * block.
   */
  void compact(long throughIndex);

  /**
   * Returns {@code segment << 32 | offset} of an entry's encoded form, or -1 unless the entry is
   * durable in the present log and has at least {@link #LOCATED_BYTES}. The location is known by
   * the time the write is reported as persisted. Called on the loop; does not block.
   */
  long locate(LogPosition position);

  /**
   * Reads and verifies about {@code maxBytes} from the start of a durable span. Called on the loop;
   * does not block.
   *
   * @param done called once, on any thread
   */
  void load(LogSpan span, int maxBytes, Consumer<Loaded> done);

  /** As {@link #load}, past the page cache, so that damage on the device is found. */
  default void loadDirect(LogSpan span, int maxBytes, Consumer<Loaded> done) {
    load(span, maxBytes, done);
  }

  /**
   * Returns the lowest index such that the entries after it, up to {@code throughIndex}, take less
   * than {@code entryBytes}. May be off by part of a segment. Called on the loop.
   */
  long indexBefore(long throughIndex, long entryBytes);

  /** The log's files; may be slightly out of date. Called on the loop. */
  LogFiles files();

  /**
   * The size of the writes that are queued or under way and not yet durable. Called on the loop.
   */
  long unwrittenBytes();

  /**
   * The capacity that is left after all unwritten bytes and {@code moreBytes} more. Checked before
   * a write is proposed, because after that it cannot be refused any more. Called on the loop.
   */
  LogCapacity room(long moreBytes);

  /**
   * The shortage that keeps the log from writing or from preparing a segment, or null. Called on
   * the loop.
   */
  @Nullable Shortage shortage();

  /**
   * Writes and forces the end marker, closes the files, then releases the directory's lock. Blocks.
   * Called once, after the last append.
   */
  @Override
  void close();

  /**
   * The result of {@link #load}.
   *
   * @param entries a prefix of the span; empty after a failure, or if the span has left the log
   * @param failure has {@link ExitCode#DAMAGED} if the first entry is lost; any other may be
   *     transient
   */
  record Loaded(List<LogEntry> entries, @Nullable StorageFailure failure) {}

  /** Receives completions, on the store's thread. */
  interface Listener {
    /** The write with this ticket and all before it are durable. */
    void persisted(long ticket);

    /** A write or force failed, and the node must end (safety rule 6.10). Called at most once. */
    void failed(StorageFailure failure);
  }
}
