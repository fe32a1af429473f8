package raftkv.state.model;

import java.util.Arrays;
import java.util.Comparator;
import raftkv.raft.Bytes;

/**
 * Access to a key or a half-open range, in etcd's notation.
 *
 * <pre>
 *   4 + n key   4 + n range end   1 access
 * </pre>
 *
 * @param rangeEnd empty for the key alone; a single zero byte for no upper bound
 */
public record Permission(Bytes key, Bytes rangeEnd, Access access) {
  /** Orders by key, then by range end. A role has at most one permission for each. */
  public static final Comparator<Permission> BY_RANGE =
      Comparator.comparing(Permission::key, Permission::compare)
          .thenComparing(Permission::rangeEnd, Permission::compare);

  /** Copies the bytes, so that a role does not retain the buffer of a log entry. */
  public Permission {
    key = Bytes.wrap(key.toByteArray());
    rangeEnd = Bytes.wrap(rangeEnd.toByteArray());
  }

  public static Permission read(ByteReader reader) {
    Bytes key = reader.sized();
    Bytes rangeEnd = reader.sized();
    int access = reader.oneByte();
    if (access > Access.READ_WRITE.ordinal()) {
      throw MalformedInput.newer("kind of access", access, Access.READ_WRITE.ordinal());
    }
    return new Permission(key, rangeEnd, Access.values()[access]);
  }

  public void writeTo(ByteWriter writer) {
    writer.sized(key).sized(rangeEnd).oneByte(access.ordinal());
  }

  public KeyRange range() {
    if (rangeEnd.length() == 0) {
      return KeyRange.only(key);
    }
    boolean unbounded = rangeEnd.length() == 1 && rangeEnd.at(0) == 0;
    return KeyRange.between(key, unbounded ? null : rangeEnd);
  }

  /** Whether it may be granted: the key is not empty, and the range neither empty nor reversed. */
  public boolean isValid() {
    return key.length() > 0 && !range().isEmpty();
  }

  private static int compare(Bytes one, Bytes other) {
    return Arrays.compareUnsigned(one.array(), other.array());
  }
}
