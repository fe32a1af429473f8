package raftkv.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.node.contract.NodeFailure;
import raftkv.node.contract.Requests;
import raftkv.node.contract.SnapshotRequest;
import raftkv.ports.FormatLevel;
import raftkv.raft.NodeId;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.check.ClusterChecker;
import raftkv.simulation.client.AnswerChecker;
import raftkv.simulation.client.ClientNetwork;
import raftkv.simulation.client.ReadProbe;
import raftkv.simulation.client.RetryRulesTrial;
import raftkv.simulation.client.SimClient;
import raftkv.simulation.client.Users;
import raftkv.simulation.client.WriteBurst;
import raftkv.simulation.disk.BitRot;
import raftkv.simulation.disk.DiskFaults;
import raftkv.simulation.disk.SimDisk;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.findings.Violation;
import raftkv.simulation.findings.Violations;
import raftkv.simulation.net.Launch;
import raftkv.simulation.net.NetworkFaults;
import raftkv.simulation.net.Program;
import raftkv.simulation.net.SimNetwork;
import raftkv.simulation.node.NodeEnvironment;
import raftkv.simulation.node.NodeTuning;
import raftkv.simulation.node.Pressure;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;
import raftkv.simulation.trace.Trace;
import raftkv.simulation.trace.TraceEvent;
import raftkv.simulation.values.ValueChecker;
import raftkv.simulation.values.ValuePlan;
import raftkv.storage.wal.RecoveredLog;

/** One run of one seed. */
public final class SimWorld {
  /** What a standard seed has at least (docs/internals/testing.md, "The simulator"). */
  private static final long STANDARD_NANOS = 60 * Timeline.SECOND;

  private static final long STANDARD_OPERATIONS = 1_000;
  private static final int STANDARD_FAULTS = 10;
  private static final int STANDARD_KINDS = 3;
  private static final int STANDARD_CHANGES = 5;
  private static final long LONGEST_NANOS = 600 * Timeline.SECOND;
  private static final int SHOWN_LINES = 60;
  private static final int COPIED_WRITES = 200;

  /** The exits that are left to the {@link Operator}. */
  private static final List<ExitCode> OPERATOR_EXITS =
      List.of(ExitCode.UNAVAILABLE, ExitCode.IDENTITY, ExitCode.DAMAGED);

  /** How many of 100 requests need level 2 in its seeds. */
  private static final int TRANSACTION_RATE = 50;

  private static final Logger LOG = LogManager.getLogger("raftkv.simulation");

  private final long seed;
  private final Scenario scenario;
  private final List<String> notes = new ArrayList<>();
  private final RunLimits limits;
  private final Timeline timeline = new Timeline();
  private final Trace trace;
  private final EventCounts eventCounts = new EventCounts();
  private final Violations violations = new Violations();
  private final Slowness slowness;
  private final SeedPlan plan;
  private final ValuePlan valuePlan;
  private final RandomGenerator valueRandom;
  private final ClusterChecker checker;
  private final SimNetwork network;

  /** One machine for each id that the run may use, in the order of the ids. */
  private final List<SimNode> machines = new ArrayList<>();

  /** The machines that are switched off until an operator needs them. */
  private final Set<NodeId> unused = new TreeSet<>();

  /** The paths of the checkpoints in which a bit was flipped. */
  private final Set<String> rottenCheckpoints = new TreeSet<>();

  private final FaultBudget budget;
  private final List<SimClient> clients = new ArrayList<>();
  private final ClientNetwork clientNetwork;
  private final AnswerChecker answers;
  private final ReadProbe readProbe;
  private final WriteBurst writeBurst;
  private final FaultSchedule faults;
  private final RandomGenerator diskRandom;
  private final RandomGenerator faultRandom;
  private final RandomGenerator endingRandom;
  private final RecoveryPlan recoveryPlan;

  /** Null in a seed of level 1. */
  private final LevelTwo levelTwo;

  /** Null if the members never change. */
  private final @Nullable MemberChanges memberChanges;

  /** Null in a seed without users. */
  private final @Nullable Users users;

