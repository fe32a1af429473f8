package raftkv.peers;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.addressbook.KnownMembers;
import raftkv.ports.FormatLevel;
import raftkv.proto.raft.v1.Hello;
import raftkv.raft.ClusterId;
import raftkv.raft.Incarnation;
import raftkv.raft.NodeId;

/**
 * Creates this node's Hello, and checks those of peers (safety rules 5.5 and 5.8). Owned by the
 * loop.
 *
 * <p>The versions of the protocol are the levels of the replicated state. The oldest one in a Hello
 * is the level of the sender's data, the newest one is what its program knows. A peer must know the
 * level of this node's data, and at least {@link FormatLevel#SERVED}.
 */
final class Handshake {

  private static final long MILLISECOND = 1_000_000;

  private final PeerSettings settings;
  private final KnownMembers<NodeAddress> members;
  private final BooleanSupplier requiresAuthentication;

  /** Null until it is known. */
  private @Nullable ClusterId clusterId;

  private Incarnation incarnation = Incarnation.NONE;

  /** The level of this node's data. */
  private int level = 1;

  Handshake(
      PeerSettings settings,
      KnownMembers<NodeAddress> members,
      @Nullable ClusterId clusterId,
      BooleanSupplier requiresAuthentication) {
    this.requiresAuthentication = requiresAuthentication;
    this.settings = settings;
    this.members = members;
    this.clusterId = clusterId;
  }

  void clusterIdKnown(ClusterId known) {
    clusterId = known;
  }

  @Nullable ClusterId clusterId() {
    return clusterId;
  }

  void incarnationKnown(Incarnation known) {
    incarnation = known;
  }

  ByteString incarnation() {
    return WireBytes.ofIncarnation(incarnation);
  }

  /** Whether this node's data is that of the only member, which commits without any peer. */
  boolean isSoleMember() {
    NodeId self = settings.self();
    return members.ids().equals(List.of(self)) && members.isNamed(self, incarnation);
  }

  void requireLevel(int required) {
    level = required;
  }

  /** This node's first message to that peer. */
  Hello hello(NodeId receiver, long linkNumber) {
    return Hello.newBuilder()
        .setClusterId(WireBytes.ofClusterId(clusterId))
        .setSender(settings.self().value())
        .setReceiver(receiver.value())
        .addAllMembers(memberIds())
        .setMinProtocol(level)
        .setMaxProtocol(settings.newestLevel())
        .setRun(settings.run())
        .setLinkNumber(linkNumber)
        .setIncarnation(incarnation())
        .setElectionTimeoutMinMs((int) (settings.electionTimeoutMinNanos() / MILLISECOND))
        .setElectionTimeoutMaxMs((int) (settings.electionTimeoutMaxNanos() / MILLISECOND))
        .setHeartbeatMs((int) (settings.heartbeatNanos() / MILLISECOND))
        .setVersion(settings.version())
        .setAddress(settings.ownAddress().toString())
        .setAddressIsAdvertised(settings.advertised() != null)
        .setConfigurationIndex(members.configurationIndex())
        .setRequiresAuthentication(requiresAuthentication.getAsBoolean())
        .setClientPort(settings.clientPort())
        .build();
  }

  private List<Integer> memberIds() {
    return members.ids().stream().map(NodeId::value).toList();
  }

  /**
   * Why a Hello is refused, as a sentence for the logs of both sides, or null if it is valid.
   *
   * @param expected the peer that was dialled; null for an incoming stream
   */
  @Nullable String refusal(Hello hello, @Nullable NodeId expected) {
    int self = settings.self().value();
    if (hello.getReceiver() != self) {
      return ("node %d was dialled as node %d by node %d: an address is outdated, or mixed up in"
              + " --peers")
          .formatted(self, hello.getReceiver(), hello.getSender());
    }
    if (expected != null && hello.getSender() != expected.value()) {
      return wrongNode(hello.getSender(), expected);
    }
    if (hello.getSender() == self) {
      return notAPeer(hello);
    }
    String refusal = foundersRefusal(hello);
    if (refusal == null) {
      refusal = clusterRefusal(hello.getSender(), WireBytes.clusterId(hello.getClusterId()));
    }
    return refusal == null ? levelRefusal(hello) : refusal;
  }

