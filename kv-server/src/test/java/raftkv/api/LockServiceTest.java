package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.boot.RequestLayer;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.NoValues;
import raftkv.node.VirtualTime;
import raftkv.ports.EventLoop;
import raftkv.ports.StreamHeap;
import raftkv.raft.Bytes;
import raftkv.service.lock.LockCommands;
import raftkv.service.lock.LockService;
import raftkv.service.lock.Place;
import raftkv.service.watch.WatchRegistry;
import raftkv.state.KvStateMachine;
import raftkv.state.model.Compact;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvValue;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.RaiseLevel;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;
import raftkv.state.model.TxnStep.LeaseChange;

/** Races and limits of the server's locks, on a scripted node in virtual time. */
class LockServiceTest {
  private static final int MAX_KEYS = 3_000;
  private static final Bytes NAME = Bytes.wrap(new byte[] {'a'});

  private final VirtualTime time = new VirtualTime();
  private final EventLoop loop = time.new Loop();
  private final KvStateMachine machine = KvStateMachine.empty();
  private final ScriptedRequests requests = new ScriptedRequests();

  /** What is applied here directly reaches the service only at the next {@link #settle}. */
  private final AppliedLog log = new AppliedLog(machine);

  private final RequestLayer.Limits limits =
      RequestLayer.Limits.of(1 << 30, 1 << 24).withReadWorkPerTurn(8).withLockKeys(MAX_KEYS);
  private final RequestLayer layer =
      new RequestLayer(
          requests, machine, loop, new NoValues(), this::scanOnWorker, limits, new StreamHeap());
  private final WatchRegistry watches = layer.watches();
  private final LockService locks = layer.locks();
  private final Deque<Runnable> inFlight = new ArrayDeque<>();
  private int longScans;

  LockServiceTest() {
    requests.log = log;
    requests.held = inFlight;
    log.apply(new RaiseLevel(2, ModelLimits.withHistory(1 << 24)));
  }

  @Test
  void withdrawalSparesAKeyThatHasBecomeFirstWhenItIsApplied() {
    join(1);
    join(2).waiting.abandon();
    int writes = requests.writes;
    time.pass(1);
    assertThat(requests.writes).isEqualTo(writes + 1);

    release(1);
    settle();

    assertThat(keys()).isEqualTo(1);
    assertThat(join(3).outcomes).isEmpty();
  }

  @Test
  void withdrawalIsRepeatedIfOnlyOtherOlderKeysRemain() {
    joinAll(4).get(3).waiting.abandon();
    release(1);
    release(3);
    step();
    assertThat(keys()).isEqualTo(2);

    settle();

    assertThat(keys()).isEqualTo(1);
  }

  @Test
  void abandonedCallLeavesTheKeyToARetryOnTheSameNode() {
    Client abandoned = joinAll(2).get(1);
    Client retry = join(2);
    abandoned.waiting.abandon();
    settle();

    release(1);
    settle();

    assertThat(retry.outcomes).containsExactly("granted");
    assertThat(abandoned.outcomes).isEmpty();
  }

  @Test
  void keysFromOneTransactionHoldTheLockOneAfterTheOther() {
    log.apply(new GrantLease(null, 1, 60_000));
    log.apply(new GrantLease(null, 2, 60_000));
    log.apply(new Txn(null, new TxnBranches(List.of(), List.of(put(2), put(1)), List.of())));
    Client second = join(2);
    Client first = join(1);
    assertThat(first.outcomes).containsExactly("granted");
    assertThat(second.outcomes).isEmpty();

    release(1);
    settle();

    assertThat(second.outcomes).containsExactly("granted");
  }

  @Test
  void lineThatLagsDoesNotGrantADeletedKey() {
    Client second = joinAll(2).get(1);
    release(1);
    requests.changed();
    release(2);

    step();

    assertThat(second.outcomes).containsExactly("deleted");
  }

  @Test
  void nodeThatCannotConfirmAReadGrantsNothingUntilItCan() {
    Client second = joinAll(2).get(1);
    release(1);
    requests.log = null;
    requests.readAnswer = Outcome.refused(Refusal.noLeader());
    settle();
    assertThat(second.outcomes).isEmpty();

    requests.log = log;
    settle();

    assertThat(second.outcomes).containsExactly("granted");
  }

  @Test
  void shutdownEndsWaitersAndKeepsTheirPlaces() {
    Client second = joinAll(2).get(1);

    second.waiting.refuse(Refusal.notReady("stopping"));
    settle();

    assertThat(second.outcomes).containsExactly("NOT_READY");
    assertThat(keys()).isEqualTo(2);
  }

  @Tag("long")
  @Test
  void thousandsOfWaitersShareOneFeedAndAReleaseWakesOne() {
    List<Client> line = joinAll(MAX_KEYS);
    assertThat(watches.count()).isEqualTo(1);
    int reads = requests.reads;

    for (int lease = 1; lease < MAX_KEYS; lease++) {
      assertThat(line.get(lease).outcomes).isEmpty();
      release(lease);
      settle();
      assertThat(line.get(lease).outcomes).containsExactly("granted");
    }

    assertThat(requests.reads - reads).isEqualTo(MAX_KEYS - 1);
    assertThat(longScans).isZero();
    assertThat(watches.count()).isZero();
  }

