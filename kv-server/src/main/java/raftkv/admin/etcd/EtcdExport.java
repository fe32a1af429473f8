package raftkv.admin.etcd;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.ObjLongConsumer;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.state.auth.AuthState;
import raftkv.state.image.KvCapture;
import raftkv.state.image.ModelCapture;
import raftkv.state.lease.Lease;
import raftkv.state.model.KvEntry;
import raftkv.values.ValueHandle;

/**
 * Writes a state as a snapshot of etcd 3.5 (ADR 98).
 *
 * <p>etcd orders its records by revision, but a source yields its large values in key order. So the
 * trees are written first, with a gap for each such value, and the values then fill the gaps. All
 * memory that grows with the number of keys is allocated before the first write.
 */
public final class EtcdExport {
  /** The default of etcd's {@code --quota-backend-bytes}. */
  private static final long DEFAULT_QUOTA_BYTES = 2L << 30;

  /** The default of etcd's {@code --max-request-bytes}. */
  private static final int DEFAULT_REQUEST_BYTES = 3 << 19;

  /** What a record adds to its key and value, about. */
  private static final int RECORD_BYTES = 64;

  private static final List<String> EMPTY_BUCKETS =
      List.of("alarm", "cluster", "members", "members_removed");

  private static final Comparator<KvEntry> BY_REVISION =
      Comparator.comparingLong(KvEntry::modIndex)
          .thenComparing(KvEntry::keyArray, Arrays::compareUnsigned);

  private final AuthState auth;
  private final long revision;
  private final TreeMap<Long, Lease> leases = new TreeMap<>(Long::compareUnsigned);
  private final NameList orphans = new NameList();
  private final NameList oversized = new NameList();

  /** In revision order. */
  private final List<KvEntry> entries;

  /** For each of the {@link #entries}, where its value belongs in the file. */
  private final long[] offsets;

  /** The entries whose values are not in memory, in key order. */
  private final List<KvEntry> stored = new ArrayList<>();

  private int filled;
  private long estimatedBytes;

  /**
   * Selects and sorts the keys.
   *
   * @param newest the newest revision that a client can have seen with this state. The snapshot
   *     gets the next one and is compacted there, because it lacks the deletions of {@code newest}
   */
  public EtcdExport(KvCapture state, AuthState auth, long newest) {
    this.auth = auth;
    this.revision = newest + 1;
    ModelCapture model = state.model();
    if (model != null) {
      model.leases().all().forEach(lease -> leases.put(lease.id(), lease));
    }
    entries = new ArrayList<>(Math.toIntExact(state.entries().count()));
    state.entries().scan(this::select);
    entries.sort(BY_REVISION);
    offsets = new long[entries.size()];
  }

  private boolean select(KvEntry entry) {
    if (hasLostItsLease(entry)) {
      orphans.add(entry.keyArray());
      return true;
    }
    entries.add(entry);
    if (isStored(entry)) {
      stored.add(entry);
    }
    if (entry.sizeBytes() > DEFAULT_REQUEST_BYTES) {
      oversized.add(entry.keyArray());
    }
    estimatedBytes += RECORD_BYTES + entry.sizeBytes();
    return true;
  }

  /** At level 2, a key can outlive its lease, whose id may then be granted again. */
  private boolean hasLostItsLease(KvEntry entry) {
    Lease lease = leases.get(entry.lease());
    return entry.lease() != KvEntry.NO_LEASE
        && (lease == null || lease.grantIndex() > entry.modIndex());
  }

  private static boolean isStored(KvEntry entry) {
    ValueHandle handle = entry.handle();
    return handle != null && handle.cached() == null;
  }

  /** The size of the file, without the unused ends of its pages. */
  public long estimatedBytes() {
    return estimatedBytes;
  }