  static String wrongNode(int answered, NodeId expected) {
    return ("node %d responded where node %s was expected: an address is outdated, or mixed up in"
            + " --peers")
        .formatted(answered, expected);
  }

  /**
   * Compares the lists of members while they cannot have changed. Later they may differ, and the
   * cluster id alone decides who is heard (safety rule 13.5). A joiner has no list to compare.
   */
  private @Nullable String foundersRefusal(Hello hello) {
    List<Integer> own = memberIds();
    // A node that is repairing its log may know a CONFIG entry but not its level.
    boolean mayHaveChanged =
        FormatLevel.of(Math.max(level, hello.getMinProtocol())).changesMembers()
            || members.configurationIndex() > 0
            || hello.getConfigurationIndex() > 0;
    if (mayHaveChanged || own.isEmpty()) {
      return null;
    }
    if (hello.getMembersCount() > 0 && !hello.getMembersList().equals(own)) {
      return "node %d has members %s, node %s has members %s: --peers must name the same members"
          .formatted(hello.getSender(), hello.getMembersList(), settings.self(), own);
    }
    return own.contains(hello.getSender()) ? null : notAPeer(hello);
  }

  private String notAPeer(Hello hello) {
    return "node %d is not a peer of node %s".formatted(hello.getSender(), settings.self());
  }

  /** Advice for a blank founder that meets a formed cluster without it, else null. */
  @Nullable String unlistedWarning(Hello hello) {
    boolean isUnlisted =
        members.isBlank()
            && members.isMember(settings.self())
            && !hello.getClusterId().isEmpty()
            && !hello.getMembersList().contains(settings.self().value());
    return isUnlisted
        ? "node %d is in a cluster of nodes %s: --peers cannot add node %s to it, use --join"
            .formatted(hello.getSender(), hello.getMembersList(), settings.self())
        : null;
  }

  /** Why one of the two programs is too old for the other, or for its data; null if neither is. */
  @Nullable String levelRefusal(Hello hello) {
    if (hello.getMaxProtocol() < FormatLevel.SERVED.number()) {
      return ("node %d runs a release before 1.7.0, which cannot run beside node %s: stop all"
              + " nodes, then upgrade them all; see upgrade.md#older-releases")
          .formatted(hello.getSender(), settings.self());
    }
    if (hello.getMaxProtocol() < level) {
      return tooOld(level, hello.getSender(), hello.getMaxProtocol());
    }
    return hello.getMinProtocol() > settings.newestLevel()
        ? tooOld(hello.getMinProtocol(), settings.self().value(), settings.newestLevel())
        : null;
  }

  private static String tooOld(int needed, int node, int known) {
    return ("the cluster's data has format level %d, but node %d supports only level %d: install a"
            + " newer version there")
        .formatted(needed, node, known);
  }

  /** Why a cluster id is refused, or null. An unknown id is not refused, only a different one. */
  @Nullable String clusterRefusal(int sender, @Nullable ClusterId theirs) {
    ClusterId ours = clusterId;
    if (ours == null || theirs == null || ours.equals(theirs)) {
      return null;
    }
    return ("node %d belongs to cluster %s, node %s to cluster %s: check their --data-dir and"
            + " --peers; after a restore, that both used the same source and options")
        .formatted(sender, theirs, settings.self(), ours);
  }

  /**
   * Describes timeouts that differ from this node's, which is harmless, or null if there are none.
   */
  @Nullable String warning(Hello hello) {
    List<String> different = new ArrayList<>();
    Hello own = hello(settings.self(), 0);
    if (hello.getElectionTimeoutMinMs() != own.getElectionTimeoutMinMs()
        || hello.getElectionTimeoutMaxMs() != own.getElectionTimeoutMaxMs()) {
      different.add(
          "election timeout %d-%d ms there, %d-%d ms here"
              .formatted(
                  hello.getElectionTimeoutMinMs(),
                  hello.getElectionTimeoutMaxMs(),
                  own.getElectionTimeoutMinMs(),
                  own.getElectionTimeoutMaxMs()));
    }
    if (hello.getHeartbeatMs() != own.getHeartbeatMs()) {
      different.add(
          "heartbeat %d ms there, %d ms here"
              .formatted(hello.getHeartbeatMs(), own.getHeartbeatMs()));
    }
    return different.isEmpty()
        ? null
        : "node %d has different timeouts: %s"
            .formatted(hello.getSender(), String.join(", ", different));
  }
}
