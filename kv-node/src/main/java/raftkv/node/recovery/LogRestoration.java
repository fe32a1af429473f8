package raftkv.node.recovery;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.errors.StorageFailure;
import raftkv.node.contract.Condition;
import raftkv.node.contract.Requests;
import raftkv.node.integrity.OfferCheck;
import raftkv.node.turn.NodeConfig;
import raftkv.ports.EventLoop;
import raftkv.ports.LogFragments;
import raftkv.ports.LogPage;
import raftkv.ports.LogQuestion;
import raftkv.ports.PeerMessage;
import raftkv.ports.SnapshotAnswer;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotStore;
import raftkv.ports.SnapshotStore.Received;
import raftkv.ports.Transport;
import raftkv.ports.Written;
import raftkv.raft.Envelope;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;
import raftkv.raft.RaftMessage;

/**
 * Restores a log that has lost durable data, before the node takes part (safety rules 6.2 to 6.5):
 *
 * <pre>
 *   nothing missing, hard state intact --------------------------> healed
 *   newest hard state lost --------------------------------------> begins anew
 *   ask every peer for the missing entries, again each second
 *     a peer's log contains the anchor: take its entries ---------> healed, when complete
 *     a peer has them in a snapshot: receive and store it --------> covered: read the disk again
 *     no voter's log contains the anchor -------------------------> begins anew
 *     a leader with a quorum does not contain it -----------------> begins anew
 *     the others lack or contradict what was committed here -------> failed: a fork
 * </pre>
 *
 * <p>A snapshot can replace lost entries if it reaches the anchor, or if it comes from a log that
 * contains the anchor. Intact entries after the snapshot are kept (safety rule 6.6). The node keeps
 * its identity, because nothing durable is lost in the end.
 *
 * <p>Meanwhile the node answers the same questions of peers from its intact entries. It takes no
 * part in elections or replication. Owned by the loop, except {@link #start} and the methods that
 * the transport calls.
 */
public final class LogRestoration {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");
  private static final long ROUND_NANOS = 1_000_000_000L;

  /** A leader has a majority if one followed it this recently. The age includes a round trip. */
  private static final long QUORUM_CONTACT_NANOS = 1_000_000_000L;

  /** The number of rounds between two log lines. */
  private static final int ROUNDS_A_LINE = 5;

  /** The data from which the node starts. The log in it has no gaps, but is not written yet. */
  public sealed interface Result {
    /** The log that replaces the damaged one; null if the disk must be read again. */
    @Nullable LogFragments log();

    /** The complete log. */
    record Healed(LogFragments log) implements Result {}

    /**
     * The intact beginning of the log, without an identity. The node must be admitted again before
     * it counts.
     */
    record Anew(LogFragments log, String reason) implements Result {}

    /**
     * A peer's snapshot was stored that covers the lost entries, or the first of them. The
     * snapshots and the log must be read again as at a start, so a crash at any moment does no
     * harm.
     */
    record Covered(SnapshotFile snapshot) implements Result {
      @Override
      public @Nullable LogFragments log() {
        return null;
      }
    }

    /** The disk failed or the logs have forked, and the node must end. */
    record Failed(StorageFailure failure) implements Result {
      @Override
      public LogFragments log() {
        throw failure;
      }
    }
  }

  /** A peer, its last answer, and whether a question to it is under way. */
  private static final class Peer {
    @Nullable LogPage said;
    boolean asked;
  }

  private final NodeConfig config;
  private final EventLoop loop;
  private final Transport transport;
  private final LogRepair repair;
  private final RepairSources sources;
  private final SnapshotStore snapshots;
  private final Consumer<Result> done;
  private final SortedMap<NodeId, Peer> peers = new TreeMap<>();
  private @Nullable CoveringSnapshot arriving;
  private int rounds;
  private boolean ended;

  /**
   * Creates a restoration, which does nothing until {@link #start}.
   *
   * @param snapshots stores a peer's snapshot
   * @param done called once, on the loop
   */
  public LogRestoration(
      NodeConfig config,
      EventLoop loop,
      Transport transport,
      LogFragments found,
      SnapshotStore snapshots,
      Consumer<Result> done) {
    this.config = config;
    this.loop = loop;
    this.transport = transport;
    this.repair = new LogRepair(found);
    this.snapshots = snapshots;
    this.done = done;
    this.sources = new RepairSources(config, snapshots.newest(), found);
    sources.members().forEach(this::peer);
  }

  private Peer peer(NodeId node) {
    return peers.computeIfAbsent(node, any -> new Peer());
  }

  /** Begins the restoration. Called once, on any thread. */
  public void start() {
    loop.execute(this::begin);
  }

  /** Answers requests until the node runs. */
  public Requests requests() {
    return new RestoringRequests(
        config, loop, transport, repair.found(), sources.configuration, this::condition);
  }

