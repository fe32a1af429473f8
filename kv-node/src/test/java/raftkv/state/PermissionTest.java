package raftkv.state;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.state.TestLog.bytes;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.errors.Refusal;
import raftkv.ports.StateMachine;
import raftkv.raft.Bytes;
import raftkv.state.auth.Rights;
import raftkv.state.model.Access;
import raftkv.state.model.AuthChange;
import raftkv.state.model.AuthCommand;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.Compact;
import raftkv.state.model.Compare;
import raftkv.state.model.CompareAndSet;
import raftkv.state.model.Condition;
import raftkv.state.model.Delete;
import raftkv.state.model.ForgetClientIds;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvValue;
import raftkv.state.model.Limit;
import raftkv.state.model.OnlineLimits;
import raftkv.state.model.Principal;
import raftkv.state.model.Put;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.Rejection;
import raftkv.state.model.RevokeLease;
import raftkv.state.model.SetLimits;
import raftkv.state.model.TrimHistory;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/** What apply allows a caller (safety rules 14.1, 14.2). */
class PermissionTest extends AuthFixture {
  private static final KeyRange KEY = KeyRange.only(bytes("k"));

  @Test
  void eachCommandNeedsExactlyItsAccess() {
    KvValue value = KvValue.text("v");
    TxnStep.LeaseChange none = TxnStep.LeaseChange.NONE;
    Compare compare = Compare.value(KEY, Compare.Relation.EQUAL, bytes("v"));

    assertNeeds(Access.WRITE, put(null, "k"));
    assertNeeds(Access.WRITE, new Delete(null, bytes("k")));
    assertNeeds(Access.READ_WRITE, new Delete(null, bytes("k"), 5));
    assertNeeds(
        Access.READ_WRITE, new CompareAndSet(null, bytes("k"), new Condition.Absent(), value));
    assertNeeds(Access.WRITE, txn(TxnStep.Store.of(bytes("k"), value)));
    assertNeeds(Access.READ_WRITE, txn(new TxnStep.Store(bytes("k"), value, false, none, 0, true)));
    assertNeeds(Access.WRITE, txn(new TxnStep.Remove(KEY, false)));
    assertNeeds(Access.READ_WRITE, txn(new TxnStep.Remove(KEY, true)));
    assertNeeds(Access.READ, txn(new TxnStep.Read(RangeQuery.all(KEY), 0)));
    assertNeeds(
        Access.READ, new Txn(null, new TxnBranches(List.of(compare), List.of(), List.of())));
  }

  private void assertNeeds(Access needed, KvCommand command) {
    assertThat(isDenied(BOB, command)).as("%s without a permission", command).isTrue();
    for (Access granted : Access.values()) {
      grant("alice", granted, "k", "");
      assertThat(isDenied(ALICE, command))
          .as("%s with %s", command, granted)
          .isEqualTo(granted != needed && granted != Access.READ_WRITE);
    }
  }

  @Test
  void aBranchThatIsNotTakenCountsAtAnyDepth() {
    grant("alice", Access.WRITE, "a", "");
    TxnStep allowed = TxnStep.Store.of(bytes("a"), KvValue.text(""));
    TxnStep hidden = new TxnStep.Remove(KEY, false);
    for (int depth = 0; depth < 5; depth++) {
      assertThat(isDenied(ALICE, txn(allowed, hidden))).isTrue();
      hidden = new TxnStep.Nested(new TxnBranches(List.of(), List.of(), List.of(hidden)));
    }
    assertThat(log.version("a")).isZero();
  }

  @Test
  void aRangeMustLieWithinTheUnionOfAllRoles() throws Rejection {
    change(new AuthChange.GrantRole("alice", "bob"));
    Random random = new Random(1);
    for (int round = 0; round < 60; round++) {
      boolean[] readable = new boolean[10];
      List<Runnable> undo = new ArrayList<>();
      for (int from = 0; from < 9; from += 1 + random.nextInt(3)) {
        int end = Math.min(9, from + 1 + random.nextInt(4));
        String role = random.nextBoolean() ? "alice" : "bob";
        String key = "" + from;
        Access access = Access.values()[random.nextInt(3)];
        grant(role, access, key, "" + end);
        undo.add(() -> revoke(role, key, "" + end));
        if (access != Access.WRITE) {
          Arrays.fill(readable, from, end, true);
        }
      }
      assertReads(log.machine.auth().rightsOf(ALICE), readable);
      undo.forEach(Runnable::run);
    }
  }

  private static void assertReads(Rights rights, boolean[] readable) {
    for (int from = 0; from < 10; from++) {
      for (int end = from + 1; end < 10; end++) {
        assertThat(rights.allows(KeyRange.between(bytes("" + from), bytes("" + end)), Access.READ))
            .as("[%d, %d) of %s", from, end, Arrays.toString(readable))
            .isEqualTo(IntStream.range(from, end).allMatch(i -> readable[i]));
      }
    }
  }

  @Test
  void onlyAnUnboundedPermissionCoversAnUnboundedRange() throws Rejection {
    grant("alice", Access.READ, "\0", "\0");
    grant("bob", Access.READ, "\0", "zzz");

    assertThat(log.machine.auth().rightsOf(ALICE).allows(KeyRange.ALL, Access.READ)).isTrue();
    assertThat(log.machine.auth().rightsOf(BOB).allows(KeyRange.ALL, Access.READ)).isFalse();
  }

