package raftkv.node.limits;

import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Samples of when this node had applied which revision. Every node takes them, so a new leader
 * knows the age of the history. A revision is never younger than its sample says: after a restart,
 * all history counts as new.
 */
final class RevisionTimes {
  /** Samples per retention period. History is kept longer by at most one interval between them. */
  private static final int RESOLUTION = 600;

  private static final int MAX_SAMPLES = 4 * RESOLUTION;

  private final NavigableMap<Long, Long> revisionByNanos = new TreeMap<>();

  /** Records the newest revision if it has changed and a sample is due. */
  void record(long nowNanos, long revision, long retentionNanos) {
    Map.Entry<Long, Long> last = revisionByNanos.lastEntry();
    if (last == null
        || (revision > last.getValue()
            && nowNanos - last.getKey() >= retentionNanos / RESOLUTION)) {
      revisionByNanos.put(nowNanos, revision);
    }
    if (revisionByNanos.size() > MAX_SAMPLES) {
      thinOlderHalf();
    }
  }

  private void thinOlderHalf() {
    Iterator<Long> times = revisionByNanos.keySet().iterator();
    for (int i = 0; i < MAX_SAMPLES / 4; i++) {
      times.next();
      times.next();
      times.remove();
    }
  }

  /** Drops the samples of revisions that can no longer be read. */
  void forgetBefore(long oldestRevision) {
    while (!revisionByNanos.isEmpty() && revisionByNanos.firstEntry().getValue() < oldestRevision) {
      revisionByNanos.pollFirstEntry();
    }
  }

  /** A revision that was applied by that time, or 0. */
  long revisionAt(long nanos) {
    Map.Entry<Long, Long> sample = revisionByNanos.floorEntry(nanos);
    return sample == null ? 0 : sample.getValue();
  }

  /** A lower bound for the age of the oldest readable revision. */
  long ageNanos(long nowNanos) {
    return revisionByNanos.isEmpty() ? 0 : nowNanos - revisionByNanos.firstKey();
  }
}
