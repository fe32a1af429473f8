package raftkv.state;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import raftkv.state.store.KvView;

/**
 * Caches the entries at the revisions that were read last, because all pages of a list ask for the
 * same one. A cached revision refers only to values that the store or the history holds anyway. Not
 * part of the replicated state. Shared by the loop and the read worker.
 */
final class PastReads {
  private static final int MAX_REVISIONS = 8;

  private final Map<Long, KvView> byIndex = new LinkedHashMap<>(16, 0.75f, true);

  /** No cached revision is lower. Spares apply the lock. */
  private volatile long lowest = Long.MAX_VALUE;

  synchronized @Nullable KvView get(long index) {
    return byIndex.get(index);
  }

  synchronized void put(long index, KvView entries) {
    byIndex.put(index, entries);
    if (byIndex.size() > MAX_REVISIONS) {
      byIndex.remove(byIndex.keySet().iterator().next());
    }
    lowest = Collections.min(byIndex.keySet());
  }

  /** Drops the revisions that are compacted. */
  void forgetBefore(long oldest) {
    if (lowest < oldest) {
      synchronized (this) {
        byIndex.keySet().removeIf(index -> index < oldest);
        lowest = byIndex.isEmpty() ? Long.MAX_VALUE : Collections.min(byIndex.keySet());
      }
    }
  }
}
