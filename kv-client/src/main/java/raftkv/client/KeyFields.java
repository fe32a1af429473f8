package raftkv.client;

import com.google.protobuf.ByteString;
import java.util.Objects;
import java.util.function.Consumer;
import raftkv.proto.kv.v1.BinaryKeys;
import raftkv.proto.kv.v1.Entry;

/** Writes keys into requests: text into the string fields, and binary keys into those for bytes. */
final class KeyFields {
  private KeyFields() {}

  static String keyOf(Entry entry) {
    ByteString binary = entry.getBytesKey();
    return binary.isEmpty() ? entry.getKey() : Keys.of(binary.toByteArray());
  }

  static ByteString bytes(String key) {
    Keys.check(key);
    return ByteString.copyFrom(Keys.toBytes(key));
  }

  private static boolean isBinary(String key) {
    Keys.check(key);
    return Keys.isBinary(key);
  }

  /** Sets {@code key} or {@code bytes_key}. */
  static void setKey(String key, Consumer<String> text, Consumer<ByteString> binary) {
    if (isBinary(key)) {
      binary.accept(bytes(key));
    } else {
      text.accept(key);
    }
  }

  /** Sets the selection of a request that has no field for a single key. */
  static void setRange(
      KeyRange keys,
      Consumer<String> prefix,
      Consumer<String> from,
      Consumer<String> to,
      Consumer<BinaryKeys> binary) {
    if (keys instanceof KeyRange.Prefix all) {
      if (isBinary(all.prefix())) {
        binary.accept(BinaryKeys.newBuilder().setPrefix(bytes(all.prefix())).build());
      } else {
        prefix.accept(all.prefix());
      }
      return;
    }
    KeyRange.Between bounds = KeyRanges.between(Objects.requireNonNull(keys, "keys"));
    if (isBinary(bounds.from()) || isBinary(bounds.to())) {
      binary.accept(
          BinaryKeys.newBuilder().setFrom(bytes(bounds.from())).setTo(bytes(bounds.to())).build());
    } else {
      from.accept(bounds.from());
      to.accept(bounds.to());
    }
  }

  /** Sets the selection of a request that also has a field for a single key. */
  static void setKeys(
      KeyRange keys,
      Consumer<String> key,
      Consumer<String> prefix,
      Consumer<String> from,
      Consumer<String> to,
      Consumer<BinaryKeys> binary) {
    if (keys instanceof KeyRange.Key one) {
      setKey(one.key(), key, bytes -> binary.accept(BinaryKeys.newBuilder().setKey(bytes).build()));
    } else {
      setRange(keys, prefix, from, to, binary);
    }
  }
}
