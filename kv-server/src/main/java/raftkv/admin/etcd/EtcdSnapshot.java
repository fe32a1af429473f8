package raftkv.admin.etcd;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.DiskFile;
import raftkv.raft.Bytes;
import raftkv.raft.NodeId;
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
    BoltFile database = open(options, phases);
    AuthState auth = options.withoutUsers ? AuthState.NONE : ImportedUsers.read(database, notes);
    ImportedState state = new ImportedState(options.heapBytes, auth.heapBytes());
    long revision = convert(database, state, options, phases);
    state.check(notes);
    // The revision of an empty etcd is 1.
    return new Contents(Math.max(1, revision), state.sortedEntries(), state.leases(), auth);
  }

  /** Makes the passes of {@link #read}, but keeps no keys, and goes on after an exceeded limit. */
  public EtcdSurvey survey(Options options, ObjLongConsumer<String> phases) {
    BoltFile database = open(options, phases);
    List<EtcdMember> members = new ArrayList<>();
    database.scan(
        "members",
        (id, member) -> {
          Damage.unless(members.size() < NodeId.MAX, member.offset(), "too many members");
          members.add(EtcdMember.parse(member));
        });
    List<String> blockers = new ArrayList<>();
    List<String> warnings = new ArrayList<>();
    AuthState auth =
        options.withoutUsers
            ? AuthState.NONE
            : unlessBlocked(() -> ImportedUsers.read(database, warnings::add), blockers);
    ImportedState state = new ImportedState(0, auth == null ? 0 : auth.heapBytes());
    boolean isRead =
        unlessBlocked(() -> convert(database, state, options, phases), blockers) != null;
    state.excess().forEach(what -> blockers.add("change these in etcd: " + what));
    state.reportOrphans(warnings::add);
    boolean hasAuthentication = auth == null || auth.isEnabled();
    return new EtcdSurvey(
        members, hasAuthentication, isRead ? state.size() : null, blockers, warnings);
  }

  private static <T> @Nullable T unlessBlocked(Supplier<T> step, List<String> blockers) {
    try {
      return step.get();
    } catch (StorageFailure failure) {
      if (failure.exitCode() != ExitCode.USAGE) {
        throw failure;
      }
      blockers.add(String.valueOf(failure.getMessage()));
      return null;
    }
  }

  private BoltFile open(Options options, ObjLongConsumer<String> phases) {
    phases.accept("verifying the checksum", file.databaseBytes());
    verify(options);
    BoltFile database = new BoltFile(file);
    for (String bucket : List.of(KeyRecord.BUCKET, "lease", "meta", "auth")) {
      Damage.unless(database.hasBucket(bucket), 0, "bucket '" + bucket + "' is missing");
    }
    return database;
  }

  /** Adds the leases and the live keys to the state, and returns etcd's revision. */
  private long convert(
      BoltFile database, ImportedState state, Options options, ObjLongConsumer<String> phases) {
    long size = file.databaseBytes();
    LiveRecords live =
        LiveRecords.find(
            database, options.heapBytes / 2, () -> phases.accept("scanning the history", size));
    phases.accept("reading keys", size);
    database.scan("lease", (id, lease) -> state.addLease(lease));
    live.forEach(state::addKey);
    long revision = Math.max(live.lastRevision(), compactedRevision(database));
    if (database.hasChanged()) {
      throw changed();
    }
    return revision;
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
