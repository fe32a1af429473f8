package raftkv.node.integrity;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import raftkv.node.turn.CurrentMembers;
import raftkv.ports.Fence;
import raftkv.ports.StateHash;
import raftkv.raft.NodeId;

/**
 * Compares the state hashes that replicas report for the same index (safety rule 7.1). A replica is
 * fenced if a majority has another hash. If hashes differ and no majority agrees, no replica is
 * trusted. Only voters count (safety rule 13.18). Owned by the loop.
 */
final class StateComparison {
  /** The number of hashes that are kept for each peer. */
  private static final int KEPT = 16;

  /** The result of a comparison at one index. */
  sealed interface Verdict {}

  /** There are not enough hashes to decide. */
  record Undecided() implements Verdict {}

  /** A majority has this replica's state. The states of {@code others} differ. */
  record Agreed(long index, List<NodeId> others) implements Verdict {}

  /** A majority has the same state, but this replica's differs. */
  record Minority(Fence fence) implements Verdict {}

  /** Two replicas differ, and no majority agrees with either. */
  record Doubtful(Fence fence) implements Verdict {}

  private final HashRing own;
  private int majority;

  /** 1 if this replica is a voter, else 0. */
  private int ownVote;

  private final SortedMap<NodeId, TreeMap<Long, StateHash>> said = new TreeMap<>();

  /** The lowest reported index that this replica has not applied yet. */
  private long nextIndex = Long.MAX_VALUE;

  /** The index of the state that this replica last wanted confirmed. */
  private long retainedIndex;

  StateComparison(CurrentMembers members, HashRing own) {
    this.own = own;
    follow(members);
  }

  /** Counts the voters of this configuration from now on, and forgets what others reported. */
  void follow(CurrentMembers members) {
    List<NodeId> others = members.otherVoters();
    majority = members.majority();
    ownVote = members.voters().size() - others.size();
    said.keySet().retainAll(others);
    others.forEach(peer -> said.putIfAbsent(peer, new TreeMap<>()));
  }

  /** Records a peer's state hash and compares it, if this replica has applied the index. */
  Verdict onStatement(NodeId peer, long index, StateHash hash, long appliedIndex) {
    TreeMap<Long, StateHash> statements = said.get(peer);
    if (statements == null) {
      return new Undecided();
    }
    statements.put(index, hash);
    if (statements.size() > KEPT) {
      statements.remove(oldestExcept(statements, index));
    }
    if (index > appliedIndex) {
      nextIndex = Math.min(nextIndex, index);
      return new Undecided();
    }
    return judge(index);
  }

  /** The answer to a lagging replica is older than all other hashes that the peer has sent. */
  private long oldestExcept(TreeMap<Long, StateHash> statements, long received) {
    long oldest = statements.firstKey();
    while (oldest == received || oldest == retainedIndex) {
      oldest = statements.higherKey(oldest);
    }
    return oldest;
  }

  /** Keeps the peers' hashes at this index, however many newer ones they send. */
  void retain(long index) {
    retainedIndex = index;
  }

  /** Whether a majority of the voters has this replica's hash at this index. */
  boolean isConfirmed(long index, StateHash hash) {
    return ownVote + holders(index, hash) >= majority;
  }

  /** Whether a peer has reported a hash for an index that this replica has reached only now. */
  boolean isAwaited(long appliedIndex) {
    return appliedIndex >= nextIndex;
  }

  /** Compares at all indexes that are reached now. Returns the last decisive result. */
  Verdict onReached(long appliedIndex) {
    Verdict verdict = new Undecided();
    for (Long index : awaitedThrough(appliedIndex)) {
      Verdict next = judge(index);
      verdict = next instanceof Undecided ? verdict : next;
    }
    return verdict;
  }

  private List<Long> awaitedThrough(long appliedIndex) {
    TreeMap<Long, Boolean> indexes = new TreeMap<>();
    for (TreeMap<Long, StateHash> statements : said.values()) {
      statements.tailMap(nextIndex).keySet().forEach(index -> indexes.put(index, true));
    }
    List<Long> reached = new ArrayList<>(indexes.headMap(appliedIndex, true).keySet());
    Long next = indexes.higherKey(appliedIndex);
    nextIndex = next == null ? Long.MAX_VALUE : next;
    return reached;
  }

  private Verdict judge(long index) {
    StateHash mine = own.at(index);
    if (mine == null) {
      return new Undecided();
    }
    List<NodeId> differing = new ArrayList<>();
    StateHash other = null;
    int agreeing = ownVote;
    for (Map.Entry<NodeId, TreeMap<Long, StateHash>> peer : said.entrySet()) {
      StateHash theirs = peer.getValue().get(index);
      if (mine.equals(theirs)) {
        agreeing++;
      } else if (theirs != null) {
        differing.add(peer.getKey());
        other = other == null || holders(index, theirs) > holders(index, other) ? theirs : other;
      }
    }
    if (agreeing >= majority) {
      return new Agreed(index, differing);
    }
    return other == null ? new Undecided() : contradicted(index, mine, other);
  }

  private Verdict contradicted(long index, StateHash mine, StateHash other) {
    Fence fence = new Fence(index, mine, other);
    return holders(index, other) >= majority ? new Minority(fence) : new Doubtful(fence);
  }

  private int holders(long index, @Nullable StateHash hash) {
    int holders = 0;
    for (TreeMap<Long, StateHash> statements : said.values()) {
      StateHash theirs = statements.get(index);
      holders += theirs != null && theirs.equals(hash) ? 1 : 0;
    }
    return holders;
  }
}
