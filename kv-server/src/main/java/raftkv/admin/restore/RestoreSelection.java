package raftkv.admin.restore;

import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import raftkv.ports.FormatLevel;
import raftkv.ports.StateHash;
import raftkv.ports.StateReader;
import raftkv.service.lock.LockCommands;
import raftkv.state.image.KvCapture;
import raftkv.state.image.ModelCapture;
import raftkv.state.image.NewBeginning;
import raftkv.state.lease.Lease;
import raftkv.state.model.KvEntry;
import raftkv.state.store.HashSum;

/**
 * Sees each entry of the source once: decides whether it is restored, and reports those that are
 * not.
 *
 * <pre>
 * the key has                   by default   with --keep-leases
 * no lease                      kept         kept
 * a TTL of its own              kept         kept      nobody would write it again
 * a long lease without a lock   kept         kept      etcd's clients have no other TTL
 * any other granted lease       dropped      kept      its holder's next renewal fails
 * a lease, and is a lock's      dropped      dropped   it may have been released since
 * </pre>
 */
final class RestoreSelection {
  private static final int LISTED_LEASED_KEYS = 20;

  /** A lease with a shorter TTL is taken for a session, which must end with its cluster. */
  private static final long LONG_LEASE_MILLIS = Duration.ofHours(1).toMillis();

  /** What a checkpoint adds to a key and its value or handle, rounded up. */
  private static final int ITEM_BYTES = 40;

  private final RestoreSource source;
  private final boolean keepsLeases;
  private final Consumer<String> notes;
  private final HashSum hash = new HashSum();
  private final StringBuilder leasedKeys = new StringBuilder();
  private final Set<Long> leasesOfOneKey = new HashSet<>();
  private final Set<Long> longLeasesWithoutLock = new HashSet<>();
  private boolean hasKeptByTtl;
  private boolean hasKeptLongLease;
  private long leased;
  private long lost;
  private long valueBytes;
  private long diskBytes;

  RestoreSelection(RestoreSource source, boolean keepsLeases, Consumer<String> notes) {
    this.keepsLeases = keepsLeases;
    this.source = source;
    this.notes = notes;
  }

  boolean keepsLeases() {
    return keepsLeases;
  }

  /** Whether a key was kept only because it has a TTL of its own. */
  boolean hasKeptByTtl() {
    return hasKeptByTtl;
  }

  /** Whether a key was kept only because it has a long lease. */
  boolean hasKeptLongLease() {
    return hasKeptLongLease;
  }

  /** Collects what a new cluster keeps of this state. */
  NewBeginning beginningOf(KvCapture state) {
    ModelCapture model = state.model();
    if (model != null) {
      for (Lease lease : model.leases().all()) {
        if (lease.ofOneKey()) {
          leasesOfOneKey.add(lease.id());
        } else if (!keepsLeases && lease.ttlMillis() >= LONG_LEASE_MILLIS) {
          longLeasesWithoutLock.add(lease.id());
        }
      }
    }
    // A lease's other keys can precede its lock's, so this needs a scan of its own.
    state.entries().scan(this::excludeLeaseOfLock);
    int level = model == null ? 1 : model.level();
    return new NewBeginning(state, entry -> select(entry, level));
  }

  /** Returns whether any long lease is left to check. */
  private boolean excludeLeaseOfLock(KvEntry entry) {
    if (longLeasesWithoutLock.contains(entry.lease()) && LockCommands.isLockKey(entry)) {
      longLeasesWithoutLock.remove(entry.lease());
    }
    return !longLeasesWithoutLock.isEmpty();
  }

  /** Whether the entry is restored into a state of that level. */
  boolean select(KvEntry entry, int level) {
    if (longLeasesWithoutLock.contains(entry.lease())) {
      hasKeptLongLease = true;
    } else if (entry.lease() != KvEntry.NO_LEASE
        && (!keepsLeases || LockCommands.isLockKey(entry))) {
      if (!leasesOfOneKey.contains(entry.lease())) {
        if (++leased <= LISTED_LEASED_KEYS) {
          leasedKeys.append("\n  ").append(EntryDescription.printable(entry.keyText()));
        }
        return false;
      }
      hasKeptByTtl = true;
    }
    if (source.isLost(entry)) {
      lost++;
      hash.add(entry);
      notes.accept("lost key: " + EntryDescription.printable(entry.keyText()));
      return false;
    }
    keep(entry, level);
    return true;
  }

  /** Counts the space for an entry that is restored into a state of that level. */
  void keep(KvEntry entry, int level) {
    diskBytes += ITEM_BYTES + entry.sizeBytes();
    if (entry.handle() != null && FormatLevel.of(level).storesValuesOnDisk()) {
      valueBytes += entry.valueLength();
      diskBytes += StateReader.HANDLE_BYTES;
    }
  }

  void printSummary() {
    if (leased > 0) {
      long unlisted = leased - LISTED_LEASED_KEYS;
      notes.accept(
          (keepsLeases
                  ? "keys of locks and elections are not restored; dropping "
                  : "warning: keys whose lease is shorter than an hour, or holds a lock, are not"
                      + " restored; dropping ")
              + (leased + ":" + leasedKeys)
              + (unlisted > 0 ? "\n  and " + unlisted + " more" : ""));
      if (!keepsLeases) {
        notes.accept("to keep all of them but the locks, add " + RestoreRequest.KEEP_LEASES);
      }
    }
    if (hasKeptLongLease) {
      notes.accept(
          "leases of an hour or more are kept: restart the programs that hold locks on such leases,"
              + " or they may not notice that their locks are gone");
    }
    if (lost > 0) {
      notes.accept("warning: keys lost to damaged values: " + lost);
    }
  }

  /**
   * Mixes the lost keys into the source's hash: members that lost different ones must not form one
   * cluster.
   */
  StateHash fingerprint(StateHash ofSource) {
    StateHash ofLost = hash.value();
    return new StateHash(ofSource.high() ^ ofLost.high(), ofSource.low() ^ ofLost.low());
  }

  /** The size of the values that go to value files. */
  long valueBytes() {
    return valueBytes;
  }

  /** The size of the value files and the checkpoint. */
  long diskBytes() {
    return diskBytes;
  }
}
