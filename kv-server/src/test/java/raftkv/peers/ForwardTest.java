package raftkv.peers;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.errors.Refusal.Reason;
import raftkv.ports.Transport;
import raftkv.ports.Written;
import raftkv.raft.Bytes;
import raftkv.raft.ClusterId;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.Rejection;
import raftkv.state.model.SizeLimit;

@Timeout(60)
class ForwardTest {
  private static final ClusterId RED = TwoNodes.RED;

  private final TwoNodes nodes = new TwoNodes();
  private final TestLink one = nodes.one;

  @AfterEach
  void closeAll() throws Exception {
    nodes.closeAll();
  }

  @Test
  void forwardedWriteIsAnsweredOnTheLoop() throws Exception {
    TestLink two = nodes.linked(RED);
    Outcome<Written> applied =
        Outcome.of(new Written(new LogPosition(9, 3), Bytes.wrap(new byte[] {1, 2, 3}), false));
    two.onForward = answer -> answer.accept(applied);

    Outcome<Written> reply = forward(bytes(5), 20_000_000_000L).get(20, TimeUnit.SECONDS);

    assertThat(reply).isEqualTo(applied);
    Transport.ForwardRequest taken = two.forwarded;
    assertThat(taken).isNotNull();
    assertThat(taken.command()).isEqualTo(bytes(5));
    assertThat(taken.identified()).isTrue();
    assertThat(taken.remainingNanos()).isEqualTo(20_000_000_000L);
  }

  @Test
  void everyKindOfForwardReplyTravels() throws Exception {
    TestLink two = nodes.linked(RED);

    List<Refusal> refusals =
        List.of(
            Refusal.notLeader(),
            Refusal.overloaded("why"),
            Refusal.dropped(),
            Refusal.notReady("why"),
            Refusal.invalid("why"),
            new KvAnswer.LimitExceeded(SizeLimit.KEY, 2_000, 1_024).refusal(),
            new Rejection(Rejection.Reason.TOO_MANY_OPERATIONS, 128).answer(0).refusal(),
            Refusal.diskFull(),
            Refusal.diskFull(2, "1.0 MB", "2.0 MB"),
            Refusal.storeFull(),
            Refusal.quotaExceeded(),
            Refusal.tooManyLeases(1_024),
            Refusal.tooLarge(9, 8),
            Refusal.unknown(Refusal.Cause.LINK_LOST, true));
    for (Refusal refusal : refusals) {
      Outcome<Written> refused = Outcome.refused(refusal);
      two.onForward = answer -> answer.accept(refused);
      assertThat(forward(bytes(1), 20_000_000_000L).get(20, TimeUnit.SECONDS)).isEqualTo(refused);
    }
  }

  /** Answered in the reverse order, each with what its own command says. */
  @Test
  void writesOfOneTurnGetTheirOwnAnswers() throws Exception {
    TestLink two = nodes.linked(RED);
    List<Runnable> answers = Collections.synchronizedList(new ArrayList<>());
    int writes = 100;
    two.onForward =
        answer -> {
          Outcome<Written> reply = appliedAt(lengthOf(two.forwarded));
          answers.add(0, () -> answer.accept(reply));
          if (answers.size() == writes) {
            answers.forEach(Runnable::run);
          }
        };

    List<CompletableFuture<Outcome<Written>>> replies = ofOneTurn(writes, 1);

    for (int i = 0; i < writes; i++) {
      assertThat(replies.get(i).get(20, TimeUnit.SECONDS)).isEqualTo(appliedAt(i + 1));
    }
  }

  /** Together the commands are larger than the largest message. */
  @Test
  void largeWritesOfOneTurnAreSentInSeveralMessages() throws Exception {
    TestLink two = nodes.linked(RED);
    Outcome<Written> taken = Outcome.of(new Written(new LogPosition(9, 3), bytes(1 << 20), false));
    two.onForward = answer -> answer.accept(taken);

    for (CompletableFuture<Outcome<Written>> reply : ofOneTurn(8, 1 << 20)) {
      assertThat(reply.get(20, TimeUnit.SECONDS)).isEqualTo(taken);
    }
  }

  @Test
  void writeBehindAnOverdueOneIsAnswered() throws Exception {
    TestLink two = nodes.linked(RED);
    two.onForward = answer -> {};
    Outcome<Written> overdue = forward(bytes(1), 50_000_000L).get(20, TimeUnit.SECONDS);
    two.onForward = answer -> answer.accept(appliedAt(2));

    Outcome<Written> second = forward(bytes(2), 20_000_000_000L).get(20, TimeUnit.SECONDS);

    assertThat(overdue).isEqualTo(Outcome.refused(Refusal.unknown(Refusal.Cause.LINK_LOST, true)));
    assertThat(second).isEqualTo(appliedAt(2));
  }

