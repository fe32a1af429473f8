package raftkv.simulation;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import raftkv.node.contract.Requests;
import raftkv.node.contract.TransferRequest;
import raftkv.ports.FormatLevel;
import raftkv.raft.Bytes;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.check.LockChecker;
import raftkv.simulation.client.ClientBehavior;
import raftkv.simulation.client.DirectClient;
import raftkv.simulation.client.LeavingClient;
import raftkv.simulation.client.LockContender;
import raftkv.simulation.client.LockHolder;
import raftkv.simulation.client.LockNodes;
import raftkv.simulation.client.RetryingClient;
import raftkv.simulation.client.SimClient;
import raftkv.simulation.client.WatchProbe;
import raftkv.simulation.client.Watcher;
import raftkv.simulation.client.WriteProbe;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.node.Pressure;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;
import raftkv.simulation.trace.TraceEvent;
import raftkv.state.model.Delete;
import raftkv.state.model.ForgetClientIds;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvValue;
import raftkv.state.model.Limit;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.OnlineLimits;
import raftkv.state.model.Put;
import raftkv.state.model.RaiseLevel;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.SetLimits;
import raftkv.state.model.TrimHistory;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/**
 * The clients that need a history: they hold locks and watch ranges. At the end, each lease whose
 * holder is silent has to end although leaders change, and each watcher has to hear of everything.
 */
final class LevelTwo {
  private static final int HOLDERS = 4;
  private static final int CONTENDERS = 4;
  private static final String WATCHED_KEY = "x/3";
  private static final String QUIET_PREFIX = "quiet/";
  private static final int MAX_LARGE_TXN = 200;
  private static final List<String> WATCHED =
      List.of("", "x/", "x/", "account/", "lock/", WATCHED_KEY);

  /** All times of leases are shorter, except that of the last one. */
  private static final long SILENT_NANOS = 20 * Timeline.SECOND;

  /** In that time, each node can renew a lease. */
  private static final long RENEWED_NANOS = 5 * Timeline.SECOND;

  private static final long LAST_LEASE = 99;
  private static final long LAST_TTL_MILLIS = 9_000;
  private static final long LEADER_NANOS = 4 * Timeline.SECOND;
  private static final long CHANGING_NANOS = 90 * Timeline.SECOND;
  private static final long STEP_NANOS = 200 * Timeline.MILLI;

  private final SimWorld world;
  private final RandomGenerator random;
  private final List<LockHolder> holders = new ArrayList<>();
  private final List<Watcher> watchers = new ArrayList<>();
  private final List<LockContender> contenders = new ArrayList<>();
  private final LockChecker lockChecker;
  private final WatchProbe watchProbe;
  private final LeavingClient leavingClient;
  private final RetryingClient retryingClient;
  private final Watcher quietWatcher;
  private final Load load;

  LevelTwo(SimWorld world, SimClient.Dependencies shared, RandomGenerator random) {
    this.world = world;
    this.random = random;
    for (int i = 1; i <= HOLDERS; i++) {
      SimClient client = new SimClient(100 + i, shared, behavior());
      holders.add(
          new LockHolder(
              client,
              "lock/" + (i % 2),
              world.checker().leases(),
              world.checker().committed().reference()));
    }
    Watcher.Servers servers = new Watcher.Servers(world.timeline(), random, world.machines());
    this.lockChecker = world.checker().committed().lockChecker(LockContender.KEYS);
    LockNodes lockNodes = new LockNodes(world.timeline(), random, world.machines());
    for (int i = 1; i <= CONTENDERS; i++) {
      SimClient client = new SimClient(150 + i, shared, behavior());
      LockContender.Side side = i % 2 == 0 ? LockContender.Side.CLIENT : LockContender.Side.SERVER;
      contenders.add(new LockContender(client, side, lockNodes, world.checker(), lockChecker));
    }
    for (String prefix : WATCHED) {
      Bytes bytes = Bytes.wrap(prefix.getBytes(StandardCharsets.UTF_8));
      KeyRange range = prefix.equals(WATCHED_KEY) ? KeyRange.only(bytes) : KeyRange.prefix(bytes);
      watchers.add(new Watcher(range, servers, random, world.checker(), world.eventCounts()));
    }
    this.watchProbe = new WatchProbe(shared, servers, world.writeBurst(), random, world.checker());
    this.leavingClient = new LeavingClient(shared, random, world.checker(), world.violations());
    this.retryingClient = new RetryingClient(shared, random, world.checker(), world.violations());
    KeyRange quiet = KeyRange.prefix(Load.key(QUIET_PREFIX));
    this.quietWatcher = new Watcher(quiet, servers, random, world.checker(), world.eventCounts());
    this.load = new Load(world, random);
  }

  private ClientBehavior behavior() {
    return new ClientBehavior(
        ClientBehavior.Style.WINDOWED,
        4,
        0,
        draw(500, 3_000) * Timeline.MILLI,
        1,
        Timeline.SECOND,
        0,
        50,
        0,
        0,
        0);
  }

