package raftkv.storage;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.raft.Roster;
import raftkv.raft.Standing;

/** Shows a membership in a dump: a line for the configuration, each member and each removed id. */
public final class MembershipDump {
  /** The kinds of those lines. */
  public static final List<String> KINDS = List.of("configuration", "member", "removed");

  private MembershipDump() {}

  /** Returns the lines for a membership that was found at that place. */
  public static List<DumpLine> of(Membership membership, String file, long offset) {
    List<DumpLine> lines = new ArrayList<>();
    lines.add(
        DumpLine.of("configuration", file, offset)
            .with("index", membership.configurationIndex())
            .with("voters", membership.voters().size())
            .with("learners", membership.learners().size()));
    for (NodeId node : membership.allMembers()) {
      lines.add(member(DumpLine.of("member", file, offset), membership, node));
    }
    Roster roster = membership.roster();
    if (roster != null) {
      for (Roster.Removal removal : roster.removed()) {
        lines.add(
            DumpLine.of("removed", file, offset)
                .with("node", removal.node().value())
                .with("index", removal.index()));
      }
    }
    return lines;
  }

  private static DumpLine member(DumpLine empty, Membership membership, NodeId node) {
    DumpLine line = empty.with("node", node.value());
    Membership.Named voter = membership.named(node);
    if (voter != null) {
      line =
          line.with("incarnation", voter.incarnation().toString())
              .with("byAdmission", voter.byAdmission());
    }
    Standing role = Standing.ofMember(membership, node, null);
    line = line.with("role", role.name().toLowerCase(Locale.ROOT));
    String address = membership.address(node);
    return address == null ? line : line.with("address", address);
  }
}
