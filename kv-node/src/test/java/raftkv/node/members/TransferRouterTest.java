package raftkv.node.members;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.raft.Bytes;

/** What a follower tells its client if the leader does not transfer its leadership. */
class TransferRouterTest {
  private static Outcome<Bytes> reply(Refusal refusal) {
    return Outcome.of(MemberCodec.encode(Outcome.refused(refusal)));
  }

  @Test
  void clientIsSentToALeaderThatDidNotTakeTheRequest() {
    assertThat(TransferRouter.outcomeOf(reply(MemberRefusals.unreadable())).refusal())
        .isEqualTo(Refusal.notLeader());
    assertThat(TransferRouter.outcomeOf(Outcome.refused(Refusal.notReady("no link"))).refusal())
        .isEqualTo(Refusal.notLeader());
  }

  @Test
  void leadersRefusalIsPassedOn() {
    assertThat(TransferRouter.outcomeOf(reply(Refusal.noTarget())).refusal())
        .isEqualTo(Refusal.noTarget());
  }

  @Test
  void lostReplyLeavesTheOutcomeUnknown() {
    Outcome<Bytes> lost = Outcome.refused(MemberRefusals.unknown(Refusal.Cause.LINK_LOST, true));

    assertThat(TransferRouter.outcomeOf(lost).refusal())
        .extracting(Refusal::fate)
        .isEqualTo(Refusal.Fate.UNKNOWN);
  }
}
