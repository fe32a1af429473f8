package raftkv.state.model;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import raftkv.raft.Bytes;

/**
 * Reads fields from bytes. If bytes are missing, it throws a {@link MalformedInput} before it
 * allocates anything, so a damaged length does no harm (safety rule 8.4).
 */
public final class ByteReader {
  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  private final Bytes body;
  private int next;
  private int depth;

  public ByteReader(Bytes body) {
    this.body = body;
  }

  /** Reads the format byte and checks it. Errors name {@code what}. */
  public ByteReader format(int known, String what) {
    int found = oneByte();
    if (found > known) {
      throw MalformedInput.newer(what, found, known);
    }
    if (found < known) {
      throw MalformedInput.because(what + " " + found + " does not exist");
    }
    return this;
  }

  /** Reads the format byte of something that has had several formats, from 1 on. */
  public int formatUpTo(int newest, String what) {
    int found = oneByte();
    if (found > newest) {
      throw MalformedInput.newer(what, found, newest);
    }
    MalformedInput.unless(found >= 1, "format 0 does not exist");
    return found;
  }

  public int oneByte() {
    need(1);
    return body.at(next++) & 0xFF;
  }

  /** Reads one byte that has to be 0 or 1. */
  public boolean flag(String what) {
    int value = oneByte();
    MalformedInput.unless(value <= 1, what + " is neither 0 nor 1");
    return value == 1;
  }

  public int fourBytes() {
    need(Integer.BYTES);
    int value = (int) INT.get(body.array(), body.offset() + next);
    next += Integer.BYTES;
    return value;
  }

  public long eightBytes() {
    need(Long.BYTES);
    long value = (long) LONG.get(body.array(), body.offset() + next);
    next += Long.BYTES;
    return value;
  }

  /** Reads a length in four bytes and that number of bytes. The result shares the array. */
  public Bytes sized() {
    return raw(fourBytes());
  }

  /** As {@link #sized}, in UTF-8. */
  public String text() {
    Bytes bytes = sized();
    String text = new String(bytes.array(), bytes.offset(), bytes.length(), StandardCharsets.UTF_8);
    boolean exact = Bytes.wrap(text.getBytes(StandardCharsets.UTF_8)).equals(bytes);
    MalformedInput.unless(exact, "a name is not UTF-8");
    return text;
  }

  /** Reads a number of items in four bytes. Each of them takes at least one byte. */
  public int count() {
    int count = fourBytes();
    MalformedInput.unless(count >= 0 && count <= left(), "a list is longer than the body");
    return count;
  }

  /** Begins a nested part. Damaged bytes could otherwise cause a deep recursion. */
  void enter(int maxDepth) {
    depth++;
    MalformedInput.unless(depth <= maxDepth, "the body is nested too deeply");
  }

  /** Ends a nested part. */
  void leave() {
    depth--;
  }

  /** The number of bytes that are not read yet. */
  public int left() {
    return body.length() - next;
  }

  /** Reads {@code length} bytes. The result shares the array. */
  public Bytes raw(int length) {
    need(length);
    Bytes range = Bytes.wrap(body.array(), body.offset() + next, length);
    next += length;
    return range;
  }

  /** Whether everything is read. */
  public boolean isAtEnd() {
    return left() == 0;
  }

  public void end() {
    MalformedInput.unless(next == body.length(), "body is longer than it says");
  }

  private void need(int count) {
    boolean there = count >= 0 && count <= body.length() - next;
    MalformedInput.unless(there, "body is shorter than it says");
  }
}
