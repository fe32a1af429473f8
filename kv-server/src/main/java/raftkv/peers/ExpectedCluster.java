package raftkv.peers;

import io.grpc.Status;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.ports.Probe;
import raftkv.raft.ClusterId;
import raftkv.raft.NodeId;

/**
 * Decides which cluster a blank node belongs to (safety rule 13.6). Another cluster may still list
 * a member at its address, so the first to connect proves nothing. The node asks the addresses in
 * its options instead: those in {@code --join}, and if they report no cluster, those in {@code
 * --peers}. Owned by the loop.
 */
final class ExpectedCluster {
  private static final Status UNDECIDED =
      Status.UNAVAILABLE.withDescription("the blank node is looking for its cluster");

  private final LinkContext context;
  private final PeerSettings settings;
  private final MemberClient calls;

  /** The cluster that each address has last reported. */
  private final Map<NodeAddress, ClusterId> atJoin = new LinkedHashMap<>();

  private final Map<NodeAddress, ClusterId> atPeers = new LinkedHashMap<>();
  private int probesInFlight;

  /** Whether every address has responded or failed once. */
  private boolean hasAsked;

  ExpectedCluster(LinkContext context, MemberClient calls) {
    this.context = context;
    this.settings = context.settings();
    this.calls = calls;
    this.hasAsked = settings.contacts().isEmpty() && settings.addresses().size() == 1;
  }

  /** Like {@link #refusal}, for a node that this one has dialled. */
  @Nullable Status refusalOfDialled(Remote reached, @Nullable ClusterId theirs) {
    NodeAddress listed = settings.addresses().get(reached.node());
    if (theirs != null && listed != null && listed.equals(reached.address())) {
      atPeers.put(listed, theirs);
    }
    return settings.contacts().isEmpty() ? null : refusal(reached.node(), theirs);
  }

  /**
   * Why a node that shows this cluster id is refused, or null. The status is UNAVAILABLE until the
   * addresses have responded. Each refusal makes this node ask them again.
   */
  @Nullable Status refusal(NodeId sender, @Nullable ClusterId theirs) {
    boolean onlyJoins = settings.founders().isEmpty() && !settings.contacts().isEmpty();
    boolean isBlank = context.handshake().clusterId() == null && context.members().isBlank();
    if (!isBlank || (theirs == null && !onlyJoins)) {
      return null;
    }
    boolean mayUsePeers = atJoin.isEmpty() && (hasAsked || settings.contacts().isEmpty());
    Map<NodeAddress, ClusterId> reported = mayUsePeers ? atPeers : atJoin;
    if (reported.containsValue(theirs) || (reported.isEmpty() && hasAsked && !onlyJoins)) {
      // A founder that hears from no other founder must let the remaining members find it.
      return null;
    }
    if (theirs == null) {
      return Status.FAILED_PRECONDITION.withDescription(
          "node %s has no cluster yet, and node %s only joins an existing one: check --peers and --join"
              .formatted(sender, settings.self()));
    }
    context.loop().execute(this::ask);
    if (!hasAsked) {
      return UNDECIDED;
    }
    return Status.FAILED_PRECONDITION.withDescription(sentence(sender, theirs, reported));
  }

  private String sentence(NodeId sender, ClusterId theirs, Map<NodeAddress, ClusterId> reported) {
    String fact = "node %s belongs to cluster %s, but ".formatted(sender, theirs);
    if (reported.isEmpty()) {
      return fact
          + "no address in the --join of node %s has reported a cluster: check its --join"
              .formatted(settings.self());
    }
    Map.Entry<NodeAddress, ClusterId> first = reported.entrySet().iterator().next();
    return fact
        + ("node %s expects cluster %s, as reported at %s: correct its %s, or remove it from the"
                + " other cluster")
            .formatted(
                settings.self(),
                first.getValue(),
                first.getKey(),
                atJoin.isEmpty() ? "--peers" : "--join");
  }

  private void ask() {
    if (probesInFlight > 0) {
      return;
    }
    settings.contacts().forEach(address -> probe(address, null));
    settings
        .addresses()
        .forEach((node, address) -> {
          if (!node.equals(settings.self())) {
            probe(address, node);
          }
        });
  }

  /** Probes an address in {@code --peers} for that node, or one in {@code --join} for any node. */
  private void probe(NodeAddress address, @Nullable NodeId listed) {
    probesInFlight++;
    calls.probe(address, probe -> onProbe(address, listed, probe));
  }

  private void onProbe(NodeAddress address, @Nullable NodeId listed, Probe probe) {
    if (probe instanceof Probe.Answered found && found.clusterId() != null) {
      if (listed == null) {
        atJoin.put(address, found.clusterId());
      } else if (listed.equals(found.node())) {
        atPeers.put(address, found.clusterId());
      }
    }
    hasAsked |= --probesInFlight == 0;
  }
}
