package raftkv.node.members;

import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.TextFormat;
import raftkv.ports.Probe;
import raftkv.ports.Transport;
import raftkv.raft.ClusterId;
import raftkv.raft.Membership;

/**
 * Tells the operator when {@code --join} points at another cluster than the one in this node's data
 * (safety rule 13.6). Such a node never joins. It keeps serving its own data, because an outdated
 * option must not stop a member. It cannot know which cluster is the right one, so it never advises
 * discarding data. Owned by the loop.
 */
final class ForeignDataCheck {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");
  private static final int ATTEMPTS = 12;
  private static final long RETRY_NANOS = 5_000_000_000L;

  private final NodeContext context;
  private final Transport transport;

  ForeignDataCheck(NodeContext context, Transport transport) {
    this.context = context;
    this.transport = transport;
  }

  void start() {
    Membership own = context.raft.configuration().latest();
    if (own != null) {
      for (String address : context.config.join().addresses()) {
        probe(address, own.clusterId(), ATTEMPTS);
      }
    }
  }

  private void probe(String address, ClusterId own, int attemptsLeft) {
    transport.probe(
        address,
        found -> {
          ClusterId other = found instanceof Probe.Answered node ? node.clusterId() : null;
          if (other == null && attemptsLeft > 1) {
            context.deadlines.at(
                context.now() + RETRY_NANOS, () -> probe(address, own, attemptsLeft - 1));
            context.wake();
          } else if (other != null && !other.equals(own)) {
            LOG.error(
                "the node at {} in --join belongs to a different cluster, {}; this node stays in"
                    + " cluster {} with voters {}. Correct --join if the address is wrong. Otherwise"
                    + " there are two clusters, and both may hold writes: see \"Two clusters\" in"
                    + " docs/recovery.md node={}",
                address,
                other,
                own,
                TextFormat.list(context.members().voters()),
                context.self());
          }
        });
  }
}
