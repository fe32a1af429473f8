package raftkv.admin.migration;

import raftkv.admin.etcd.EtcdSurvey;

/** The heap and disk that a node needs for imported data, by the rules in docs/sizing.md. */
record Sizing(long historyChanges, long heapMebibytes, long diskGigabytes) {
  /** Ten minutes at 100 writes a second. A snapshot does not show the real rate. */
  private static final long MAX_CHANGES = 60_000;

  private static final long CHANGE_BYTES = 72;
  private static final long HEAP_STEP_MEBIBYTES = 256;
  private static final long MIN_HEAP_MEBIBYTES = 512;
  private static final long GIGABYTE = 1_000_000_000;

  /** Leaves room for a history in which each key changes once, up to {@link #MAX_CHANGES}. */
  static Sizing of(EtcdSurvey.Data data) {
    long changes = Math.min(data.keys(), MAX_CHANGES);
    double share = (double) changes / Math.max(1, data.keys());
    double history = changes * CHANGE_BYTES + share * data.indexBytes();
    double historyValues = share * data.storedBytes();
    double inHeap = data.indexBytes() + history;
    double heap = Math.max(2 * inHeap, 4 * history);
    double disk = 2 * (data.storedBytes() + historyValues) + 11 * inHeap + historyValues / 4;
    long steps = (long) Math.ceil(heap / (HEAP_STEP_MEBIBYTES << 20));
    return new Sizing(
        changes,
        Math.max(MIN_HEAP_MEBIBYTES, steps * HEAP_STEP_MEBIBYTES),
        1 + (long) Math.ceil(disk / GIGABYTE));
  }
}
