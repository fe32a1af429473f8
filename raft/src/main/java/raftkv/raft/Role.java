package raftkv.raft;

import org.jspecify.annotations.Nullable;

/**
 * The role of a node in its term. Each role has only the fields that it needs, so a follower cannot
 * have a leader's fields. {@link RaftNode} lists the changes of role, and makes them.
 */
abstract sealed class Role permits Follower, Candidate, Leader {
  final RaftNode node;

  Role(RaftNode node) {
    this.node = node;
  }

  abstract NodeView.RoleName name();

  /** The leader of the current term, or null if this role knows none. */
  abstract @Nullable NodeId leader();

  /** Whether this node hears a live leader. Then it helps nobody to campaign (thesis §4.2.3). */
  abstract boolean isSticky();

  /** The lateness of the nodes that this role waits for, as they last reported it. */
  abstract long awaitedLatenessNanos();

  /** When {@link #expireTimers} has to be called next. */
  abstract long nextDeadlineNanos();

  abstract void expireTimers();

  abstract void onPreVoteReply(NodeId from, RaftMessage.PreVoteReply reply);

  abstract void onRequestVoteReply(NodeId from, RaftMessage.RequestVoteReply reply);

  abstract void onAppendEntriesReply(NodeId from, RaftMessage.AppendEntriesReply reply);

  abstract void onTimeoutNow(NodeId from, RaftMessage.TimeoutNow message);

  abstract void onReadIndex(NodeId from, RaftMessage.ReadIndex message);

  abstract void onReadIndexReply(NodeId from, RaftMessage.ReadIndexReply reply);

  abstract void onLinkLost(NodeId peer);

  /** Called when a write has become durable. */
  abstract void onPersisted();

  /** Called when the state machine has applied more entries. */
  abstract void onApplied();

  abstract ProposeResult propose(Bytes command, DiskSpace space);

  abstract ReadResult confirmRead(long readId);

  abstract TransferResult transferTo(@Nullable NodeId target);

  /** Ends the role, and settles every read that waits in it. */
  abstract void onEnd();

  /** Adds this role's messages to the Ready. The current term is durable. */
  abstract void emit(ReadyBuilder ready);
}
