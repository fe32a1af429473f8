package raftkv.admin.etcd;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import raftkv.raft.Check;

/**
 * Writes a bbolt database, in the format that {@link BoltFile} describes. Each tree is built from
 * the bottom up, so only one unfinished page per level is in memory.
 *
 * <p>The file has no freelist. bbolt then takes every page that no tree reaches as free, and there
 * are none.
 */
final class BoltWriter {
  private static final int PAGE_BYTES = 4_096;

  /** Leaves of a single page would stay half empty with values of 2 to 4 KiB. */
  private static final int LEAF_BYTES = 8 * PAGE_BYTES;

  /** With revisions as keys, a branch fits into one page. */
  private static final int BRANCH_CHILDREN = 120;

  /** bbolt panics when it deletes a key below a branch that has fewer. */
  private static final int MIN_BRANCH_CHILDREN = 2;

  private static final int BUCKET_FLAG = 1;
  private static final int META = 4;
  private static final int PIECE_BYTES = 256 << 10;

  private final FileChannel file;
  private final LongConsumer progress;
  private final TreeMap<String, Long> roots = new TreeMap<>();
  private long nextPage = BoltFile.FIRST_DATA_PAGE;

  /** The value ends with a gap, and {@code onPlaced} is told the gap's offset in the file. */
  @SuppressWarnings("ArrayRecordComponent") // Never compared.
  private record Element(byte[] key, byte[] value, int gapBytes, LongConsumer onPlaced) {
    int sizeBytes() {
      return BoltFile.ELEMENT_BYTES + key.length + value.length + gapBytes;
    }
  }

  @SuppressWarnings("ArrayRecordComponent") // Never compared.
  private record Child(byte[] firstKey, long page) {}

  /** Writes to an empty file, and tells {@code progress} how many bytes it has processed. */
  BoltWriter(FileChannel file, LongConsumer progress) {
    this.file = file;
    this.progress = progress;
  }

  /** Begins a bucket, which becomes part of the database with {@link Bucket#finish}. */
  Bucket bucket(String name) {
    return new Bucket(name);
  }

  /** The tree of one bucket. */
  final class Bucket {
    private final String name;
    private final List<Element> leaf = new ArrayList<>();

    /** The pages that have no parent yet, by their height. */
    private final List<List<Child>> levels = new ArrayList<>();

    private int leafBytes = BoltFile.HEADER_BYTES;
    private byte[] lastKey = {};

    private Bucket(String name) {
      this.name = name;
    }

    /** Keys must ascend bytewise. */
    void put(byte[] key, byte[] value) throws IOException {
      put(key, value, 0, offset -> {});
    }

    /** Puts a value whose last {@code gapBytes} the caller supplies later, with {@link #fill}. */
    void put(byte[] key, byte[] value, int gapBytes, LongConsumer onPlaced) throws IOException {
      Check.that(Arrays.compareUnsigned(key, lastKey) > 0, "the keys of a bucket ascend");
      lastKey = key;
      Element element = new Element(key, value, gapBytes, onPlaced);
      if (!leaf.isEmpty() && leafBytes + element.sizeBytes() > LEAF_BYTES) {
        finishLeaf();
      }
      leaf.add(element);
      leafBytes += element.sizeBytes();
    }

    void finish() throws IOException {
      finishLeaf();
      int height = 0;
      while (height < levels.size() - 1 || levels.get(height).size() > 1) {
        finishBranch(height, levels.get(height).size());
        height++;
      }
      roots.put(name, levels.get(height).get(0).page);
    }

    private void finishLeaf() throws IOException {
      add(0, new Child(leaf.isEmpty() ? lastKey : leaf.get(0).key, writeLeaf(leaf, 0)));
      leaf.clear();
      leafBytes = BoltFile.HEADER_BYTES;
    }

    private void add(int height, Child child) throws IOException {
      if (height == levels.size()) {
        levels.add(new ArrayList<>());
      }
      levels.get(height).add(child);
      // Enough children stay behind for the last branch of this height.
      if (levels.get(height).size() == BRANCH_CHILDREN + MIN_BRANCH_CHILDREN) {
        finishBranch(height, BRANCH_CHILDREN);
      }
    }