  private void begin() {
    sources.announce(transport);
    transport.start(new Receiver());
    LOG.warn("{} {}", condition(), place());
    if (repair.found().hardStateLost()) {
      finish(new Result.Anew(repair.anew(), "the newest hard state is lost"));
    } else if (repair.isWhole()) {
      finish(new Result.Healed(repair.healed()));
    } else {
      round();
    }
  }

  private void round() {
    if (ended) {
      return;
    }
    CoveringSnapshot underWay = arriving;
    if (underWay != null && underWay.isStalled()) {
      LOG.warn("the snapshot transfer from {} has stalled {}", underWay.from(), place());
      giveUp(underWay);
    }
    sources.discover(transport, this::peer);
    peers.forEach((node, peer) -> ask(node, peer, 0));
    if (rounds++ % ROUNDS_A_LINE == 1) {
      LOG.warn("{} {}", condition(), place());
    }
    loop.schedule(this::round, ROUND_NANOS);
  }

  private void ask(NodeId node, Peer peer, long fromIndex) {
    LogQuestion question = repair.question(fromIndex);
    if (question != null) {
      ask(node, peer, question);
    }
  }

  private void ask(NodeId node, Peer peer, LogQuestion question) {
    if (!peer.asked) {
      peer.asked = true;
      transport.fetchLog(node, question, page -> onPage(node, peer, question, page));
    }
  }

  private void onPage(NodeId node, Peer peer, LogQuestion question, LogPage page) {
    peer.asked = false;
    peer.said = page;
    if (ended) {
      return;
    }
    if (page instanceof LogPage.Entries some) {
      String refusal;
      try {
        refusal = repair.take(question, some);
      } catch (StorageFailure failure) {
        finish(new Result.Failed(failure));
        return;
      }
      if (refusal != null) {
        LOG.warn(
            "node {} sent entries that do not match this node's log: {} {}",
            node,
            refusal,
            place());
        peer.said = new LogPage.Unanswered(refusal);
      } else if (repair.isWhole()) {
        finish(new Result.Healed(repair.healed()));
      } else {
        ask(node, peer, some.nextIndex());
      }
    } else if (page instanceof LogPage.Compacted compacted && compacted.snapshot() != null) {
      if (arriving == null && !question.wantsSnapshot()) {
        ask(node, peer, question.wantingSnapshot());
      }
    } else if (sources.allVoters(voter -> peer(voter).said instanceof LogPage.NoAnchor)) {
      onAnchorUnknown();
    }
  }

  /** If the anchor was committed, this log is its last copy (safety rule 5.12). */
  private void onAnchorUnknown() {
    String reason = "no other member's log contains " + repair.anchor();
    finish(
        repair.isAnchorCommitted()
            ? new Result.Failed(StorageFailure.forked(reason + ", which this node has committed"))
            : new Result.Anew(repair.anew(), reason));
  }

  /**
   * Handles a message from a leader that a majority follows. If its log lacks the anchor, the lost
   * entries were not committed. If they were, its answer is outdated or the logs have forked, which
   * the next answers show.
   */
  private void onLeaderOfQuorum(NodeId leader) {
    LogPage said = peer(leader).said;
    boolean hasNothing = said instanceof LogPage.Compacted some && some.snapshot() == null;
    boolean lacksAnchor = said instanceof LogPage.NoAnchor && !repair.isAnchorCommitted();
    if (!ended && (lacksAnchor || hasNothing)) {
      finish(
          new Result.Anew(
              repair.anew(),
              "node " + leader + " leads a majority and does not have the lost entries"));
    }
  }

  /**
   * Answers a peer that offers a snapshot. The snapshot must reach the anchor, or be the one that
   * the peer has named, whose log contains the anchor.
   */
  private void onOffer(NodeId from, SnapshotFile file, Consumer<SnapshotAnswer> answer) {
    StorageFailure fork = OfferCheck.forkOfTerms(from, file, repair::committedNear);
    if (fork != null && !ended) {
      finish(new Result.Failed(fork));
    }
    LogPosition end = file.meta().lastIncluded();
    Peer peer = peers.get(from);
    boolean isNamed =
        peer != null
            && peer.said instanceof LogPage.Compacted compacted
            && end.equals(compacted.snapshot());
    if (ended || repair.isWhole() || repair.found().hardStateLost()) {
      answer.accept(new SnapshotAnswer.Declined("recovering"));
    } else if (arriving != null) {
      answer.accept(new SnapshotAnswer.Declined("another snapshot is being received"));
    } else if (!isNamed && end.index() < repair.anchor().index()) {
      answer.accept(new SnapshotAnswer.Declined("it does not reach " + repair.anchor()));
    } else {
      LOG.warn("receiving a snapshot with lost entries from {}: {} {}", from, end, place());
      arriving =
          new CoveringSnapshot(
              from, loop, snapshots.receive(file.stored(), null), this::onReceived, this::giveUp);
      arriving.begin(answer);
    }
  }

