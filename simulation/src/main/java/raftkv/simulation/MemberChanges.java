package raftkv.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import raftkv.raft.VoterIdentity;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.check.MemberRequestChecker;
import raftkv.simulation.check.ObservedConfiguration;
import raftkv.simulation.check.ProposedChange;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.net.Launch;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;
import raftkv.simulation.trace.TraceEvent;

/**
 * What a seed with {@code --members} adds: two operators who change the members while the faults
 * last, within the {@link FaultBudget}. Afterwards each change that they began has to finish, and
 * removed nodes have to stop serving.
 */
final class MemberChanges {
  private static final int OPERATORS = 2;
  private static final int FINAL_VOTERS = 3;
  private static final long FINISH_NANOS = 60 * Timeline.SECOND;

  /** After this time, no copy of a request about a node is still waiting in a paused process. */
  private static final long QUIET_NANOS = 6 * Timeline.SECOND;

  private final SimWorld world;
  private final RandomGenerator random;
  private final MemberRequestChecker checker;
  private final Runbooks runbooks;
  private final ChangeFaults faults;
  private final List<Procedure> running = new ArrayList<>();

  /** By node: from when another procedure may concern it. */
  private final long[] freeFromNanos;

  private final long maxGapMillis;
  private boolean finished;

  MemberChanges(SimWorld world, FaultSchedule schedule, RandomGenerator random) {
    this.world = world;
    this.random = random;
    this.checker = new MemberRequestChecker(world.violations(), world.checker());
    this.runbooks = new Runbooks(world, checker, random);
    this.faults = new ChangeFaults(world, schedule, random);
    this.freeFromNanos = new long[world.machines().size() + 1];
    this.maxGapMillis = 1_000L << draw(0, 2);
  }

  void begin() {
    world.checker().onProposal(this::onProposal);
    poll();
    decide();
  }

  /** The number of committed CONFIG entries. */
  long committedChanges() {
    return world.checker().chain().stream().filter(each -> each.listedAt() == each.index()).count();
  }

  private void poll() {
    for (Procedure procedure : List.copyOf(running)) {
      if (procedure.advance()) {
        running.remove(procedure);
        world.budget().release(procedure.subject());
        freeFromNanos[procedure.subject().id().value()] = world.timeline().nowNanos() + QUIET_NANOS;
        checker.check();
      }
    }
    if (!finished) {
      world.timeline().after(draw(5, 200) * Timeline.MILLI, this::poll);
    }
  }

  private void decide() {
    if (world.hasFaults()) {
      if (!world.voters().isEmpty() && running.size() < OPERATORS) {
        chooseProcedure();
      }
      world.timeline().after(draw(1, maxGapMillis) * Timeline.MILLI, this::decide);
    }
  }

  private void chooseProcedure() {
    SimNode first = world.node(1);
    if (first.launch().founders().size() == 1) {
      // On an empty volume, a sole founder would form a second cluster.
      first.launchWith(Launch.joiner(first.launch().address(), false, false));
    }
    long choice = draw(0, 99);
    if (choice < 55) {
      // The number of voters wanders between one and six, and is mostly three to five.
      if (draw(1, 7) + draw(0, 1) > world.voters().size() && draw(0, 9) > 0) {
        start(this::isOutside, node -> runbooks.add(node, draw(0, 3) == 0));
      } else {
        removeOne();
      }
    } else if (choice < 70) {
      start(runbooks::mayTakeAway, runbooks::replace);
    } else if (choice < 80) {
      start(node -> current().replicas().contains(node.id()), runbooks::promote);
    } else if (choice < 87) {
      start(this::mayRemove, runbooks::removeUnlessChanged);
      start(this::mayRemove, runbooks::removeUnlessChanged);
    } else if (choice < 91) {
      start(this::isOutside, runbooks::addAtWrongAddress);
    } else {
      SimNode member = oneOf(world.voters());
      SimNode node = oneOf(world.machines());
      if (!node.equals(member)) {
        runbooks.makeMistake(node, member);
      }
    }
  }

  private void removeOne() {
    boolean leader = draw(0, 2) == 0;
    start(
        node -> mayRemove(node) && (!leader || node.id().value() == world.checker().leader()),
        runbooks::remove);
  }

