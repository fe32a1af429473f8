package raftkv.storage.io;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Locates a single flipped bit in a block that contains its own CRC32C, for salvage. The checksum
 * covers all other bytes of the block, in order.
 *
 * <p>One flipped bit is always located, and two are never taken for one. Random damage to a block
 * of n bits looks like one flipped bit with a probability of n / 2^32: one in a million for 512
 * bytes, but one in 500 for 1 MiB.
 */
public final class BitFlips {
  /** The block is intact, or no single bit explains its checksum. */
  public static final long NONE = -1;

  /** The polynomial of CRC32C, least significant bit first. */
  private static final int POLYNOMIAL = 0x82F63B78;

  private BitFlips() {}

  /** Returns the position of the flipped bit in the array, counted in bits, or {@link #NONE}. */
  public static long locate(byte[] bytes, int from, int checksumAt, int end) {
    int syndrome = syndrome(bytes, from, checksumAt, end);
    if (Integer.bitCount(syndrome) <= 1) {
      return syndrome == 0 ? NONE : bitOfInt(checksumAt, Integer.numberOfTrailingZeros(syndrome));
    }
    // A CRC is linear: a flip changes it by an amount that depends only on its distance to the end.
    int change = POLYNOMIAL;
    for (long bit = 8L * (end - Integer.BYTES) - 1; bit >= 8L * from; bit--) {
      if (change == syndrome) {
        return bit < 8L * checksumAt ? bit : bit + Integer.SIZE;
      }
      change = (change >>> 1) ^ (-(change & 1) & POLYNOMIAL);
    }
    return NONE;
  }

  /**
   * Like {@link #locate}, for a block whose body follows its checksum. The flipped bit may be in
   * the field that holds the body's length.
   *
   * @param limit the block ends at or before this offset
   */
  public static long locateSized(byte[] bytes, int from, int lengthAt, int checksumAt, int limit) {
    int body = checksumAt + Integer.BYTES;
    for (int i = 0; i < Integer.SIZE; i++) {
      long bit = bitOfInt(lengthAt, i);
      flip(bytes, bit);
      int length = ByteBuffer.wrap(bytes).getInt(lengthAt);
      boolean fits = length >= 0 && length <= limit - body;
      boolean intact = fits && syndrome(bytes, from, checksumAt, body + length) == 0;
      flip(bytes, bit);
      if (intact) {
        return bit;
      }
    }
    int length = ByteBuffer.wrap(bytes).getInt(lengthAt);
    boolean fits = length >= 0 && length <= limit - body;
    long bit = fits ? locate(bytes, from, checksumAt, body + length) : NONE;
    return bit / 8 >= lengthAt && bit / 8 < lengthAt + Integer.BYTES ? NONE : bit;
  }

  public static void flip(byte[] bytes, long bit) {
    bytes[(int) (bit / 8)] ^= (byte) (1 << (bit % 8));
  }

  /** The position of a bit of a big-endian integer. */
  private static long bitOfInt(int offset, int bit) {
    return 8L * (offset + Integer.BYTES - 1 - bit / 8) + bit % 8;
  }

  private static int syndrome(byte[] bytes, int from, int checksumAt, int end) {
    int rest = checksumAt + Integer.BYTES;
    CRC32C crc = new CRC32C();
    crc.update(bytes, from, checksumAt - from);
    crc.update(bytes, rest, end - rest);
    return (int) crc.getValue() ^ ByteBuffer.wrap(bytes).getInt(checksumAt);
  }
}
