package raftkv.admin.etcd;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import java.util.stream.LongStream;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.DiskFile;
import raftkv.raft.Bytes;
import raftkv.state.auth.AuthState;
import raftkv.state.lease.Lease;
import raftkv.state.model.KvEntry;
import raftkv.values.ValueHandle;

/** A snapshot of etcd 3. Failures are a {@link StorageFailure} with the exit code for restore. */
public final class EtcdSnapshot {
  /** The option that accepts a database without a checksum. */
  public static final String NO_CHECKSUM = "--no-checksum";

  /** The option that drops users and roles, and turns authentication off. */
  public static final String WITHOUT_USERS = "--without-users";

  private final SnapshotBytes file;

  /**
   * What the operator allows.
   *
   * @param heapBytes the heap of this process, which is taken to be that of the nodes too
   */
  public record Options(boolean noChecksum, boolean withoutUsers, long heapBytes) {}

  /**
   * The current state of etcd.
   *
   * @param entries in key order; their large values have to be read with {@link #value}
   */
  public record Contents(
      long revision, List<KvEntry> entries, List<Lease> leases, AuthState auth) {}

  /** The caller closes the file, after the last call of {@link #value}. */
  public EtcdSnapshot(DiskFile file) throws IOException {
    this.file = new SnapshotBytes(file);
  }

  /** Whether the file begins like a database of etcd. */
  public static boolean isOne(DiskFile file) throws IOException {
    return BoltMeta.hasMagic(new SnapshotBytes(file));
  }

  /**
   * Verifies the file and reads everything but the large values into memory.
   *
   * @param phases told the name and the size of each pass over the file
   * @param notes takes warnings for the operator
   */
  public Contents read(Options options, ObjLongConsumer<String> phases, Consumer<String> notes) {
    long size = file.databaseBytes();
    phases.accept("verifying the checksum", size);
    verify(options);
    BoltFile database = new BoltFile(file);
    for (String bucket : List.of(KeyRecord.BUCKET, "lease", "meta", "auth")) {
      Damage.unless(database.hasBucket(bucket), 0, "bucket '" + bucket + "' is missing");
    }
    AuthState auth = options.withoutUsers ? AuthState.NONE : ImportedUsers.read(database, notes);
    LiveRecords live =
        LiveRecords.find(
            database, options.heapBytes / 2, () -> phases.accept("scanning the history", size));
    phases.accept("reading keys", size);
    ImportedState state = new ImportedState(options.heapBytes, auth.heapBytes());
    database.scan("lease", (id, lease) -> state.addLease(lease));
    live.forEach(state::addKey);
    long revision = Math.max(live.lastRevision(), compactedRevision(database));
    if (database.hasChanged()) {
      throw changed();
    }
    state.check(notes);
    // The revision of an empty etcd is 1.
    return new Contents(Math.max(1, revision), state.sortedEntries(), state.leases(), auth);
  }

  /** Reads a large value of {@link Contents#entries}, whose handle has not been moved yet. */
  public byte[] value(ValueHandle handle) {
    byte[] value = file.read(handle.location(), handle.length()).array();
    if (ValueHandle.checksumOf(Bytes.wrap(value)) != handle.checksum()) {
      throw changed();
    }
    return value;
  }

  private void verify(Options options) {
    if (file.hasChecksum()) {
      file.verifyChecksum();
    } else if (!options.noChecksum) {
      throw new StorageFailure(
          ExitCode.DAMAGED,
          "the etcd snapshot does not end with a checksum, so it is probably truncated; if it is"
              + (" the file member/snap/db of a stopped etcd, add " + NO_CHECKSUM));
    }
  }

  /** A compaction may have removed the newest records, if they were deletions. */
  private static long compactedRevision(BoltFile database) {
    LongStream.Builder revisions = LongStream.builder();
    database.scan(
        "meta",
        (name, value) -> {
          if (List.of("finishedCompactRev", "scheduledCompactRev").contains(text(name))) {
            revisions.add(KeyRecord.revisionIn(value.toArray(), value.offset()));
          }
        });
    return revisions.build().max().orElse(0);
  }

  private static String text(byte[] name) {
    return new String(name, StandardCharsets.US_ASCII);
  }

  private static StorageFailure changed() {
    return new StorageFailure(
        ExitCode.UNAVAILABLE, "the etcd snapshot changed while it was read: is etcd using it?");
  }
}
