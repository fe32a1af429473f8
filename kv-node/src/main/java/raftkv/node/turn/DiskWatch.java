package raftkv.node.turn;

import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import raftkv.raft.NodeView;

/**
 * Detects a disk that hangs: it has work, and finishes none. A slow disk keeps finishing writes, so
 * their time in its queue does not count. Heartbeats continue while the disk hangs, so the
 * followers do not notice it (safety rule 7.4). If a peer has more entries on its disk than this
 * leader, this node hands leadership over and does not campaign until its disk answers. Otherwise
 * it only logs a warning. Pauses of the process and shortages do not count as a hanging disk. Owned
 * by the loop.
 */
public final class DiskWatch {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");

  private final NodeContext context;
  private final Patience patience;
  private long newestTicket;
  private boolean isBusy;
  private long busySinceAwakeNanos;

  /** Whether a hung disk has finished its last write late too, and has more to do. */
  private boolean staysLate;

  private boolean reported;

  public DiskWatch(NodeContext context, Patience patience) {
    this.context = context;
    this.patience = patience;
  }

  public void written(long ticket) {
    newestTicket = ticket;
    if (!isBusy) {
      isBusy = true;
      busySinceAwakeNanos = context.awakeNanos();
    }
  }

  public void persisted(long ticket) {
    staysLate = ticket < newestTicket && context.state.isDiskHung() && isOverdue();
    isBusy = ticket < newestTicket;
    busySinceAwakeNanos = context.awakeNanos();
  }

  /** Whether the disk has taken too long for its current write, or has not recovered yet. */
  public boolean isLate() {
    return !context.state.isShort() && (staysLate || isOverdue());
  }

  private boolean isOverdue() {
    return ageNanos() > Math.max(context.config.diskHangNanos(), patience.nanos());
  }

  /** For how long the disk has had work, and finished none. */
  public long ageNanos() {
    return isBusy ? context.awakeNanos() - busySinceAwakeNanos : 0;
  }

  /** Reacts when the disk hangs or answers again. Called once a turn. */
  public void check() {
    if (!isLate()) {
      if (reported) {
        LOG.warn("the disk answers again {}", place());
      }
      reported = false;
      if (context.state.isDiskHung()) {
        context.state.setDiskHung(false);
      }
      return;
    }
    if (!context.state.isDiskHung() && isAnyPeerAhead()) {
      LOG.warn("disk hangs for {}: giving up leadership until it responds {}", age(), place());
      reported = true;
      context.state.setDiskHung(true);
      context.raft.transferLeadership(null);
    } else if (!reported) {
      LOG.warn("disk hangs for {}, but no peer is known to have a faster disk {}", age(), place());
      reported = true;
    }
  }

  /**
   * Whether a voter has more entries on its disk than this leader. A follower does not know this,
   * and should not campaign with a hanging disk in any case.
   */
  private boolean isAnyPeerAhead() {
    NodeView view = context.raft.view();
    if (view.role() != NodeView.RoleName.LEADER) {
      return true;
    }
    for (NodeView.PeerView peer : view.peers()) {
      if (peer.matchIndex() > view.durableIndex() && context.members().isVoter(peer.node())) {
        return true;
      }
    }
    return false;
  }

  private String age() {
    return TextFormat.millis(ageNanos());
  }

  private String place() {
    return "node=" + context.self() + " term=" + context.raft.term();
  }
}
