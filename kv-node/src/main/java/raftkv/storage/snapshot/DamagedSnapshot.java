package raftkv.storage.snapshot;

import org.jspecify.annotations.Nullable;
import raftkv.errors.VersionedRefusal;
import raftkv.ports.StateHash;

/** These bytes cannot be read as a snapshot by this version. */
final class DamagedSnapshot extends Exception {
  private static final long serialVersionUID = 1L;

  /** Whether a newer version could read the file. */
  enum Reason {
    /** Some bytes are wrong or missing. */
    DAMAGED,
    /** The file is intact, but its format is newer than this version. */
    NEWER_FORMAT
  }

  private final Reason reason;
  private final long offset;
  private final transient @Nullable StateHash hash;

  DamagedSnapshot(long offset, String what) {
    this(Reason.DAMAGED, offset, what, null);
  }

  private DamagedSnapshot(Reason reason, long offset, String what, @Nullable StateHash hash) {
    super("at offset " + offset + ": " + what);
    this.reason = reason;
    this.offset = offset;
    this.hash = hash;
  }

  static DamagedSnapshot newer(String what) {
    return new DamagedSnapshot(Reason.NEWER_FORMAT, 0, what, null);
  }

  /** Every checksum is right, but the state's hash differs from the one in the footer. */
  static DamagedSnapshot otherState(SnapshotFooter footer, StateHash found) {
    return new DamagedSnapshot(
        Reason.DAMAGED,
        footer.offset(),
        "state hash mismatch: computed " + found + ", but the footer has " + footer.hash(),
        found);
  }

  /** The checksums are right, but this version cannot parse the state. */
  static DamagedSnapshot noState(long offset, IllegalArgumentException malformed) {
    boolean newer = malformed instanceof VersionedRefusal refusal && refusal.isNewerFormat();
    return new DamagedSnapshot(
        newer ? Reason.NEWER_FORMAT : Reason.DAMAGED,
        offset,
        String.valueOf(malformed.getMessage()),
        StateHash.EMPTY);
  }

  /**
   * The hash of the state that was found, if all checksums are right; {@link StateHash#EMPTY} if
   * the state cannot be parsed; else null.
   */
  @Nullable StateHash hash() {
    return hash;
  }

  Reason reason() {
    return reason;
  }

  /** The offset in the file. */
  long offset() {
    return offset;
  }
}
