package raftkv.cli.backup;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import raftkv.archive.ArchiveWriter;
import raftkv.archive.Block;
import raftkv.archive.Mark;

/**
 * The end of an archive's log: what was received, and becomes a segment at most once a second.
 * Marks alone make no file. Of an idle period, the first and the last go into the next segment.
 */
final class ArchiveTail {
  private static final long FLUSH_NANOS = Duration.ofSeconds(1).toNanos();

  /** Bounds the memory while catching up. */
  private static final long FLUSH_BYTES = 8 << 20;

  private final ArchiveWriter writer;
  private final List<Block> blocks = new ArrayList<>();
  private long bytes;
  private long flushedNanos = System.nanoTime() - FLUSH_NANOS;
  private boolean startsLog;
  private Mark received = new Mark(0, "", 0);
  private volatile Mark durable = received;

  ArchiveTail(ArchiveWriter writer) {
    this.writer = writer;
  }

  /**
   * Continues after a mark. What was not flushed is dropped.
   *
   * @param afterGap whether the archive's log does not reach the mark
   */
  void continueAt(Mark mark, boolean afterGap) {
    blocks.clear();
    bytes = 0;
    startsLog = afterGap;
    received = mark;
    durable = new Mark(mark.index(), mark.stateHash(), 0);
  }

  Mark received() {
    return received;
  }

  /** The last mark up to which all entries are in files. Can be called from any thread. */
  Mark durable() {
    return durable;
  }

  void add(Block block) {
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
    return bytes >= FLUSH_BYTES || (bytes > 0 && System.nanoTime() - flushedNanos >= FLUSH_NANOS);
  }

  /** Writes the entries, if there are any. After a failure, they stay for another attempt. */
  void flush(String clusterId) throws IOException {
    if (bytes > 0) {
      flushedNanos = System.nanoTime();
      writer.append(clusterId, startsLog, blocks);
      blocks.clear();
      bytes = 0;
      startsLog = false;
      durable = received;
    }
  }
}
