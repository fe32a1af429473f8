package raftkv.admin.etcd;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.MemoryPlan;
import raftkv.raft.Bytes;
import raftkv.state.image.NewBeginning;
import raftkv.state.lease.Lease;
import raftkv.state.lease.LeaseTable;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.ValueKind;
import raftkv.state.store.Footprint;
import raftkv.values.ValueHandle;
import raftkv.values.ValueLocation;

/**
 * Converts etcd's leases and keys, and checks them against the limits of a new cluster. Once the
 * heap's share for the index is used up, it only counts, so that it can name the heap they need.
 */
final class ImportedState {
  private static final ModelLimits LIMITS = NewBeginning.IMPORT_LIMITS;
  private static final KvLimits SIZES = KvLimits.DEFAULTS.with(LIMITS.online());
  private static final int LEASE_ID = 1;
  private static final int LEASE_SECONDS = 2;

  /** etcd does not record it, and a lease owns only keys that were written after its grant. */
  private static final long GRANT_INDEX = 1;

  private final long heapBytes;
  private final long authBytes;
  private final TreeMap<Long, LeaseUse> leases = new TreeMap<>();
  private final List<KvEntry> entries = new ArrayList<>();
  private final NameList longKeys = new NameList();
  private final NameList longValues = new NameList();
  private final NameList fullLeases = new NameList();
  private final NameList orphans = new NameList();
  private final CharsetDecoder utf8 = StandardCharsets.UTF_8.newDecoder();
  private final CharBuffer decoded = CharBuffer.allocate(4_096);
  private long leasedKeys;
  private long entryBytes;
  private long keys;
  private long liveBytes;
  private long storedBytes;

  private static final class LeaseUse {
    final Lease lease;
    int keys;

    LeaseUse(Lease lease) {
      this.lease = lease;
    }
  }

  ImportedState(long heapBytes, long authBytes) {
    this.heapBytes = heapBytes;
    this.authBytes = authBytes;
  }

  /** Adds a record of the bucket {@code lease}. All leases come before the first key. */
  void addLease(Extent record) {
    ProtoFields fields = new ProtoFields(record);
    long id = fields.number(LEASE_ID);
    long seconds = fields.number(LEASE_SECONDS);
    boolean valid =
        id != KvEntry.NO_LEASE
            && !leases.containsKey(id)
            && seconds >= 1
            && seconds <= GrantLease.MAX_TTL_MILLIS / 1_000;
    Damage.unless(valid, record.offset(), "a lease has an invalid id or TTL");
    if (leases.size() == LIMITS.maxLeases()) {
      throw beyondLimits(List.of("more than " + LIMITS.maxLeases() + " leases"));
    }
    leases.put(id, new LeaseUse(Lease.granted(id, seconds * 1_000, GRANT_INDEX, false)));
  }

  void addKey(KeyRecord record) {
    byte[] key = record.key();
    if (record.lease() != KvEntry.NO_LEASE && !attach(record.lease())) {
      orphans.add(key);
    } else if (key.length > SIZES.maxKeyBytes()) {
      longKeys.add(key);
    } else if (record.value().length() > SIZES.maxValueBytes()) {
      longValues.add(key);
    } else {
      KvEntry entry = convert(key, record);
      entryBytes += Footprint.indexBytes(entry);
      keys++;
      liveBytes += key.length + entry.valueLength();
      storedBytes += entry.handle() == null ? 0 : entry.valueLength();
      if (fitsHeap()) {
        entries.add(entry);
      }
    }
  }

  private boolean attach(long lease) {
    LeaseUse use = leases.get(lease);
    if (use == null) {
      return false;
    }
    leasedKeys++;
    if (use.keys++ == LIMITS.maxLeaseKeys()) {
      fullLeases.add(Long.toHexString(lease));
    }
    return true;
  }

  /** A large value is dropped, and its handle points to its offset in the snapshot. */
  private KvEntry convert(byte[] key, KeyRecord record) {
    byte[] bytes = record.value().toArray();
    KvValue value = new KvValue(kindOf(bytes), Bytes.wrap(bytes));
    KvEntry entry = KvEntry.of(Bytes.wrap(key), value, record.versions(), record.lease());
    ValueHandle handle = entry.handle();
    if (handle != null) {
      handle.move(ValueLocation.NONE, record.value().offset());
      handle.evict();
    }
    return entry;
  }

  /** Valid UTF-8 is text, as if it had been put through etcd's API. */
  private ValueKind kindOf(byte[] value) {
    ByteBuffer in = ByteBuffer.wrap(value);
    utf8.reset();
    CoderResult result;
    do {
      result = utf8.decode(in, decoded.clear(), true);
    } while (result.isOverflow());
    return result.isError() ? ValueKind.BYTES : ValueKind.TEXT;
  }

  private long indexBytes() {
    return entryBytes + authBytes + LeaseTable.heapBytes(leases.size(), leasedKeys);
  }

  private boolean fitsHeap() {
    return indexBytes() <= MemoryPlan.index(heapBytes);
  }

  EtcdSurvey.Data size() {
    return new EtcdSurvey.Data(keys, liveBytes, indexBytes(), storedBytes);
  }

  /** Names what has exceeded each limit. */
  List<String> excess() {
    List<String> excess = new ArrayList<>();
    describe(longKeys, "keys longer than " + SIZES.maxKeyBytes() + " bytes", excess);
    describe(longValues, "keys with values over " + SIZES.maxValueBytes() + " bytes", excess);
    describe(fullLeases, "leases with more than " + LIMITS.maxLeaseKeys() + " keys", excess);
    return excess;
  }

  /** Throws if anything exceeded a limit, and reports the keys that were dropped. */
  void check(Consumer<String> notes) {
    List<String> excess = excess();
    if (!excess.isEmpty()) {
      throw beyondLimits(excess);
    }
    if (!fitsHeap()) {
      long mebibytes = (indexBytes() >> 20) + 1;
      throw new StorageFailure(
          ExitCode.MEMORY,
          ("the keys, small values and leases need " + mebibytes + " MiB, more than this heap")
              + (" allows: set KV_HEAP=" + 2 * mebibytes + "m or more, here and on the nodes"));
    }
    reportOrphans(notes);
  }

  void reportOrphans(Consumer<String> notes) {
    if (!orphans.isEmpty()) {
      notes.accept(orphans.describe("warning: dropping keys whose lease no longer exists"));
    }
  }

  private static void describe(NameList names, String title, List<String> lines) {
    if (!names.isEmpty()) {
      lines.add(names.describe(title));
    }
  }

  private static StorageFailure beyondLimits(List<String> excess) {
    return new StorageFailure(
        ExitCode.USAGE,
        "the data exceeds the limits of raft-kv; change it in etcd and save a new snapshot: "
            + String.join("; ", excess));
  }

  List<KvEntry> sortedEntries() {
    entries.sort(Comparator.comparing(KvEntry::keyArray, Arrays::compareUnsigned));
    return entries;
  }

  List<Lease> leases() {
    return leases.values().stream().map(use -> use.lease).toList();
  }
}
