package raftkv.archive;

import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A file with consecutive log entries, at least one, and their marks.
 *
 * <pre>
 *   header  4 "RKVA"  2 format  2 flags  16 cluster id  8 first index  8 last index
 *           8 size of the file  4 checksum
 *   blocks  4 length n  4 its complement  n entries  8 last index  16 state hash  8 time
 *           4 checksum of the block after the complement
 * </pre>
 *
 * @param startsLog whether the entries before this file were never archived
 * @param merged whether it replaces several smaller files
 */
public record Segment(
    Path path,
    String clusterId,
    long firstIndex,
    long lastIndex,
    long sizeBytes,
    boolean startsLog,
    boolean merged) {
  static final int HEADER_BYTES = 52;

  /** Far above the largest entry. It bounds what a reader allocates. */
  private static final int MAX_BLOCK_BYTES = 128 << 20;

  private static final int MAGIC = 0x524b5641;
  private static final int FORMAT = 1;
  private static final int STARTS_LOG = 1;
  private static final int MERGED = 2;
  private static final int LENGTH_BYTES = 8;
  private static final int TRAILER_BYTES = 36;
  private static final String NO_HASH = "0".repeat(2 * FileBytes.ID_BYTES);

  /** Receives blocks whose checksums were correct. */
  interface BlockConsumer {
    void accept(Block block) throws IOException;
  }

  /** Reads the header, and checks the size of the file. */
  static Segment open(Path path) throws IOException {
    try (FileBytes file = FileBytes.open(path)) {
      ByteBuffer in = file.readChecked(0, HEADER_BYTES);
      if (in.getInt() != MAGIC) {
        throw ArchiveException.damaged(path, "it is not a log segment");
      }
      int format = Short.toUnsignedInt(in.getShort());
      if (format > FORMAT) {
        throw ArchiveException.newer(path, format);
      }
      int flags = in.getShort();
      String cluster = FileBytes.idAt(in, in.position()).intern();
      in.position(in.position() + FileBytes.ID_BYTES);
      long first = in.getLong();
      long last = in.getLong();
      long size = in.getLong();
      if (file.channel().size() < size) {
        throw ArchiveException.truncated(path, file.channel().size());
      }
      if (format < 1 || first < 1 || last < first || file.channel().size() > size) {
        throw ArchiveException.damaged(path, "its header does not match its contents");
      }
      return new Segment(
          path, cluster, first, last, size, (flags & STARTS_LOG) != 0, (flags & MERGED) != 0);
    }
  }

  /** Reads and checks the blocks, one at a time, and returns the last mark. */
  Mark read(BlockConsumer blocks) throws IOException {
    Mark last = new Mark(firstIndex - 1, "", 0);
    try (FileBytes file = FileBytes.open(path)) {
      for (long at = HEADER_BYTES; at < sizeBytes; ) {
        Block block = blockAt(file, at);
        if (!block.follows(last.index()) || block.mark().index() > lastIndex) {
          throw ArchiveException.damaged(path, "entries are out of order at offset " + at);
        }
        blocks.accept(block);
        last = block.mark();
        at += sizeOf(block);
      }
    }
    if (last.index() != lastIndex) {
      throw ArchiveException.damaged(path, "its entries end at index " + last.index());
    }
    return last;
  }

  /** Checks the whole file, and returns the mark at its end. */
  public Mark lastMark() throws IOException {
    return read(block -> {});
  }

  /** Checks the whole file, and returns its last mark that has a time, and a lower index. */
  public @Nullable Mark lastTimeMarkBefore(long index) throws IOException {
    @Nullable Mark[] last = {null};
    read(block -> {
      if (block.mark().hasTime() && block.mark().index() < index) {
        last[0] = block.mark();
      }
    });
    return last[0];
  }

  /** Reads only as far as the first mark that has a time, and at least this index. */
  @Nullable Mark firstTimeMark(long fromIndex) throws IOException {
    try (FileBytes file = FileBytes.open(path)) {
      for (long at = HEADER_BYTES; at < sizeBytes; ) {
        Block block = blockAt(file, at);
        if (block.mark().hasTime() && block.mark().index() >= fromIndex) {
          return block.mark();
        }
        at += sizeOf(block);
      }
    }
    return null;
  }

  private Block blockAt(FileBytes file, long at) throws IOException {
    ByteBuffer lengths = file.read(at, LENGTH_BYTES);
    int length = lengths.getInt();
    long available = sizeBytes - at - LENGTH_BYTES - TRAILER_BYTES;
    if (lengths.getInt() != ~length
        || length < 0
        || length > Math.min(available, MAX_BLOCK_BYTES)) {
      throw ArchiveException.damaged(path, "invalid block length at offset " + at);
    }
    ByteBuffer in = file.readChecked(at + LENGTH_BYTES, length + TRAILER_BYTES);
    String hash = FileBytes.idAt(in, length + Long.BYTES);
    long time = in.getLong(length + Long.BYTES + FileBytes.ID_BYTES);
    return new Block(
        UnsafeByteOperations.unsafeWrap(in.slice(0, length)),
        new Mark(in.getLong(length), hash.equals(NO_HASH) ? "" : hash, time));
  }

  static int sizeOf(Block block) {
    return LENGTH_BYTES + block.entries().size() + TRAILER_BYTES;
  }

  ByteBuffer encodeHeader() {
    ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES).putInt(MAGIC).putShort((short) FORMAT);
    out.putShort((short) ((startsLog ? STARTS_LOG : 0) | (merged ? MERGED : 0)));
    out.put(HexFormat.of().parseHex(clusterId));
    out.putLong(firstIndex).putLong(lastIndex).putLong(sizeBytes);
    return out.putInt(FileBytes.checksum(out, 0, out.position())).flip();
  }

  static ByteBuffer encode(Block block) {
    Mark mark = block.mark();
    int length = block.entries().size();
    ByteBuffer out = ByteBuffer.allocate(sizeOf(block)).putInt(length).putInt(~length);
    block.entries().copyTo(out);
    out.putLong(mark.index());
    out.put(HexFormat.of().parseHex(mark.stateHash().isEmpty() ? NO_HASH : mark.stateHash()));
    out.putLong(mark.timeMillis());
    return out.putInt(FileBytes.checksum(out, LENGTH_BYTES, out.position())).flip();
  }

  /**
   * Checks consecutive segments, and returns the bytes of one file with all their blocks.
   *
   * @throws ArchiveException if one of them is damaged
   */
  public static byte[] join(List<Segment> run) throws IOException {
    Segment joined = spanning(run, false);
    ByteBuffer out = ByteBuffer.allocate(Math.toIntExact(joined.sizeBytes));
    out.put(joined.encodeHeader());
    for (Segment segment : run) {
      segment.read(block -> out.put(encode(block)));
    }
    return out.array();
  }

  /** Describes a file with the blocks of consecutive segments. */
  static Segment spanning(List<Segment> run, boolean merged) {
    Segment head = run.get(0);
    long last = run.getLast().lastIndex;
    long size = HEADER_BYTES + run.stream().mapToLong(each -> each.sizeBytes - HEADER_BYTES).sum();
    Path path = head.path.resolveSibling(FileName.ofSegment(head.firstIndex, last).toString());
    return new Segment(path, head.clusterId, head.firstIndex, last, size, head.startsLog, merged);
  }

  public FileName name() {
    return FileName.ofSegment(firstIndex, lastIndex);
  }
}
