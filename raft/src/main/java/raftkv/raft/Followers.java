package raftkv.raft;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A leader's followers, and what a majority of the voters has reached. Only voters that count are
 * included in a majority, and this node itself only if it counts (safety rules 2.2, 5.3, 13.18).
 * The other followers are learners, and removed members that have yet to hear of their removal.
 */
final class Followers {
  /**
   * How long a leader waits for a silent learner or departing member (safety rules 13.7, 13.10).
   */
  static final long PATIENCE_NANOS = 10_000_000_000L;

  /** The value of a member that does not count. */
  private static final long NOTHING = Long.MIN_VALUE;

  /**
   * A follower that lacks no more entries than this is as good a successor as one that has all: it
   * gets them in less time than the choice of another one takes.
   */
  private static final long SMALL_LAG_ENTRIES = 64;

  private interface Figure {
    long of(Progress progress);
  }

  private final RaftNode node;
  private final SortedMap<NodeId, Progress> followers = new TreeMap<>();

  /** The followers that are voters. */
  private final ArrayList<Progress> voters = new ArrayList<>();

  /** Scratch space for {@link #byMajority}: one value for each voter, this node included. */
  private long[] values = {};

  Followers(RaftNode node) {
    this.node = node;
    Membership committed = node.configuration().committed();
    if (committed != null) {
      // The previous leader may have left a removal uncommitted, and so untold.
      addMissing(committed.allMembers());
    }
    reconfigure();
  }

  /** Adopts the latest membership in the log (safety rule 13.2). */
  void reconfigure() {
    Configuration configuration = node.configuration();
    addMissing(configuration.members());
    voters.clear();
    for (Progress progress : followers.values()) {
      if (configuration.members().contains(progress.peer)) {
        progress.listed(configuration.voters().contains(progress.peer));
      } else if (!progress.isDeparting()) {
        progress.departs(configuration.index(), node.now() + PATIENCE_NANOS);
      }
      if (progress.isVoter()) {
        voters.add(progress);
      }
    }
    values = new long[configuration.voters().size()];
  }

  private void addMissing(List<NodeId> members) {
    for (NodeId member : members) {
      if (!member.equals(node.self()) && !followers.containsKey(member)) {
        Progress progress = new Progress(member, node.log().lastIndex() + 1);
        progress.silentSince(node.now());
        followers.put(member, progress);
      }
    }
  }

  /** Stops replicating to removed members that know of their removal, or had their time to. */
  void dropDeparted() {
    if (followers.size() > voters.size()) {
      followers.values().removeIf(progress -> progress.hasDeparted(node.now()));
    }
  }

  /** Whether this node is a majority by itself. */
  boolean isSoleVoter() {
    return voters.isEmpty();
  }

  @Nullable Progress of(NodeId peer) {
    return followers.get(peer);
  }

  /** All followers, in ascending order of their ids. */
  Collection<Progress> all() {
    return followers.values();
  }

  boolean counts(Progress progress) {
    return !progress.isDistrusted() && votingRules().counts(progress.peer, progress.identity());
  }

  /** Whether this node and the follower with that identity are a majority (ADR 131). */
  boolean isPartner(Progress progress, @Nullable VoterIdentity identity) {
    return Quorum.majorityOf(values.length) == 2
        && node.stable().selfCounts()
        && !progress.isDistrusted()
        && votingRules().counts(progress.peer, identity);
  }

  /** Whether the follower has echoed a round of this term, and is not silent. */
  boolean responds(Progress progress) {
    return progress.echoedRound() > 0 && isHeard(progress);
  }

  /** Whether the follower was heard, or first addressed, within the last election timeout. */
  boolean isHeard(Progress progress) {
    return progress.silenceNanos(node.now()) < node.longestTimeoutNanos();
  }

  /** Which of the current voters can help to commit. */
  RollCall rollCall() {
    return rollCall(votingRules().voters(), this::canStore);
  }

  /** Which of the current voters respond, even if their disks are full. */
  RollCall rollCallOfResponses() {
    return rollCall(votingRules().voters(), voter -> true);
  }

  /** Which voters could help to commit after promoting that learner. */
  RollCall rollCallWith(NodeId promoted) {
    SortedSet<NodeId> resulting = new TreeSet<>(votingRules().voters());
    resulting.add(promoted);
    return rollCall(resulting, this::canStore);
  }

  /**
   * Which voters could help to commit after removing that one.
   *
   * @param storedIndex they must also have stored the log up to here
   */
  RollCall rollCallWithout(NodeId removed, long storedIndex) {
    SortedSet<NodeId> resulting = new TreeSet<>(votingRules().voters());
    resulting.remove(removed);
    return rollCall(resulting, voter -> canStore(voter) && storedIndex(voter) >= storedIndex);
  }

