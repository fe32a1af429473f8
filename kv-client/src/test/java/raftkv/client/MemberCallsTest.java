package raftkv.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status.Code;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.client.fake.FakeMembership;
import raftkv.client.fake.Treatment;
import raftkv.client.session.Outcome;
import raftkv.proto.kv.v1.Member;
import raftkv.proto.kv.v1.MemberChangeResult;
import raftkv.proto.kv.v1.MemberRole;

/** Membership changes are conditional, and safe to repeat. */
@Timeout(30)
class MemberCallsTest {
  private final Fixture fixture = new Fixture();
  private final FakeMembership membership = fixture.cluster().membership();
  private final MemberCalls calls = fixture.client().cluster().membership();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void followerFetchesTheLeadersView() {
    KvClient client = fixture.clientFor(Duration.ofSeconds(10), 2);

    assertThat(client.cluster().membership().list().join().getFromLeader()).isTrue();
  }

  @Test
  void secondOperatorWithTheSameListIsRefused() {
    long seen = calls.list().join().getConfigurationIndex();
    calls.remove(3, seen).join();

    KvException refused = failureOf(calls.remove(2, seen));

    assertThat(refused.reason()).isEqualTo(KvException.MEMBERS_CHANGED);
    assertThat(refused.outcome()).isEqualTo(Outcome.NOT_APPLIED);
    assertThat(refused.isTransient()).isFalse();
    assertThat(membership.members()).map(Member::getNodeId).containsExactly(1, 2);
  }

  @Test
  void changeWhoseResponseIsLostIsRetriedAndTakesEffectOnce() {
    fixture.cluster().node(1).next(Treatment.applyAndCrash());

    MemberChangeResult result = calls.addReplica(4, "kv4:9001", 0).join();

    assertThat(result.getChanged()).isFalse();
    assertThat(membership.index()).isEqualTo(1);
    assertThat(membership.roleOf(4)).isEqualTo(MemberRole.MEMBER_ROLE_REPLICA);
  }

  @Test
  void retryDoesNotUndoAnotherOperatorsChange() {
    fixture.cluster().node(1).next(Treatment.applyAndCrash());
    Runnable addAgain = () -> membership.put(3, "kv3:9001", MemberRole.MEMBER_ROLE_VOTER);
    fixture.cluster().node(2).next(Treatment.then(addAgain, Treatment.answer()));

    KvException refused = failureOf(calls.remove(3, 0));

    assertThat(refused.reason()).isEqualTo(KvException.MEMBERS_CHANGED);
    assertThat(refused.outcome()).isEqualTo(Outcome.UNKNOWN);
    assertThat(membership.roleOf(3)).isEqualTo(MemberRole.MEMBER_ROLE_VOTER);
  }

  @Test
  void changeInProgressIsWaitedFor() {
    Treatment busy = Fixture.refuse(Code.UNAVAILABLE, "CHANGE_IN_PROGRESS", "NOT_APPLIED");
    fixture.cluster().node(1).next(busy, busy);

    assertThat(calls.replace(3, "kv6:9001", 0).join().getChanged()).isTrue();
  }

  private KvException failureOf(CompletableFuture<?> future) {
    return (KvException) future.handle((result, failure) -> failure).join();
  }
}
