package raftkv.state.sessions;

import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.state.model.ItemHash;
import raftkv.state.store.HashSum;

/**
 * A Bloom filter of the client ids of evicted sessions (ADR 133). It may contain an id that was
 * never added, but never lacks one that was.
 *
 * <p>All bits of an id are in one page. A page exists once it has a bit, and never changes: adding
 * an id replaces it. So a {@link #copy} shares the pages, and any thread may read it while the loop
 * adds to the original.
 *
 * <p>The constants and the choice of bits are part of the format
 * (docs/internals/storage-format.md).
 */
public final class EvictedIds {
  public static final int PAGES = 4_096;
  public static final int PAGE_BYTES = 256;

  /** Gives the fewest false hits at about 400,000 ids, where they near one in 10,000. */
  private static final int BITS_PER_ID = 12;

  private static final long TABLE_HEAP_BYTES = PAGES * 4L;

  /** With the header of its array. That is also more than its item in a snapshot takes. */
  private static final long PAGE_HEAP_BYTES = PAGE_BYTES + 16L;

  /** The most that {@link #heapBytes} can become. */
  public static final long MAX_HEAP_BYTES = TABLE_HEAP_BYTES + PAGES * PAGE_HEAP_BYTES;

  private final byte[] @Nullable [] pages;
  private int pageCount;

  /** Creates an empty filter. */
  public EvictedIds() {
    this(new byte[PAGES][], 0);
  }

  private EvictedIds(byte[] @Nullable [] pages, int pageCount) {
    this.pages = pages;
    this.pageCount = pageCount;
  }

  boolean mayContain(Bytes clientId) {
    ItemHash source = sourceOfBits(clientId);
    byte[] page = pages[pageOf(source)];
    if (page == null) {
      return false;
    }
    for (int i = 0; i < BITS_PER_ID; i++) {
      int bit = nextBit(source, i);
      if ((page[bit / Byte.SIZE] & maskOf(bit)) == 0) {
        return false;
      }
    }
    return true;
  }

  /** Adds an id, and updates the state hash. */
  void add(Bytes clientId, HashSum sum) {
    ItemHash source = sourceOfBits(clientId);
    int number = pageOf(source);
    byte[] before = pages[number];
    byte[] after = before == null ? new byte[PAGE_BYTES] : before.clone();
    for (int i = 0; i < BITS_PER_ID; i++) {
      int bit = nextBit(source, i);
      after[bit / Byte.SIZE] |= maskOf(bit);
    }
    if (before != null) {
      sum.subtract(hashOf(number, before));
    }
    sum.add(hashOf(number, after));
    setPage(number, after);
  }

  private static ItemHash sourceOfBits(Bytes clientId) {
    return new ItemHash(ItemHash.FILTER_BITS).bytes(clientId);
  }

  private static int pageOf(ItemHash source) {
    return Math.floorMod(source.high(), PAGES);
  }

  private static int nextBit(ItemHash source, int round) {
    return Math.floorMod(source.number(round).low(), PAGE_BYTES * Byte.SIZE);
  }

  private static byte maskOf(int bit) {
    return (byte) (1 << (bit % Byte.SIZE));
  }

  /** Returns a page, or null if it has no bit. The caller must not change it. */
  public byte @Nullable [] page(int number) {
    return pages[number];
  }

  /** Stores a page, without updating the state hash. The caller must not change it afterwards. */
  public void setPage(int number, byte[] page) {
    pageCount += pages[number] == null ? 1 : 0;
    pages[number] = page;
  }

  /** The number of pages that have a bit. */
  public int pageCount() {
    return pageCount;
  }

  long heapBytes() {
    return TABLE_HEAP_BYTES + pageCount * PAGE_HEAP_BYTES;
  }

  EvictedIds copy() {
    return new EvictedIds(pages.clone(), pageCount);
  }

  /** Computes the filter's part of the state hash. An empty filter has one too. */
  public HashSum hash() {
    HashSum sum = new HashSum();
    sum.add(new ItemHash(ItemHash.FILTER));
    for (int number = 0; number < PAGES; number++) {
      byte[] page = pages[number];
      if (page != null) {
        sum.add(hashOf(number, page));
      }
    }
    return sum;
  }

  private static ItemHash hashOf(int number, byte[] page) {
    return new ItemHash(ItemHash.FILTER_PAGE).number(number).bytes(page);
  }
}
