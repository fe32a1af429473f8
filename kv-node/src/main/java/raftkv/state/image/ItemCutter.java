package raftkv.state.image;

import java.util.Arrays;
import java.util.function.Consumer;
import raftkv.raft.Bytes;
import raftkv.state.model.MalformedInput;

/**
 * Splits a stream of pieces into items ({@link StateFormat}). Items may cross the borders of
 * pieces. A length above the maximum is refused, and memory is allocated only as bytes arrive. For
 * one thread.
 */
final class ItemCutter {
  private static final byte[] EMPTY = {};

  private final Consumer<Bytes> items;

  /** The first bytes of an incomplete item. */
  private byte[] carry = EMPTY;

  private int carried;

  /** Passes each item to the consumer without its length. Items share the arrays of the pieces. */
  ItemCutter(Consumer<Bytes> items) {
    this.items = items;
  }

  void take(Bytes piece) {
    int at = 0;
    while (at < piece.length()) {
      int end = carried == 0 ? endOfWholeItem(piece, at) : -1;
      if (end > 0) {
        int from = piece.offset() + at + Integer.BYTES;
        items.accept(Bytes.wrap(piece.array(), from, piece.offset() + end - from));
        at = end;
      } else {
        at += copyToCarry(piece, at);
      }
    }
  }

  /** Whether the stream so far ends with a complete item. */
  boolean isAtEnd() {
    return carried == 0;
  }

  private static int endOfWholeItem(Bytes piece, int at) {
    if (piece.length() - at < Integer.BYTES) {
      return -1;
    }
    int length = length(piece.array(), piece.offset() + at);
    return length <= piece.length() - at - Integer.BYTES ? at + Integer.BYTES + length : -1;
  }

  /** Copies missing bytes of the length or of the item. */
  private int copyToCarry(Bytes piece, int at) {
    int wanted = Integer.BYTES + (carried < Integer.BYTES ? 0 : length(carry, 0));
    int count = Math.min(wanted - carried, piece.length() - at);
    if (carried + count > carry.length) {
      carry = Arrays.copyOf(carry, Math.max(carried + count, Math.min(wanted, 2 * carry.length)));
    }
    System.arraycopy(piece.array(), piece.offset() + at, carry, carried, count);
    carried += count;
    if (carried == wanted && wanted > Integer.BYTES) {
      Bytes item = Bytes.wrap(carry, Integer.BYTES, wanted - Integer.BYTES);
      carry = EMPTY;
      carried = 0;
      items.accept(item);
    }
    return count;
  }

  private static int length(byte[] array, int offset) {
    int length = 0;
    for (int i = 0; i < Integer.BYTES; i++) {
      length = length << 8 | (array[offset + i] & 0xFF);
    }
    boolean possible = length >= 1 && length <= StateFormat.MAX_ITEM_BYTES;
    if (!possible) {
      throw MalformedInput.because("an item of " + length + " bytes is not allowed");
    }
    return length;
  }
}
