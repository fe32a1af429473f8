package raftkv.raft;

import org.jspecify.annotations.Nullable;

/** The result of {@link RaftNode#propose}. */
public sealed interface ProposeResult {
  /** The command is in this leader's log. It takes effect if it is committed at that position. */
  record Accepted(LogPosition position) implements ProposeResult {}

  /**
   * Refused: this node does not lead.
   *
   * @param hint the leader that this node follows or that a peer named, or null
   */
  record NotLeader(@Nullable NodeId hint) implements ProposeResult {}

  /** Refused: leadership is being handed over. Ask again in a moment. */
  record HandingOver() implements ProposeResult {}

  /** Refused: too many proposals, or too many bytes of them, wait to be committed. */
  record Overloaded() implements ProposeResult {}

  /** Refused: the entry would not fit into a message, so no follower could ever receive it. */
  record TooLarge() implements ProposeResult {}

  /** Refused: no majority has free disk space for the command (safety rule 7.3). */
  record DiskFull() implements ProposeResult {}
}
