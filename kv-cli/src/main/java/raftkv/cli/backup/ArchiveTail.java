package raftkv.cli.backup;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.archive.ArchiveWriter;
import raftkv.archive.Block;
import raftkv.archive.Mark;
import raftkv.archive.Segment;

/**
 * The end of an archive's log: what was received, and becomes a segment at most once a second.
 * Marks alone make no file. Of an idle period, the first and the last go into the next segment.
 */
final class ArchiveTail {
  private static final long FLUSH_NANOS = Duration.ofSeconds(1).toNanos();

  /** Bounds the memory while catching up. */
  private static final long FLUSH_BYTES = 8 << 20;

  private final ArchiveWriter writer;
  private final ArchiverClock clock;
  private final List<Block> blocks = new ArrayList<>();
  private long bytes;
  private long flushedNanos;
  private boolean startsLog;
  private Mark received = new Mark(0, "", 0);
  private volatile Mark durable = received;
  private volatile String clusterId = "";
  private ByteString lastEntries = ByteString.EMPTY;
  private long startIndex;
  private boolean skipsAhead;

  ArchiveTail(ArchiveWriter writer, ArchiverClock clock) {
    this.writer = writer;
    this.clock = clock;
    this.flushedNanos = clock.nanos() - FLUSH_NANOS;
  }

  void belongTo(String id) {
    clusterId = id;
  }

  /** Empty until a file or a member has named the cluster. Can be called from any thread. */
  String clusterId() {
    return clusterId;
  }

  /** Continues the archive's log after its last entries. */
  void continueAfter(Block last) {
    startAt(last.mark());
    startsLog = false;
    lastEntries = last.entries();
  }

  /** Continues at a mark that the archive's log does not reach. What was not flushed is dropped. */
  void startAt(Mark mark) {
    blocks.clear();
    bytes = 0;
    startsLog = true;
    lastEntries = ByteString.EMPTY;
    startIndex = mark.index();
    skipsAhead = false;
    received = mark;
    durable = new Mark(mark.index(), mark.stateHash(), 0);
  }

  /** Has the log continue at the cluster's current index, which the next member will tell. */
  void skipAhead() {
    skipsAhead = true;
  }

  boolean skipsAhead() {
    return skipsAhead;
  }

  /** The index from which this run's log is contiguous. */
  long startIndex() {
    return startIndex;
  }

  /** The last entries, unless there are none since a gap, and the last mark. */
  Block end() {
    return new Block(lastEntries, received);
  }

  Mark received() {
    return received;
  }

  /** The last mark up to which all entries are in files. Can be called from any thread. */
  Mark durable() {
    return durable;
  }

  void add(Block block) {
    if (!block.entries().isEmpty()) {
      lastEntries = block.entries();
    } else if (!block.mark().hasTime() && !received.stateHash().isEmpty()) {
      return;
    }
    int size = blocks.size();
    if (block.entries().isEmpty() && size >= 2 && blocks.get(size - 1).entries().isEmpty()) {
      blocks.remove(size - 1);
    }
    blocks.add(block);
    bytes += block.entries().size();
    received = block.mark();
    if (bytes == 0) {
      durable = received;
    }
  }

  boolean isDue() {
    return bytes >= FLUSH_BYTES || (bytes > 0 && clock.nanos() - flushedNanos >= FLUSH_NANOS);
  }

  /**
   * Writes the entries, or returns null if there are none. After a failure, they stay for another
   * attempt.
   */
  @Nullable Segment flush() throws IOException {
    if (bytes == 0) {
      return null;
    }
    flushedNanos = clock.nanos();
    Segment written = writer.append(clusterId, startsLog, blocks);
    blocks.clear();
    bytes = 0;
    startsLog = false;
    durable = received;
    return written;
  }
}