  /** Limits that are so low that the clients reach them. */
  static ModelLimits drawLimits(RandomGenerator random) {
    long historyBytes = random.nextBoolean() ? Xoshiro256.between(random, 20_000, 60_000) : 4 << 20;
    int leases = (int) Xoshiro256.between(random, 9, 12) + CONTENDERS;
    return new ModelLimits(
        historyBytes, leases, 4, 1_000, (int) Xoshiro256.between(random, 0, 40_000));
  }

  /** Starts the clients of a cluster that has this level, or is about to. */
  void start(int level) {
    // A second raise to the same level, with other limits, must change nothing.
    probe(new RaiseLevel(level, drawLimits(random))).begin();
    holders.forEach(LockHolder::start);
    contenders.forEach(LockContender::start);
    watchers.forEach(Watcher::start);
    world.timeline().after(draw(5, 20) * Timeline.SECOND, this::stopLeader);
    world.timeline().after(Timeline.SECOND, this::watchAndWrite);
    if (world.tuning().pressure().hasNarrowWindow()) {
      world.network().onForward(leavingClient::onForward);
      world.timeline().after(Timeline.SECOND, this::fillWindow);
    }
    if (level >= 3) {
      world.timeline().after(draw(1, 5) * Timeline.SECOND, this::changeLimits);
    }
  }

  private void watchAndWrite() {
    if (world.hasFaults()) {
      watchProbe.send();
      retryingClient.send(draw(0, world.machines().size() - 1));
      world.timeline().after(draw(100, 900) * Timeline.MILLI, this::watchAndWrite);
    }
  }

  private void fillWindow() {
    leavingClient.check();
    if (world.hasFaults()) {
      SimNode node = world.machines().get(draw(0, world.machines().size() - 1));
      if (node.isServing()) {
        leavingClient.connect(node);
      }
      world.timeline().after(draw(200, 2_000) * Timeline.MILLI, this::fillWindow);
    }
  }

  /** Changes what the history may hold, as operators, members and leaders do (ADR 62, 63). */
  private void changeLimits() {
    if (world.hasFaults()) {
      long historyBytes = draw(0, 1) == 0 ? draw(20_000, 60_000) : 4 << 20;
      long trimmed = world.checker().committed().lastIndex() - draw(0, 300);
      Map<Limit, Long> values = new TreeMap<>();
      values.put(Limit.HISTORY_BYTES, historyBytes);
      values.put(Limit.LEASE_KEYS, (long) draw(4, 6));
      Map<Integer, Long> heaps =
          Collections.singletonMap(draw(1, world.machines().size()), (long) draw(64, 512) << 20);
      probe(
              draw(0, 1) == 0
                  ? new TrimHistory(trimmed)
                  : new SetLimits(new OnlineLimits(values, heaps)))
          .begin();
      if (level().hasLargeTxns()) {
        probe(limitOperations(draw(128, MAX_LARGE_TXN))).begin();
        SimNode node = world.machines().get(draw(0, world.machines().size() - 1));
        new DirectClient(world.clientNetwork())
            .write(node, largeTxn(draw(129, MAX_LARGE_TXN)), result -> {});
      }
      world.timeline().after(draw(2, 8) * Timeline.SECOND, this::changeLimits);
    }
  }

  private FormatLevel level() {
    return FormatLevel.of(world.checker().committed().reference().level());
  }

  private static SetLimits limitOperations(long operations) {
    Map<Limit, Long> limits = new TreeMap<>();
    limits.put(Limit.TXN_OPERATIONS, operations);
    return new SetLimits(OnlineLimits.of(limits));
  }

  /** Puts or deletes each of that many keys, and then counts them. */
  private Txn largeTxn(int operations) {
    List<TxnStep> steps = new ArrayList<>();
    for (int i = 1; i < operations; i++) {
      Bytes key = Load.key("l/" + i);
      steps.add(
          draw(0, 2) == 0
              ? new TxnStep.Store(key, KvValue.text(""), false, TxnStep.LeaseChange.NONE, 0, false)
              : new TxnStep.Remove(KeyRange.only(key), false));
    }
    RangeQuery count =
        new RangeQuery(
            KeyRange.prefix(Load.key("l/")),
            0,
            new RangeQuery.Order(RangeQuery.By.KEY, false),
            RangeQuery.Filter.NONE,
            RangeQuery.Content.COUNT);
    steps.add(new TxnStep.Read(count, 0));
    return new Txn(null, new TxnBranches(List.of(), steps, List.of()));
  }

  /** Once the limit allows it, a large transaction is applied if it fits into a log entry. */
  private void expectLargeTxn() {
    if (world.tuning().pressure().commandBytes() == Pressure.NONE.commandBytes()) {
      // Probes of the fault phase may still lower the limit.
      for (int attempt = 0; attempt < 3; attempt++) {
        if (load.write(limitOperations(MAX_LARGE_TXN)) && load.write(largeTxn(MAX_LARGE_TXN))) {
          world.eventCounts().count(EventCounts.Kind.LARGE_TRANSACTION);
          return;
        }
      }
      throw LivenessFailure.violated(world, "a large transaction fails: " + load.lastFailure());
    }
  }

