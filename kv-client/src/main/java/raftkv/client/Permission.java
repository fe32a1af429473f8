package raftkv.client;

import com.google.protobuf.ByteString;
import java.util.Arrays;

/**
 * A role's access to a key or a range of keys. The bounds are bytes, as in etcd, because the end of
 * a prefix need not be valid UTF-8.
 *
 * @param key the key, or the first key of the range
 * @param rangeEnd the exclusive end; empty for a single key, one zero byte for no upper bound
 */
public record Permission(Access access, ByteString key, ByteString rangeEnd) {
  private static final ByteString UNBOUNDED = ByteString.copyFrom(new byte[1]);

  /** What a permission allows. Conditions and returned entries require read access. */
  public enum Access {
    READ,
    WRITE,
    READWRITE
  }

  /** Returns the permission for these keys. */
  public static Permission of(Access access, KeyRange keys) {
    if (keys instanceof KeyRange.Key one) {
      return new Permission(access, KeyFields.bytes(one.key()), ByteString.EMPTY);
    }
    if (keys instanceof KeyRange.Prefix all) {
      ByteString start = bound(all.prefix());
      return new Permission(access, start, all.prefix().isEmpty() ? UNBOUNDED : endOf(start));
    }
    KeyRange.Between bounds = KeyRanges.between(keys);
    return new Permission(access, bound(bounds.from()), bound(bounds.to()));
  }

  /** Whether this covers exactly one key. */
  public boolean isSingleKey() {
    return rangeEnd.isEmpty();
  }

  /** Whether this covers every key. */
  public boolean isAllKeys() {
    return (key.isEmpty() || key.equals(UNBOUNDED)) && isOpenEnded();
  }

  /** Whether this covers exactly the keys that start with {@link #key}. */
  public boolean isPrefix() {
    return rangeEnd.equals(endOf(key));
  }

  /** Whether the range has no upper bound. */
  public boolean isOpenEnded() {
    return rangeEnd.equals(UNBOUNDED);
  }

  private static ByteString bound(String text) {
    return text.isEmpty() ? UNBOUNDED : KeyFields.bytes(text);
  }

  /** The first key after all those with the prefix. */
  private static ByteString endOf(ByteString prefix) {
    for (int last = prefix.size() - 1; last >= 0; last--) {
      if (prefix.byteAt(last) != (byte) 0xff) {
        byte[] end = Arrays.copyOf(prefix.toByteArray(), last + 1);
        end[last]++;
        return ByteString.copyFrom(end);
      }
    }
    return UNBOUNDED;
  }
}
