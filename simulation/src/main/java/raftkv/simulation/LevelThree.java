package raftkv.simulation;

import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import raftkv.ports.FormatLevel;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.net.Program;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;
import raftkv.simulation.values.ValuePlan;

/**
 * Faults in stored values, and sometimes an upgrade with large values in the state. The operator
 * replaces one node at a time, although old and new programs refuse each other. At the end every
 * value is intact, and both memory and disk are bounded.
 */
final class LevelThree {
  private static final long LIMIT_SECONDS = 60;
  private static final long SLACK_FILES = 16;

  private final SimWorld world;
  private final ValuePlan plan;
  private final ValueFaults faults;
  private final RandomGenerator random;

  LevelThree(SimWorld world, ValuePlan plan, FaultSchedule schedule, RandomGenerator random) {
    this.world = world;
    this.plan = plan;
    this.faults = new ValueFaults(world, schedule, random);
    this.random = random;
  }

  /** Starts the faults and the upgrade, after which a cluster of level 1 gets the other clients. */
  void start(LevelTwo clients) {
    int level = FormatLevel.SERVED.number();
    faults.begin();
    if (plan.firstLevel() == level) {
      return;
    }
    world
        .eventCounts()
        .count(
            switch (plan.firstLevel()) {
              case 1 -> EventCounts.Kind.UPGRADE_FROM_1;
              case 2 -> EventCounts.Kind.UPGRADE_FROM_2;
              default -> EventCounts.Kind.UPGRADE_FROM_3_OR_4;
            });
    long nanos = Xoshiro256.between(random, 5, 30) * Timeline.SECOND;
    for (SimNode node : world.nodes()) {
      nanos += Xoshiro256.between(random, 500, 3_000) * Timeline.MILLI;
      world.timeline().after(nanos, () -> upgrade(node));
    }
    if (plan.firstLevel() == 1) {
      world.timeline().after(nanos, () -> clients.start(level));
    }
  }

  private void upgrade(SimNode node) {
    node.installProgram(Program.CURRENT);
    if (node.isUp()) {
      world.end(node, SimNode.End.KILLED);
      world.startLater(node, 100 * Timeline.MILLI);
    }
  }

  /**
   * Checks that the damage of the fault phase is repaired, and then damage on all nodes at once.
   */
  void afterRecovery() {
    awaitRepair();
    if (Xoshiro256.between(random, 0, 3) == 0) {
      faults.damageEveryNode();
      awaitRepair();
    }
  }

  /** Checks the idle cluster. */
  void finish() {
    awaitRepair();
    await(
        "keeps too much garbage",
        node -> node.values().isGarbageWithin(SLACK_FILES * plan.fileBytes()));
    Predicate<SimNode> fitsCache = node -> node.values().cachedBytes() <= plan.cacheBytes();
    if (plan.firstLevel() < 3) {
      // Values from before level 3 stay in memory until a checkpoint, and none may be due yet.
      world.nodes().stream().filter(fitsCache.negate()).forEach(world::askForSnapshot);
    }
    await("keeps more values in memory than its cache holds", fitsCache);
  }

  private void awaitRepair() {
    await("does not repair a damaged value", this::scanIfDamaged);
  }

  /** Reads all values instead of waiting for the scrub. Returns whether the node is intact. */
  private boolean scanIfDamaged(SimNode node) {
    boolean damaged = node.values().hasDamage();
    if (damaged) {
      // A cached value hides its damaged copy, and nothing reads a checkpoint before a restart.
      if (Xoshiro256.between(random, 0, 3) == 0) {
        world.end(node, SimNode.End.KILLED);
        world.startLater(node, 10 * Timeline.MILLI);
      } else {
        node.values().beginScan().run();
        world.askForSnapshot(node);
      }
    }
    return !damaged;
  }

  private void await(String otherwise, Predicate<SimNode> condition) {
    for (SimNode node : world.nodes()) {
      for (int seconds = 0;
          !node.isServing() || !world.checker().isSettled(node.id()) || !condition.test(node);
          seconds++) {
        if (seconds == LIMIT_SECONDS) {
          throw LivenessFailure.violated(world, "node " + node.id() + " " + otherwise);
        }
        world.runFor(Timeline.SECOND);
      }
    }
  }
}
