package raftkv.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.state.TestLog.bytes;
import static raftkv.state.TestLog.simple;
import static raftkv.state.TestLog.windowed;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import raftkv.ports.StateMachine.Mark;
import raftkv.raft.Bytes;
import raftkv.state.model.Access;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.AuthChange;
import raftkv.state.model.AuthCommand;
import raftkv.state.model.Cancel;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.CommandKind;
import raftkv.state.model.Compact;
import raftkv.state.model.CompareAndSet;
import raftkv.state.model.Condition;
import raftkv.state.model.Delete;
import raftkv.state.model.EndLeases;
import raftkv.state.model.ExpiryCause;
import raftkv.state.model.ForgetClientIds;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.LeaseTick;
import raftkv.state.model.LeaseTimes;
import raftkv.state.model.Limit;
import raftkv.state.model.MalformedInput;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.OnlineLimits;
import raftkv.state.model.Permission;
import raftkv.state.model.Put;
import raftkv.state.model.RaiseLevel;
import raftkv.state.model.RangeResult;
import raftkv.state.model.Rejection;
import raftkv.state.model.RequestOutcome;
import raftkv.state.model.RevokeLease;
import raftkv.state.model.SessionKind;
import raftkv.state.model.SetLimits;
import raftkv.state.model.SizeLimit;
import raftkv.state.model.TrimHistory;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnResult;

/** Encodings of commands, answers and limits: round trips, and malformed input. */
final class CodecTest {
  private static final KvValue TEXT = KvValue.text("grüße");
  private static final KvValue BYTES = KvValue.bytes(new byte[] {0, -1, 7});
  private static final KvEntry ENTRY =
      KvEntry.of(bytes("key"), BYTES, new KvEntry.Versions(3, 1L << 40, 99));

  private static final KvEntry LEASED =
      KvEntry.of(bytes("key"), TEXT, new KvEntry.Versions(3, 4, 2), 7);
  private static final TxnResult.Branch BRANCH =
      new TxnResult.Branch(
          true,
          List.of(
              new TxnResult.Stored(3, 4, 0, LEASED),
              new TxnResult.Stored(3, 4, 7, null),
              new TxnResult.Removed(2, List.of(ENTRY, LEASED)),
              new TxnResult.Found(new RangeResult(List.of(LEASED), 9, true)),
              new TxnResult.Branch(false, List.of())));

  private static final List<KvCommand> COMMANDS =
      List.of(
          new Put(null, bytes("k"), TEXT),
          new Put(simple("c", 1), bytes("k"), BYTES),
          new Put(windowed("c", Long.MAX_VALUE, 0), bytes("k"), KvValue.text("")),
          new Put(windowed("é", 9, 8).withSessionStart(77), bytes("ключ"), TEXT),
          new Delete(null, bytes("k")),
          new Delete(simple("c", 2), bytes("k"), 0),
          new Delete(simple("c", 2), bytes("k"), Long.MAX_VALUE),
          new CompareAndSet(null, bytes("k"), new Condition.Absent(), TEXT),
          new CompareAndSet(simple("c", 3), bytes("k"), new Condition.ModIndexIs(5), BYTES),
          new CompareAndSet(simple("c", 4), bytes("k"), new Condition.ValueIs(BYTES), TEXT),
          new Cancel(simple("c".repeat(64), 5)),
          new Cancel(windowed("c", 5, 4).withSessionStart(3)),
          new Txn(simple("c", 6), new RandomTransactions(new Random(3)).branches(4)),
          new Txn(null, new RandomTransactions(new Random(5)).branches(4)),
          new Txn(null, new RandomTransactions(new Random(5)).branches(4), -7),
          new GrantLease(simple("c", 7), 8, 9),
          new RevokeLease(null, -8),
          new EndLeases(List.of(new EndLeases.Ended(8, 9), new EndLeases.Ended(10, 11))),
          new LeaseTimes(List.of(new LeaseTimes.Left(8, 9, 10))),
          new LeaseTick(2_000, new LeaseTimes(List.of(new LeaseTimes.Left(8, 9, 10)))),
          new Compact(simple("c", 8), 99),
          new SetLimits(OnlineLimits.of(Map.of(Limit.DATA_BYTES, 9L))),
          new SetLimits(OnlineLimits.ofHeap(2, 1 << 30)),
          new TrimHistory(99),
          new ForgetClientIds(),
          new AuthCommand(new AuthChange.AddUser("é", bytes("hash"))),
          new AuthCommand(
              new AuthChange.GrantPermission(
                  "r", new Permission(bytes("a"), bytes("b"), Access.WRITE))),
          new RaiseLevel(2, ModelLimits.withHistory(1_000)));

