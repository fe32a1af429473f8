package raftkv.node.limits;

import java.util.List;
import raftkv.ports.AnswerBook;
import raftkv.ports.DiskBudget;
import raftkv.raft.Bytes;

/**
 * Decides which stored answers a full disk gives up (ADR 89). A delete moves the old value into its
 * answer, and a client that exits never acknowledges it. Owned by the loop.
 */
final class AnswerRelease {
  /** Time for a client to retry after a lost response. A delete may have to wait this long. */
  private static final long SETTLED_NANOS = 1_000_000_000L;

  /** After this time, a client is not expected to send the sequence numbers that it skipped. */
  private static final long IDLE_NANOS = 10_000_000_000L;

  private static final int MAX_COMMANDS = 64;

  /** Applied indexes, since the disk became full. */
  private final RevisionTimes times = new RevisionTimes();

  /** Returns the commands to write now. Called regularly. */
  List<Bytes> check(AnswerBook answers, DiskBudget disk, boolean full, long now, long applied) {
    if (!full && !disk.isShort()) {
      times.forgetBefore(Long.MAX_VALUE);
      return List.of();
    }
    times.record(now, applied, IDLE_NANOS);
    long idleIndex = times.revisionAt(now - IDLE_NANOS);
    times.forgetBefore(idleIndex);
    return disk.wantsFewerAnswers(answers.bytes())
        ? answers.releaseCommands(
            disk.negligibleAnswerBytes(),
            times.revisionAt(now - SETTLED_NANOS),
            idleIndex,
            MAX_COMMANDS)
        : List.of();
  }
}
