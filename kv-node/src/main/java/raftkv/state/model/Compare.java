package raftkv.state.model;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;

/**
 * A condition of a transaction. It holds if it holds for each key of the range that exists. A range
 * without any is compared like a missing key: its numbers are 0, and a comparison of its value
 * fails.
 *
 * @param value the other side of a comparison of values, empty otherwise. Text and bytes are equal
 *     if their bytes are
 * @param number the other side of all other comparisons, 0 for values
 */
public record Compare(
    KeyRange range, Property property, Relation relation, Bytes value, long number) {

  /** What is compared. The codes are the ordinals. */
  public enum Property {
    VALUE,
    CREATE_INDEX,
    MOD_INDEX,
    VERSION,
    LEASE
  }

  /** How the current state has to relate to the given value or number. Codes as above. */
  public enum Relation {
    EQUAL,
    NOT_EQUAL,
    GREATER,
    LESS;

    boolean holds(int order) {
      return switch (this) {
        case EQUAL -> order == 0;
        case NOT_EQUAL -> order != 0;
        case GREATER -> order > 0;
        case LESS -> order < 0;
      };
    }
  }

  /** Compares the value of a key, or of all keys in a range. */
  public static Compare value(KeyRange range, Relation relation, Bytes value) {
    return new Compare(range, Property.VALUE, relation, value, 0);
  }

  /** Compares a number of a key, or of all keys in a range. */
  public static Compare number(KeyRange range, Property property, Relation relation, long number) {
    return new Compare(range, property, relation, Bytes.EMPTY, number);
  }

  /** Whether the condition holds for the entry; null stands for a missing key. */
  public boolean holds(@Nullable KvEntry entry) {
    if (property == Property.VALUE) {
      return entry != null && relation.holds(compare(entry.value().bytes(), value));
    }
    return relation.holds(Long.compare(entry == null ? 0 : numberOf(entry), number));
  }

  private long numberOf(KvEntry entry) {
    return switch (property) {
      case CREATE_INDEX -> entry.createIndex();
      case MOD_INDEX -> entry.modIndex();
      case VERSION -> entry.version();
      case LEASE -> entry.lease();
      case VALUE -> throw new IllegalStateException("a value is not a number");
    };
  }

  private static int compare(Bytes one, Bytes other) {
    return Arrays.compareUnsigned(
        one.array(),
        one.offset(),
        one.offset() + one.length(),
        other.array(),
        other.offset(),
        other.offset() + other.length());
  }

  static Compare read(ByteReader reader) {
    KeyRange range = KeyRange.read(reader);
    int property = reader.oneByte();
    int relation = reader.oneByte();
    if (property >= Property.values().length || relation >= Relation.values().length) {
      throw MalformedInput.newer("kind of comparison", Math.max(property, relation), 4);
    }
    Property compared = Property.values()[property];
    return compared == Property.VALUE
        ? value(range, Relation.values()[relation], reader.sized())
        : number(range, compared, Relation.values()[relation], reader.eightBytes());
  }

  void writeTo(ByteWriter writer) {
    range.writeTo(writer);
    writer.oneByte(property.ordinal()).oneByte(relation.ordinal());
    if (property == Property.VALUE) {
      writer.sized(value);
    } else {
      writer.eightBytes(number);
    }
  }

  void addTo(ItemHash fingerprint) {
    range.addTo(fingerprint);
    fingerprint.number(property.ordinal()).number(relation.ordinal()).bytes(value).number(number);
  }
}
