package raftkv.state;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.state.TestLog.bytes;
import static raftkv.state.TestLog.simple;

import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.errors.Refusal;
import raftkv.state.model.Access;
import raftkv.state.model.AuthChange;
import raftkv.state.model.Cancel;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.CompareAndSet;
import raftkv.state.model.Condition;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvValue;
import raftkv.state.model.OutcomeQuery;
import raftkv.state.model.Principal;
import raftkv.state.model.Put;
import raftkv.state.model.Rejection;
import raftkv.state.model.RequestOutcome;

/** Retries and stored answers while rights change (safety rules 14.3 to 14.5). */
class SessionOwnerTest extends AuthFixture {
  SessionOwnerTest() {
    grant("alice", Access.READ_WRITE, "k", "");
    grant("bob", Access.READ_WRITE, "k", "");
  }

  @Test
  void aRetryAfterARevocationGetsTheFirstAnswer() {
    Put write = put(simple("c", 1), "k");
    Put.Done first = (Put.Done) log.apply(ALICE, write);
    revoke("alice", "k", "");

    assertThat(log.apply(ALICE, write))
        .isEqualTo(new Put.Done(first.index(), first.createIndex(), 1, true));
  }

  @Test
  void aDeniedWriteStaysDeniedAfterAGrant() {
    Put write = put(simple("c", 1), "other");
    assertThat(isDenied(ALICE, write)).isTrue();
    grant("alice", Access.WRITE, "other", "");

    assertThat(isDenied(ALICE, write)).isTrue();
    assertThat(isDenied(ALICE, put(simple("c", 2), "other"))).isFalse();
  }

  @Test
  void aStaleTokenLeavesTheOutcomeOpenAndConsumesNoNumber() {
    Principal stale = Principal.ofToken("alice", log.machine.auth().user("alice").passwordIndex());
    log.apply(stale, put(simple("c", 1), "k"));
    change(new AuthChange.ChangePassword("alice", HASH));
    Principal fresh = Principal.ofToken("alice", log.nextIndex() - 1);

    for (int number = 1; number <= 2; number++) {
      Put write = put(simple("c", number), "k");
      assertThat(((KvAnswer.Refused) log.apply(stale, write)).refusal())
          .extracting(Refusal::reason, Refusal::fate)
          .containsExactly(Refusal.Reason.UNAUTHENTICATED, Refusal.Fate.UNKNOWN);
      assertThat(log.apply(fresh, write).deduplicated()).isEqualTo(number == 1);
    }
    assertThat(log.version("k")).isEqualTo(2);
  }

  @Test
  void anotherUsersSessionLooksExpired() throws Rejection {
    KvCommand write = swap(1);
    log.apply(ALICE, write);

    assertThat(log.apply(BOB, write)).isInstanceOf(KvAnswer.SessionExpired.class);
    assertThat(log.apply(BOB, new Cancel(simple("c", 2))))
        .isEqualTo(new Cancel.Done(RequestOutcome.of(RequestOutcome.Kind.EXPIRED)));
    for (KvStateMachine machine : List.of(log.machine, log.reloaded())) {
      assertThat(machine.answerTo(CommandCodec.encode(write, BOB))).isNull();
      assertThat(machine.answerTo(CommandCodec.encode(write, ALICE))).isNotNull();
      assertThat(outcome(machine, BOB).kind()).isEqualTo(RequestOutcome.Kind.EXPIRED);
      assertThat(outcome(machine, ALICE).answer()).isNotNull();
    }
    assertThat(log.apply(ALICE, swap(2))).isInstanceOf(CompareAndSet.Done.class);

    change(new AuthChange.DeleteUser("alice"));
    change(new AuthChange.AddUser("alice", HASH));
    assertThat(log.apply(ALICE, write)).isInstanceOf(KvAnswer.SessionExpired.class);
  }

  @Test
  void aSessionFromBeforeAuthenticationHidesItsOldEntriesAndGoesToItsFirstUser() throws Rejection {
    change(new AuthChange.Disable());
    long applied = ((KvAnswer.Result) log.apply(swap(1))).index();
    log.apply(put(simple("c", 2), "k"));
    change(new AuthChange.Enable(secret(2)));

    assertThat(outcome(log.machine, BOB))
        .isEqualTo(new RequestOutcome(RequestOutcome.Kind.APPLIED, applied, null));
    assertThat(log.apply(ALICE, swap(1))).isEqualTo(new KvAnswer.AnswerForgotten(applied));
    assertThat(log.apply(ALICE, put(simple("c", 2), "k"))).isInstanceOf(Put.Done.class);
    log.apply(ALICE, swap(3));
    assertThat(((CompareAndSet.Done) log.apply(ALICE, swap(3))).entry()).isNotNull();
    assertThat(log.apply(BOB, swap(4))).isInstanceOf(KvAnswer.SessionExpired.class);
  }

  private static KvCommand swap(long number) {
    return new CompareAndSet(
        simple("c", number), bytes("k"), new Condition.Absent(), KvValue.text("secret"));
  }

  private static RequestOutcome outcome(KvStateMachine machine, Principal caller) throws Rejection {
    return machine.requestOutcome(
        new OutcomeQuery(bytes("c"), 1, 0), machine.auth().rightsOf(caller));
  }
}