  /**
   * A standard run that has not started yet.
   *
   * @param lines receives each line of the trace; null if it is not printed
   */
  public SimWorld(long seed, @Nullable Consumer<String> lines) {
    this(seed, Scenario.STANDARD, RunLimits.NONE, lines);
  }

  /** A run of that scenario, without the faults and clients that the limits exclude. */
  public SimWorld(
      long seed, Scenario scenario, RunLimits limits, @Nullable Consumer<String> lines) {
    this.seed = seed;
    this.scenario = scenario;
    this.limits = limits;
    Xoshiro256 seeds = new Xoshiro256(seed);
    RandomGenerator networkRandom = new Xoshiro256(seeds.nextLong());
    this.diskRandom = new Xoshiro256(seeds.nextLong());
    this.faultRandom = new Xoshiro256(seeds.nextLong());
    RandomGenerator clientRandom = new Xoshiro256(seeds.nextLong());
    long nodeSeeds = seeds.nextLong();
    this.endingRandom = new Xoshiro256(seeds.nextLong());
    this.slowness = Slowness.of(seed, scenario);
    this.plan = drawPlan();
    this.valueRandom = new Xoshiro256(~nodeSeeds);
    this.valuePlan = drawValuePlan();
    this.recoveryPlan = RecoveryPlan.draw(endingRandom);
    this.trace = new Trace(timeline, lines);
    RandomGenerator memberRandom = new Xoshiro256(nodeSeeds + 1);
    MemberPlan members = MemberPlan.draw(memberRandom, scenario, plan.nodes());
    this.checker =
        new ClusterChecker(
            timeline, trace, eventCounts, violations, members.machines(), members.founders());
    this.network = buildNetwork(networkRandom, members);
    this.budget = new FaultBudget(checker, machines);
    buildMachines(members, nodeSeeds);
    this.clientNetwork = new ClientNetwork(timeline, networkRandom, machines);
    this.answers = new AnswerChecker(timeline, violations, checker);
    this.readProbe = new ReadProbe(clientNetwork, timeline, answers);
    this.writeBurst = new WriteBurst(clientNetwork, timeline, answers);
    this.faults = new FaultSchedule(this, plan, limits, faultRandom);
    SimClient.Dependencies shared =
        new SimClient.Dependencies(
            timeline, clientRandom, clientNetwork, answers, eventCounts, trace);
    buildClients(shared);
    this.levelTwo = new LevelTwo(this, shared, new Xoshiro256(seeds.nextLong()));
    this.memberChanges =
        scenario.changesMembers() ? new MemberChanges(this, faults, memberRandom) : null;
    this.users = scenario.hasUsers() ? new Users(shared, machines, checker.committed()) : null;
  }

  private SimNetwork buildNetwork(RandomGenerator random, MemberPlan members) {
    return new SimNetwork(timeline, new NetworkFaults(random), checker, members.machines());
  }

  private SeedPlan drawPlan() {
    return scenario.drillsRecovery()
        ? SeedPlan.scaledDown(faultRandom, pressure())
        : SeedPlan.draw(faultRandom, pressure(), scenario.startsCold()).slowedBy(slowness);
  }

  private ValuePlan drawValuePlan() {
    int fileBytes = SeedPlan.SCALED_FILE_BYTES;
    return scenario.drillsRecovery()
        ? new ValuePlan(
            0,
            valueRandom.nextBoolean() ? 0 : fileBytes / 2,
            fileBytes,
            16,
            FormatLevel.SERVED.number())
        : ValuePlan.draw(valueRandom, scenario.changesMembers());
  }

  private Pressure pressure() {
    return scenario.drillsRecovery()
        ? Pressure.scaledDown(SeedPlan.SCALED_FILE_BYTES)
        : Pressure.draw(new Xoshiro256(~seed));
  }