  @Test
  void aDeleteReturnsTheEntryOnlyToAReader() {
    grant("alice", Access.WRITE, "k", "");
    grant("bob", Access.READ_WRITE, "k", "");
    for (Principal caller : List.of(ALICE, BOB)) {
      log.apply(caller, put(null, "k"));
      Delete.Done done = (Delete.Done) log.apply(caller, new Delete(null, bytes("k")));

      assertThat(done.found()).isTrue();
      assertThat(done.entry() != null).isEqualTo(caller.equals(BOB));
    }
  }

  @Test
  void aLeaseNeedsWriteAccessToAllOfItsKeys() {
    grant("alice", Access.WRITE, "a", "b");
    grant("alice", Access.WRITE, "c", "d");
    grant("bob", Access.WRITE, "a", "z");
    log.apply(ALICE, new GrantLease(null, 7, 60_000));
    assertThat(isDenied(ALICE, txn(attach("a1", 7), attach("c1", 7)))).isFalse();
    assertThat(isDenied(ALICE, txn(attach("a2", 7)))).isFalse();
    assertThat(isDenied(BOB, txn(attach("b", 7)))).isFalse();

    assertThat(isDenied(ALICE, txn(attach("a3", 7)))).isTrue();
    assertThat(isDenied(ALICE, new RevokeLease(null, 7))).isTrue();
    log.apply(BOB, new Delete(null, bytes("b")));
    assertThat(log.apply(ALICE, new RevokeLease(null, 7)))
        .isEqualTo(new RevokeLease.Done(log.nextIndex() - 1, 3, false));
  }

  /** Checking key by key would take 800 million steps. */
  @Test
  @Timeout(30)
  @Tag("long")
  void attachingManyKeysIsNotQuadratic() {
    grant("alice", Access.WRITE, "a", "b");
    log.unchecked().apply(OPERATOR, new SetLimits(OnlineLimits.DEFAULTS));
    log.apply(ALICE, new GrantLease(null, 7, 60_000));
    for (int i = 0; i < 40_000; i++) {
      log.apply(ALICE, txn(attach("a" + i, 7)));
    }
    assertThat(log.machine.leases().keyCount(7)).isEqualTo(40_000);
  }

  @Test
  void administrationNeedsRootButTheNodesOwnCommandsNeedNoCaller() {
    grant("alice", Access.READ_WRITE, "\0", "\0");
    for (KvCommand command :
        List.of(
            new Compact(null, 2),
            new ForgetClientIds(),
            new SetLimits(OnlineLimits.of(Map.of(Limit.DATA_BYTES, 0L))),
            new AuthCommand(new AuthChange.GrantRole("bob", "alice")))) {
      assertThat(isDenied(ALICE, command)).isTrue();
      assertThat(reasonOf(log.apply(command))).isEqualTo(Rejection.Reason.NO_CREDENTIALS);
      assertThat(reasonOf(log.apply(Principal.ofCertificate("root"), command))).isNull();
    }
    assertThat(reasonOf(log.apply(new SetLimits(OnlineLimits.ofHeap(1, 1 << 30))))).isNull();
    assertThat(reasonOf(log.apply(new TrimHistory(2)))).isNull();
  }

  @Test
  void aTokenEndsWithItsPasswordOrItsUser() {
    grant("alice", Access.WRITE, "k", "");
    Principal token = Principal.ofToken("alice", log.machine.auth().user("alice").passwordIndex());
    assertThat(reasonOf(log.apply(token, put(null, "k")))).isNull();

    change(new AuthChange.DeleteUser("alice"));
    assertThat(isDenied(ALICE, new GrantLease(null, 7, 1_000))).isTrue();
    change(new AuthChange.AddUser("alice", HASH));
    Principal second = Principal.ofToken("alice", log.nextIndex() - 1);
    change(new AuthChange.GrantRole("alice", "alice"));
    assertThat(reasonOf(log.apply(token, put(null, "k"))))
        .isEqualTo(Rejection.Reason.STALE_CREDENTIALS);
    assertThat(reasonOf(log.apply(second, put(null, "k")))).isNull();

    change(new AuthChange.ChangePassword("alice", HASH));
    assertThat(reasonOf(log.apply(second, put(null, "k"))))
        .isEqualTo(Rejection.Reason.STALE_CREDENTIALS);
    change(new AuthChange.Disable());
    assertThat(reasonOf(log.apply(second, put(null, "other")))).isNull();
  }

  @Test
  void aDenialBeforeApplySaysNothingAboutEarlierCopies() {
    grant("alice", Access.WRITE, "k", "");
    Put numbered = put(TestLog.simple("c", 1), "k");

    assertThat(log.machine.denialOf(CommandCodec.encode(numbered, ALICE))).isNull();
    assertThat(log.machine.denialOf(CommandCodec.encode(numbered, BOB)))
        .extracting(Refusal::reason, Refusal::fate)
        .containsExactly(Refusal.Reason.PERMISSION_DENIED, Refusal.Fate.UNKNOWN);
    assertThat(log.machine.denialOf(CommandCodec.encode(put(null, "k"))))
        .extracting(Refusal::reason, Refusal::fate)
        .containsExactly(Refusal.Reason.UNAUTHENTICATED, Refusal.Fate.NOT_APPLIED);
  }

  @Test
  void aCallerSurvivesTheForwardersMark() {
    Put put = put(TestLog.simple("c", 1), "k");
    Bytes marked =
        CommandCodec.marked(CommandCodec.encode(put, ALICE), new StateMachine.Mark(4, 2));
    assertThat(CommandCodec.callerOf(marked)).isEqualTo(ALICE);
    assertThat(CommandCodec.decode(marked)).isEqualTo(put);
  }
}
