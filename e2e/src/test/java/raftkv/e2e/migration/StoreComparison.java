package raftkv.e2e.migration;

import java.util.List;
import java.util.Locale;
import java.util.Set;
import raftkv.proto.etcd.KeyValue;
import raftkv.proto.etcd.LeaseTimeToLiveResponse;

/** Compares every key and lease of an imported copy with those of the original. */
final class StoreComparison {
  private final Store original;
  private final Store copy;
  private long keys;
  private long valueBytes;
  private long leasedKeys;

  StoreComparison(Store original, Store copy) {
    this.original = original;
    this.copy = copy;
  }

  /** Returns a summary, or throws at the first difference. */
  String run() {
    for (int directory = 0; directory < Store.DIRECTORIES; directory++) {
      compareDirectory(directory);
    }
    requireEqual("the number of compared keys", original.count(), keys);
    requireEqual("the number of keys", keys, copy.count());
    List<Long> leases = original.leaseIds();
    requireEqual("the list of leases", leases, copy.leaseIds());
    leases.forEach(this::compareLease);
    return String.format(
        Locale.ROOT,
        "equal: %,d keys with their revisions, versions and %,d MB of values; %,d leases with"
            + " their TTLs and %,d keys",
        keys,
        valueBytes / 1_000_000,
        leases.size(),
        leasedKeys);
  }

  private void compareDirectory(int directory) {
    List<KeyValue> expected = original.list(directory);
    List<KeyValue> actual = copy.list(directory);
    requireEqual("the size of directory " + directory, expected.size(), actual.size());
    for (int i = 0; i < expected.size(); i++) {
      KeyValue entry = expected.get(i);
      requireEqual(entry.getKey().toStringUtf8(), entry, actual.get(i));
      keys++;
      valueBytes += entry.getValue().size();
    }
  }

  private void compareLease(long id) {
    LeaseTimeToLiveResponse expected = original.lease(id);
    LeaseTimeToLiveResponse actual = copy.lease(id);
    requireEqual("the TTL of lease " + id, expected.getGrantedTTL(), actual.getGrantedTTL());
    requireEqual(
        "the key set of lease " + id,
        Set.copyOf(expected.getKeysList()),
        Set.copyOf(actual.getKeysList()));
    leasedKeys += expected.getKeysCount();
  }

  private static <T> void requireEqual(String what, T expected, T actual) {
    if (!expected.equals(actual)) {
      throw new IllegalStateException(
          String.format(
              Locale.ROOT, "%s differs: expected %.500s, found %.500s", what, expected, actual));
    }
  }
}
