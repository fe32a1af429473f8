package raftkv.admin.etcd;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads a bbolt database: named buckets, each a B+tree of pages. A scan holds one page per level of
 * the tree and reads no page twice, whatever the file contains.
 *
 * <pre>
 *   page:            8 id   2 kind   2 number of elements   4 overflow pages   the elements
 *   branch element:  4 offset of the key   4 key length   8 child page
 *   leaf element:    4 flags   4 offset of the key   4 key length   4 value length
 *   bucket:          8 root page   8 sequence   a leaf page, if the root page is 0
 * </pre>
 *
 * <p>Numbers are little-endian. Offsets are relative to their element, and a value follows its key.
 */
final class BoltFile {
  /** A branch has at least two children, and a file fewer than 2^31 pages. */
  static final int MAX_DEPTH = 32;

  static final int BRANCH = 1;
  static final int LEAF = 2;
  static final int HEADER_BYTES = 16;
  static final int ELEMENT_BYTES = 16;
  static final int BUCKET_BYTES = 16;
  static final int FIRST_DATA_PAGE = 2;

  private final SnapshotBytes file;
  private final BoltMeta meta;

  BoltFile(SnapshotBytes file) {
    this.file = file;
    this.meta = BoltMeta.current(file);
  }

  boolean hasBucket(String name) {
    return bucket(name) != null;
  }

  /** Visits the keys and values of a bucket in key order. A missing bucket counts as empty. */
  void scan(String name, BiConsumer<byte[], Extent> visitor) {
    Extent bucket = bucket(name);
    if (bucket == null) {
      return;
    }
    long root = bucket.part(0, BUCKET_BYTES).read().getLong();
    Scan scan = new Scan(visitor);
    scan.visit(root == 0 ? bucket.from(BUCKET_BYTES) : scan.page(root, bucket.offset()), 1);
  }

  /** Whether a transaction has been committed since the file was opened. */
  boolean hasChanged() {
    return !BoltMeta.current(file).equals(meta);
  }

  private @Nullable Extent bucket(String name) {
    byte[] wanted = name.getBytes(StandardCharsets.US_ASCII);
    List<Extent> found = new ArrayList<>();
    Scan scan =
        new Scan((key, value) -> {
          if (Arrays.equals(key, wanted)) {
            found.add(value);
          }
        });
    scan.visit(scan.page(meta.rootPage(), 0), 1);
    return found.isEmpty() ? null : found.get(0);
  }

  /** One traversal of a tree. */
  private final class Scan {
    private final BiConsumer<byte[], Extent> visitor;
    private final BitSet visited = new BitSet();
    private byte[] lastKey = {};

    Scan(BiConsumer<byte[], Extent> visitor) {
      this.visitor = visitor;
    }

    /** Returns a page with its overflow pages, which are read only on demand. */
    Extent page(long id, long referrer) {
      boolean exists = id >= FIRST_DATA_PAGE && id < meta.pages();
      Damage.unless(exists, referrer, "a page number is out of range");
      long offset = id * meta.pageBytes();
      ByteBuffer first = file.read(offset, meta.pageBytes());
      Damage.unless(first.getLong(0) == id, offset, "the page has the wrong id");
      long end = id + 1 + Integer.toUnsignedLong(first.getInt(12));
      Damage.unless(end <= meta.pages(), offset, "the page extends beyond the database");
      for (int page = (int) id; page < end; page++) {
        Damage.unless(!visited.get(page), offset, "the page is referenced twice");
        visited.set(page);
      }
      return new Extent(file, offset, (end - id) * meta.pageBytes(), first);
    }

    void visit(Extent page, int depth) {
      Damage.unless(depth <= MAX_DEPTH, page.offset(), "the tree is too deep");
      ByteBuffer header = page.part(0, HEADER_BYTES).read();
      int kind = header.getShort(8);
      int count = Short.toUnsignedInt(header.getShort(10));
      ByteBuffer elements = page.part(HEADER_BYTES, (long) count * ELEMENT_BYTES).read();
      if (kind == LEAF) {
        visitLeaf(page, elements);
        return;
      }
      Damage.unless(kind == BRANCH && count > 0, page.offset(), "the page is not part of a tree");
      for (int at = 0; at < elements.limit(); at += ELEMENT_BYTES) {
        visit(page(elements.getLong(at + 8), page.offset()), depth + 1);
      }
    }

    private void visitLeaf(Extent page, ByteBuffer elements) {
      long used = (long) HEADER_BYTES + elements.limit();
      for (int at = 0; at < elements.limit(); at += ELEMENT_BYTES) {
        long start = HEADER_BYTES + at + Integer.toUnsignedLong(elements.getInt(at + 4));
        Damage.unless(start >= used, page.offset(), "elements of the page overlap");
        byte[] key = page.part(start, elements.getInt(at + 8)).toArray();
        Extent value = page.part(start + key.length, elements.getInt(at + 12));
        Damage.unless(
            Arrays.compareUnsigned(key, lastKey) > 0, page.offset(), "keys are out of order");
        used = start + key.length + value.length();
        lastKey = key;
        visitor.accept(key, value);
      }
    }
  }
}
