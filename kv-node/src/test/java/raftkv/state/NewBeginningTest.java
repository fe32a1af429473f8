package raftkv.state;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.state.TestLog.bytes;

import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.ports.EntryCodec;
import raftkv.ports.FormatLevel;
import raftkv.raft.ClusterId;
import raftkv.raft.EntryKind;
import raftkv.raft.Incarnation;
import raftkv.raft.LogPosition;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.state.auth.Rights;
import raftkv.state.image.KvCapture;
import raftkv.state.image.NewBeginning;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.Cancel;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.OutcomeQuery;
import raftkv.state.model.Put;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.RequestOutcome;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/** What a restored cluster keeps of the old one, and what it must have forgotten. */
final class NewBeginningTest {
  private static final long INDEX = 1_000_000;
  private static final Membership MEMBERS =
      new Membership(
          new ClusterId(1, 3),
          List.of(new Membership.Named(new NodeId(5), new Incarnation(5, 5), false)));

  private final TestLog old =
      TestLog.with(KvLimits.DEFAULTS).raised(ModelLimits.withHistory(1 << 20));

  private KvStateMachine begunAnew() {
    KvStateMachine machine = old.machine;
    machine.restore(
        new NewBeginning((KvCapture) machine.captureState(), entry -> entry.lease() == 0)
            .at(INDEX, MEMBERS));
    assertThat(machine.hash()).isEqualTo(machine.recomputeHash());
    return machine;
  }

  @Test
  void keysStayAndLeasesEndWithTheirKeys() {
    old.put("a", "1");
    old.put("a", "2");
    long changed = old.machine.appliedIndex();
    old.apply(new GrantLease(null, 7, 1_000));
    TxnStep leased =
        new TxnStep.Store(
            bytes("lock"), KvValue.text("x"), false, TxnStep.LeaseChange.ATTACH, 7, false);
    old.apply(new Txn(null, new TxnBranches(List.of(), List.of(leased), List.of())));

    KvStateMachine machine = begunAnew();

    assertThat(machine.keyCount()).isEqualTo(1);
    assertThat(machine.get(bytes("a")).version()).isEqualTo(2);
    assertThat(machine.get(bytes("a")).modIndex()).isEqualTo(changed);
    assertThat(machine.leases().count()).isZero();
    assertThat(machine.appliedIndex()).isEqualTo(INDEX);
    assertThat(machine.history().oldest).isEqualTo(INDEX);
    assertThat(machine.membership()).isEqualTo(MEMBERS);
    assertThat(machine.level()).isEqualTo(FormatLevel.NEWEST.number());
  }

  /**
   * A request may have been applied behind the backup, in the old cluster, and its copy arrives in
   * the new one. Whatever its client sends with it, it is neither applied nor called "not applied".
   */
  @Test
  void aRequestOfTheOldClusterIsNeverNewAndNeverNotApplied() {
    old.put(RequestIdentity.of("known", 1), "a");
    KvStateMachine machine = begunAnew();

    for (String client : List.of("known", "opened behind the backup")) {
      for (long start : List.of(0L, 1L, INDEX - 1)) {
        RequestIdentity request = RequestIdentity.of(client, 2).withSessionStart(start);
        KvAnswer answer = apply(machine, new Put(request, bytes("b"), KvValue.text("x")));
        KvAnswer sealed = apply(machine, new Cancel(request));

        assertThat(answer).isInstanceOf(KvAnswer.SessionExpired.class);
        assertThat(((Cancel.Done) sealed).outcome().kind()).isEqualTo(RequestOutcome.Kind.EXPIRED);
        assertThat(
                machine
                    .requestOutcome(new OutcomeQuery(bytes(client), 2, start), Rights.UNCHECKED)
                    .kind())
            .isEqualTo(RequestOutcome.Kind.EXPIRED);
      }
    }
    assertThat(machine.get(bytes("b"))).isNull();
  }

  @Test
  void aNewSessionWritesAsAlways() {
    KvStateMachine machine = begunAnew();
    RequestIdentity request = RequestIdentity.of("new", 1).withSessionStart(INDEX);

    KvAnswer first = apply(machine, new Put(request, bytes("b"), KvValue.text("x")));
    KvAnswer again = apply(machine, new Put(request, bytes("b"), KvValue.text("x")));

    assertThat(first).isInstanceOf(Put.Done.class);
    assertThat(again.deduplicated()).isTrue();
    assertThat(machine.get(bytes("b")).modIndex()).isEqualTo(INDEX + 1);
    assertThat(machine.hash()).isEqualTo(machine.recomputeHash());
  }

  private static KvAnswer apply(KvStateMachine machine, KvCommand command) {
    LogPosition next = new LogPosition(machine.appliedIndex() + 1, 3);
    return AnswerCodec.decode(
        machine.apply(
            new EntryCodec().encode(next, EntryKind.COMMAND, CommandCodec.encode(command))));
  }
}