  /** A watch resumes across dropped history whose only change in its range is a delete. */
  private void hideDelete() {
    Put put = new Put(null, Load.key(QUIET_PREFIX + "key"), KvValue.text(WriteProbe.VALUE));
    Put other = new Put(null, Load.key("probe-0"), put.value());
    load.write(put);
    long heard = world.checker().committed().lastIndex();
    load.write(other);
    load.write(new Delete(null, put.key()));
    load.write(other);
    load.write(new TrimHistory(world.checker().committed().reference().newestChange()));
    watchers.add(quietWatcher);
    quietWatcher.resumeAt(heard + 1);
  }

  /** Lets the leader stand still for longer than some leases last (safety rules 10.2 and 10.3). */
  private void stopLeader() {
    if (world.hasFaults()) {
      int leader = world.checker().leader();
      if (leader > 0) {
        long nanos = draw(1_500, 5_000) * Timeline.MILLI;
        world.trace().add(TraceEvent.PAUSED, leader, nanos / Timeline.MICRO, 0, 0);
        world.node(leader).pause(nanos);
      }
      world.timeline().after(draw(5, 20) * Timeline.SECOND, this::stopLeader);
    }
  }

  private WriteProbe probe(KvCommand command) {
    int node = world.nodes().get(draw(0, world.nodes().size() - 1)).id().value();
    return new WriteProbe(world.clientNetwork(), world.timeline(), node, command);
  }

  /** Checks what is left when all clients have stopped. Nothing is broken any more. */
  void finish() {
    expectLargeTxn();
    hideDelete();
    watchers.forEach(Watcher::hurry);
    holders.forEach(LockHolder::stop);
    contenders.forEach(LockContender::stop);
    await(
        SILENT_NANOS,
        "a lock is neither granted nor lost",
        () -> contenders.stream().allMatch(LockContender::isIdle));
    lockChecker.catchUp();
    await(SILENT_NANOS, "a silent lease does not end", this::hasNoLease);
    if (draw(0, 1) == 0) {
      changeLeaders();
    }
    await(
        SILENT_NANOS,
        "a watcher does not hear of the last changes",
        () -> watchers.stream().allMatch(Watcher::isComplete));
    await(SILENT_NANOS, "outbound memory is not released", this::areBudgetsEmpty);
    leavingClient.check();
  }

  /** No client retries any more, so the operator may run the command (ADR 133). */
  void forgetClientIds() {
    if (!world.checker().committed().reference().hasEvicted()) {
      return;
    }
    Put first =
        new Put(RequestIdentity.of("new", 1), Load.key("probe-0"), KvValue.text(WriteProbe.VALUE));
    if (!load.write(new ForgetClientIds()) || !load.write(first)) {
      throw LivenessFailure.violated(world, "a new client id fails: " + load.lastFailure());
    }
  }

  private boolean areBudgetsEmpty() {
    return world.nodes().stream()
        .map(SimNode::budget)
        .allMatch(budget -> budget == null || budget.usedBytes() == 0);
  }

  private boolean hasNoLease() {
    return world.checker().committed().reference().leaseCount() == 0;
  }

  /** Leaders change before a lease's time is over (safety rule 10.4). */
  private void changeLeaders() {
    RequestIdentity once =
        RequestIdentity.of("last", 1).withSessionStart(world.checker().committed().lastIndex());
    WriteProbe grant = probe(new GrantLease(once, LAST_LEASE, LAST_TTL_MILLIS));
    grant.begin();
    await(SILENT_NANOS, "a lease is not granted", grant::isServed);
    AtomicInteger renewed = new AtomicInteger();
    for (SimNode node : world.nodes()) {
      world
          .clientNetwork()
          .renewAtLast(node.id().value() - 1, LAST_LEASE, renewed::incrementAndGet);
    }
    await(RENEWED_NANOS, "a node does not renew", () -> renewed.get() == world.nodes().size());
    long limit = world.timeline().baseNanos() + CHANGING_NANOS;
    while (!hasNoLease()) {
      if (world.timeline().baseNanos() > limit) {
        throw LivenessFailure.violated(world, "a silent lease does not end while leaders change");
      }
      world.runFor(LEADER_NANOS);
      Requests leader = world.node(world.checker().leader()).requests();
      if (leader != null) {
        long deadline = leader.nowNanos() + 2 * Timeline.SECOND;
        leader.transfer(new TransferRequest(null, deadline), outcome -> {});
      }
    }
  }

  private void await(long nanos, String otherwise, BooleanSupplier condition) {
    long limit = world.timeline().baseNanos() + nanos;
    while (!condition.getAsBoolean()) {
      if (world.timeline().baseNanos() > limit) {
        throw LivenessFailure.violated(world, otherwise);
      }
      world.runFor(STEP_NANOS);
    }
  }

  private int draw(int from, int to) {
    return (int) Xoshiro256.between(random, from, to);
  }
}
