package raftkv.admin.etcd;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A meta page of a bbolt database. Pages 0 and 1 are written alternately, and the valid one with
 * the higher transaction is current.
 *
 * <pre>
 *   offset  size  field (little-endian), after the page header
 *       16     4  magic
 *       20     4  version, 2
 *       24     4  page size
 *       32     8  root page of the bucket that holds all others
 *       48     8  page of the freelist; -1 if there is none
 *       56     8  number of pages
 *       64     8  transaction
 *       72     8  FNV-1a of offsets 16 to 71
 * </pre>
 */
record BoltMeta(int pageBytes, long rootPage, int pages, long transaction) {
  private static final int MAGIC = 0xED0CDAED;
  private static final int VERSION = 2;
  private static final int MAGIC_OFFSET = 16;
  private static final int VERSION_OFFSET = 20;
  private static final int PAGE_SIZE_OFFSET = 24;
  private static final int ROOT_OFFSET = 32;
  private static final int FREELIST_OFFSET = 48;
  private static final int PAGES_OFFSET = 56;
  private static final int TRANSACTION_OFFSET = 64;
  private static final int CHECKSUM_OFFSET = 72;
  private static final int SIZE_BYTES = 80;
  private static final int MIN_PAGE_BYTES = 512;
  private static final int MAX_PAGE_BYTES = 64 << 10;
  private static final long FNV_BASIS = 0xcbf29ce484222325L;
  private static final long FNV_PRIME = 0x100000001b3L;

  static boolean hasMagic(SnapshotBytes file) {
    return file.databaseBytes() >= MAGIC_OFFSET + Integer.BYTES
        && file.read(MAGIC_OFFSET, Integer.BYTES).getInt() == MAGIC;
  }

  /** Returns the current meta page, all of whose pages are inside the file. */
  static BoltMeta current(SnapshotBytes file) {
    int pageBytes = file.read(PAGE_SIZE_OFFSET, Integer.BYTES).getInt();
    boolean possible = pageBytes >= MIN_PAGE_BYTES && pageBytes <= MAX_PAGE_BYTES;
    Damage.unless(possible, PAGE_SIZE_OFFSET, "the page size is out of range");
    BoltMeta first = decode(file.read(0, SIZE_BYTES), pageBytes);
    BoltMeta second = decode(file.read(pageBytes, SIZE_BYTES), pageBytes);
    BoltMeta meta =
        first == null || (second != null && second.transaction > first.transaction)
            ? second
            : first;
    if (meta == null) {
      throw Damage.at(0, "neither meta page is valid");
    }
    long end = file.databaseBytes();
    Damage.unless((long) meta.pages * pageBytes <= end, end, "the file is truncated");
    return meta;
  }

  private static @Nullable BoltMeta decode(ByteBuffer page, int pageBytes) {
    long pages = page.getLong(PAGES_OFFSET);
    boolean valid =
        page.getInt(MAGIC_OFFSET) == MAGIC
            && page.getInt(VERSION_OFFSET) == VERSION
            && page.getInt(PAGE_SIZE_OFFSET) == pageBytes
            && page.getLong(CHECKSUM_OFFSET) == checksum(page)
            && pages == (int) pages;
    return valid
        ? new BoltMeta(
            pageBytes, page.getLong(ROOT_OFFSET), (int) pages, page.getLong(TRANSACTION_OFFSET))
        : null;
  }

  /** Writes the fields after the header of a little-endian page, without a freelist. */
  void encode(ByteBuffer page) {
    page.putInt(MAGIC_OFFSET, MAGIC)
        .putInt(VERSION_OFFSET, VERSION)
        .putInt(PAGE_SIZE_OFFSET, pageBytes)
        .putLong(ROOT_OFFSET, rootPage)
        .putLong(FREELIST_OFFSET, -1)
        .putLong(PAGES_OFFSET, pages)
        .putLong(TRANSACTION_OFFSET, transaction);
    page.putLong(CHECKSUM_OFFSET, checksum(page));
  }

  static long checksum(ByteBuffer page) {
    long hash = FNV_BASIS;
    for (int i = MAGIC_OFFSET; i < CHECKSUM_OFFSET; i++) {
      hash = (hash ^ Byte.toUnsignedInt(page.get(i))) * FNV_PRIME;
    }
    return hash;
  }
}