  private void buildMachines(MemberPlan members, long nodeSeeds) {
    // Leases rely on clocks that run about equally fast.
    int maxDrift = 10;
    for (int number = 1; number <= members.machines(); number++) {
      NodeId id = new NodeId(number);
      DiskFaults diskFaults = new DiskFaults(timeline, diskRandom, plan.forceNanos());
      SimDisk disk =
          new SimDisk(timeline, diskFaults, diskRandom, "disk-" + id, tuning().diskBytes());
      NodeEnvironment environment =
          new NodeEnvironment(
              id,
              members.launch(id),
              timeline,
              disk,
              network,
              plan.tuning(),
              checker,
              valuePlan,
              checkValues(id, disk),
              warning -> LOG.warn("{} node={}", warning, id));
      int drift = (int) Xoshiro256.between(faultRandom, -maxDrift, maxDrift);
      SimNode node =
          new SimNode(environment, nodeSeeds + number * 1_000_003L, drift, this::onFailure);
      node.installProgram(number <= members.founders() ? firstProgram() : Program.CURRENT);
      machines.add(node);
      if (number > members.founders()) {
        unused.add(id);
      }
    }
  }

  /** Each founder proposes other limits, so that it matters whose raise comes first. */
  private Program firstProgram() {
    int level = valuePlan.firstLevel();
    return scenario.drillsRecovery()
        ? Program.CURRENT
        : new Program(level, level, LevelTwo.drawLimits(valueRandom));
  }

  private ValueChecker checkValues(NodeId id, SimDisk disk) {
    return ValueChecker.watching(
        id,
        disk,
        new ValueChecker.Dependencies(
            timeline, violations, eventCounts, checker.committed().reference()::level));
  }

  private void buildClients(SimClient.Dependencies shared) {
    for (int i = 1; i <= plan.clients(); i++) {
      SimClient client =
          new SimClient(
              i, shared, plan.behavior(shared.random(), TRANSACTION_RATE, valuePlan.largeRate()));
      if (i <= limits.clients()) {
        clients.add(client);
      }
    }
  }

  // The run.

  /** Runs the seed to its end. */
  public RunResult run() {
    String failure = null;
    try {
      checker.committed().reference().limitHistoryFloor(tuning().historyFloorBytes());
      if (scenario.drillsRecovery()) {
        new RecoveryEpisodes(this, faultRandom).run();
      } else {
        play();
        answers.check();
      }
    } catch (Violation violation) {
      failure = violation.checker() + ": " + violation.getMessage();
    } catch (RuntimeException thrown) {
      failure = "exception: " + thrown + " at " + thrown.getStackTrace()[0];
    }
    Violation first = violations.first();
    if (first != null) {
      failure = first.checker() + ": " + first.getMessage();
    }
    checker.report();
    return new RunResult(
        seed,
        failure,
        failure == null ? List.of() : lastLines(),
        trace.hash(),
        timeline.baseNanos(),
        answers.completed(),
        answers.unknown(),
        faults.faults(),
        trace.events(),
        eventCounts);
  }

  private List<String> lastLines() {
    List<String> lines = new ArrayList<>(trace.lastLines(SHOWN_LINES));
    lines.addAll(notes);
    return lines;
  }

  /** Records a step of a script. A failing seed prints all of them. */
  void note(String what) {
    notes.add(timeline.baseNanos() / Timeline.MILLI + " ms: " + what);
    LOG.info("{}", notes.getLast());
  }

  private void play() {
    checker.leases().limitEntries(plan.tuning().appendBytes());
    network.faults().distance(Math.max(recoveryPlan.distanceNanos(), slowness.distanceNanos()));
    network.faults().bandwidth(slowness.bytesPerSecond());
    new RetryRulesTrial(endingRandom, violations).run(COPIED_WRITES);
    nodes().forEach(this::start);
    clients.forEach(SimClient::start);
    LevelThree levelThree = startLevels();
    faults.begin();
    new RareFaults(this, faults, endingRandom).begin();
    if (memberChanges != null) {
      memberChanges.begin();
    }
    if (users != null) {
      users.start();
    }
    runUntilStandard();
    faults.end();
    BrokenMinority minority = new BrokenMinority(this, recoveryPlan.minority(), endingRandom);
    new RecoveryPhase(this, faultRandom, minority).run();
    if (memberChanges != null) {
      memberChanges.finish();
    }
    RecoveryPhase.expectAll(this);
    if (slowness.isSlow()) {
      // The other drills allow only the time that a fast cluster needs.
      stopClients();
      new SlowDrill(this).run();
    } else {
      playSequel(levelThree);
      finish(levelThree);
    }
  }

