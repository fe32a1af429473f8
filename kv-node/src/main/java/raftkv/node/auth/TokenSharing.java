package raftkv.node.auth;

import java.util.concurrent.TimeUnit;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.ports.PeerMessage;
import raftkv.ports.TokenExpiries;
import raftkv.raft.Bytes;
import raftkv.raft.NodeId;

/**
 * Stores the {@link TokenExpiries} and sends them to the other members, so that a token in use
 * survives a restart and a failover. Owned by the loop.
 */
public final class TokenSharing {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");

  /** The table travels whole, so a larger one travels less often: at most 24 kB a second. */
  private static final long PAUSE_PER_ENTRY_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private static final long WARNING_PAUSE_NANOS = TimeUnit.HOURS.toNanos(1);

  private final NodeContext context;
  private final NodePorts ports;
  private final TokenExpiries expiries;
  private long nextNanos = Long.MIN_VALUE;
  private long nextWarningNanos = Long.MIN_VALUE;

  public TokenSharing(NodeContext context, NodePorts ports) {
    this.context = context;
    this.ports = ports;
    this.expiries = ports.tokenExpiries();
  }

  /** Called once a turn. */
  public void check() {
    if (context.now() < nextNanos || expiries.size() == 0) {
      return;
    }
    nextNanos = context.now() + expiries.size() * PAUSE_PER_ENTRY_NANOS;
    expiries.dropExpired();
    if (expiries.takeChanged()) {
      Bytes table = expiries.encode();
      ports.tokenFile().accept(table);
      context.peers().forEach(peer -> send(peer, table));
    }
    if (expiries.takeOverflowed() && context.now() >= nextWarningNanos) {
      nextWarningNanos = context.now() + WARNING_PAUSE_NANOS;
      LOG.warn(
          "too many login tokens are in use, so some will expire although they are used node={}",
          context.self());
    }
  }

  /** The peer may have missed changes, or be a new member. */
  public void onLinkEstablished(NodeId peer) {
    if (expiries.size() > 0) {
      send(peer, expiries.encode());
    }
  }

  public void onTable(Bytes table) {
    expiries.merge(table);
  }

  private void send(NodeId peer, Bytes table) {
    ports.transport().send(peer, new PeerMessage.TokensInUse(table));
  }
}
