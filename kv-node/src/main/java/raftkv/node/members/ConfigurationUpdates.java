package raftkv.node.members;

import java.util.List;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.node.turn.CurrentMembers;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.TextFormat;
import raftkv.ports.Transport;
import raftkv.raft.Configuration;
import raftkv.raft.HardState;
import raftkv.raft.Incarnation;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.raft.Standing;
import raftkv.raft.Write;

/**
 * Passes the core's configuration and incarnation on to the rest of the node and to the transport,
 * and reports back where the transport reaches each peer. Owned by the loop.
 */
public final class ConfigurationUpdates {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");

  private final NodeContext context;
  private final Transport transport;
  private @Nullable Membership latest;
  private @Nullable Membership committed;
  private Incarnation incarnation = Incarnation.NONE;
  private boolean warnedSoleFounder;

  ConfigurationUpdates(NodeContext context, Transport transport) {
    this.context = context;
    this.transport = transport;
  }

  /** Called before the transport starts. */
  public void start() {
    onIncarnation(context.raft.view().incarnation());
    publish(context.raft.configuration());
  }

  /** Called before the messages of the same Ready are sent. */
  public void publish(Configuration configuration) {
    context.setMembers(new CurrentMembers(context.self(), configuration));
    Membership newLatest = configuration.latest();
    if (newLatest != null && !newLatest.equals(latest)) {
      latest = newLatest;
      transport.membershipChanged(newLatest);
    }
    Membership newCommitted = configuration.committed();
    if (newCommitted != null && !newCommitted.equals(committed)) {
      committed = newCommitted;
      transport.membershipCommitted(newCommitted);
      if (newCommitted.roster() != null) {
        log(newCommitted);
      }
    }
  }

  /** Called with the write of each Ready. */
  public void onWrite(@Nullable Write write) {
    HardState hardState = write == null ? null : write.hardState();
    if (hardState != null) {
      onIncarnation(hardState.incarnation());
    }
  }

  private void onIncarnation(Incarnation current) {
    if (!current.equals(incarnation)) {
      incarnation = current;
      transport.incarnationKnown(current);
    }
  }

  /** Called before a peer's messages are processed: a reply may admit it (safety rule 13.15). */
  public void beforeMessagesFrom(NodeId peer) {
    if (context.raft.isLeader()) {
      context.raft.peerReachedAt(peer, transport.reachedAt(peer));
    }
  }

  private void log(Membership membership) {
    List<NodeId> learners = membership.learners();
    LOG.info(
        "configuration {}: voters {}{} node={} term={}",
        membership.configurationIndex(),
        TextFormat.list(membership.voters()),
        learners.isEmpty() ? "" : "; learners " + TextFormat.list(learners),
        context.self(),
        context.raft.term());
    warnOfTwoVoters(membership);
    if (!warnedSoleFounder && new SoleFounder(context, transport).wouldFormSecondCluster()) {
      warnedSoleFounder = true;
      LOG.warn(
          "this node would form a second cluster if it lost its disk: restart it with"
              + " --join-required and the addresses of the other voters node={}",
          context.self());
    }
  }

  /** Not on the way to three voters, and not while a new node replays old configurations. */
  private void warnOfTwoVoters(Membership membership) {
    boolean grows = !membership.learners().stream().allMatch(membership::isReplica);
    if (membership.voters().size() == 2 && !grows && context.raft.standing() == Standing.VOTER) {
      LOG.warn(
          "two voters tolerate no failure: writes stop if either node is down; add a third voter"
              + " node={}",
          context.self());
    }
  }
}
