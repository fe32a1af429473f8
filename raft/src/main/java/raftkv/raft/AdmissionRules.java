package raftkv.raft;

import org.jspecify.annotations.Nullable;

/**
 * How a leader promotes a learner, and readmits a voter whose data is new (safety rules 5.4, 13.7).
 * The peer follows without counting. Once no {@link Obstacle} is left, the leader appends an ADMIT
 * entry that names the peer's incarnation.
 *
 * <p>A voter that has lost entries under its old incarnation is made to draw a new one first
 * (safety rule 5.11).
 */
final class AdmissionRules {
  private final RaftNode node;
  private final Leader leader;
  private final Followers followers;

  AdmissionRules(RaftNode node, Leader leader, Followers followers) {
    this.node = node;
    this.leader = leader;
    this.followers = followers;
  }

  /** Handles a response of a peer, and admits the peer if it is time for that. */
  void onReply(Progress progress) {
    if (!needsAdmission(progress)) {
      progress.catchUp.reset();
      return;
    }
    if (progress.state() == Progress.State.REPLICATE) {
      progress.catchUp.onReply(progress.matchIndex(), leader.knownIndex(), node.now());
    }
    if (progress.isDistrusted()) {
      maybeRetire(progress);
    } else if (!membership().isReplica(progress.peer) && obstacle(progress) == null) {
      VoterIdentity identity = Check.present(progress.identity(), "the peer has responded");
      Admission admission = new Admission(progress.peer, identity.incarnation());
      leader.appendChange(EntryKind.ADMIT, admission.encode());
      node.notice(new Notice.Admitting(admission.node(), admission.incarnation()));
    }
  }

  /**
   * Handles a peer that lacks entries which it has acknowledged. It may have forgotten votes too,
   * which no entries restore. Those matter only to a voter, and only if there are majorities that
   * share no other node, so not among two voters.
   */
  void onLostEntries(Progress progress) {
    boolean distrust = isNamed(progress) && membership().members().size() > 2;
    node.notice(new Notice.EntriesLost(progress.peer, progress.matchIndex(), distrust));
    progress.lostEntries(distrust);
  }

  /**
   * Names an incarnation that nobody holds, so that no later leader counts the distrusted one. That
   * entry takes effect at once, so the other voters must be able to commit it.
   */
  private void maybeRetire(Progress progress) {
    if (isNamed(progress)
        && hasCaughtUp(progress)
        && leader.mayChangeMembers()
        && followers.rollCall().hasMajority()) {
      Admission nobody = new Admission(progress.peer, Incarnation.draw(node.random()));
      leader.appendChange(EntryKind.ADMIT, nobody.encode());
    }
  }

  /**
   * What keeps that peer from being admitted now. Null if nothing does, or if it needs no
   * admission. For a replica, what would keep it from being promoted on request.
   */
  @Nullable Obstacle obstacle(Progress progress) {
    if (!needsAdmission(progress)) {
      return null;
    }
    Obstacle own = obstacleAt(progress);
    if (own != null) {
      return own;
    }
    if (!leader.mayChangeMembers()) {
      return Obstacle.CHANGE_IN_PROGRESS;
    }
    // A replica that caught up long ago proves its disk by storing the entry that promotes it.
    if (progress.matchIndex() < membership().configurationIndex()) {
      return Obstacle.CATCHING_UP;
    }
    // Readmission leaves the quorum as it is, and may be the way out for a cluster with a full
    // disk.
    RollCall resulting =
        progress.isVoter()
            ? followers.rollCallOfResponses()
            : followers.rollCallWith(progress.peer);
    if (!resulting.hasMajority()) {
      return Obstacle.NO_QUORUM;
    }
    return awaitsSecondLearner(progress) ? Obstacle.AWAITS_SECOND_LEARNER : null;
  }

  /** Whether the peer is a learner, or a voter whose incarnation is distrusted or not named. */
  private boolean needsAdmission(Progress progress) {
    if (!progress.isVoter()) {
      return !progress.isDeparting();
    }
    return progress.identity() != null && (progress.isDistrusted() || !isNamed(progress));
  }

  private boolean isNamed(Progress progress) {
    VoterIdentity identity = progress.identity();
    return identity != null && membership().names(progress.peer, identity.incarnation());
  }

  private boolean hasCaughtUp(Progress progress) {
    return progress.state() == Progress.State.REPLICATE
        && progress.catchUp.isDone(progress.matchIndex(), node.now());
  }

  /**
   * The obstacle that lies with the peer itself, or null.
   *
   * <p>A peer that says it is admitted was named once. It runs on an older volume and does not know
   * that yet. It is not admitted here, because it would count before its ADMIT is committed. It
   * will draw a new incarnation (safety rule 5.1).
   */
  @Nullable Obstacle obstacleAt(Progress progress) {
    VoterIdentity identity = progress.identity();
    if (identity == null || !followers.isHeard(progress)) {
      return Obstacle.SILENT;
    }
    String recorded = membership().address(progress.peer);
    if (recorded != null && !recorded.equals(node.addressReached(progress.peer))) {
      return Obstacle.WRONG_ADDRESS;
    }
    if (identity.admitted() || progress.isDistrusted()) {
      return Obstacle.OLD_VOLUME;
    }
    if (!hasCaughtUp(progress)) {
      return Obstacle.CATCHING_UP;
    }
    return progress.abilities().mayLead() ? null : Obstacle.UNHEALTHY;
  }

  /**
   * Whether this promotion should wait for that of another learner. An even number of voters needs
   * a larger majority and tolerates no more failures, so it should be passed quickly.
   */
  private boolean awaitsSecondLearner(Progress first) {
    boolean becomesEven = !first.isVoter() && membership().members().size() % 2 == 1;
    if (!becomesEven || !awaitsPromotion(first)) {
      return false;
    }
    boolean isExpected = false;
    for (Progress other : followers.all()) {
      if (other.peer.equals(first.peer) || !awaitsPromotion(other)) {
        continue;
      }
      Obstacle obstacle = obstacleAt(other);
      if (obstacle == null) {
        return false;
      }
      isExpected |=
          obstacle == Obstacle.SILENT
              ? other.silenceNanos(node.now()) < Followers.PATIENCE_NANOS
              : obstacle == Obstacle.CATCHING_UP;
    }
    return isExpected;
  }

  private boolean awaitsPromotion(Progress progress) {
    return !progress.isVoter() && !progress.isDeparting() && !membership().isReplica(progress.peer);
  }

  private Membership membership() {
    return leader.membership();
  }
}