    private void finishBranch(int height, int count) throws IOException {
      List<Child> children = levels.get(height).subList(0, count);
      Child branch = new Child(children.get(0).firstKey, writeBranch(children));
      children.clear();
      add(height + 1, branch);
    }
  }

  private long writeLeaf(List<Element> elements, int flags) throws IOException {
    int bytes = elements.stream().mapToInt(Element::sizeBytes).sum();
    ByteBuffer page = page(nextPage, BoltFile.LEAF, elements.size(), bytes);
    int data = BoltFile.HEADER_BYTES + elements.size() * BoltFile.ELEMENT_BYTES;
    for (Element each : elements) {
      int offset = data - page.position();
      page.putInt(flags).putInt(offset);
      page.putInt(each.key.length).putInt(each.value.length + each.gapBytes);
      page.put(data, each.key).put(data + each.key.length, each.value);
      data += each.key.length + each.value.length;
      each.onPlaced.accept(nextPage * PAGE_BYTES + data);
      data += each.gapBytes;
    }
    return append(page);
  }

  private long writeBranch(List<Child> children) throws IOException {
    Check.that(children.size() >= MIN_BRANCH_CHILDREN, "a branch has several children");
    int elementBytes = children.size() * BoltFile.ELEMENT_BYTES;
    int keyBytes = children.stream().mapToInt(child -> child.firstKey.length).sum();
    ByteBuffer page = page(nextPage, BoltFile.BRANCH, children.size(), elementBytes + keyBytes);
    int data = BoltFile.HEADER_BYTES + elementBytes;
    for (Child child : children) {
      int offset = data - page.position();
      page.putInt(offset).putInt(child.firstKey.length).putLong(child.page);
      page.put(data, child.firstKey);
      data += child.firstKey.length;
    }
    return append(page);
  }

  /** Returns a page with its overflow pages, positioned after the header. */
  private static ByteBuffer page(long id, int kind, int count, int contentBytes) {
    int overflow = (BoltFile.HEADER_BYTES + contentBytes - 1) / PAGE_BYTES;
    return littleEndian((1 + overflow) * PAGE_BYTES)
        .putLong(id)
        .putShort((short) kind)
        .putShort((short) count)
        .putInt(overflow);
  }

  private long append(ByteBuffer page) throws IOException {
    long id = nextPage;
    write(id * PAGE_BYTES, page.clear());
    nextPage += page.capacity() / PAGE_BYTES;
    progress.accept(page.capacity());
    return id;
  }

  /** Writes bytes at an offset of the file. */
  void fill(long offset, byte[] bytes) throws IOException {
    write(offset, ByteBuffer.wrap(bytes));
  }

  private void write(long offset, ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      file.write(bytes, offset + bytes.position());
    }
  }

  /** Writes the list of buckets and both meta pages, and returns the size of the database. */
  long finish() throws IOException {
    List<Element> buckets = new ArrayList<>();
    for (Map.Entry<String, Long> root : roots.entrySet()) {
      byte[] name = root.getKey().getBytes(StandardCharsets.US_ASCII);
      byte[] header = littleEndian(BoltFile.BUCKET_BYTES).putLong(root.getValue()).array();
      buckets.add(new Element(name, header, 0, offset -> {}));
    }
    long root = writeLeaf(buckets, BUCKET_FLAG);
    for (long id = 0; id < BoltFile.FIRST_DATA_PAGE; id++) {
      ByteBuffer page = page(id, META, 0, 0);
      new BoltMeta(PAGE_BYTES, root, Math.toIntExact(nextPage), id).encode(page);
      write(id * PAGE_BYTES, page.clear());
    }
    return nextPage * PAGE_BYTES;
  }

  /** Makes a snapshot of the finished database, by appending its SHA-256. */
  void appendChecksum() throws IOException {
    MessageDigest digest = SnapshotBytes.sha256();
    ByteBuffer piece = ByteBuffer.allocate(PIECE_BYTES);
    long offset = 0;
    while (file.read(piece.clear(), offset) >= 0) {
      offset += piece.position();
      progress.accept(piece.position());
      digest.update(piece.flip());
    }
    fill(offset, digest.digest());
  }

  private static ByteBuffer littleEndian(int bytes) {
    return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }
}
