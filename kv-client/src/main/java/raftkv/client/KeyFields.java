package raftkv.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import raftkv.client.session.CopyFailure;
import raftkv.client.session.Recovery;
import raftkv.proto.kv.v1.BinaryKeys;
import raftkv.proto.kv.v1.Entry;

/**
 * Writes keys into requests. Text goes into the fields that every release knows. Binary keys go
 * into newer fields, in a way that earlier releases reject rather than misread.
 */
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
        setBinary(BinaryKeys.newBuilder().setPrefix(bytes(all.prefix())), from, to, binary);
      } else {
        prefix.accept(all.prefix());
      }
      return;
    }
    KeyRange.Between bounds = KeyRanges.between(Objects.requireNonNull(keys, "keys"));
    if (isBinary(bounds.from()) || isBinary(bounds.to())) {
      setBinary(
          BinaryKeys.newBuilder().setFrom(bytes(bounds.from())).setTo(bytes(bounds.to())),
          from,
          to,
          binary);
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
      setKey(
          one.key(),
          key,
          bytes -> setBinary(BinaryKeys.newBuilder().setKey(bytes), from, to, binary));
    } else {
      setRange(keys, prefix, from, to, binary);
    }
  }

  private static void setBinary(
      BinaryKeys.Builder keys,
      Consumer<String> from,
      Consumer<String> to,
      Consumer<BinaryKeys> binary) {
    binary.accept(keys.build());
    // Without this inverted range, an earlier release would select all keys; see kv.proto.
    from.accept("1");
    to.accept("0");
  }

  /**
   * Returns the error with its real cause. An earlier release sees an empty key or an inverted
   * range in place of binary keys, and says so.
   */
  static ErrorReader.ParsedError explain(ErrorReader.ParsedError error, MessageLite request) {
    CopyFailure failure = error.failure();
    boolean isOldNode =
        (failure.reason().equals("KEY_EMPTY") || failure.reason().equals("RANGE_INVALID"))
            && anyPart(request, KeyFields::hasBinaryKeys)
            && !anyPart(request, part -> hasEmptyKey(part) || hasInvertedRange(part));
    if (!isOldNode) {
      return error;
    }
    String text = "the responding node runs an older version that does not support binary keys";
    return ErrorReader.ParsedError.of(
        new CopyFailure(KvException.LEVEL_TOO_LOW, failure.outcome(), Recovery.NONE, 0, 0, text));
  }

  /** Tests a message and those nested in it, such as the operations of a transaction. */
  private static boolean anyPart(Object value, Predicate<Message> test) {
    if (value instanceof List<?> repeated) {
      return repeated.stream().anyMatch(each -> anyPart(each, test));
    }
    return value instanceof Message message
        && (test.test(message)
            || message.getAllFields().values().stream().anyMatch(each -> anyPart(each, test)));
  }

  private static boolean hasBinaryKeys(Message part) {
    return part.getAllFields().keySet().stream()
        .anyMatch(field -> List.of("bytes_key", "binary_keys").contains(field.getName()));
  }

  private static boolean hasEmptyKey(Message part) {
    FieldDescriptor key = part.getDescriptorForType().findFieldByName("key");
    boolean needsKey = key != null && (!key.hasPresence() || part.hasField(key));
    return needsKey && !hasBinaryKeys(part) && field(part, "key").isEmpty();
  }

  private static boolean hasInvertedRange(Message part) {
    ByteString to = field(part, "to");
    return !hasBinaryKeys(part)
        && !to.isEmpty()
        && ByteString.unsignedLexicographicalComparator().compare(field(part, "from"), to) > 0;
  }

  private static ByteString field(Message part, String name) {
    FieldDescriptor field = part.getDescriptorForType().findFieldByName(name);
    Object value = field == null ? "" : part.getField(field);
    return value instanceof ByteString bytes ? bytes : ByteString.copyFromUtf8((String) value);
  }
}