  /**
   * Writes the snapshot to an empty file that can also be read. Called once.
   *
   * @param values passes the large values of the state to its argument, in key order
   * @param phases told the name and the size of each pass over the file
   * @param progress told how many bytes such a pass has advanced
   */
  public void write(
      FileChannel file,
      Consumer<BiConsumer<ValueHandle, byte[]>> values,
      ObjLongConsumer<String> phases,
      LongConsumer progress)
      throws IOException {
    BoltWriter database = new BoltWriter(file, progress);
    phases.accept("writing keys", estimatedBytes);
    writeKeys(database.bucket(KeyRecord.BUCKET));
    writeLeases(database.bucket("lease"));
    writeCompaction(database.bucket("meta"));
    ExportedUsers.write(auth, database);
    for (String name : EMPTY_BUCKETS) {
      database.bucket(name).finish();
    }
    long databaseBytes = database.finish();
    if (!stored.isEmpty()) {
      fillGaps(database, values);
    }
    phases.accept("computing the checksum", databaseBytes);
    database.appendChecksum();
  }

  private void writeKeys(BoltWriter.Bucket bucket) throws IOException {
    long position = 0;
    for (int i = 0; i < entries.size(); i++) {
      KvEntry entry = entries.get(i);
      position = i > 0 && entries.get(i - 1).modIndex() == entry.modIndex() ? position + 1 : 0;
      byte[] id = KeyRecord.id(entry.modIndex(), position);
      int number = i;
      if (isStored(entry)) {
        bucket.put(id, KeyRecord.head(entry), entry.valueLength(), at -> offsets[number] = at);
      } else {
        bucket.put(id, KeyRecord.encode(entry));
      }
    }
    // etcdutl takes the revision from the last record, and writes such an empty one itself.
    bucket.put(KeyRecord.id(revision, 0), new byte[0]);
    bucket.finish();
  }

  /** TTLs are rounded up, so that no lease expires early. */
  private void writeLeases(BoltWriter.Bucket bucket) throws IOException {
    for (Lease lease : leases.values()) {
      long seconds = (lease.ttlMillis() + 999) / 1_000;
      bucket.put(
          ByteBuffer.allocate(Long.BYTES).putLong(lease.id()).array(),
          new ProtoWriter().number(1, lease.id()).number(2, seconds).toArray());
    }
    bucket.finish();
  }

  /** The restore adds the consistent index. Without a storage version, the file is one of 3.5. */
  private void writeCompaction(BoltWriter.Bucket bucket) throws IOException {
    for (String name : List.of("finishedCompactRev", "scheduledCompactRev")) {
      bucket.put(name.getBytes(StandardCharsets.US_ASCII), KeyRecord.id(revision, 0));
    }
    bucket.finish();
  }

  private void fillGaps(BoltWriter database, Consumer<BiConsumer<ValueHandle, byte[]>> values)
      throws IOException {
    try {
      values.accept((handle, value) -> fillGap(database, handle, value));
    } catch (UncheckedIOException failure) {
      throw new IOException(failure.getMessage(), failure);
    }
    if (filled < stored.size()) {
      throw new StorageFailure(ExitCode.UNAVAILABLE, "the source changed while being read");
    }
  }

  /** Skips the values of dropped keys, and those that were in memory. */
  private void fillGap(BoltWriter database, ValueHandle handle, byte[] value) {
    if (filled < stored.size() && handle.equals(stored.get(filled).handle())) {
      int number = Collections.binarySearch(entries, stored.get(filled++), BY_REVISION);
      try {
        database.fill(offsets[number], value);
      } catch (IOException failure) {
        throw new UncheckedIOException(failure.getMessage(), failure);
      }
    }
  }

  /** Warns of dropped keys, and of what exceeds etcd's defaults. */
  public void warn(long fileBytes, Consumer<String> notes) {
    if (!orphans.isEmpty()) {
      notes.accept(orphans.describe("warning: dropped keys whose lease no longer exists"));
    }
    if (!oversized.isEmpty()) {
      notes.accept(
          "warning: unless you raise --max-request-bytes, etcd serves but cannot rewrite "
              + oversized.describe("keys of more than 1.5 MiB"));
    }
    if (fileBytes > DEFAULT_QUOTA_BYTES) {
      notes.accept(
          "warning: the snapshot exceeds etcd's default quota of 2 GiB, so etcd would reject writes:"
              + (" start it with --quota-backend-bytes " + 2 * fileBytes + " or more"));
    }
  }

  /** Says what the snapshot contains. */
  public String summary() {
    return ("revision " + revision + ", keys: " + entries.size() + ", leases: " + leases.size())
        + (", users: " + auth.users().size() + ", roles: " + auth.roles().size())
        + (", authentication: " + (auth.isEnabled() ? "enabled" : "disabled"));
  }
}