  private static final List<KvAnswer> ANSWERS =
      List.of(
          new Put.Done(5, 3, 2, false),
          new Put.Done(5, 3, 2, true),
          new Delete.Done(5, true, ENTRY, false),
          new Delete.Done(5, false, null, true),
          new CompareAndSet.Done(5, true, ENTRY, true),
          new CompareAndSet.Done(5, false, LEASED, false),
          new CompareAndSet.Done(5, false, null, false),
          new Cancel.Done(RequestOutcome.of(RequestOutcome.Kind.NOT_YET_APPLIED)),
          new Cancel.Done(RequestOutcome.of(RequestOutcome.Kind.NOT_APPLIED)),
          new Cancel.Done(RequestOutcome.of(RequestOutcome.Kind.EXPIRED)),
          new Cancel.Done(
              new RequestOutcome(RequestOutcome.Kind.APPLIED, 5, new Put.Done(5, 3, 2, true))),
          new Cancel.Done(new RequestOutcome(RequestOutcome.Kind.APPLIED, 5, null)),
          new Txn.Done(5, 4, BRANCH, true),
          new GrantLease.Done(5, 8, 9, false),
          new RevokeLease.Done(5, 3, true),
          new EndLeases.Done(5, 3, false),
          new LeaseTimes.Done(5, false),
          new LeaseTick.Done(5, 3, false),
          new Compact.Done(5, true),
          new SetLimits.Done(5, false),
          new TrimHistory.Done(5, false),
          new ForgetClientIds.Done(5, false),
          new AuthCommand.Done(5, false),
          new KvAnswer.UnknownCaller(Rejection.Reason.STALE_CREDENTIALS),
          new RaiseLevel.Done(5, false),
          new KvAnswer.Rejected(5, Rejection.Reason.LEASE_NOT_FOUND, 7, true),
          new KvAnswer.SeqNumReused(4),
          new KvAnswer.SeqNumTooOld(9, 8),
          new KvAnswer.SeqNumAhead(9, 128),
          new KvAnswer.SessionExpired(1L << 50, ExpiryCause.ID_USED),
          new KvAnswer.AnswerForgotten(4),
          new KvAnswer.CancelledByClient(4),
          new KvAnswer.WrongSessionKind(SessionKind.WINDOWED),
          new KvAnswer.LimitExceeded(SizeLimit.VALUE, 1_048_577, 1_048_576));

  @Test
  void commandsComeBackAsTheyWere() {
    for (KvCommand command : COMMANDS) {
      assertThat(CommandCodec.decode(CommandCodec.encode(command))).isEqualTo(command);
    }
  }

  @Test
  void answersComeBackAsTheyWere() {
    for (KvAnswer answer : ANSWERS) {
      assertThat(AnswerCodec.decode(AnswerCodec.encode(answer))).isEqualTo(answer);
    }
  }

  /** The other tests only cover kinds that have a sample here. */
  @Test
  void everyKindOfCommandAndAnswerHasASample() {
    assertThat(COMMANDS.stream().map(KvCommand::kind)).contains(CommandKind.values());
    assertThat(ANSWERS.stream().map(Object::getClass).distinct().count())
        .isEqualTo(
            CommandKind.values().length + KvAnswer.Refused.class.getPermittedSubclasses().length);
  }

  @Test
  void anythingCutShortIsRefused() {
    COMMANDS.forEach(command -> refusesCuts(CommandCodec.encode(command), CommandCodec::decode));
    ANSWERS.forEach(answer -> refusesCuts(AnswerCodec.encode(answer), AnswerCodec::decode));
    refusesCuts(KvLimits.DEFAULTS.encode(), KvLimits::decode);
  }

  @Test
  void anythingTooLongIsRefused() {
    for (KvCommand command : COMMANDS) {
      byte[] body = CommandCodec.encode(command).toByteArray();
      Bytes longer = Bytes.wrap(Arrays.copyOf(body, body.length + 1));
      assertThatThrownBy(() -> CommandCodec.decode(longer)).isInstanceOf(MalformedInput.class);
    }
  }

  /**
   * Safety rule 8.4. Decoded fields share the array of the input, so a decoder has nothing large to
   * allocate.
   */
  @Test
  void damagedBytesAreRefusedOrMakeAnotherValidCommandButNeverAnythingElse() {
    Random random = new Random(11);
    for (int round = 0; round < 30_000; round++) {
      KvCommand command = COMMANDS.get(random.nextInt(COMMANDS.size()));
      byte[] body = CommandCodec.encode(command).toByteArray();
      for (int flips = random.nextInt(3); flips >= 0; flips--) {
        body[random.nextInt(body.length)] = (byte) random.nextInt();
      }
      decodesOrRefuses(Bytes.wrap(body));
    }
  }

