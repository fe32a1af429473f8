package raftkv.state.sessions;

import java.util.BitSet;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.state.model.ItemHash;
import raftkv.state.model.RequestIdentity;
import raftkv.state.store.HashSum;

/**
 * The Bloom filters of the client ids of evicted sessions (ADR 133). A filter may contain an id
 * that was never added, but never lacks one that was. Filter 1, which may be missing, is for ids of
 * 32 hex digits, and filter 0 for all others. Their pages are numbered as one sequence.
 *
 * <p>All bits of an id are in one page. A page exists once it has a bit, and never changes: adding
 * an id replaces it. So a {@link #copy} shares the pages, and any thread may read it while the loop
 * adds to the original.
 *
 * <p>The constants and the choice of bits are part of the format
 * (docs/internals/storage-format.md).
 */
public final class EvictedIds {
  public static final int MAX_FILTERS = 2;
  public static final int PAGE_BYTES = 256;

  /** In each filter. */
  private static final int PAGES = 4_096;

  /** With this many ids in a filter, its false hits near one in 10,000. */
  private static final int CAPACITY = 400_000;

  /** Gives the fewest false hits at that capacity. */
  private static final int BITS_PER_ID = 12;

  private static final long TABLE_HEAP_BYTES = PAGES * 4L;

  /** With the header of its array. That is also more than its item in a snapshot takes. */
  private static final long PAGE_HEAP_BYTES = PAGE_BYTES + 16L;

  /** The most that {@link #heapBytes} can become for each filter. */
  public static final long MAX_HEAP_BYTES = TABLE_HEAP_BYTES + PAGES * PAGE_HEAP_BYTES;

  private final byte[] @Nullable [] pages;

  /** The number of bits that are set, for each filter. */
  private final int[] setBits;

  private int pageCount;

  /** Creates that many empty filters. */
  public EvictedIds(int filters) {
    this(new byte[filters * PAGES][], new int[filters], 0);
  }

  private EvictedIds(byte[] @Nullable [] pages, int[] setBits, int pageCount) {
    this.pages = pages;
    this.setBits = setBits;
    this.pageCount = pageCount;
  }

  static int filterOf(Bytes clientId) {
    return RequestIdentity.hasGeneratedForm(clientId) ? 1 : 0;
  }

  public int filters() {
    return setBits.length;
  }

  boolean hasFilterFor(Bytes clientId) {
    return filterOf(clientId) < filters();
  }

  /** True for every id whose filter is missing. */
  boolean mayContain(Bytes clientId) {
    if (!hasFilterFor(clientId)) {
      return true;
    }
    ItemHash source = sourceOfBits(clientId);
    byte[] page = pages[pageOf(clientId, source)];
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

  /** Adds an id whose filter exists, and updates the state hash. */
  void add(Bytes clientId, HashSum sum) {
    ItemHash source = sourceOfBits(clientId);
    int number = pageOf(clientId, source);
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

  private static int pageOf(Bytes clientId, ItemHash source) {
    return filterOf(clientId) * PAGES + Math.floorMod(source.high(), PAGES);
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
    setBits[number / PAGES] += bitsIn(page) - bitsIn(pages[number]);
    pages[number] = page;
  }

  private static int bitsIn(byte @Nullable [] page) {
    return page == null ? 0 : BitSet.valueOf(page).cardinality();
  }

  /** Estimates the used share of a filter's capacity, up to 1. A missing filter is full. */
  double usedShare(int filter) {
    if (filter >= filters()) {
      return 1;
    }
    double bits = (double) PAGES * PAGE_BYTES * Byte.SIZE;
    double ids = bits / BITS_PER_ID * Math.log(bits / (bits - setBits[filter]));
    return Math.min(1, ids / CAPACITY);
  }

  /** The number after that of the last page. */
  public int endOfPages() {
    return pages.length;
  }

  /** The number of pages that have a bit. */
  public int pageCount() {
    return pageCount;
  }

  long heapBytes() {
    return filters() * TABLE_HEAP_BYTES + pageCount * PAGE_HEAP_BYTES;
  }

  EvictedIds copy() {
    return new EvictedIds(pages.clone(), setBits.clone(), pageCount);
  }

  /** Computes the filters' part of the state hash. An empty filter has one too. */
  public HashSum hash() {
    HashSum sum = new HashSum();
    for (int filter = 0; filter < filters(); filter++) {
      sum.add(new ItemHash(ItemHash.FILTER));
    }
    for (int number = 0; number < pages.length; number++) {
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