  @Test
  void writeWithLessTimeThanTheOneBeforeIsUnknownAtItsOwnDeadline() throws Exception {
    TestLink two = nodes.linked(RED);
    two.onForward = answer -> {};

    CompletableFuture<Outcome<Written>> before = forward(bytes(1), 30_000_000_000L);
    Outcome<Written> hurried = forward(bytes(2), 50_000_000L).get(20, TimeUnit.SECONDS);

    assertThat(hurried).isEqualTo(Outcome.refused(Refusal.unknown(Refusal.Cause.LINK_LOST, true)));
    assertThat(before).isNotDone();
  }

  @Test
  void theReceiverLearnsThatACallerHasGone() throws Exception {
    TestLink two = nodes.linked(RED);
    BlockingQueue<Transport.ForwardRequest> taken = new LinkedBlockingQueue<>();
    two.onForward = answer -> taken.add(two.forwarded);
    AtomicBoolean gone = new AtomicBoolean();
    var leaving = new Transport.ForwardRequest(bytes(1), true, 50_000_000_000L, 0, gone::get);
    one.loop.execute(() -> one.transport.forward(new NodeId(2), leaving, reply -> {}));
    Transport.ForwardRequest first = taken.take();
    var _ = forward(bytes(2), 50_000_000_000L);
    Transport.ForwardRequest second = taken.take();
    assertThat(isAbandoned(two, first)).isFalse();

    gone.set(true);

    Awaitility.await().until(() -> isAbandoned(two, first));
    assertThat(isAbandoned(two, second)).isFalse();

    one.loop.execute(one.transport::close);

    Awaitility.await().until(() -> isAbandoned(two, second));
  }

  private static boolean isAbandoned(TestLink receiver, Transport.ForwardRequest write) {
    return CompletableFuture.supplyAsync(write.abandoned()::getAsBoolean, receiver.loop::execute)
        .join();
  }

  /** Commands of which each is one byte longer than the one before. */
  private List<CompletableFuture<Outcome<Written>>> ofOneTurn(int writes, int firstBytes)
      throws Exception {
    return one.onLoop(() -> {
      List<CompletableFuture<Outcome<Written>>> replies = new ArrayList<>();
      for (int i = 0; i < writes; i++) {
        CompletableFuture<Outcome<Written>> reply = new CompletableFuture<>();
        one.transport.forward(
            new NodeId(2),
            new Transport.ForwardRequest(bytes(firstBytes + i), true, 20_000_000_000L),
            reply::complete);
        replies.add(reply);
      }
      return replies;
    });
  }

  private static int lengthOf(Transport.@Nullable ForwardRequest request) {
    return Objects.requireNonNull(request).command().length();
  }

  private static Outcome<Written> appliedAt(int index) {
    return Outcome.of(new Written(new LogPosition(index, 3), bytes(1), false));
  }

  @Test
  void forwardWithoutLinkIsCertainlyNotApplied() throws Exception {
    Outcome<Written> reply = forward(bytes(1), 20_000_000_000L).get(20, TimeUnit.SECONDS);

    assertThat(reply).matches(outcome -> outcome.isRefusedFor(Reason.NOT_READY));
  }

  @Test
  void forwardThatIsNeverAnsweredIsUnknownAtItsDeadline() throws Exception {
    TestLink two = nodes.linked(RED);
    two.onForward = answer -> {};

    Outcome<Written> reply = forward(bytes(1), 50_000_000L).get(20, TimeUnit.SECONDS);

    assertThat(reply).matches(outcome -> outcome.isRefusedFor(Reason.OUTCOME_UNKNOWN));
  }

  @Test
  void forwardToALeaderThatDiesIsUnknown() throws Exception {
    TestLink two = nodes.linked(RED);
    CompletableFuture<Void> arrived = new CompletableFuture<>();
    two.onForward = answer -> arrived.complete(null);

    CompletableFuture<Outcome<Written>> reply = forward(bytes(1), 30_000_000_000L);
    arrived.get(20, TimeUnit.SECONDS);
    two.close();

    assertThat(reply.get(20, TimeUnit.SECONDS))
        .matches(outcome -> outcome.isRefusedFor(Reason.OUTCOME_UNKNOWN));
  }

  @Test
  void forwardsBeyondTheLimitAreOverloadedAndCertain() throws Exception {
    TestLink two = nodes.linked(RED);
    two.onForward = answer -> {};
    int limit = Transport.MAX_FORWARDS;

    List<CompletableFuture<Outcome<Written>>> replies = new ArrayList<>();
    for (int i = 0; i <= limit; i++) {
      replies.add(forward(bytes(1), 20_000_000_000L));
    }

    Outcome<Written> last = replies.get(limit).get(10, TimeUnit.SECONDS);
    assertThat(last).matches(outcome -> outcome.isRefusedFor(Reason.OVERLOADED));
    assertThat(replies.get(0)).isNotDone();
  }

  private CompletableFuture<Outcome<Written>> forward(Bytes command, long remainingNanos) {
    CompletableFuture<Outcome<Written>> reply = new CompletableFuture<>();
    one.loop.execute(() ->
        one.transport.forward(
            new NodeId(2),
            new Transport.ForwardRequest(command, true, remainingNanos),
            reply::complete));
    return reply;
  }

  private static Bytes bytes(int count) {
    return Bytes.wrap(new byte[count]);
  }
}