  private void onReceived(CoveringSnapshot arrival, Received received) {
    if (arrival != arriving) {
      return;
    }
    arriving = null;
    switch (received) {
      case Received.Refused refused ->
          LOG.warn(
              "refused the snapshot from {}: {} {}", arrival.from(), refused.reason(), place());
      case Received.Durable _, Received.Failed _ when ended -> {}
      case Received.Durable(var file) -> finish(new Result.Covered(file));
      case Received.Failed(var failure) -> finish(new Result.Failed(failure));
    }
  }

  /** Abandons a snapshot. The next round asks for it again. */
  private void giveUp(CoveringSnapshot arrival) {
    if (arrival == arriving) {
      arriving = null;
      arrival.drop();
    }
  }

  private void finish(Result outcome) {
    ended = true;
    CoveringSnapshot needless = arriving;
    if (needless != null) {
      giveUp(needless);
    }
    switch (outcome) {
      case Result.Anew(var log, String reason) ->
          LOG.warn(
              "begins anew behind {}: the log cannot be repaired, so this node rejoins as a non-voter"
                  + " until the leader admits it: {} {}",
              log.last(),
              reason,
              place());
      case Result.Covered(var snapshot) -> {
        LogPosition end = snapshot.meta().lastIncluded();
        LOG.warn("stored a snapshot with the lost entries up to {} {}", end, place());
      }
      case Result.Healed _ ->
          LOG.warn("the log is whole again up to {} {}", repair.found().last(), place());
      case Result.Failed _ -> {}
    }
    done.accept(outcome);
  }

  /** "recovering: entries 2-4 are lost: node 2 lacks them too, node 3 no link". */
  private Condition condition() {
    if (repair.isWhole()) {
      return new Condition(Condition.Kind.RECOVERING);
    }
    List<String> answers = new ArrayList<>();
    peers.forEach((node, peer) -> answers.add("node " + node + " " + words(peer.said)));
    String detail = "entries " + repair.missing() + " are lost: " + String.join(", ", answers);
    return new Condition(Condition.Kind.RECOVERING, detail);
  }

  private String words(@Nullable LogPage said) {
    return switch (said) {
      case null -> "has not responded yet";
      case LogPage.Entries(_, long next) ->
          repair.question(next) == null ? "lacks them too" : "is sending them";
      case LogPage.NoAnchor _ -> "has a different log";
      case LogPage.Compacted compacted ->
          compacted.snapshot() == null
              ? "has them only in a snapshot"
              : "has them in a snapshot, which was requested";
      case LogPage.Unanswered(String reason) -> reason;
    };
  }

  private String place() {
    return "node=" + config.raft().self() + " term=" + repair.found().hardState().term();
  }

  private final class Receiver implements Transport.Receiver {
    @Override
    public void received(NodeId from, PeerMessage message, int sizeBytes) {
      if (message instanceof PeerMessage.Core core && isFromLeaderOfQuorum(core.envelope())) {
        loop.execute(() -> onLeaderOfQuorum(from));
      }
    }

    private boolean isFromLeaderOfQuorum(Envelope envelope) {
      long limit = Math.max(QUORUM_CONTACT_NANOS, config.raft().elections().timeoutMaxNanos());
      return envelope.message() instanceof RaftMessage.AppendEntries append
          && append.quorumContactAgeNanos() >= 0
          && append.quorumContactAgeNanos() <= limit;
    }

    @Override
    public void linkLost(NodeId peer) {
      // The next round asks again.
    }

    @Override
    public void linkEstablished(NodeId peer) {
      loop.execute(() -> {
        Peer known = peers.get(peer);
        if (known != null && !ended && rounds > 0) {
          ask(peer, known, 0);
        }
      });
    }

    @Override
    public void snapshotOffered(
        NodeId from, long term, SnapshotFile file, Consumer<SnapshotAnswer> answer) {
      loop.execute(() -> onOffer(from, file, answer));
    }

    @Override
    public void forwarded(
        NodeId from, Transport.ForwardRequest request, Consumer<Outcome<Written>> answer) {
      answer.accept(Outcome.refused(Refusal.notReady("recovering")));
    }

    @Override
    public void logAsked(NodeId from, LogQuestion question, Consumer<LogPage> answer) {
      // Once the repair has ended, its files are being replaced, and the loop may run the node.
      loop.execute(() ->
          answer.accept(ended ? new LogPage.Unanswered("is starting") : repair.answer(question)));
    }
  }
}