  @Test
  void randomBytesAreDecodedOrRefused() {
    Random random = new Random(12);
    for (int round = 0; round < 30_000; round++) {
      byte[] body = new byte[random.nextInt(40)];
      random.nextBytes(body);
      decodesOrRefuses(Bytes.wrap(body));
    }
  }

  @Test
  void hugeLengthsAreRefusedBeforeAnythingIsAllocated() {
    byte[] body = CommandCodec.encode(COMMANDS.get(0)).toByteArray();
    for (int length : new int[] {Integer.MAX_VALUE, -1, Integer.MIN_VALUE, 1 << 30}) {
      byte[] damaged = body.clone();
      for (int i = 0; i < 4; i++) {
        damaged[3 + i] = (byte) (length >>> (24 - 8 * i));
      }
      assertThatThrownBy(() -> CommandCodec.decode(Bytes.wrap(damaged)))
          .isInstanceOf(MalformedInput.class);
    }
  }

  @Test
  void aNestedAnswerCannotNestFurther() {
    Bytes inner = AnswerCodec.encode(ANSWERS.get(10));
    byte[] outer = AnswerCodec.encode(ANSWERS.get(11)).toByteArray();
    byte[] both = Arrays.copyOf(outer, outer.length + inner.length());
    System.arraycopy(inner.array(), inner.offset(), both, outer.length, inner.length());

    assertThatThrownBy(() -> AnswerCodec.decode(Bytes.wrap(both)))
        .isInstanceOf(MalformedInput.class);
  }

  @Test
  void emptyKeysAndImpossibleIdentitiesAreRefused() {
    assertThatThrownBy(() -> new Put(null, Bytes.EMPTY, TEXT)).isInstanceOf(MalformedInput.class);
    assertThatThrownBy(() -> simple("", 1)).isInstanceOf(MalformedInput.class);
    assertThatThrownBy(() -> simple("c".repeat(65), 1)).isInstanceOf(MalformedInput.class);
    assertThatThrownBy(() -> simple("c", 0)).isInstanceOf(MalformedInput.class);
    assertThatThrownBy(() -> simple("c", -1)).isInstanceOf(MalformedInput.class);
    assertThatThrownBy(() -> simple("c", 1).withSessionStart(-1))
        .isInstanceOf(MalformedInput.class);
  }

  @Test
  void limitsComeBackAndContradictionsAreOneSentence() {
    KvLimits limits = KvLimits.DEFAULTS.withMaxSessions(500);

    assertThat(KvLimits.decode(limits.encode())).isEqualTo(limits);
    assertThat(limits.contradictionWith(limits)).isNull();
    assertThat(limits.contradictionWith(KvLimits.DEFAULTS))
        .isEqualTo(
            "this cluster has max sessions 500, but this node is configured with 10000: this"
                + " limit is fixed when the cluster forms, so remove that option");
    assertThatThrownBy(() -> KvLimits.DEFAULTS.withMaxSessions(3))
        .hasMessage("max sessions is 3, but must be from 4 to 1048576");
  }

  private static void refusesCuts(Bytes body, Function<Bytes, Object> decoder) {
    for (int length = 0; length < body.length(); length++) {
      Bytes cut = Bytes.wrap(body.toByteArray(), 0, length);
      if (!isShorterAnswer(body, length)) {
        assertThatThrownBy(() -> decoder.apply(cut)).isInstanceOf(MalformedInput.class);
      }
    }
  }

  /** An outcome without its stored answer is also valid. */
  private static boolean isShorterAnswer(Bytes body, int length) {
    return body.at(1) == 4 && length == 12 && body.length() > 12;
  }

  private static void decodesOrRefuses(Bytes body) {
    try {
      KvCommand command = CommandCodec.decode(body);
      assertThat(CommandCodec.encode(command)).isEqualTo(body);
    } catch (MalformedInput refused) {
      assertThat(refused).hasMessageNotContaining("null");
    }
  }

  /** A write that another node has passed on has a mark before its own fields. */
  @Test
  void raiseNamesItsLevelWithAndWithoutMark() {
    Bytes raise = CommandCodec.encode(new RaiseLevel(2, ModelLimits.withHistory(1 << 20)));

    assertThat(CommandCodec.levelRaisedBy(raise)).isEqualTo(2);
    assertThat(CommandCodec.levelRaisedBy(CommandCodec.marked(raise, new Mark(-1, 7))))
        .isEqualTo(2);
  }
}
