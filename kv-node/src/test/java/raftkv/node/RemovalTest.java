package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.node.VirtualTime.MILLI;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.errors.Refusal.Fate;
import raftkv.errors.Refusal.Reason;
import raftkv.node.contract.HashAnswer;
import raftkv.node.contract.HashRequest;
import raftkv.node.contract.LeaseRequest;
import raftkv.node.contract.MemberRequest.Add;
import raftkv.node.contract.MemberRequest.Remove;
import raftkv.node.contract.MemberRole;
import raftkv.node.contract.ReadRequest;
import raftkv.ports.Written;
import raftkv.service.OutboundBudget;
import raftkv.service.lock.LockService;
import raftkv.service.lock.Place;
import raftkv.service.watch.Subscription;
import raftkv.service.watch.WatchRegistry;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KvEntry;

/** What a node does once it is no longer a member: safety rules 13.10 and 13.17. */
final class RemovalTest extends MemberCluster {
  private static final long LEASE = 7;

  @BeforeEach
  void formCluster() {
    form(3);
    write(node(1), new GrantLease(null, LEASE, 60_000));
  }

  @Test
  void aRemovedNodeRefusesEveryRequestAndLeasesSurvive() {
    KvNode removed = node(3);

    assertThat(change(removed, new Remove(id(3))).changed()).isTrue();
    awaitCondition(removed, "removed: node 3 was removed from the cluster at index");

    long before = time.nowNanos();
    assertSentAway(read(removed, new ReadRequest.Stale(0, 0)));
    assertSentAway(read(removed, new ReadRequest.Linearizable()));
    assertSentAway(removed.submit(put("late")));
    assertSentAway(keepAlive(removed));
    assertSentAway(request(removed, new Remove(id(2))));
    assertSentAway(listThrough(removed));
    Answer<Outcome<HashAnswer>> hash = new Answer<>();
    removed.requests().stateHash(new HashRequest(0, deadline()), hash);
    assertSentAway(hash);
    assertThat(time.nowNanos()).as("refused at once").isEqualTo(before);
    assertThat(removed.status().isReady()).isFalse();
    assertThat(await(keepAlive(node(2))).get().ttlMillis()).isEqualTo(60_000);
  }

  @Test
  void aRemovalIsRefusedIfOtherFilesHaveFilledTheDiskOfAnIdleVoter() {
    node(2).disk.freeSpace(0);
    pass(1_200);

    Refusal refusal = await(request(node(1), new Remove(id(3)))).refusal();

    assertThat(refusal).isNotNull().extracting(Refusal::sentence).asString().contains("full");
  }

  @Test
  void aRemovedNodeThatRestartsStaysUpAndDisturbsNobody() {
    change(node(1), new Remove(id(3)));
    pass(1_000);
    long term = node(1).status().raft().term();

    node(3).restart();
    pass(5_000);

    assertSentAway(read(node(3), new ReadRequest.Stale(0, 0)));
    assertThat(node(1).status().raft().term()).isEqualTo(term);
  }

