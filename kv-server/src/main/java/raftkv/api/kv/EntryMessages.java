package raftkv.api.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import raftkv.proto.kv.v1.Entry;
import raftkv.raft.Bytes;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvValue;

/** Converts entries to messages. Values are shared, not copied. */
final class EntryMessages {
  private EntryMessages() {}

  static Entry.Builder withoutValue(KvEntry entry) {
    return key(entry.key())
        .setCreateIndex(entry.createIndex())
        .setModIndex(entry.modIndex())
        .setVersion(entry.version())
        .setLeaseId(entry.lease());
  }

  /** An entry of which only the key is known. */
  static Entry.Builder key(Bytes key) {
    ByteString bytes = wrap(key);
    return bytes.isValidUtf8()
        ? Entry.newBuilder().setKeyBytes(bytes)
        : Entry.newBuilder().setBytesKey(bytes);
  }

  static Entry.Builder entry(KvEntry entry) {
    Entry.Builder builder = withoutValue(entry);
    KvValue value = entry.value();
    return switch (value.kind()) {
      case TEXT -> builder.setValueBytes(wrap(value.bytes()));
      case BYTES -> builder.setBytesValue(wrap(value.bytes()));
    };
  }

  /** Wraps the bytes. Text values are valid UTF-8: only such bytes are stored as text. */
  static ByteString wrap(Bytes bytes) {
    return UnsafeByteOperations.unsafeWrap(bytes.array(), bytes.offset(), bytes.length());
  }
}
