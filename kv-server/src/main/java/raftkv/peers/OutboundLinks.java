package raftkv.peers;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.addressbook.KnownMembers;
import raftkv.ports.EventLoop;
import raftkv.ports.Transport;
import raftkv.raft.Check;
import raftkv.raft.NodeId;

/**
 * The links that this node has opened, at most one per id. Members always have one. Any other node
 * gets one when it is first addressed, and loses it when it is idle (safety rules 13.5, 13.10).
 * Owned by the loop.
 */
final class OutboundLinks {
  private final LinkContext context;
  private final KnownMembers<NodeAddress> members;
  private final InboundLinks inbound;
  private final MemberClient calls;
  private final SortedMap<NodeId, Peer> peers = new TreeMap<>();
  final MovedMembers moved;

  /** Null until the start. */
  private Transport.@Nullable Receiver receiver;

  private EventLoop.@Nullable Timer timer;
  private boolean closed;
  private boolean requiredAuthentication;

  /** The checks that found this process refused as a copy, since it last had a link. */
  private int checksAsCopy;

  /** The link to a peer, and the clients that use it. */
  static final class Peer {
    final PeerLink link;
    final ForwardClient forwards;
    final SnapshotClient snapshots;
    final FetchLogClient questions;
    private final Dialer dialer;

    /** Checks since the link was last used. They are counted so that a send reads no clock. */
    private int idleChecks;

    private boolean probing;

    private Peer(NodeId peer, LinkContext context, Dialer dialer, PeerLink link) {
      NodeId self = context.settings().self();
      EventLoop loop = context.loop();
      this.link = link;
      this.dialer = dialer;
      this.forwards = new ForwardClient(self, peer, loop, context.handshake(), link);
      this.snapshots =
          new SnapshotClient(self, peer, loop, dialer::channel, link, context.settings().limits());
      this.questions = new FetchLogClient(self, peer, loop, context.handshake(), link);
    }
  }

  OutboundLinks(LinkContext context, InboundLinks inbound, MemberClient calls) {
    this.context = context;
    this.members = context.members();
    this.inbound = inbound;
    this.calls = calls;
    this.moved = new MovedMembers(context, calls, this::remote);
  }

  void start(Transport.Receiver target) {
    Check.that(receiver == null, "links are started once");
    receiver = target;
    requiredAuthentication = context.rules().requiresAuthentication();
    followMembers();
    scheduleCheck();
  }

  /** Opens the links to new members, and redirects those that are trying an outdated address. */
  void followMembers() {
    if (receiver == null) {
      return;
    }
    for (NodeId member : members.ids()) {
      if (!member.equals(context.settings().self())) {
        PeerLink link = use(member).link;
        NodeAddress recorded = members.recordedAddress(member);
        link.prefer(recorded);
        if (!link.isConnected()) {
          context.advertised().forgetIfReplaced(member, recorded);
        }
      }
    }
  }

  /** The link to a node, which is opened if there is none. */
  Peer use(NodeId node) {
    Peer peer = peers.get(node);
    if (peer == null) {
      peer = open(node);
    }
    peer.idleChecks = 0;
    return peer;
  }

  private Peer open(NodeId node) {
    Transport.Receiver target = Check.present(receiver, "the transport is started");
    Dialer dialer = new Dialer(node, context);
    PeerLink link = new PeerLink(node, context, dialer, inbound, target);
    Peer peer = new Peer(node, context, dialer, link);
    peers.put(node, peer);
    if (closed) {
      link.close();
    } else {
      link.prefer(members.recordedAddress(node));
    }
    return peer;
  }

  @Nullable Peer find(NodeId node) {
    return peers.get(node);
  }

  /** The process that the link to a node leads to; null if there is no link. */
  @Nullable Remote remote(NodeId node) {
    Peer peer = peers.get(node);
    return peer == null ? null : peer.link.remote();
  }

  void forEach(Consumer<PeerLink> action) {
    List.copyOf(peers.values()).forEach(peer -> action.accept(peer.link));
  }

  private void scheduleCheck() {
    timer = context.loop().schedule(this::check, context.settings().limits().pingNanos());
  }

  private void check() {
    redialIfStricter();
    giveUpIfCopy();
    moved.check();
    for (NodeId node : List.copyOf(peers.keySet())) {
      Peer peer = Check.present(peers.get(node), "only this loop removes links");
      if (peer.link.isConnected()
          && peer.dialer.hasMoreToOffer()
          && inbound.runningAs(node) == null) {
        // The peer may have no working address for this node, and only a Hello carries new ones.
        peer.link.fail("this node has another address");
      }
      if (members.isMember(node)) {
        seekRecordedAddress(node, peer);
      } else if (++peer.idleChecks > PeerSettings.IDLE_PINGS) {
        peers.remove(node);
        peer.link.retire();
      }
    }
    scheduleCheck();
  }

  /**
   * A copy that kept dialling would take over the id at the original's next restart, with outdated
   * data (safety rule 13.8). A node that restarts after a power loss is refused in the same way
   * until its old links time out, so the process gives up only after three times as long.
   */
  private void giveUpIfCopy() {
    String refusal = null;
    boolean hasLink = false;
    for (Peer peer : peers.values()) {
      String latest = peer.link.takeCopyRefusal();
      refusal = latest == null ? refusal : latest;
      hasLink |= peer.link.isConnected();
    }
    if (hasLink) {
      checksAsCopy = 0;
    } else if (refusal != null
        && ++checksAsCopy > 3 * context.settings().limits().pingsUnanswered()) {
      Check.present(receiver, "the transport is started").refusedAsCopy(refusal);
    }
  }

  /** Links from before authentication was enabled may lead to peers that have proven nothing. */
  private void redialIfStricter() {
    boolean requires = context.rules().requiresAuthentication();
    if (requires && !requiredAuthentication) {
      forEach(link -> link.fail("authentication was enabled"));
    }
    requiredAuthentication = requires;
  }

  /**
   * Moves a link to the recorded address once the node answers there. A node is admitted only at
   * that address (safety rule 13.15), and a joiner does not dial first.
   */
  private void seekRecordedAddress(NodeId node, Peer peer) {
    NodeAddress recorded = members.recordedAddress(node);
    if (recorded == null || peer.probing || !isElsewhere(peer.link.remote(), recorded)) {
      return;
    }
    peer.probing = true;
    calls.probe(
        recorded,
        probe -> {
          peer.probing = false;
          if (moved.isMember(node, probe) && isElsewhere(peer.link.remote(), recorded)) {
            peer.link.fail("moved to " + recorded);
          }
        });
  }

  /** The named incarnation keeps its link wherever it is (safety rule 13.8). */
  private boolean isElsewhere(@Nullable Remote reached, NodeAddress recorded) {
    return reached != null
        && !recorded.equals(reached.address())
        && !members.isNamed(reached.node(), reached.incarnation());
  }

  void close() {
    closed = true;
    if (timer != null) {
      timer.cancel();
    }
    forEach(PeerLink::close);
  }
}
