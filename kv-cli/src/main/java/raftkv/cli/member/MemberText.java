package raftkv.cli.member;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import raftkv.proto.kv.v1.Member;
import raftkv.proto.kv.v1.MemberRole;
import raftkv.units.ByteSizes;

/** Looks members up, and describes them in words. */
public final class MemberText {
  private MemberText() {}

  /** The name of a role. */
  public static String role(MemberRole role) {
    return role.name().replace("MEMBER_ROLE_", "").toLowerCase(Locale.ROOT);
  }

  /** A member's lag, or "-" if unknown: a leader knows nothing about one that it never reached. */
  public static String lag(Member member, boolean fromLeader) {
    boolean isKnown = fromLeader && (member.getReachable() || member.getMatchIndex() > 0);
    return isKnown ? Long.toString(member.getLag()) : "-";
  }

  static Optional<Member> find(List<Member> members, int nodeId) {
    return members.stream().filter(member -> member.getNodeId() == nodeId).findAny();
  }

  /** The number of members that contribute to the quorum size. */
  static long voters(List<Member> members) {
    return members.stream().filter(member -> !isLearner(member) && !isReplica(member)).count();
  }

  private static boolean isLearner(Member member) {
    return member.getRole() == MemberRole.MEMBER_ROLE_LEARNER;
  }

  static boolean isReplica(Member member) {
    return member.getRole() == MemberRole.MEMBER_ROLE_REPLICA;
  }

  /** What a member of the leader's view is waiting for; empty if nothing. */
  static String progress(Member member) {
    if (member.getSnapshotBytes() == 0) {
      return member.getPromotionBlockedBy();
    }
    return "receiving a snapshot: "
        + 100 * member.getSnapshotSentBytes() / member.getSnapshotBytes()
        + "% of "
        + ByteSizes.format(member.getSnapshotBytes());
  }
}
