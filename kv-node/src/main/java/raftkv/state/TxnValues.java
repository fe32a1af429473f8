package raftkv.state;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import raftkv.state.model.KvEntry;
import raftkv.state.model.Rejection;
import raftkv.values.ValueHandle;
import raftkv.values.ValuesNotLoaded;

/**
 * Checks that the stored values which a transaction reads are in memory, and bounds them. The bound
 * counts every large value, cached or not, so all replicas reach the same result.
 */
final class TxnValues {
  static final long MAX_BYTES = 32L << 20;

  private final Set<KvEntry> counted = new HashSet<>();
  private long bytes;

  /** Throws {@link ValuesNotLoaded} for all missing values at once. */
  void require(List<KvEntry> entries) throws Rejection {
    for (KvEntry entry : entries) {
      if (entry.handle() != null && counted.add(entry)) {
        bytes += entry.valueLength();
      }
    }
    if (bytes > MAX_BYTES) {
      throw new Rejection(Rejection.Reason.TOO_MUCH_DATA, MAX_BYTES);
    }
    List<ValueHandle> missing = new ArrayList<>();
    for (KvEntry entry : entries) {
      ValueHandle handle = entry.handle();
      if (handle != null && handle.find() == null) {
        missing.add(handle);
      }
    }
    if (!missing.isEmpty()) {
      throw new ValuesNotLoaded(missing);
    }
  }
}
