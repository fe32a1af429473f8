package raftkv.raft;

import org.jspecify.annotations.Nullable;

/** The kinds of log entries. The codes are part of the disk and wire format. */
public enum EntryKind {
  /** Begins a term (Raft §5.4.2, §8), or tests the disks before a removal. Empty body. */
  NOOP(1),
  /** A command for the state machine. */
  COMMAND(2),
  /** The cluster's first entry: id, members with incarnations, limits. Body: {@link Settings}. */
  SETTINGS(3),
  /** Never written: released versions store this kind, but cannot apply it (safety rule 13.14). */
  MEMBERS(4),
  /** Names the incarnation of a new or wiped voter (safety rule 5.4). Body: {@link Admission}. */
  ADMIT(5),
  /** Lists all members and their addresses (safety rule 13.1). Body: {@link Roster}. */
  CONFIG(6);

  private static final EntryKind[] ALL = values();

  private final byte code;

  EntryKind(int code) {
    this.code = (byte) code;
  }

  /** The kind's number in files and messages. */
  public byte code() {
    return code;
  }

  /** The kind with that number, or null if this version does not know it. */
  public static @Nullable EntryKind ofCode(byte code) {
    return code >= 1 && code <= ALL.length ? ALL[code - 1] : null;
  }
}