  /** A promoted learner would count at once, but a wiped voter not (safety rule 13.1). */
  private RollCall rollCall(Collection<NodeId> resulting, Predicate<NodeId> isAble) {
    List<NodeId> absent = new ArrayList<>();
    for (NodeId voter : resulting) {
      Progress progress = followers.get(voter);
      boolean isPresent =
          progress == null || (responds(progress) && (!progress.isVoter() || counts(progress)));
      if (!isPresent || !isAble.test(voter)) {
        absent.add(voter);
      }
    }
    return new RollCall(resulting.size(), absent);
  }

  /**
   * Whether a member, which may be this node, can be relied on for the next entry. One whose disk
   * is full or hung, or that waits for a snapshot, still responds to heartbeats.
   */
  private boolean canStore(NodeId member) {
    Progress progress = followers.get(member);
    return progress == null ? node.abilities().mayLead() : progress.mayLead();
  }

  /**
   * Whether every voter that responds could store the next entry soon: it reports no fault, and has
   * been sent all that is committed.
   */
  boolean doRespondingVotersKeepUp() {
    for (Progress progress : voters) {
      boolean keepsUp = progress.mayLead() && progress.nextIndex() > node.commitIndex();
      if (!keepsUp && responds(progress)) {
        return false;
      }
    }
    return true;
  }

  private long storedIndex(NodeId member) {
    Progress progress = followers.get(member);
    return progress == null ? node.stable().durableIndex() : progress.matchIndex();
  }

  /**
   * The followers that may take over, best first. Those that lack only a few entries come before
   * the others. Within each group the order is that of the ring of voters after this node, in which
   * clients look for a new leader.
   */
  List<NodeId> successors(Predicate<Progress> mayTakeOver) {
    long highest = 0;
    List<Progress> able = new ArrayList<>();
    for (Progress progress : followers.values()) {
      if (mayTakeOver.test(progress)) {
        able.add(progress);
        highest = Math.max(highest, progress.matchIndex());
      }
    }
    long enough = highest - SMALL_LAG_ENTRIES;
    able.sort(
        Comparator.comparing((Progress one) -> one.matchIndex() < enough)
            .thenComparingInt(one -> votingRules().votersBetween(node.self(), one.peer)));
    List<NodeId> successors = new ArrayList<>();
    able.forEach(progress -> successors.add(progress.peer));
    return successors;
  }

  /** The highest index that is durable on a majority. The leader's own disk is one of them. */
  long matchedByMajority() {
    return byMajority(node.stable().durableIndex(), Progress::matchIndex);
  }

  /** The newest time at which a majority is known to have followed this leader. */
  long contactByMajority() {
    return byMajority(node.now(), Progress::contactNanos);
  }

  /** The newest time since which answers of a majority have arrived. */
  long heardByMajority() {
    return byMajority(node.now(), Progress::heardNanos);
  }

  /**
   * The lateness of the slowest node in the fastest majority, so that one slow node is not waited
   * for. 0 until a majority has answered.
   */
  long latenessOfFastestMajority() {
    long least = byMajority(0, progress -> -progress.latenessNanos());
    return least == NOTHING ? 0 : -least;
  }

  /** Whether a majority remains without the voters whose links have broken. */
  boolean isMajorityLinked() {
    int lost = 0;
    for (Progress progress : voters) {
      lost += progress.isLinkLost ? 1 : 0;
    }
    return values.length - lost >= Quorum.majorityOf(values.length);
  }

  /** The newest round that a majority has echoed. */
  long echoedByMajority() {
    return byMajority(Long.MAX_VALUE, Progress::echoedRound);
  }

  /**
   * Whether enough voters have free disk space for a majority. A member that has not replied in
   * this term, does not count, is silent or waits for a snapshot is no help: writes would use up
   * the reserve of a full one. If no disk is full, the answer is yes: then disk space is not what
   * is missing.
   */
  boolean hasSpaceOnMajority() {
    int able = node.abilities().mayAppend() ? 1 : 0;
    int full = 1 - able;
    for (Progress progress : voters) {
      boolean hasRoom = progress.abilities().mayAppend();
      full += hasRoom ? 0 : 1;
      boolean helps =
          progress.identity() != null
              && counts(progress)
              && isHeard(progress)
              && progress.state() != Progress.State.SNAPSHOT;
      able += hasRoom && helps ? 1 : 0;
    }
    return full == 0 || able >= Quorum.majorityOf(values.length);
  }

  boolean mayAnyVoterHaveSpace() {
    for (Progress progress : voters) {
      if (progress.abilities().mayAppend()) {
        return true;
      }
    }
    return false;
  }

  private long byMajority(long own, Figure figure) {
    Arrays.fill(values, NOTHING);
    for (int i = 0; i < voters.size(); i++) {
      if (counts(voters.get(i))) {
        values[i] = figure.of(voters.get(i));
      }
    }
    if (node.stable().selfCounts()) {
      values[voters.size()] = own;
    }
    return Quorum.reachedByMajority(values);
  }

  private VotingRules votingRules() {
    return node.stable().votingRules();
  }
}
