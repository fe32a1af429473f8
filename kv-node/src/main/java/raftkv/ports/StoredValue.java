package raftkv.ports;

import raftkv.raft.Bytes;
import raftkv.values.ValueHandle;
import raftkv.values.ValueVersion;

/** A large value of the state, current or historical. For any thread. */
public interface StoredValue {
  ValueVersion version();

  ValueHandle handle();

  /** The hash of the value's entry, as it is included in the state hash. */
  StateHash entryHash();

  /** The hash that the entry would have with this value. */
  StateHash entryHashWith(byte[] value);

  /** Whether these are the bytes that were written. */
  default boolean matches(byte[] value) {
    return ValueHandle.checksumOf(Bytes.wrap(value)) == handle().checksum()
        && entryHashWith(value).equals(entryHash());
  }
}
