package raftkv.client.fake;

import io.grpc.Status.Code;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.proto.kv.v1.Member;
import raftkv.proto.kv.v1.MemberChangeResult;
import raftkv.proto.kv.v1.MemberRole;

/** The configuration of a fake cluster. A learner stays one until the test promotes it. */
public final class FakeMembership {
  private final Map<Integer, Member> members = new TreeMap<>();
  private long index;
  private int listings;

  /** Lists a founder, which leaves the configuration index at 0. */
  synchronized void found(int id, String endpoint) {
    members.put(id, member(id, endpoint, MemberRole.MEMBER_ROLE_VOTER));
  }

  /** Lists a member, as another operator would. */
  public synchronized void put(int id, String endpoint, MemberRole role) {
    index++;
    members.put(id, member(id, endpoint, role));
  }

  /** Removes a member, as another operator would. */
  public synchronized void remove(int id) {
    index++;
    members.remove(id);
  }

  /** Changes what the leader reports about a member. */
  public synchronized void report(int id, Consumer<Member.Builder> change) {
    Member.Builder member = Objects.requireNonNull(members.get(id)).toBuilder();
    change.accept(member);
    members.put(id, member.build());
  }

  /** The configuration index. */
  public synchronized long index() {
    return index;
  }

  /** The members in the order of their ids. */
  public synchronized List<Member> members() {
    return members.values().stream().map(FakeMembership::withClientEndpoint).toList();
  }

  private static Member withClientEndpoint(Member member) {
    return member.getClientEndpoint().isEmpty()
        ? member.toBuilder().setClientEndpoint(member.getEndpoint()).build()
        : member;
  }

  /** The number of requests for the member list so far. */
  public synchronized int listings() {
    return listings;
  }

  synchronized void countListing() {
    listings++;
  }

  /** A member's role; REMOVED if it is not listed. */
  public synchronized MemberRole roleOf(int id) {
    Member member = members.get(id);
    return member == null ? MemberRole.MEMBER_ROLE_REMOVED : member.getRole();
  }

  synchronized String endpointOf(int id) {
    return Objects.requireNonNull(members.get(id)).getEndpoint();
  }

  /**
   * Performs a conditional change.
   *
   * @param endpoint null to remove the member
   */
  synchronized MemberChangeResult change(
      int id, @Nullable String endpoint, MemberRole role, long expectedIndex) {
    boolean satisfied = roleOf(id) == role && (endpoint == null || endpoint.equals(endpointOf(id)));
    if (!satisfied) {
      if (expectedIndex != index) {
        throw Refusal.of(Code.ABORTED, "MEMBERS_CHANGED", "NOT_APPLIED")
            .with("configuration_index", index)
            .exception();
      }
      if (endpoint == null) {
        remove(id);
      } else {
        put(id, endpoint, role);
      }
    }
    return MemberChangeResult.newBuilder()
        .setChanged(!satisfied)
        .setConfigurationIndex(index)
        .addAllMembers(members())
        .build();
  }

  private Member member(int id, String endpoint, MemberRole role) {
    return Member.newBuilder()
        .setNodeId(id)
        .setEndpoint(endpoint)
        .setRole(role)
        .setReachable(true)
        .setCounts(role == MemberRole.MEMBER_ROLE_VOTER)
        .setMatchIndex(index)
        .build();
  }
}