  @Test
  void aNodeThatMissedItsRemovalLearnsOfItFromAPeer() {
    node(3).kill();
    change(node(1), new Remove(id(3)));
    pass(11_000);

    awaitCondition(start(node(3)), "was removed from the cluster");

    assertThat(node(3).status().configuration().index()).isZero();
    assertSentAway(read(node(3), new ReadRequest.Stale(0, 0)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anOldVolumeServesAgainOnceItIsAddedAgain(boolean missedRemoval) {
    if (missedRemoval) {
      node(3).kill();
    }
    change(node(1), new Remove(id(3)));
    pass(11_000);
    node(3).restart();
    awaitCondition(node(3), "was removed");

    change(node(1), new Add(id(3), address(3), false, true));

    assertServes(awaitRole(node(3), MemberRole.VOTER));
    eventually(() -> member(3).counts());
  }

  @Test
  void requestsThatWaitForALeaderAreRefused() {
    cutOff(node(3));
    pass(1_000);
    change(node(1), new Remove(id(3)));
    pass(11_000);
    List<Answer<? extends Outcome<?>>> waiting =
        List.of(
            node(3).submit(put("unsent")),
            read(node(3), new ReadRequest.Linearizable()),
            read(node(3), new ReadRequest.Stale(1_000, 0)),
            keepAlive(node(3)));
    pass(10);
    assertThat(waiting).noneMatch(Answer::isThere);

    network.heal();
    pass(1_000);

    waiting.forEach(answer -> assertSentAway(answer.get()));
  }

  /** Without the removal, the node would learn the write's fate from its log (safety rule 3.5). */
  @Test
  void aWriteWhoseReplyWasLostIsUnknown() {
    network.failsForwards = Refusal.unknown(Refusal.Cause.LINK_LOST, false);
    Answer<Outcome<Written>> write = node(3).submit(put("marked"));
    pass(50);

    change(node(1), new Remove(id(3)));

    assertThat(refusalOf(write, Reason.OUTCOME_UNKNOWN, Fate.UNKNOWN).details())
        .containsEntry("cause", "REMOVED");
  }

  @Test
  void everyWriteDuringTheRemovalGetsItsTrueOutcome() {
    request(node(1), new Remove(id(3)));
    List<Answer<Outcome<Written>>> writes = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      writes.add(node(3).submit(put("k" + i)));
      time.pass(MILLI / 2);
    }
    pass(500);

    for (int i = 0; i < writes.size(); i++) {
      boolean applied = node(1).machine.get(ValueCluster.key("k" + i)) != null;
      Outcome<Written> outcome = writes.get(i).get();
      assertThat(outcome.isDone()).as("write %d: %s", i, outcome).isEqualTo(applied);
    }
    assertThat(writes.get(0).get().isDone()).isTrue();
    assertSentAway(writes.get(199));
  }

  @Test
  void aDeposedLeadersProposalIsUnknownOnceItIsRemoved() {
    cutOff(node(1));
    Answer<Outcome<Written>> write = node(1).submit(put("proposed"));
    eventually(() -> leads(node(2)) || leads(node(3)));
    change(node(2), new Remove(id(1)));
    pass(11_000);

    network.heal();

    assertThat(refusalOf(write, Reason.OUTCOME_UNKNOWN, Fate.UNKNOWN).details())
        .containsEntry("cause", "REMOVED");
  }

  @Test
  void watchesAndLockWaitsEndAndTheLockIsKept() {
    write(node(1), new GrantLease(null, LEASE + 1, 60_000));
    Streams streams = new Streams(node(3));
    assertThat(await(streams.lock(LEASE)).refusal()).isNull();
    Answer<Outcome<Place>> waiter = streams.lock(LEASE + 1);
    Answer<Outcome<Void>> watch = streams.watch();
    pass(100);
    assertThat(List.of(waiter, watch)).noneMatch(Answer::isThere);

    change(node(1), new Remove(id(3)));

    assertSentAway(watch);
    refusalOf(waiter, Reason.NOT_READY, Fate.UNKNOWN);
    assertSentAway(streams.watch());
    assertSentAway(streams.observe());
    assertThat(await(new Streams(node(2)).lock(LEASE)).refusal()).isNull();

    change(node(1), new Add(id(3), address(3), false, true));
    awaitRole(node(3), MemberRole.VOTER);
    Answer<Outcome<Void>> resumed = streams.watch();
    assertThat(await(streams.lock(LEASE)).refusal()).isNull();
    assertThat(resumed.isThere()).isFalse();
  }

  private Answer<Outcome<LeaseRequest.LeaseTime>> keepAlive(KvNode node) {
    Answer<Outcome<LeaseRequest.LeaseTime>> answer = new Answer<>();
    node.requests().lease(new LeaseRequest(LEASE, true, deadline()), answer);
    return answer;
  }

  private <T> void assertSentAway(Answer<Outcome<T>> answer) {
    assertSentAway(await(answer));
  }

  private static void assertSentAway(Outcome<?> outcome) {
    assertThat(outcome.refusal()).isNotNull();
    Refusal refusal = Objects.requireNonNull(outcome.refusal());
    assertThat(refusal.reason()).isEqualTo(Reason.NOT_READY);
    assertThat(refusal.fate()).isEqualTo(Fate.NOT_APPLIED);
    assertThat(refusal.sentence()).contains("use another endpoint");
  }

  /** The long-lived calls of a node's service layer. */
  private final class Streams {
    private final OutboundBudget budget;
    private final WatchRegistry watches;
    private final LockService locks;

    Streams(KvNode node) {
      budget = node.layer().service().budget();
      watches = node.layer().watches();
      locks = node.layer().locks();
    }

    Answer<Outcome<Place>> lock(long lease) {
      Call<Place> call = new Call<>();
      locks.acquire(ValueCluster.key("lock"), lease, null, deadline(), new Candidate(call));
      return call;
    }

    Answer<Outcome<Void>> observe() {
      Call<Void> call = new Call<>();
      locks.observe(ValueCluster.key("election"), call);
      return call;
    }

    /** A stream that, like etcd's, would wait for a node that cannot serve. */
    Answer<Outcome<Void>> watch() {
      Call<Void> call = new Call<>();
      watches.subscribe(budget.connect().open(() -> {}), call);
      return call;
    }
  }

  private static final class Call<T> extends Answer<Outcome<T>>
      implements Subscription.Listener, LockService.LeaderSink {
    @Override
    public boolean waitsForNode() {
      return true;
    }

    @Override
    public boolean offer(KvEntry leader, Runnable retry) {
      throw new AssertionError("nobody campaigns");
    }

    @Override
    public void refuse(Refusal refusal) {
      accept(Outcome.refused(refusal));
    }

    @Override
    public void ended(Refusal refusal) {
      refuse(refusal);
    }

    @Override
    public void fail(RuntimeException failure) {
      throw failure;
    }

    @Override
    public void failed(RuntimeException failure) {
      throw failure;
    }
  }

  private record Candidate(Call<Place> call) implements LockService.Candidate {
    @Override
    public void succeed(Place place) {
      call.accept(Outcome.of(place));
    }

    @Override
    public void keyDeleted() {
      throw new AssertionError("a removal deletes no key");
    }

    @Override
    public void refuse(Refusal refusal) {
      call.refuse(refusal);
    }

    @Override
    public void fail(RuntimeException failure) {
      throw failure;
    }
  }
}
