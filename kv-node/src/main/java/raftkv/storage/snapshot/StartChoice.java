package raftkv.storage.snapshot;

import org.jspecify.annotations.Nullable;
import raftkv.raft.LogPosition;
import raftkv.raft.SnapshotMeta;
import raftkv.raft.StoredLog;

/**
 * What a node starts from, given its newest valid snapshot S and its log (safety rule 6.6). The
 * log's base is the position before its first entry.
 *
 * <pre>
 *   no snapshot          base is 0                               LogAlone
 *                        base above 0                            Damage
 *   S below the base     entries between them are missing        Damage
 *   S in the log         S is the base or one of the entries     Keep: the entries after S stay
 *   S after the log      the log ends before S                   Reset
 *   S not in the log     the log has another term at S's index   Reset
 * </pre>
 *
 * <p>The Raft core keeps or resets the log, from {@code DurableState}. A reset is durable before
 * the node sends its first message. After damage nothing is dropped: a peer has to send a snapshot
 * at or above the base.
 */
public sealed interface StartChoice {
  /** Calls the method for this kind of choice. */
  <R> R match(Cases<R> cases);

  /** One method for each kind of choice. */
  interface Cases<R> {
    /** There is only the log. */
    R logAlone();

    /** The node starts from both snapshot and log. */
    R keep(SnapshotMeta snapshot);

    /** The snapshot replaces the log. */
    R reset(SnapshotMeta snapshot);

    /** Entries between snapshot and log are missing. */
    R damage(Damage damage);
  }

  /** There is no snapshot, and the log is complete. */
  record LogAlone() implements StartChoice {
    @Override
    public <R> R match(Cases<R> cases) {
      return cases.logAlone();
    }
  }

  /** The node restores the snapshot and keeps its log. */
  record Keep(SnapshotMeta snapshot) implements StartChoice {
    @Override
    public <R> R match(Cases<R> cases) {
      return cases.keep(snapshot);
    }
  }

  /** The node restores the snapshot, which replaces the whole log. */
  record Reset(SnapshotMeta snapshot) implements StartChoice {
    @Override
    public <R> R match(Cases<R> cases) {
      return cases.reset(snapshot);
    }
  }

  /** Entries between snapshot and log are missing. */
  record Damage(@Nullable SnapshotMeta snapshot, LogPosition base) implements StartChoice {
    /** Describes the gap, for the operator. */
    public String sentence() {
      return "the WAL starts after "
          + base
          + ", "
          + (snapshot == null
              ? "but there is no valid snapshot"
              : "but the newest valid snapshot ends at " + snapshot.lastIncluded());
    }

    @Override
    public <R> R match(Cases<R> cases) {
      return cases.damage(this);
    }
  }

  /**
   * Decides what to start from. Changes nothing.
   *
   * @param newest the newest valid snapshot, or null
   */
  static StartChoice of(@Nullable SnapshotMeta newest, StoredLog log) {
    LogPosition base = log.base();
    if (newest == null) {
      return base.isZero() ? new LogAlone() : new Damage(null, base);
    }
    LogPosition last = newest.lastIncluded();
    if (last.index() < base.index()) {
      return new Damage(newest, base);
    }
    boolean contained =
        last.equals(base) || log.spans().stream().anyMatch(span -> span.contains(last));
    return contained ? new Keep(newest) : new Reset(newest);
  }
}
