package raftkv.node.members;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.node.limits.StoreCapacity;
import raftkv.node.turn.NodeContext;
import raftkv.ports.MemoryPlan;
import raftkv.ports.Probe;
import raftkv.ports.StateMachine;
import raftkv.raft.ClusterId;
import raftkv.raft.NodeId;

/**
 * Decides from probes whether a machine may be listed (safety rules 13.6, 13.8 and 13.15). Each
 * check returns null if it has no objection.
 */
record Vetting(NodeContext context, StateMachine machine) {

  @Nullable Step newMember(NodeId node, String address, Map<String, Probe> probes) {
    Probe found = probes.get(address);
    if (found == null) {
      return new Step.NeedsProbes(List.of(address));
    }
    Refusal refusal = refusal(node, address, found);
    return refusal == null ? null : new Step.Refused(refusal);
  }

  @Nullable Step replacement(NodeId node, String old, String address, Map<String, Probe> probes) {
    List<String> missing = Stream.of(old, address).filter(one -> !probes.containsKey(one)).toList();
    if (!missing.isEmpty()) {
      return new Step.NeedsProbes(missing);
    }
    return isMember(node, probes.get(old))
        ? new Step.Refused(MemberRefusals.stillAlive(node, old))
        : newMember(node, address, probes);
  }

  /** Whether the probe found that member, with or without its data. */
  boolean isMember(NodeId node, @Nullable Probe probe) {
    return probe instanceof Probe.Answered found
        && found.node().equals(node)
        && !isForeign(found.clusterId());
  }

  /**
   * A heap is too small if the store would be full because of it. One that is no smaller than the
   * members' always passes, or a cluster whose store is full could not be repaired.
   */
  @Nullable Refusal heap(NodeId node, long heapBytes) {
    long capacity = MemoryPlan.index(heapBytes);
    boolean lowersCap = capacity < new StoreCapacity(context, machine).maxIndexBytes();
    return lowersCap && machine.dataBytes() > capacity
        ? MemberRefusals.heapTooSmall(node, heapBytes, capacity, machine.dataBytes())
        : null;
  }

  private @Nullable Refusal refusal(NodeId node, String address, Probe probe) {
    return switch (probe) {
      case Probe.Answered found -> refusalOfAnswer(node, address, found);
      case Probe.Unanswered(String reason) -> MemberRefusals.unreachable(node, address, reason);
    };
  }

  private @Nullable Refusal refusalOfAnswer(NodeId node, String address, Probe.Answered found) {
    if (isForeign(found.clusterId())) {
      return MemberRefusals.otherCluster(address, String.valueOf(found.clusterId()));
    } else if (!found.node().equals(node)) {
      return found.clusterId() != null && context.members().isMember(found.node())
          ? MemberRefusals.addressInUse(found.node())
          : MemberRefusals.otherNode(node, address, found.node());
    } else if (found.newestLevel() < machine.level()) {
      return MemberRefusals.versionTooOld(node, found.newestLevel(), machine.level());
    }
    return heap(node, found.heapBytes());
  }

  private boolean isForeign(@Nullable ClusterId clusterId) {
    return clusterId != null && !clusterId.equals(context.clusterId());
  }
}