  private boolean mayRemove(SimNode node) {
    return !isOutside(node) && world.budget().mayRemove(node);
  }

  private boolean isOutside(SimNode node) {
    return !current().isMember(node.id());
  }

  /** Starts a procedure for a random node that is eligible and free, if there is one. */
  private void start(Predicate<SimNode> eligible, Function<SimNode, Procedure> runbook) {
    long now = world.timeline().nowNanos();
    List<SimNode> candidates = new ArrayList<>(world.machines());
    candidates.removeIf(node -> now < freeFromNanos[node.id().value()] || !eligible.test(node));
    if (!candidates.isEmpty()) {
      SimNode node = oneOf(candidates);
      freeFromNanos[node.id().value()] = Long.MAX_VALUE;
      running.add(runbook.apply(node));
    }
  }

  private void onProposal(ProposedChange change) {
    ObservedConfiguration after = change.after();
    long voters = 0;
    long members = 0;
    for (SimNode node : world.machines()) {
      voters |= after.isVoter(node.id()) ? 1L << node.id().value() : 0;
      members |= after.isMember(node.id()) ? 1L << node.id().value() : 0;
      checkAddress(change, node);
    }
    world
        .trace()
        .add(TraceEvent.CONFIGURED, change.leader().value(), after.index(), voters, members);
    faults.onProposal(change);
  }

  /** Checks that a node is admitted only at its recorded address (safety rule 13.15). */
  private void checkAddress(ProposedChange change, SimNode node) {
    VoterIdentity named = change.after().voters().get(node.id());
    String recorded = change.after().addresses().get(node.id());
    boolean admits = named != null && !named.equals(change.before().voters().get(node.id()));
    if (admits && recorded != null && !recorded.equals(node.launch().address())) {
      throw world
          .violations()
          .violated(
              "admission",
              change.after()
                  + " admits node "
                  + node.id()
                  + " at "
                  + node.launch().address()
                  + ", not at "
                  + recorded);
    }
  }

  /**
   * Waits for the procedures, grows the cluster so that it survives the remaining tests, and
   * switches the removed nodes off.
   */
  void finish() {
    await("a change does not finish: " + running, running::isEmpty);
    await("the cluster does not grow", this::growIfSmall);
    for (SimNode node : world.nodes()) {
      if (isOutside(node)) {
        expectSuspended(node);
        world.switchOff(node);
      }
    }
    finished = true;
    checker.check();
  }

  /** Returns whether the learners that are there will make enough voters. */
  private boolean growIfSmall() {
    long voters =
        world.machines().stream().filter(node -> !isOutside(node)).count()
            - current().replicas().size();
    if (voters < FINAL_VOTERS && running.isEmpty()) {
      start(this::isOutside, node -> runbooks.add(node, false));
    }
    if (voters < FINAL_VOTERS && running.isEmpty()) {
      start(node -> current().replicas().contains(node.id()), runbooks::promote);
    }
    return voters >= FINAL_VOTERS && running.isEmpty();
  }

  /** A removed node that can reach a voter has to refuse even stale reads (safety rule 13.17). */
  private void expectSuspended(SimNode node) {
    await(
        "node " + node.id() + " serves although it was removed",
        () -> {
          boolean informed =
              world.voters().stream()
                  .anyMatch(voter -> world.network().isUp(node.id(), voter.id()));
          return !informed || refusesStaleRead(node);
        });
  }

  private boolean refusesStaleRead(SimNode node) {
    boolean[] answered = {false};
    world.readProbe().readStale(node.id(), () -> answered[0] = true);
    world.runFor(500 * Timeline.MILLI);
    world.eventCounts().count(EventCounts.Kind.REMOVED_NODE_REFUSED, answered[0] ? 0 : 1);
    return !answered[0];
  }

  private void await(String otherwise, BooleanSupplier condition) {
    RecoveryPhase.await(world, FINISH_NANOS, otherwise, condition);
  }

  private ObservedConfiguration current() {
    return world.checker().configuration();
  }

  private SimNode oneOf(List<SimNode> nodes) {
    return nodes.get((int) draw(0, nodes.size() - 1L));
  }

  private long draw(long from, long to) {
    return Xoshiro256.between(random, from, to);
  }
}