  private void stopClients() {
    clients.forEach(SimClient::stop);
    if (users != null) {
      users.stop();
    }
    levelTwo.finish();
    runFor(5 * Timeline.SECOND);
    levelTwo.forgetClientIds();
  }

  private void finish(LevelThree levelThree) {
    stopClients();
    levelThree.finish();
    new OutageDrill(this, endingRandom).run(memberChanges != null);
    new RecoveryPromise(this, endingRandom).check();
    Xoshiro256 forkRandom = new Xoshiro256(endingRandom.nextLong());
    if (forkRandom.nextBoolean()) {
      new ForkDrill(this, forkRandom).run();
    } else {
      new ReadinessDrill(this, forkRandom).run();
    }
  }

  private void runUntilStandard() {
    while (!isStandard()) {
      runFor(Timeline.SECOND);
      if (timeline.baseNanos() > LONGEST_NANOS) {
        String reached = answers.completed() + " operations, " + faults.faults() + " faults, ";
        throw violations.violated("standard seed", reached + checker.configuration());
      }
    }
  }

  private void playSequel(LevelThree levelThree) {
    levelThree.afterRecovery();
    if (recoveryPlan.sequel() == RecoveryPlan.Sequel.DAMAGED_NODE_IS_NEEDED) {
      new DamagedNode(this, endingRandom).run();
    } else if (recoveryPlan.sequel() == RecoveryPlan.Sequel.STATES_DIFFER) {
      new DivergedReplicas(this, endingRandom).run();
    }
  }

  /** Starts what the levels above 1 add. */
  private LevelThree startLevels() {
    if (valuePlan.firstLevel() > 1) {
      levelTwo.start(valuePlan.firstLevel());
    }
    LevelThree levelThree = new LevelThree(this, valuePlan, faults, valueRandom);
    levelThree.start(levelTwo);
    return levelThree;
  }

  private boolean isStandard() {
    if (!limits.isNone() || slowness.isSlow()) {
      return timeline.baseNanos() >= STANDARD_NANOS;
    }
    return timeline.baseNanos() >= STANDARD_NANOS
        && answers.completed() >= STANDARD_OPERATIONS
        && faults.faults() >= STANDARD_FAULTS
        && faults.kinds() >= STANDARD_KINDS
        && (memberChanges == null || memberChanges.committedChanges() >= STANDARD_CHANGES);
  }

  /** Advances the virtual time; throws the first violation. */
  void runFor(long nanos) {
    long until = timeline.baseNanos() + nanos;
    while (timeline.nextNanos() <= until) {
      timeline.runNext();
      Violation violation = violations.first();
      if (violation != null) {
        throw violation;
      }
    }
    timeline.idleUntil(until);
  }

  // What happens to nodes.

  /** Starts a process, unless the machine is switched off. */
  void start(SimNode node) {
    if (!isInUse(node)) {
      return;
    }
    if (node.launch().founders().isEmpty()) {
      node.launchWith(
          node.launch().joining(machines.stream().map(each -> each.launch().address()).toList()));
    }
    node.start();
    readProbe.readStale(node.id(), 5, 2 * Timeline.MILLI);
    RecoveredLog.Facts facts = node.facts();
    if (facts != null && facts.tornTail() != null) {
      eventCounts.count(EventCounts.Kind.TORN_TAIL);
    }
  }

  void end(SimNode node, SimNode.End how) {
    trace.add(
        how == SimNode.End.KILLED ? TraceEvent.KILLED : TraceEvent.POWER_CUT,
        node.id().value(),
        0,
        0,
        0);
    node.end(how);
    clientNetwork.processEnded(node);
    if (node.disk().hasUndetectableWriteFault()) {
      // The node cannot detect the lost write, so its volume is treated as lost.
      node.wipe();
    }
  }

