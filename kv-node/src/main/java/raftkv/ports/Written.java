package raftkv.ports;

import raftkv.raft.Bytes;
import raftkv.raft.LogPosition;

/**
 * The outcome of a write that was committed and applied.
 *
 * @param position the position of its log entry; for an answer that was found in the sessions, an
 *     index whose state holds that answer
 * @param answer the state machine's answer, which may be a refusal
 * @param otherCopyUndecided whether the outcome of another copy of the write is unknown. Then a
 *     refusal applies only to this copy, and the write may still take effect (safety rule 3.3)
 */
public record Written(LogPosition position, Bytes answer, boolean otherCopyUndecided) {}
