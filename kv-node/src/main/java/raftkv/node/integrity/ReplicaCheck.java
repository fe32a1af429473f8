package raftkv.node.integrity;

import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.errors.StorageFailure;
import raftkv.node.turn.Inbox;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.node.turn.TextFormat;
import raftkv.ports.Fence;
import raftkv.ports.Lineage;
import raftkv.ports.PeerMessage;
import raftkv.ports.StateHash;
import raftkv.ports.StateMachine;
import raftkv.raft.LogEntry;
import raftkv.raft.LogReader;
import raftkv.raft.NodeId;
import raftkv.raft.NodeView;

/**
 * Exchanges state hashes with the other replicas, and acts on the comparison by {@link
 * StateComparison}. Fences this replica if a majority differs; the fence is reported only after it
 * is durable. Stops serving while it is not known which replica is right (safety rule 7.1). Owned
 * by the loop.
 */
public final class ReplicaCheck {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");

  private static final int TOLD = 16;

  private final NodeContext context;
  private final NodePorts ports;
  private final StateMachine machine;
  private final HashRing ring;
  private final StateComparison comparison;
  private final Inbox inbox;
  private final Runnable onDiverged;
  private long warnedIndex = Long.MIN_VALUE;

  /** The highest index at which a majority had this replica's hash, in this run. */
  private long agreedIndex;

  /** The indexes at which this replica has answered a difference, at most {@link #TOLD}. */
  private final TreeSet<Long> told = new TreeSet<>();

  /** Differences at or below this index are not answered any more. */
  private long toldBefore;

  /** Peers that wait for the hash at an index that is not applied yet. */
  private final SortedMap<NodeId, Long> asked = new TreeMap<>();

  public ReplicaCheck(
      NodeContext context, NodePorts ports, HashRing ring, Inbox inbox, Runnable onDiverged) {
    this.context = context;
    this.ports = ports;
    this.machine = ports.machine();
    this.ring = ring;
    this.inbox = inbox;
    this.onDiverged = onDiverged;
    this.comparison = new StateComparison(context.members(), ring);
  }

  /** Called when the latest configuration has changed. */
  public void onMembersChanged() {
    comparison.follow(context.members());
    asked.keySet().retainAll(context.peers());
  }

  /** Starts the timer that sends the state hash regularly, even if there are no writes. */
  public void start() {
    Fence raised = context.state.reportedFence();
    if (raised != null) {
      reportFence(raised);
    }
    speakLater();
  }

  private void speakLater() {
    long at = context.now() + context.config.digestNanos();
    context.deadlines.at(
        at,
        () -> {
          speak();
          speakLater();
        });
  }

  private void speak() {
    long index = machine.appliedIndex();
    if (context.state.isFenced() || index == 0 || !context.members().isMember(context.self())) {
      return;
    }
    // Records the hash again, so that later damage in memory is detected too.
    ring.record(index, machine.hash());
    tell(index, machine.hash());
  }

  private void tell(long index, StateHash hash) {
    PeerMessage.Digest digest = new PeerMessage.Digest(index, hash);
    for (NodeId peer : context.peers()) {
      ports.transport().send(peer, digest);
    }
  }

  /** Called after each applied entry. */
  public void onApplied(LogEntry entry) {
    long index = entry.index();
    ring.record(entry, machine.hash());
    if (index % interval() == 0) {
      speak();
    }
    if (!asked.isEmpty()) {
      answerAsked(index);
    }
    if (comparison.isAwaited(index)) {
      act(comparison.onReached(index));
    }
  }

  /** Handles a peer's state hash. */
  public void onStatement(NodeId peer, long index, StateHash hash) {
    act(comparison.onStatement(peer, index, hash, machine.appliedIndex()));
  }

  /** Answers a peer that asks for the hash at an index, as soon as this index is applied. */
  public void onAsked(NodeId peer, long index) {
    StateHash own = ring.at(index);
    if (own != null) {
      maybeTell(peer, index, own);
    } else if (index > machine.appliedIndex()) {
      asked.put(peer, index);
    }
  }

  private void answerAsked(long index) {
    for (NodeId peer : context.peers()) {
      Long wanted = asked.get(peer);
      if (wanted != null && wanted <= index) {
        asked.remove(peer);
        StateHash own = ring.at(wanted);
        if (own != null) {
          maybeTell(peer, wanted, own);
        }
      }
    }
  }

  private void maybeTell(NodeId peer, long index, StateHash hash) {
    if (!context.state.isFenced()) {
      ports.transport().send(peer, new PeerMessage.Digest(index, hash));
    }
  }

  /** Asks the other voters for their hash at an index that this replica wants confirmed. */
  public void askFor(long index) {
    comparison.retain(index);
    requestHashes(index);
  }

  private void requestHashes(long index) {
    for (NodeId peer : context.members().otherVoters()) {
      ports.transport().send(peer, new PeerMessage.DigestWanted(index));
    }
  }

  /** Whether a majority of the voters has this replica's hash at this index. */
  public boolean isConfirmed(long index, StateHash hash) {
    return comparison.isConfirmed(index, hash);
  }

