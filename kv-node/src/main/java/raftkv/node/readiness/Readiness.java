package raftkv.node.readiness;

import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.Requests.Contact;
import raftkv.node.requests.ReadRouter;
import raftkv.node.turn.DiskWatch;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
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
 * <p>The node <i>serves</i> if such a read that began in the last 3 s has completed, its disk has
 * not kept a write waiting for 3 s, and its state has the served level. It is <i>ready</i> if it
 * serves, is not draining, and its client port, if it has one, is open.
 *
 * <p>Whether it is cut off is another question, which {@link ContactMonitor} answers. Owned by the
 * loop.
 */
public final class Readiness {
  /** Outlasts an election, so that none makes a node unready. */
  private static final long WINDOW_NANOS = 3_000_000_000L;

  static final long PROBE_NANOS = 500_000_000L;

  /** How long a statement that a voter is ready counts, beyond the time until the next is due. */
  private static final long STATEMENT_NANOS = 1_000_000_000L;

  private final NodeContext context;
  private final StateMachine machine;
  private final ReadRouter reads;
  private final DiskWatch disk;
  private final ContactMonitor contact;
  private final ProgressMonitor progress;
  private final ReadyVoters voters = new ReadyVoters();
  private final PortRule rule = new PortRule();
  private @Nullable ClientListener port;
  private long servesUntilNanos = Long.MIN_VALUE;
  private long heartbeatNanos;
  private boolean hasServed;

  public Readiness(NodeContext context, NodePorts ports, ReadRouter reads, DiskWatch disk) {
    this.context = context;
    this.machine = ports.machine();
    this.reads = reads;
    this.disk = disk;
    this.contact = new ContactMonitor(context, ports.transport());
    this.progress = new ProgressMonitor(context, ports.snapshots());
  }

  /** Called once, before the first turn. */
  public void start(@Nullable ClientListener listener) {
    port = listener;
    heartbeatNanos = context.now();
    contact.record(context.awakeNanos());
    progress.record();
    context.deadlines.at(context.now(), this::probe);
  }

  private void probe() {
    long untilNanos = context.now() + WINDOW_NANOS;
    long beganNanos = context.awakeNanos();
    contact.sampleQuorum();
    progress.sample();
    reads.probe(
        untilNanos,
        outcome -> {
          if (outcome.isDone()) {
            servesUntilNanos = Math.max(servesUntilNanos, untilNanos);
            contact.record(beganNanos);
            progress.record();
            hasServed = true;
            context.lag.onCaughtUp();
          }
        });
    context.deadlines.at(context.now() + PROBE_NANOS, this::probe);
  }

  /** Whether a linearizable read has completed since this node started. */
  public boolean hasServed() {
    return hasServed;
  }

  /** A node that refuses all reads need not wait for the window to pass. */
  private boolean serves(long nowNanos) {
    return nowNanos < servesUntilNanos
        && disk.ageNanos() < WINDOW_NANOS
        && context.state.mayRead(machine.appliedIndex())
        && !machine.isBelowServedLevel();
  }

  public NodeStatus.Service status(long nowNanos) {
    if (!serves(nowNanos)) {
      return NodeStatus.Service.NONE;
    }
    boolean takesClients =
        !context.state.isDraining() && (port == null || (rule.isOpen() && port.isOpen()));
    return takesClients ? NodeStatus.Service.READY : NodeStatus.Service.CLOSED;
  }

  /** See {@link raftkv.node.contract.Requests#onContact}. */
  public void subscribe(Consumer<Contact> listener) {
    contact.subscribe(listener);
  }

  /** Called once a turn. */
  public void check() {
    checkPort();
    boolean isStuck = progress.isStuck() && voters.anyBut(context.self(), context.now());
    context.state.setStuck(isStuck);
    contact.check(hasServed, isStuck);
  }

  private void checkPort() {
    ClientListener listener = port;
    if (listener == null || context.state.isDraining()) {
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
        || context.state.refusal() != null
        || (listener.shedsWithoutLeader() && silentNanos > contact.cutOffNanos());
  }

  /** Adds this node's statement to a message. A leader also speaks for the voters that it hears. */
  public PeerMessage.Core withStatement(Envelope envelope) {
    NodeId self = context.self();
    boolean isRelayed =
        envelope.message() instanceof RaftMessage.AppendEntries
            && voters.anyBut(envelope.to(), context.now());
    boolean isOwn =
        (isHeartbeat(envelope) || namesLeader(envelope))
            && context.members().isVoter(self)
            && status(context.now()) == NodeStatus.Service.READY;
    return new PeerMessage.Core(envelope, isOwn || isRelayed);
  }

  /** Called for each message of the core. */
  public void onMessage(NodeId peer, PeerMessage.Core message) {
    long now = context.now();
    if (isHeartbeat(message.envelope())) {
      heartbeatNanos = now;
      voters.heard(peer, message.isVoterReady(), now + STATEMENT_NANOS);
      if ((!hasServed && !progress.isStuck()) || !voters.anyBut(context.self(), now)) {
        contact.record(context.awakeNanos());
      }
    } else if (message.envelope().message() instanceof RaftMessage.PreVoteReply) {
      long nextPreVoteNanos = now + context.raft.longestTimeoutNanos();
      voters.heard(peer, message.isVoterReady(), nextPreVoteNanos + STATEMENT_NANOS);
    }
  }

  /** Called for an append from this node's leader, or a part of one. */
  public void onLeaderHeard(NodeId leader) {
    if (!progress.isStuck()) {
      contact.onLeaderHeard(leader);
    }
  }

  /** Such a reply is all that a node hears if only its link to the leader is cut. */
  private static boolean namesLeader(Envelope envelope) {
    return envelope.message() instanceof RaftMessage.PreVoteReply reply
        && !reply.granted()
        && reply.leader() != null;
  }

  private static boolean isHeartbeat(Envelope envelope) {
    return envelope.message() instanceof RaftMessage.AppendEntries
        || envelope.message() instanceof RaftMessage.AppendEntriesReply;
  }

  /** The peers that have recently said that a voter is ready. At most one entry for each id. */
  private static final class ReadyVoters {
    private final Map<NodeId, Long> validUntilNanos = new TreeMap<>();

    void heard(NodeId peer, boolean isReady, long untilNanos) {
      if (isReady) {
        validUntilNanos.put(peer, untilNanos);
      } else {
        validUntilNanos.remove(peer);
      }
    }

    boolean anyBut(NodeId excluded, long nowNanos) {
      for (Map.Entry<NodeId, Long> said : validUntilNanos.entrySet()) {
        if (!said.getKey().equals(excluded) && nowNanos <= said.getValue()) {
          return true;
        }
      }
      return false;
    }
  }
}
