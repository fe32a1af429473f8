package raftkv.peers;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.ports.Lineage;
import raftkv.ports.SnapshotFile;
import raftkv.ports.StateHash;
import raftkv.proto.raft.v1.NamedMember;
import raftkv.proto.raft.v1.SnapshotOffer;
import raftkv.raft.ClusterId;
import raftkv.raft.Incarnation;
import raftkv.raft.LogPosition;
import raftkv.raft.MalformedBody;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.raft.Roster;
import raftkv.raft.SnapshotMeta;

/** Encodes the offer of a snapshot, and decodes and checks offers from peers. */
final class SnapshotCodec {
  private SnapshotCodec() {}

  /** The sender and receiver of an offer, and the leader's term. */
  record Route(NodeId sender, NodeId receiver, long term) {}

  static SnapshotOffer write(Route route, SnapshotFile file) {
    SnapshotOffer.Builder offer =
        SnapshotOffer.newBuilder()
            .setClusterId(WireBytes.ofClusterId(file.meta().membership().clusterId()))
            .setSender(route.sender().value())
            .setReceiver(route.receiver().value())
            .setTerm(route.term())
            .setLastIncluded(write(file.meta().lastIncluded()))
            .setHash(WireBytes.of(file.hash().high(), file.hash().low()))
            .setSizeBytes(file.sizeBytes());
    for (Membership.Named named : file.meta().membership().members()) {
      offer.addMembers(
          NamedMember.newBuilder()
              .setNode(named.node().value())
              .setIncarnation(WireBytes.ofIncarnation(named.incarnation()))
              .setByAdmission(named.byAdmission()));
    }
    Roster roster = file.meta().membership().roster();
    if (roster != null) {
      offer.setRoster(WireBytes.wrap(roster.encode()));
    }
    Lineage lineage = file.lineage();
    lineage.landmarks().forEach(landmark -> offer.addLandmarks(write(landmark)));
    offer.setSampleIndex(lineage.sampleIndex()).setSampleChecksum(lineage.sampleChecksum());
    return offer.build();
  }

  private static raftkv.proto.raft.v1.LogPosition write(LogPosition position) {
    return raftkv.proto.raft.v1.LogPosition.newBuilder()
        .setIndex(position.index())
        .setTerm(position.term())
        .build();
  }

  private static LogPosition read(raftkv.proto.raft.v1.LogPosition position, String field) {
    BadPeerMessage.unless(
        position.getIndex() >= 1 && position.getTerm() >= 1, field + " is out of range");
    return new LogPosition(position.getIndex(), position.getTerm());
  }

  static Route route(SnapshotOffer offer) {
    BadPeerMessage.unless(offer.getTerm() >= 1, "no leader in term 0");
    return new Route(
        MessageReader.node(offer.getSender(), "sender"),
        MessageReader.node(offer.getReceiver(), "receiver"),
        offer.getTerm());
  }

  static SnapshotFile file(SnapshotOffer offer) {
    LogPosition last = read(offer.getLastIncluded(), "last_included");
    BadPeerMessage.unless(last.term() <= offer.getTerm(), "last_included is of a later term");
    BadPeerMessage.unless(offer.getSizeBytes() > 0, "size_bytes is out of range");
    BadPeerMessage.unless(!offer.getClusterId().isEmpty(), "cluster_id is missing");
    long[] cluster = WireBytes.id(offer.getClusterId(), "cluster_id");
    long[] hash = WireBytes.id(offer.getHash(), "hash");
    List<Membership.Named> members = new ArrayList<>();
    for (NamedMember member : offer.getMembersList()) {
      long[] id = WireBytes.id(member.getIncarnation(), "incarnation");
      members.add(
          new Membership.Named(
              MessageReader.node(member.getNode(), "member"),
              new Incarnation(id[0], id[1]),
              member.getByAdmission()));
    }
    return new SnapshotFile(
        new SnapshotMeta(
            last, new Membership(new ClusterId(cluster[0], cluster[1]), members, roster(offer))),
        new StateHash(hash[0], hash[1]),
        offer.getSizeBytes(),
        lineage(offer));
  }

  private static Lineage lineage(SnapshotOffer offer) {
    BadPeerMessage.unless(offer.getSampleIndex() >= 0, "sample_index is out of range");
    return new Lineage(
        offer.getLandmarksList().stream().map(each -> read(each, "a landmark")).toList(),
        offer.getSampleIndex(),
        offer.getSampleChecksum());
  }

  private static @Nullable Roster roster(SnapshotOffer offer) {
    try {
      return offer.getRoster().isEmpty()
          ? null
          : Roster.decode(WireBytes.unwrap(offer.getRoster()));
    } catch (MalformedBody malformed) {
      throw new BadPeerMessage("roster: " + malformed.getMessage());
    }
  }
}