  /** Switches a machine on, with those options. It is restarted whenever it fails. */
  void switchOn(SimNode node, Launch launch) {
    trace.add(
        TraceEvent.SWITCHED_ON,
        node.id().value(),
        launch.replace() ? 1 : 0,
        launch.replica() ? 1 : 0,
        0);
    unused.remove(node.id());
    node.launchWith(launch);
    startLater(node, 0);
  }

  /** Switches a machine off until {@link #switchOn}, which finds its disk working again. */
  void switchOff(SimNode node) {
    trace.add(TraceEvent.SWITCHED_OFF, node.id().value(), 0, 0, 0);
    unused.add(node.id());
    if (node.isUp()) {
      end(node, SimNode.End.POWER_CUT);
    }
    node.disk().faults().recover();
  }

  boolean isInUse(SimNode node) {
    return !unused.contains(node.id());
  }

  void startLater(SimNode node, long nanos) {
    int starts = node.starts();
    timeline.after(
        nanos,
        () -> {
          if (!node.isUp() && node.starts() == starts) {
            start(node);
          }
        });
  }

  /** If this is a peer's snapshot that the node has verified but not loaded, it may exit once. */
  void checkpointRotted(SimNode node, String name) {
    rottenCheckpoints.add(node.disk().describe(name));
  }

  /** Handles a process that exited or could not start. Only expected failures are allowed. */
  private void onFailure(SimNode node, NodeFailure failure) {
    trace.add(TraceEvent.FAILED, node.id().value(), failure.exitCode().code(), 0, 0);
    if (scenario.drillsRecovery() && OPERATOR_EXITS.contains(failure.exitCode())) {
      note("node " + node.id() + " exits with " + failure.exitCode() + ": " + failure.sentence());
      end(node, SimNode.End.KILLED);
      return;
    }
    if (failure.exitCode() == ExitCode.DAMAGED && budget.isInDoubt(node)) {
      replaceVolume(node);
      return;
    }
    DiskFaults diskFaults = node.disk().faults();
    boolean refused = failure.exitCode() == ExitCode.UNAVAILABLE && diskFaults.wasDeniedResources();
    boolean diskFault =
        failure.exitCode() == ExitCode.WRITE_FAILED || failure.exitCode() == ExitCode.UNAVAILABLE;
    boolean unreadable =
        failure.exitCode() == ExitCode.WRITE_FAILED
            && rottenCheckpoints.removeIf(failure.sentence()::startsWith);
    if (!refused && !unreadable && !(diskFault && diskFaults.hasFailed())) {
      String sentence = "node " + node.id() + " ends: " + failure.sentence();
      throw violations.violated("exit code " + failure.exitCode().code(), sentence);
    }
    diskFaults.recover();
    end(node, SimNode.End.KILLED);
    startLater(node, Xoshiro256.between(faultRandom, 50, 500) * Timeline.MILLI);
  }

  /** Replaces the volume of a node by an empty one; {@link #remount} can restore it. */
  void loseVolume(SimNode node) {
    budget.doubt(node);
    if (node.isUp()) {
      end(node, SimNode.End.POWER_CUT);
    }
    keepVolume(node);
    replaceVolume(node);
  }

  /** Stops a node, copies its volume for {@link #remount}, and starts it again. */
  void copyVolume(SimNode node) {
    end(node, SimNode.End.POWER_CUT);
    keepVolume(node);
    start(node);
  }

  /** Disk and checker have to agree on which volume {@link #remount} brings back. */
  private void keepVolume(SimNode node) {
    node.disk().keepVolume();
    checker.volumeCopied(node.id());
  }

  /** Replaces the volume of a node by the one that was lost or copied last. */
  void remount(SimNode node) {
    budget.doubt(node);
    if (node.isUp()) {
      end(node, SimNode.End.POWER_CUT);
    }
    // A disk with a faulty write keeps no copy.
    if (node.disk().hasOldVolume()) {
      node.disk().remount();
      checker.remounted(node.id());
    }
    startLater(node, Xoshiro256.between(faultRandom, 50, 2_000) * Timeline.MILLI);
  }

