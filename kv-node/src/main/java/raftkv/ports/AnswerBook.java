package raftkv.ports;

import java.util.List;
import raftkv.raft.Bytes;

/**
 * The answers that sessions store for retries, as far as a node with a full disk acts on them (ADR
 * 89). Used on the loop, and valid until the next entry is applied.
 */
public interface AnswerBook {
  /** An upper estimate of their part of a checkpoint. */
  long bytes();

  /**
   * The commands that make sessions forget answers, one per session, those that free most first.
   *
   * @param minBytes there are none unless at least this much can be freed
   * @param settledIndex answers that were stored after this index stay
   * @param idleIndex a session that was not used after this index also loses the answers that
   *     follow a missing sequence number, if it stores entries
   * @param max the most commands to return
   */
  List<Bytes> releaseCommands(long minBytes, long settledIndex, long idleIndex, int max);
}
