package raftkv.state.model;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import raftkv.raft.Bytes;

/**
 * The 128-bit hash of one item of the replicated state: two independent 64-bit passes over the same
 * words (docs/internals/storage-format.md). It detects faults, not attacks. The first word is the
 * domain, and byte strings start with their length. So different items never give the same words.
 */
public final class ItemHash {
  public static final long ENTRY = 1;
  public static final long SESSION = 2;
  public static final long ANSWER = 3;
  static final long SETTINGS = 4;
  public static final long EVICTED_THROUGH = 5;
  public static final long OPERATION = 6;
  public static final long CHANGE = 7;
  public static final long HISTORY = 8;
  public static final long LEASE = 9;
  public static final long LEVEL = 10;
  public static final long LEASE_TICKS = 11;
  public static final long AUTH_SETTINGS = 12;
  public static final long USER = 13;
  public static final long ROLE = 14;
  public static final long FILTER = 15;
  public static final long FILTER_PAGE = 16;
  public static final long FILTER_BITS = 17;

  /** The version of the hash, which SETTINGS contains. */
  static final int VERSION = 1;

  private static final VarHandle WORD =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private long first = 0x243F6A8885A308D3L;
  private long second = 0x13198A2E03707344L;

  public ItemHash(long domain) {
    number(domain);
  }

  /** Adds one word. */
  public ItemHash number(long word) {
    first = firstWith(first, word);
    second = secondWith(second, word);
    return this;
  }

  private static long firstWith(long state, long word) {
    return Long.rotateLeft(state ^ (word * 0x87C37B91114253D5L), 29) * 0x9E3779B97F4A7C15L;
  }

  private static long secondWith(long state, long word) {
    long mixed = (state ^ word) * 0xD6E8FEB86659FD93L;
    return mixed ^ (mixed >>> 32);
  }

  /** Adds the length, then the bytes in little-endian words. The last word is filled with zeros. */
  public ItemHash bytes(byte[] bytes) {
    return bytes(bytes, 0, bytes.length);
  }

  /** Adds the length, then the bytes. */
  public ItemHash bytes(Bytes bytes) {
    return bytes(bytes.array(), bytes.offset(), bytes.length());
  }

  private ItemHash bytes(byte[] array, int offset, int length) {
    number(length);
    int at = offset;
    int end = offset + length;
    // Local variables avoid a store and a load of both fields for each word.
    long one = first;
    long other = second;
    for (; end - at >= Long.BYTES; at += Long.BYTES) {
      long word = (long) WORD.get(array, at);
      one = firstWith(one, word);
      other = secondWith(other, word);
    }
    first = one;
    second = other;
    if (at < end) {
      long last = 0;
      for (int shift = 0; at < end; at++, shift += 8) {
        last |= (array[at] & 0xFFL) << shift;
      }
      number(last);
    }
    return this;
  }

  /** The upper half, from the first pass. */
  public long high() {
    return avalanche(first);
  }

  /** The lower half, from the second pass. */
  public long low() {
    return avalanche(second ^ 0xA4093822299F31D0L);
  }

  /**
   * Makes each bit depend on all others, so that the hashes of similar items do not cancel out in a
   * sum.
   */
  private static long avalanche(long word) {
    long mixed = (word ^ (word >>> 30)) * 0xBF58476D1CE4E5B9L;
    mixed = (mixed ^ (mixed >>> 27)) * 0x94D049BB133111EBL;
    return mixed ^ (mixed >>> 31);
  }
}