  /** Flips a bit of a node's state in memory. */
  void flipMemory(SimNode node) {
    trace.add(TraceEvent.FLIPPED, node.id().value(), 0, 0, 0);
    budget.doubt(node);
    node.flipMemory();
    writeBurst.begin(node.id(), 4, 100 * Timeline.MILLI);
  }

  /** Asks a node to take a snapshot. */
  void askForSnapshot(SimNode node) {
    Requests requests = node.requests();
    if (requests != null) {
      long deadline = requests.nowNanos() + 5 * Timeline.SECOND;
      requests.snapshot(new SnapshotRequest(deadline), outcome -> {});
    }
  }

  private void replaceVolume(SimNode node) {
    if (node.isUp()) {
      end(node, SimNode.End.POWER_CUT);
    }
    node.wipe();
    startLater(node, Xoshiro256.between(faultRandom, 50, 2_000) * Timeline.MILLI);
  }

  /** Makes a node's disk lose or misdirect a write that it reports as done. */
  void faultNextWrite(SimNode node, DiskFaults.WriteFault kind) {
    trace.add(TraceEvent.FAULTY_WRITE, node.id().value(), kind.ordinal(), 0, 0);
    budget.doubt(node);
    checker.damaged(node.id());
    node.disk().faults().faultNextWrite(kind);
  }

  /** Flips some bits on the disk of a node, where the node can detect it. */
  void damage(SimNode node) {
    if (node.isUp()) {
      end(node, SimNode.End.KILLED);
    }
    int bits = (int) Xoshiro256.between(faultRandom, 1, 4);
    restartDamaged(node, new BitRot(node.disk(), faultRandom).flip(bits));
  }

  /** Cuts the power of a running node, and flips a bit of the last write to its log. */
  void damageLastWrite(SimNode node) {
    end(node, SimNode.End.POWER_CUT);
    restartDamaged(node, new BitRot(node.disk(), faultRandom).flipLastWrite());
  }

  /** Cuts the power of a running node so that a sector of its log is half written. */
  void tearSector(SimNode node) {
    budget.doubt(node);
    checker.damaged(node.id());
    node.disk().faults().tearSector();
    end(node, SimNode.End.POWER_CUT);
    restartDamaged(node, List.of());
  }

  private void restartDamaged(SimNode node, List<BitRot.Place> flipped) {
    for (BitRot.Place place : flipped) {
      budget.doubt(node);
      checker.damaged(node.id());
      trace.add(TraceEvent.DISK_DAMAGED, node.id().value(), place.offset(), place.segment(), 0);
    }
    startLater(node, Xoshiro256.between(faultRandom, 50, 500) * Timeline.MILLI);
  }

  // Shared with the other classes of this package.

  Timeline timeline() {
    return timeline;
  }

  NodeTuning tuning() {
    return plan.tuning();
  }

  Slowness slowness() {
    return slowness;
  }

  ValuePlan valuePlan() {
    return valuePlan;
  }

  Trace trace() {
    return trace;
  }

  EventCounts eventCounts() {
    return eventCounts;
  }

  Violations violations() {
    return violations;
  }

  ClusterChecker checker() {
    return checker;
  }

  SimNetwork network() {
    return network;
  }

  /** Whether faults still happen. */
  boolean hasFaults() {
    return !faults.isOver();
  }

  ReadProbe readProbe() {
    return readProbe;
  }

  WriteBurst writeBurst() {
    return writeBurst;
  }

  ClientNetwork clientNetwork() {
    return clientNetwork;
  }

  FaultBudget budget() {
    return budget;
  }

  /** All machines, in use or not. Clients know them all. */
  List<SimNode> machines() {
    return machines;
  }

  SimNode node(int id) {
    return machines.get(id - 1);
  }

  /** The machines in use: the members, and nodes that are joining or were removed. */
  List<SimNode> nodes() {
    return machines.stream().filter(this::isInUse).toList();
  }

  /** The voters of the committed configuration. */
  List<SimNode> voters() {
    return machines.stream().filter(node -> checker.configuration().isVoter(node.id())).toList();
  }
}