  /**
   * What a peer needs to tell whether this node's snapshot continues its log. The sample is an
   * entry that this log has dropped: the peer may have got the later ones from here, and can
   * compare those by itself ({@link LogComparison}).
   */
  public Lineage lineageFor(NodeId peer) {
    long matchIndex =
        context.raft.view().peers().stream()
            .filter(each -> each.node().equals(peer))
            .mapToLong(NodeView.PeerView::matchIndex)
            .findAny()
            .orElse(0);
    long dropped = Math.min(matchIndex, context.raft.logBase().index());
    long index = ring.checksumAt(dropped) == 0 ? matchIndex : dropped;
    int checksum = ring.checksumAt(index);
    return new Lineage(LogReader.of(context.raft).landmarks(), checksum == 0 ? 0 : index, checksum);
  }

  int checksumAt(long index) {
    return ring.checksumAt(index);
  }

  long agreedIndex() {
    return agreedIndex;
  }

  private long interval() {
    return context.config.snapshots().interval();
  }

  private void act(StateComparison.Verdict verdict) {
    if (context.state.isFenced()) {
      return;
    }
    switch (verdict) {
      case StateComparison.Minority(var fence) -> fence(fence);
      case StateComparison.Doubtful(var fence) -> doubt(fence);
      case StateComparison.Agreed agreed -> agree(agreed);
      case StateComparison.Undecided _ -> {}
    }
  }

  /** Fences this replica because a written snapshot does not have the hash of its state. */
  public void onOwnStateWrong(Fence fence) {
    if (!context.state.isFenced()) {
      fence(fence);
    }
  }

  /** Discards all data about the old state after it was replaced. */
  public void onRestored() {
    ring.clear();
    asked.clear();
    told.clear();
    toldBefore = 0;
  }

  /**
   * Deletes the fence durably, after the state was replaced by the majority's (safety rule 7.1).
   */
  public void lowerFence() {
    ports
        .fences()
        .lower(failure -> {
          if (failure == null) {
            inbox.fenceLowered();
          } else {
            inbox.failed(failure);
          }
        });
  }

  /** The fence is deleted durably, so this replica serves again. */
  public void onFenceLowered() {
    context.state.lowerFence();
    LOG.warn(
        "fence lifted: this node's state was replaced with the majority's node={} term={}",
        context.self(),
        context.raft.term());
  }

  private void fence(Fence fence) {
    context.state.raiseFence(fence);
    onDiverged.run();
    ports.fences().raise(fence, failure -> onForced(failure));
  }

  private void onForced(@Nullable StorageFailure failure) {
    if (failure == null) {
      inbox.fenceForced();
    } else {
      inbox.failed(failure);
    }
  }

  /** The fence is durable, so it may be reported. */
  public void onFenceForced() {
    context.state.markFenceDurable();
    Fence fence = context.state.reportedFence();
    if (fence != null) {
      reportFence(fence);
    }
    onDiverged.run();
  }

  private void reportFence(Fence fence) {
    LOG.error(
        "fenced: this replica's state differs from the majority's and is not served until it is "
            + "replaced index={} own={} majority={} node={} term={}",
        fence.index(),
        fence.own(),
        fence.majority(),
        context.self(),
        context.raft.term());
  }

  private void doubt(Fence fence) {
    Fence before = context.state.doubt();
    if (before == null) {
      LOG.error(
          "state diverged: two replicas differ and neither has a majority; not serving until the"
              + " other members are up index={} own={} other={} node={} term={}",
          fence.index(),
          fence.own(),
          fence.majority(),
          context.self(),
          context.raft.term());
    }
    // The highest index counts: agreement at a lower index does not end the doubt.
    context.state.setDoubt(before != null && before.index() > fence.index() ? before : fence);
    onDiverged.run();
    tellOfDifference(fence.index());
  }

  /**
   * Sends this replica's hash to all peers, which do the same, so that a majority is found within a
   * round trip. Done once for each index, because otherwise the replicas would answer each other
   * forever.
   */
  private void tellOfDifference(long index) {
    StateHash own = ring.at(index);
    if (own != null && index > toldBefore && told.add(index)) {
      if (told.size() > TOLD) {
        toldBefore = Objects.requireNonNull(told.pollFirst());
      }
      tell(index, own);
      if (!context.members().isVoter(context.self())) {
        // Voters ignore a learner's hash, so it has to ask for theirs.
        requestHashes(index);
      }
    }
  }

  private void agree(StateComparison.Agreed agreed) {
    agreedIndex = Math.max(agreedIndex, agreed.index());
    Fence doubt = context.state.doubt();
    if (doubt != null && agreed.index() >= doubt.index()) {
      context.state.setDoubt(null);
      LOG.warn(
          "a majority has confirmed this replica's state: serving again node={} term={}",
          context.self(),
          context.raft.term());
    }
    if (agreed.others().isEmpty()) {
      return;
    }
    tellOfDifference(agreed.index());
    if (machine.appliedIndex() >= warnedIndex) {
      warnedIndex = machine.appliedIndex() + interval();
      LOG.warn(
          "state diverged on nodes {}: their hash differs from the majority's node={} term={}",
          TextFormat.list(agreed.others()),
          context.self(),
          context.raft.term());
    }
  }
}
