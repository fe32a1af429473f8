package raftkv.cli.member;

import java.util.List;
import java.util.stream.Collectors;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Escapes;
import raftkv.cli.common.output.Json;
import raftkv.proto.kv.v1.Member;

/**
 * Prints what has become of a member after a change.
 *
 * @param changed false if the request was already satisfied
 */
record ChangeReport(RootCommand context, int nodeId, boolean changed) {
  private static final String REMOVED = "removed";

  void print(long configurationIndex, List<Member> members) {
    String role =
        MemberText.find(members, nodeId)
            .map(member -> MemberText.role(member.getRole()))
            .orElse(REMOVED);
    String endpoints =
        members.stream().map(Member::getClientEndpoint).collect(Collectors.joining(","));
    context
        .printer()
        .printVerbatim(
            "node " + nodeId + sentence(role, endpoints),
            new Json()
                .with("node_id", nodeId)
                .with("changed", changed)
                .with("role", role)
                .with("configuration_index", configurationIndex)
                .with("voters", MemberText.voters(members))
                .with("endpoints", endpoints));
    warnIfEven(members);
  }

  private String sentence(String role, String endpoints) {
    return switch (role) {
      case REMOVED ->
          (changed ? " was removed" : " is not a member")
              + "\nendpoints: "
              + Escapes.visible(endpoints);
      case "wiped" -> " awaits readmission";
      default -> " is a " + role;
    };
  }

  /** Learners are counted, because they become voters without another command. */
  private void warnIfEven(List<Member> members) {
    long voters = members.stream().filter(member -> !MemberText.isReplica(member)).count();
    if (voters % 2 == 0) {
      context.note(
          "warning: "
              + voters
              + " voters tolerate no more failures than "
              + (voters - 1)
              + ": add or remove one more");
    }
  }
}
