package raftkv.admin.restore;

import org.jspecify.annotations.Nullable;
import raftkv.boot.DirectoryRecovery;
import raftkv.ports.LogFragments;
import raftkv.raft.LogPosition;
import raftkv.raft.SnapshotMeta;
import raftkv.storage.snapshot.StartChoice;
import raftkv.storage.wal.RecoveredLog;

/**
 * How far a data directory reaches. After the loss of a majority, the survivor with the highest
 * last term, and then index, is the one to restore from (safety rule 13.13).
 *
 * @param last the last entry of the log, or of a snapshot that replaces the log
 * @param uncommitted the number of entries up to it that are not known to be committed
 */
public record LogEnd(LogPosition last, long uncommitted) {
  public static LogEnd of(DirectoryRecovery contents) {
    return switch (contents) {
      case DirectoryRecovery.Damaged damaged -> of(damaged.log().fragments());
      case DirectoryRecovery.Intact intact -> of(intact.snapshot(), intact.log());
    };
  }

  private static LogEnd of(@Nullable SnapshotMeta snapshot, RecoveredLog log) {
    if (StartChoice.of(snapshot, log.entries()) instanceof StartChoice.Reset reset) {
      return new LogEnd(reset.snapshot().lastIncluded(), 0);
    }
    long covered = snapshot == null ? 0 : snapshot.lastIncluded().index();
    LogPosition last = log.entries().last();
    return new LogEnd(last, last.index() - Math.max(covered, log.commitIndex()));
  }

  private static LogEnd of(LogFragments damaged) {
    LogPosition last = damaged.last();
    return new LogEnd(last, Math.max(0, last.index() - damaged.commitIndex()));
  }
}
