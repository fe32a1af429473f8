package raftkv.state.model;

import org.jspecify.annotations.Nullable;

/**
 * A condition on the current entry. The write takes effect only if it holds. Format: one byte for
 * the kind, then the value, the mod index, or nothing.
 */
public sealed interface Condition {
  /** Whether the condition holds for the current entry, which is null if the key does not exist. */
  boolean holds(@Nullable KvEntry current);

  /** The number of bytes that {@link #writeTo} writes. */
  int encodedBytes();

  void writeTo(ByteWriter writer);

  void addTo(ItemHash fingerprint);

  static Condition read(ByteReader reader) {
    int kind = reader.oneByte();
    return switch (kind) {
      case ValueIs.KIND -> new ValueIs(KvValue.read(reader));
      case ModIndexIs.KIND -> new ModIndexIs(reader.eightBytes());
      case Absent.KIND -> new Absent();
      default -> throw MalformedInput.newer("kind of condition", kind, Absent.KIND);
    };
  }

  /** The current value and its kind equal the expected ones. */
  record ValueIs(KvValue expected) implements Condition {
    private static final int KIND = 1;

    @Override
    public boolean holds(@Nullable KvEntry current) {
      return current != null && current.value().equals(expected);
    }

    @Override
    public int encodedBytes() {
      return 1 + expected.encodedBytes();
    }

    @Override
    public void writeTo(ByteWriter writer) {
      expected.writeTo(writer.oneByte(KIND));
    }

    @Override
    public void addTo(ItemHash fingerprint) {
      expected.addTo(fingerprint.number(KIND));
    }
  }

  /** The current entry was last changed at this index. */
  record ModIndexIs(long expected) implements Condition {
    private static final int KIND = 2;

    @Override
    public boolean holds(@Nullable KvEntry current) {
      return current != null && current.modIndex() == expected;
    }

    @Override
    public int encodedBytes() {
      return 1 + Long.BYTES;
    }

    @Override
    public void writeTo(ByteWriter writer) {
      writer.oneByte(KIND).eightBytes(expected);
    }

    @Override
    public void addTo(ItemHash fingerprint) {
      fingerprint.number(KIND).number(expected);
    }
  }

  /** The key does not exist. */
  record Absent() implements Condition {
    private static final int KIND = 3;

    @Override
    public boolean holds(@Nullable KvEntry current) {
      return current == null;
    }

    @Override
    public int encodedBytes() {
      return 1;
    }

    @Override
    public void writeTo(ByteWriter writer) {
      writer.oneByte(KIND);
    }

    @Override
    public void addTo(ItemHash fingerprint) {
      fingerprint.number(KIND);
    }
  }
}
