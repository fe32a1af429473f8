package raftkv.cli.status;

import java.time.Duration;
import java.util.List;
import raftkv.cli.common.cluster.ClusterView;
import raftkv.cli.common.output.Json;
import raftkv.client.ClusterCalls;
import raftkv.client.session.CopyFailure;
import raftkv.proto.kv.v1.Member;
import raftkv.proto.kv.v1.MembersResponse;

/**
 * The members that {@code --discover} could not add to the endpoints. A command for all members has
 * to report them, or it would claim success for a part of the cluster.
 *
 * @param isComplete whether the member list is known, and no member is missing
 */
record UnreachedMembers(List<Member> members, boolean isComplete) {
  static UnreachedMembers of(ClusterCalls cluster, ClusterView view, Duration timeout) {
    MembersResponse list = view.members(cluster, timeout);
    if (list == null) {
      return new UnreachedMembers(List.of(), false);
    }
    ClusterView current = view.withoutRemoved();
    List<Member> missing =
        list.getMembersList().stream()
            .filter(member -> !current.hasStatusOf(member.getNodeId()))
            .filter(member -> !current.endpoints().contains(member.getEndpoint()))
            .filter(member -> !current.endpoints().contains(member.getClientEndpoint()))
            .toList();
    return new UnreachedMembers(missing, missing.isEmpty());
  }

  static Json json(Member member) {
    return new Json()
        .with("node_id", member.getNodeId())
        .with("endpoint", member.getEndpoint())
        .with("error", CopyFailure.NOT_CONNECTED);
  }
}
