package raftkv.node.members;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.ConfigurationStatus;
import raftkv.node.contract.MemberList;
import raftkv.node.contract.MemberProgress;
import raftkv.node.contract.NodeStatus.MemberStatus;
import raftkv.node.snapshots.SnapshotSending;
import raftkv.ports.Transport;
import raftkv.raft.Configuration;
import raftkv.raft.NodeId;
import raftkv.raft.NodeView;
import raftkv.raft.Obstacle;
import raftkv.raft.Standing;

/** Describes the members as this node sees them (safety rule 13.22). Used on the loop. */
record MemberReport(NodeId self, Transport transport, SnapshotSending snapshots) {

  private static final MemberProgress OF_LEADER = new MemberProgress(0, true, 0, 0, "");

  MemberList list(NodeView view) {
    Configuration configuration = view.configuration();
    Map<NodeId, String> startup = transport.startupAddresses();
    String blocker = view.changeInProgress() ? "the previous change is not committed yet" : "";
    return new MemberList(
        self.equals(view.leader())
            ? ConfigurationStatus.of(configuration, view.spareVoters(), blocker)
            : ConfigurationStatus.of(configuration, ConfigurationStatus.UNKNOWN, ""),
        configuration.members().stream().map(node -> member(view, startup, node)).toList());
  }

  private MemberStatus member(NodeView view, Map<NodeId, String> startup, NodeId node) {
    boolean leads = node.equals(view.leader());
    String link = node.equals(self) ? "" : transport.linkState(node);
    MemberStatus member = MemberStatus.listed(view.configuration(), startup, node, leads, link);
    NodeView.PeerView peer = peer(view, node);
    if (peer != null) {
      long lag = view.lastIndex() - peer.matchIndex();
      member = member.withReplication(peer.matchIndex(), lag, peer.counts(), progress(peer));
      return peer.standing() == Standing.WIPED ? member.asWiped() : member;
    } else if (leads && node.equals(self)) {
      long lag = view.lastIndex() - view.durableIndex();
      return member.withReplication(view.durableIndex(), lag, view.counts(), OF_LEADER);
    }
    return node.equals(self) && view.standing() == Standing.WIPED ? member.asWiped() : member;
  }

  private MemberProgress progress(NodeView.PeerView peer) {
    SnapshotSending.Progress snapshot = snapshots.progress(peer.node());
    boolean hasReplied = peer.responds() || peer.matchIndex() > 0 || snapshot.sentBytes() > 0;
    return new MemberProgress(
        hasReplied ? peer.silenceNanos() : -1,
        peer.responds(),
        snapshot.totalBytes(),
        snapshot.sentBytes(),
        promotionBlocker(peer));
  }

  /** Null unless this node leads and the other node is a member. */
  static NodeView.@Nullable PeerView peer(NodeView view, NodeId node) {
    return view.peers().stream().filter(peer -> peer.node().equals(node)).findAny().orElse(null);
  }

  static String promotionBlocker(NodeView.@Nullable PeerView peer) {
    Obstacle obstacle = peer == null ? null : peer.obstacle();
    if (peer == null || obstacle == null) {
      return "";
    }
    return switch (obstacle) {
      case SILENT -> "does not respond";
      case WRONG_ADDRESS -> "not reached at its recorded address";
      case OLD_VOLUME -> "runs on an outdated data directory";
      case CATCHING_UP -> peer.needsSnapshot() ? "receiving a snapshot" : "catching up";
      case UNHEALTHY -> "loading a snapshot, or unhealthy: see its status";
      case CHANGE_IN_PROGRESS -> "waiting for another change";
      case NO_QUORUM -> "too few voters can commit";
      case AWAITS_SECOND_LEARNER -> "waiting for a second learner";
    };
  }
}
