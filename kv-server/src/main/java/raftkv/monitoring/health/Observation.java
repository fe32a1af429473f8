package raftkv.monitoring.health;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.Condition;
import raftkv.node.contract.NodeStatus.MemberStatus;
import raftkv.raft.NodeId;

/**
 * The result of polling all members once.
 *
 * @param condition the observer's own
 * @param members as the observer lists them, in ascending order; empty if it is not a member
 */
public record Observation(NodeId observer, Condition condition, List<Member> members) {

  /**
   * A member and its response.
   *
   * @param report null if it did not respond in time
   * @param movedTo where it runs, if it is not found at its recorded address; else null
   */
  public record Member(MemberStatus listed, @Nullable NodeReport report, @Nullable String movedTo) {
    /** A member that is not known to have moved. */
    public Member(MemberStatus listed, @Nullable NodeReport report) {
      this(listed, report, null);
    }
  }

  /** Polls the members. */
  public interface Source {
    /** Starts a poll. It completes within a second, unless this node's event loop is stalled. */
    CompletableFuture<Observation> poll();
  }

  /** The member that leads the newest term and is in contact with a quorum; null if none does. */
  @Nullable Member leader() {
    long term = reports().stream().mapToLong(each -> each.replication().term()).max().orElse(0);
    for (Member member : members) {
      NodeReport report = member.report();
      if (report != null
          && report.replication().isLeader()
          && report.replication().term() == term
          && !report.condition().lacksLeader()) {
        return member;
      }
    }
    return null;
  }

  /** The leader's commit index; null without a leader. */
  @Nullable Long commitIndex() {
    Member leader = leader();
    NodeReport report = leader == null ? null : leader.report();
    return report == null ? null : report.replication().commitIndex();
  }

  List<NodeReport> reports() {
    return members.stream()
        .<NodeReport>mapMulti((member, reports) -> {
          if (member.report() != null) {
            reports.accept(member.report());
          }
        })
        .toList();
  }
}
