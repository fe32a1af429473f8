package raftkv.state.lease;

import java.util.Arrays;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A lease, its place in the captured table, and its keys. Most leases have one key, and a set for
 * it would nearly double their heap use.
 */
final class Slot {
  final int place;
  Lease lease;

  private byte @Nullable [] onlyKey;

  /** Replaces {@link #onlyKey} once a second key is added. */
  private @Nullable TreeSet<byte[]> keys;

  /** A copy of {@link #keys}, shared by all reads until the next change. */
  private @Nullable List<byte[]> copy;

  Slot(Lease lease, int place) {
    this.lease = lease;
    this.place = place;
  }

  /** Returns whether the key is new. */
  boolean add(byte[] key) {
    copy = null;
    if (keys == null) {
      if (onlyKey == null) {
        onlyKey = key;
        return true;
      }
      if (Arrays.equals(onlyKey, key)) {
        return false;
      }
      keys = new TreeSet<>(Arrays::compareUnsigned);
      keys.add(onlyKey);
      onlyKey = null;
    }
    return keys.add(key);
  }

  /** Returns whether the key was there. */
  boolean remove(byte[] key) {
    copy = null;
    if (Arrays.equals(onlyKey, key)) {
      onlyKey = null;
      return true;
    }
    return keys != null && keys.remove(key);
  }

  /** Returns the smallest key that is not below {@code from}, or null. */
  byte @Nullable [] ceiling(byte[] from) {
    if (keys != null) {
      return keys.ceiling(from);
    }
    return onlyKey != null && Arrays.compareUnsigned(onlyKey, from) >= 0 ? onlyKey : null;
  }

  int size() {
    return keys == null ? keys().size() : keys.size();
  }

  /** The keys in ascending order. Immutable. */
  List<byte[]> keys() {
    if (keys == null) {
      return onlyKey == null ? List.of() : List.of(onlyKey);
    }
    if (copy == null) {
      copy = List.copyOf(keys);
    }
    return copy;
  }
}
