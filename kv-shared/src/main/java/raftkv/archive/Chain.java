package raftkv.archive;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * A base and the log after it, up to the first gap. The log may continue past later bases.
 *
 * @param segments in ascending order; they may overlap each other and the base
 */
public record Chain(Base base, List<Segment> segments) {
  /** Receives the log in order. */
  public interface Visitor {
    /** The next entry, encoded as in the log. The array belongs to the visitor. */
    void entry(long index, byte[] encoded) throws IOException;

    /** A mark of the last entry, or of the base before the first entry. */
    void mark(Mark mark) throws IOException;
  }

  /** The last index that can be restored from this base. */
  public long lastIndex() {
    return segments.isEmpty() ? base.index() : segments.getLast().lastIndex();
  }

  /** The size of the segments. */
  public long logBytes() {
    return segments.stream().mapToLong(Segment::sizeBytes).sum();
  }

  /**
   * Reads the entries after the base, up to an index or the end of the chain.
   *
   * @throws ArchiveException if a file is damaged; the visitor has received only intact entries
   */
  public void replay(long throughIndex, Visitor visitor) throws IOException {
    Cursor cursor = new Cursor(base.index(), Math.min(throughIndex, lastIndex()), visitor);
    for (Segment segment : segments) {
      if (cursor.index < Math.min(cursor.throughIndex, segment.lastIndex())) {
        current(segment).read(cursor);
      }
    }
  }

  /** A running archiver may have merged the segment since the directory was listed. */
  static Segment current(Segment segment) throws IOException {
    if (Files.exists(segment.path())) {
      return segment;
    }
    for (FileName name : FileName.list(segment.path().toAbsolutePath().resolveSibling("."))) {
      if (!name.isBase()
          && name.firstIndex() <= segment.firstIndex()
          && name.lastIndex() >= segment.lastIndex()) {
        Path path = segment.path().resolveSibling(name.toString());
        Segment merged = Segment.open(path);
        if (merged.name().equals(name) && merged.clusterId().equals(segment.clusterId())) {
          return merged;
        }
      }
    }
    throw new ArchiveException(Problem.Kind.MISSING, segment.path(), "was deleted while reading");
  }

  /** Passes each entry on once, although segments overlap. */
  private static final class Cursor implements Segment.BlockConsumer {
    private final long throughIndex;
    private final Visitor visitor;
    private long index;

    Cursor(long index, long throughIndex, Visitor visitor) {
      this.index = index;
      this.throughIndex = throughIndex;
      this.visitor = visitor;
    }

    @Override
    public void accept(Block block) throws IOException {
      ByteBuffer entries = block.entries().asReadOnlyByteBuffer().slice();
      while (entries.hasRemaining() && index < throughIndex) {
        boolean isNext = entries.getLong(entries.position()) == index + 1;
        byte[] encoded = new byte[Block.nextEntryBytes(entries)];
        entries.get(encoded);
        if (isNext) {
          visitor.entry(++index, encoded);
        }
      }
      if (block.mark().index() == index) {
        visitor.mark(block.mark());
      }
    }
  }
}
