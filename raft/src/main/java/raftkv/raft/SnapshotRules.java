package raftkv.raft;

/**
 * What a snapshot does to the log and the state machine (Raft §7, safety rules 1.3, 6.6 and 7.1).
 * The snapshot is this node's own, or one from the leader, or one that replaces a state machine
 * that is not trusted.
 */
final class SnapshotRules {
  private final RaftNode node;
  private final ReadyBuilder ready;

  SnapshotRules(RaftNode node, ReadyBuilder ready) {
    this.node = node;
    this.ready = ready;
  }

  /**
   * A snapshot of this node is durable, so the log may be compacted. It is ignored if it ends after
   * the applied index: the state that it was taken from has been replaced since.
   */
  void saved(SnapshotMeta meta, long droppedIndex) {
    if (meta.lastIncluded().index() <= node.log().appliedIndex()) {
      node.stable().compactTo(meta.lastIncluded(), droppedIndex);
    }
  }

  /**
   * A leader's snapshot has arrived. If it is not ahead of the commit index, nothing is missing.
   */
  void arrived(NodeId from, long term, SnapshotMeta meta) {
    node.adoptIfHigher(from, term);
    if (meta.lastIncluded().index() > node.commitIndex()) {
      install(meta);
    } else if (node.role() instanceof Follower follower) {
      follower.oweReply();
    }
  }

  /**
   * A snapshot has arrived for a state machine that is not trusted. If it is not ahead of the
   * commit index, only the state machine is replaced: log, commit index and hard state are right. A
   * snapshot that ends before the log's base cannot be used, because the entries after it are gone.
   */
  boolean arrivedFenced(NodeId from, long term, SnapshotMeta meta) {
    node.adoptIfHigher(from, term);
    LogPosition lastIncluded = meta.lastIncluded();
    if (lastIncluded.index() < node.log().base().index()) {
      return false;
    }
    if (lastIncluded.index() > node.commitIndex()) {
      install(meta);
      return true;
    }
    node.log().replayFrom(lastIncluded);
    ready.restore(meta);
    if (node.role() instanceof Follower follower) {
      follower.onStateReplaced();
    }
    return true;
  }

  /** Installs a snapshot that is ahead of the commit index. */
  private void install(SnapshotMeta meta) {
    if (node.role() instanceof Candidate) {
      // The log that its requests describe may be replaced now.
      node.becomeFollower(null);
    }
    ready.restore(meta);
    boolean replaced = node.stable().install(meta);
    Check.that(
        !replaced || !node.isLeader(),
        "a leader's log has all committed entries" + Check.UNLESS_ROLLED_BACK);
    if (node.role() instanceof Follower follower) {
      follower.onSnapshotInstalled(meta.lastIncluded().index());
    }
  }
}
