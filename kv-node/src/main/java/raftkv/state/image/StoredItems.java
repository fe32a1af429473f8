package raftkv.state.image;

import java.nio.ByteBuffer;
import java.util.function.Function;
import raftkv.ports.StateReader;
import raftkv.raft.Bytes;
import raftkv.state.model.ByteReader;
import raftkv.state.model.KvEntry;
import raftkv.state.model.MalformedInput;
import raftkv.values.ValueHandle;
import raftkv.values.ValueLocation;

/**
 * Converts between the items of a self-contained state and those of a checkpoint ({@link
 * StateFormat}). Arguments are items without their length; results begin with it.
 */
final class StoredItems {
  /** The fields of a change before its entry: index, hash, flag. */
  static final int CHANGE_HEAD_BYTES = 3 * Long.BYTES + 1;

  /** What replaces the value of an entry: its handle, and the hash of the whole entry. */
  record Reference(ValueHandle handle, long hashHigh, long hashLow) {
    static Reference read(ByteReader reader) {
      ValueHandle handle =
          new ValueHandle(reader.eightBytes(), reader.fourBytes(), reader.fourBytes());
      boolean possible =
          handle.location() != ValueLocation.NONE
              && handle.length() >= ValueHandle.MIN_BYTES
              && handle.length() <= StateFormat.MAX_ITEM_BYTES;
      MalformedInput.unless(possible, "a value handle is out of range");
      return new Reference(handle, reader.eightBytes(), reader.eightBytes());
    }
  }

  private StoredItems() {}

  /** Writes the {@link StateReader#HANDLE_BYTES} that precede an item whose value is omitted. */
  static void putReference(ByteBuffer out, long location, ValueHandle handle, KvEntry entry) {
    out.put((byte) StateFormat.STORED).putLong(location);
    out.putInt(handle.length()).putInt(handle.checksum());
    out.putLong(entry.hashHigh()).putLong(entry.hashLow());
  }

  /** Returns the item unchanged. */
  static Bytes copy(Bytes item) {
    return Bytes.wrap(begin(item.length()).put(item.array(), item.offset(), item.length()).array());
  }

  /** Replaces the value of the item's entry by the handle. */
  static Bytes withHandle(Bytes item, KvEntry entry, ValueHandle handle) {
    ByteBuffer out = begin(StateReader.HANDLE_BYTES + item.length() - handle.length());
    putReference(out, handle.location(), handle, entry);
    return replaceValue(item, handle.length(), new byte[0], out);
  }

  /** Replaces the item's handle, if it has one, by the value. */
  static Bytes withValue(Bytes item, Function<ValueHandle, byte[]> values) {
    ByteReader reader = new ByteReader(item);
    if (reader.oneByte() != StateFormat.STORED) {
      return copy(item);
    }
    byte[] value = values.apply(Reference.read(reader).handle());
    Bytes inner = item.from(StateReader.HANDLE_BYTES);
    return replaceValue(inner, 0, value, begin(inner.length() + value.length));
  }

  private static ByteBuffer begin(int itemBytes) {
    return ByteBuffer.allocate(Integer.BYTES + itemBytes).putInt(itemBytes);
  }

  private static Bytes replaceValue(Bytes item, int oldBytes, byte[] value, ByteBuffer out) {
    ByteReader reader = new ByteReader(item);
    if (reader.oneByte() == StateFormat.CHANGE) {
      reader.raw(CHANGE_HEAD_BYTES);
    }
    reader.sized();
    reader.oneByte();
    Bytes old = reader.sized();
    MalformedInput.unless(old.length() == oldBytes, "an entry has both a value and a handle");
    int start = old.offset() - item.offset();
    Bytes rest = item.from(start + oldBytes);
    out.put(item.array(), item.offset(), start - Integer.BYTES).putInt(value.length).put(value);
    out.put(rest.array(), rest.offset(), rest.length());
    return Bytes.wrap(out.array(), out.arrayOffset(), out.position());
  }
}