  @Test
  void waitersThatGiveUpTogetherNeedOneWriteEachOverSeveralTurns() {
    joinAll(1_001).forEach(client -> client.waiting.abandon());
    int before = requests.writes;
    List<Integer> firstTurn = new ArrayList<>();
    loop.execute(() -> firstTurn.add(requests.writes - before));

    settle();

    assertThat(firstTurn).containsExactly(128);
    assertThat(requests.writes - before).isEqualTo(1_000);
    assertThat(keys()).isEqualTo(1);
    assertThat(watches.count()).isZero();
  }

  @Test
  void lineBeyondTheLimitIsRefusedUntilItShrinks() {
    assertThat(joinAll(MAX_KEYS + 1).get(1).outcomes).containsExactly("OVERLOADED");
    assertThat(join(2).outcomes).containsExactly("OVERLOADED");

    release(1);

    assertThat(join(2).outcomes).containsExactly("granted");
    assertThat(longScans).isEqualTo(1);
  }

  @Test
  void slowObserverSeesEveryLeaderAndValueButNoCandidate() {
    Sink sink = new Sink();
    Runnable close = locks.observe(NAME, sink);
    settle();
    campaign(1, "a1");
    campaign(2, "b1");
    campaign(2, "b2");
    campaign(1, "a2");
    release(1);
    campaign(2, "b3");
    release(2);
    campaign(2, "c1");

    assertThat(sink.readOneByOne()).containsExactly("a1", "a2", "b2", "b3", "c1");
    close.run();
    assertThat(watches.count()).isZero();
  }

  @Test
  void observerBehindACompactionContinuesWithTheCurrentValue() {
    campaign(1, "1");
    Sink sink = new Sink();
    locks.observe(NAME, sink);
    settle();
    campaign(1, "2");
    campaign(1, "3");
    log.apply(new Compact(null, machine.appliedIndex()));

    assertThat(sink.readOneByOne()).containsExactly("3");
  }

  private void scanOnWorker(Runnable scan) {
    longScans++;
    loop.execute(scan);
  }

  private void settle() {
    requests.changed();
    for (int round = 0; round < 10; round++) {
      step();
    }
  }

  /** Lets the service send its requests, and responds to them. */
  private void step() {
    time.pass(100 * VirtualTime.MILLI);
    while (!inFlight.isEmpty()) {
      inFlight.remove().run();
    }
  }

  private List<Client> joinAll(int count) {
    return LongStream.rangeClosed(1, count).mapToObj(this::join).toList();
  }

  @Test
  void waitersWithLongNamesAreBoundedUntilOneLeaves() {
    Bytes name = Bytes.wrap(new byte[1_000]);
    List<Client> clients = new ArrayList<>();
    for (long lease = 1; lease <= 47; lease++) {
      clients.add(joinNamed(name, lease));
    }
    assertThat(clients.subList(1, 46)).allMatch(client -> client.outcomes.isEmpty());
    assertThat(clients.get(46).outcomes).singleElement().asString().contains("OVERLOADED");
    assertThat(join(48).outcomes).as("a short name").containsExactly("granted");

    clients.get(3).waiting.abandon();
    settle();

    assertThat(joinNamed(name, 49).outcomes).isEmpty();
  }

  private Client joinNamed(Bytes name, long lease) {
    log.apply(new GrantLease(null, lease, 60_000));
    Client client = new Client();
    client.waiting = locks.acquire(name, lease, null, Long.MAX_VALUE, client);
    settle();
    return client;
  }

  private Client join(long lease) {
    return campaign(lease, "");
  }

  private Client campaign(long lease, String value) {
    log.apply(new GrantLease(null, lease, 60_000));
    Client client = new Client();
    client.waiting = locks.acquire(NAME, lease, KvValue.text(value), Long.MAX_VALUE, client);
    settle();
    return client;
  }

  private static TxnStep put(long lease) {
    Bytes key = LockCommands.key(NAME, lease);
    return new TxnStep.Store(key, KvValue.text(""), false, LeaseChange.ATTACH, lease, false);
  }

  private void release(long lease) {
    log.apply(LockCommands.unlock(LockCommands.key(NAME, lease)));
  }

  private long keys() {
    return machine.now().count(LockCommands.line(NAME));
  }

  static class Recorder {
    final List<String> outcomes = new ArrayList<>();

    public void refuse(Refusal refusal) {
      outcomes.add(refusal.reason().name());
    }

    public void fail(RuntimeException failure) {
      throw failure;
    }
  }

  private static final class Client extends Recorder implements LockService.Candidate {
    LockService.Waiting waiting;

    @Override
    public void succeed(Place place) {
      outcomes.add("granted");
    }

    @Override
    public void keyDeleted() {
      outcomes.add("deleted");
    }
  }

  private final class Sink extends Recorder implements LockService.LeaderSink {
    private final Deque<Runnable> retries = new ArrayDeque<>();
    private int capacity;

    @Override
    public boolean offer(KvEntry leader, Runnable retry) {
      if (outcomes.size() == capacity) {
        retries.add(retry);
        return false;
      }
      return outcomes.add(new String(leader.valueArray(), StandardCharsets.UTF_8));
    }

    List<String> readOneByOne() {
      while (!retries.isEmpty()) {
        capacity++;
        retries.remove().run();
        settle();
      }
      return outcomes;
    }
  }
}
