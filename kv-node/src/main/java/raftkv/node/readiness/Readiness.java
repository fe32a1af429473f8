package raftkv.node.readiness;

import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.NodeStatus;
import raftkv.node.requests.ReadRouter;
import raftkv.node.turn.DiskWatch;
import raftkv.node.turn.NodeContext;
import raftkv.ports.ClientListener;
import raftkv.ports.PeerMessage;
import raftkv.ports.StateMachine;
import raftkv.raft.Envelope;
import raftkv.raft.NodeId;
import raftkv.raft.RaftMessage;

/**
 * Measures whether this node serves (safety rule 2.6). Twice a second it makes a linearizable read,
 * which joins the round of its clients' reads if there are any. That read needs both directions of
 * a link to the leader, a quorum behind the leader, and a state that keeps up.
 *
 * <p>The node <i>serves</i> if such a read that began in the last 3 s has completed, and its disk
 * has not kept a write waiting for 3 s. It is <i>ready</i> if it serves, is not draining, and its
 * client port, if it has one, is open. Owned by the loop.
 */
public final class Readiness {
  /** Outlasts an election, so that none makes a node unready. */
  private static final long WINDOW_NANOS = 3_000_000_000L;

  private static final long PROBE_NANOS = 500_000_000L;

  /** A node that has heard no heartbeat for this many election timeouts is not in an election. */
  private static final int CUT_OFF_TIMEOUTS = 3;

  private final NodeContext context;
  private final StateMachine machine;
  private final ReadRouter reads;
  private final DiskWatch disk;
  private final ReadyVoters voters = new ReadyVoters();
  private final PortRule rule = new PortRule();
  private @Nullable ClientListener port;
  private long servesUntilNanos = Long.MIN_VALUE;
  private long heartbeatNanos;

  public Readiness(NodeContext context, StateMachine machine, ReadRouter reads, DiskWatch disk) {
    this.context = context;
    this.machine = machine;
    this.reads = reads;
    this.disk = disk;
  }

  /** Called once, before the first turn. */
  public void start(@Nullable ClientListener listener) {
    port = listener;
    heartbeatNanos = context.now();
    context.deadlines.at(context.now(), this::probe);
  }

  private void probe() {
    long untilNanos = context.now() + WINDOW_NANOS;
    reads.probe(
        untilNanos,
        outcome -> {
          if (outcome.isDone()) {
            servesUntilNanos = Math.max(servesUntilNanos, untilNanos);
            context.lag.onCaughtUp();
          }
        });
    context.deadlines.at(context.now() + PROBE_NANOS, this::probe);
  }

  /** A node that refuses all reads need not wait for the window to pass. */
  private boolean serves(long nowNanos) {
    return nowNanos < servesUntilNanos
        && disk.ageNanos() < WINDOW_NANOS
        && context.mayRead(machine.appliedIndex());
  }

  public NodeStatus.Service status(long nowNanos) {
    if (!serves(nowNanos)) {
      return NodeStatus.Service.NONE;
    }
    boolean takesClients =
        !context.isDraining() && (port == null || (rule.isOpen() && port.isOpen()));
    return takesClients ? NodeStatus.Service.READY : NodeStatus.Service.CLOSED;
  }

  /** Opens or closes the client port. Called once a turn. */
  public void check() {
    ClientListener listener = port;
    if (listener == null || context.isDraining()) {
      return;
    }
    boolean wasOpen = rule.isOpen();
    boolean serves = serves(context.now());
    rule.check(context.awakeNanos(), serves, belongElsewhere(listener));
    if (rule.hasClosed() && !serves) {
      reads.endOptional();
    }
    if (rule.isOpen() != wasOpen) {
      listener.request(rule.isOpen());
    }
  }

  /** Whether this node's clients should go to another one, if it does not serve them. */
  private boolean belongElsewhere(ClientListener listener) {
    long silentNanos = context.now() - heartbeatNanos;
    return voters.anyBut(context.self(), context.now())
        || context.refusal() != null
        || (listener.shedsWithoutLeader()
            && silentNanos > CUT_OFF_TIMEOUTS * context.raft.longestTimeoutNanos());
  }

  /** Adds this node's statement to a message. A leader also speaks for the voters that it hears. */
  public PeerMessage.Core withStatement(Envelope envelope) {
    NodeId self = context.self();
    boolean isRelayed =
        envelope.message() instanceof RaftMessage.AppendEntries
            && voters.anyBut(envelope.to(), context.now());
    boolean isOwn =
        carriesStatement(envelope)
            && context.members().isVoter(self)
            && status(context.now()) == NodeStatus.Service.READY;
    return new PeerMessage.Core(envelope, isOwn || isRelayed);
  }

  /** Called for each message of the core. */
  public void onMessage(NodeId peer, PeerMessage.Core message) {
    if (carriesStatement(message.envelope())) {
      heartbeatNanos = context.now();
      voters.heard(peer, message.isVoterReady(), context.now());
    }
  }

  private static boolean carriesStatement(Envelope envelope) {
    return envelope.message() instanceof RaftMessage.AppendEntries
        || envelope.message() instanceof RaftMessage.AppendEntriesReply;
  }

  /** The peers that have recently said that a voter is ready. At most one entry for each id. */
  private static final class ReadyVoters {
    private static final long VALID_NANOS = 1_000_000_000L;

    private final Map<NodeId, Long> saidNanos = new TreeMap<>();

    void heard(NodeId peer, boolean isReady, long nowNanos) {
      if (isReady) {
        saidNanos.put(peer, nowNanos);
      } else {
        saidNanos.remove(peer);
      }
    }

    boolean anyBut(NodeId excluded, long nowNanos) {
      for (Map.Entry<NodeId, Long> said : saidNanos.entrySet()) {
        if (!said.getKey().equals(excluded) && nowNanos - said.getValue() <= VALID_NANOS) {
          return true;
        }
      }
      return false;
    }
  }
}
