package raftkv.storage;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import raftkv.ports.SnapshotFile;
import raftkv.ports.StateHash;
import raftkv.raft.ClusterId;
import raftkv.raft.HardState;
import raftkv.raft.Incarnation;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.storage.wal.PromisedStates;
import raftkv.storage.wal.PromisedStates.State;

/**
 * What a node may find at a start, given what its log and its snapshots have promised: the newest
 * durable snapshot or the one being written, then the entries that the log may hold, and nothing
 * that was never written. One older snapshot is kept, unless the newest came from a peer.
 */
final class NodePromises {
  /**
   * What a start has found.
   *
   * @param cluster the cluster in the identity, or null
   * @param hardState the core's hard state
   * @param stored all snapshots, newest first
   * @param behind the newest snapshot's position, after which {@code tail} begins
   * @param tail the log's entries after it
   * @param hash of the state with all of the tail applied
   */
  record Found(
      @Nullable ClusterId cluster,
      HardState hardState,
      List<SnapshotFile> stored,
      LogPosition behind,
      List<LogEntry> tail,
      StateHash hash) {
    /** This without the older snapshots, which may be deleted at any time. */
    boolean isSameAs(Found other) {
      return Objects.equals(cluster, other.cluster)
          && hardState.equals(other.hardState)
          && Objects.equals(newest(stored), newest(other.stored))
          && behind.equals(other.behind)
          && tail.equals(other.tail)
          && hash.equals(other.hash);
    }

    private static @Nullable SnapshotFile newest(List<SnapshotFile> files) {
      return files.isEmpty() ? null : files.get(0);
    }
  }

  final PromisedStates log = new PromisedStates();
  private final ScenarioLog text;
  private final Incarnation incarnation;

  /** Snapshots that were reported as durable and are still needed, newest first. */
  private List<SnapshotFile> promised = List.of();

  /** Older snapshots, which may still be there. */
  private final List<SnapshotFile> old = new ArrayList<>();

  private @Nullable SnapshotFile underWay;
  private boolean fromPeer;
  private @Nullable ClusterId joining;
  private boolean joined;

  /**
   * Promises nothing yet.
   *
   * @param incarnation the one that a blank node draws
   */
  NodePromises(ScenarioLog text, Incarnation incarnation) {
    this.text = text;
    this.incarnation = incarnation;
  }

  /** The cluster's id is being written to the identity. */
  void joining(ClusterId cluster) {
    joining = cluster;
  }

  /** The cluster's id is reported as durable. */
  void joined() {
    joined = true;
  }

  /** A snapshot of the node's own state is being written. */
  void saving(SnapshotFile file) {
    underWay = file;
    fromPeer = false;
  }

  /** A snapshot arrives from a peer. */
  void receiving(SnapshotFile file) {
    underWay = file;
    fromPeer = true;
  }

  /** The snapshot under way is reported as durable. */
  void snapshotPromised() {
    SnapshotFile file = underWay;
    if (file != null) {
      old.addAll(promised);
      boolean pair = !fromPeer && !promised.isEmpty();
      promised = pair ? List.of(file, promised.get(0)) : List.of(file);
      underWay = null;
    }
  }

  /** Compares what a start has found with the promises; returns the contradiction, or null. */
  @Nullable String objection(Found found) {
    boolean known = Objects.equals(found.cluster, joining);
    if (!known && (joined || found.cluster != null)) {
      return "the identity should name cluster " + joining;
    }
    String wrong = snapshotObjection(found.stored);
    if (wrong != null) {
      return wrong;
    }
    SnapshotFile newest = found.stored.isEmpty() ? null : found.stored.get(0);
    List<String> allowed = new ArrayList<>();
    for (State state : log.allowed()) {
      HardState hardState = hardState(state, newest);
      List<LogEntry> tail = tail(state, newest);
      if (hardState.equals(found.hardState) && tail.equals(found.tail)) {
        return stateObjection(found);
      }
      allowed.add(hardState + " and " + tail);
    }
    return "allowed are " + allowed;
  }

  private @Nullable String stateObjection(Found found) {
    int size = found.tail.size();
    LogPosition last = size == 0 ? found.behind : found.tail.get(size - 1).position();
    boolean right = last.isZero() || text.hashAt(last).equals(found.hash);
    return right ? null : "the state at " + last + " is another than it was";
  }

  private @Nullable String snapshotObjection(List<SnapshotFile> stored) {
    SnapshotFile coming = underWay;
    List<SnapshotFile> needed = promised;
    if (coming != null && stored.contains(coming)) {
      needed = fromPeer || promised.isEmpty() ? List.of(coming) : List.of(coming, promised.get(0));
    }
    if (stored.size() < needed.size() || !stored.subList(0, needed.size()).equals(needed)) {
      return "needed are the snapshots " + needed;
    }
    for (SnapshotFile file : stored) {
      if (!needed.contains(file) && !promised.contains(file) && !old.contains(file)) {
        return "nobody wrote the snapshot " + file;
      }
    }
    return null;
  }

  /** The node adopts the term of a snapshot, without a vote. */
  private HardState hardState(State state, @Nullable SnapshotFile newest) {
    HardState said = state.hardState();
    Incarnation own = said.incarnation().isNone() ? incarnation : said.incarnation();
    long term = newest == null ? 0 : newest.meta().lastIncluded().term();
    return term > said.term()
        ? new HardState(term, null, own, said.admitted())
        : new HardState(said.term(), said.votedFor(), own, said.admitted());
  }

  /** Checks safety rule 6.6. */
  private static List<LogEntry> tail(State state, @Nullable SnapshotFile newest) {
    if (newest == null) {
      return state.entries();
    }
    LogPosition last = newest.meta().lastIncluded();
    if (state.base().equals(last)) {
      return state.entries();
    }
    for (int i = 0; i < state.entries().size(); i++) {
      if (state.entries().get(i).position().equals(last)) {
        return state.entries().subList(i + 1, state.entries().size());
      }
    }
    return List.of();
  }
}
