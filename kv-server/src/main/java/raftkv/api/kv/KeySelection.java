package raftkv.api.kv;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import raftkv.api.InvalidRequest;
import raftkv.proto.kv.v1.BinaryKeys;
import raftkv.raft.Bytes;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvEntry;

/**
 * The keys that a request names: one key, those with a prefix, or those between two bounds.
 *
 * @param key null if the request does not have it, as the prefix
 * @param from the first key; empty for no bound
 * @param to the key behind the last one; empty for no bound
 */
record KeySelection(
    @Nullable ByteString key, @Nullable ByteString prefix, ByteString from, ByteString to) {
  private static final KeyRange ALL = KeyRange.prefix(Bytes.EMPTY);

  /** The selection in the text fields of a request. */
  static KeySelection of(@Nullable String key, @Nullable String prefix, String from, String to) {
    return new KeySelection(
        key == null ? null : ByteString.copyFromUtf8(key),
        prefix == null ? null : ByteString.copyFromUtf8(prefix),
        ByteString.copyFromUtf8(from),
        ByteString.copyFromUtf8(to));
  }

  /** The selection of a request in which an empty prefix is the same as none. */
  static KeySelection ofPrefix(String prefix, String from, String to) {
    return of(null, prefix.isEmpty() ? null : prefix, from, to);
  }

  /** Returns the request's {@code binary_keys} if they are present, and otherwise this. */
  KeySelection or(boolean present, BinaryKeys binary) {
    if (!present) {
      return this;
    }
    InvalidRequest.unless(
        isEmpty(),
        "KEYS_AMBIGUOUS",
        "binary_keys",
        "binary_keys cannot be combined with a key, a prefix, from or to");
    return new KeySelection(
        binary.hasKey() ? binary.getKey() : null,
        binary.hasPrefix() ? binary.getPrefix() : null,
        binary.getFrom(),
        binary.getTo());
  }

  /** Returns the named keys, or all keys if none are named. */
  KeyRange orAll(RequestFields fields) {
    return isEmpty() ? ALL : range(fields);
  }

  /** Returns the named keys. Refuses a request that names none, so that it does not mean all. */
  KeyRange required(RequestFields fields) {
    InvalidRequest.unless(
        !isEmpty(), "KEYS_MISSING", "keys", "no keys selected: set a prefix, or from and to");
    return range(fields);
  }

  private boolean isEmpty() {
    return key == null && prefix == null && !isBounded();
  }

  private boolean isBounded() {
    return !from.isEmpty() || !to.isEmpty();
  }

  private KeyRange range(RequestFields fields) {
    InvalidRequest.unless(
        (key == null && prefix == null) || !isBounded(),
        "KEYS_AMBIGUOUS",
        "from",
        "from and to cannot be combined with a key or a prefix");
    if (key != null) {
      return KeyRange.only(fields.key(key.toByteArray()));
    }
    return prefix == null ? between(fields) : KeyRange.prefix(fields.prefix(prefix));
  }

  private KeyRange between(RequestFields fields) {
    Bytes first = fields.bound(from, "from");
    Bytes end = fields.bound(to, "to");
    InvalidRequest.unless(
        to.isEmpty() || Arrays.compareUnsigned(KvEntry.exact(first), KvEntry.exact(end)) <= 0,
        "RANGE_INVALID",
        "to",
        "invalid range: 'to' sorts before 'from' in byte order");
    return KeyRange.between(first, to.isEmpty() ? null : end);
  }
}
