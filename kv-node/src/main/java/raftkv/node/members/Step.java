package raftkv.node.members;

import java.util.List;
import raftkv.errors.Refusal;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;

/** What the leader has done, or has to do next, about a request. */
sealed interface Step {
  /** The committed membership already satisfies the request about that node. */
  record Satisfied(NodeId node) implements Step {}

  /** The CONFIG entry about that node is in the log. */
  record Proposed(NodeId node, LogPosition position) implements Step {}

  /** The request has failed. */
  record Refused(Refusal refusal) implements Step {}

  /** The obstacle clears by itself. It becomes the refusal if the deadline comes first. */
  record Wait(Refusal obstacle) implements Step {}

  /** The decision depends on who responds at these addresses. */
  record NeedsProbes(List<String> addresses) implements Step {}
}
