package raftkv.simulation;

import java.util.random.RandomGenerator;
import raftkv.raft.NodeId;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;

/**
 * Recreates Figure 8 of the Raft paper. A leader is cut off while it receives writes. The next
 * leader is killed as soon as it is elected. Then the first leader returns, with a log that is
 * longer than the others' but ends in an older term.
 */
final class Figure8Fault {
  private static final long LOOK_NANOS = 5 * Timeline.MILLI;
  private static final int LOOKS = 300;

  private final SimWorld world;
  private final FaultSchedule schedule;
  private final RandomGenerator random;

  Figure8Fault(SimWorld world, FaultSchedule schedule, RandomGenerator random) {
    this.world = world;
    this.schedule = schedule;
    this.random = random;
  }

  void begin() {
    int leader = world.checker().leader();
    if (leader == 0 || !schedule.happens(EventCounts.Kind.PARTITION)) {
      return;
    }
    for (int other = 1; other <= world.machines().size(); other++) {
      schedule.cut(leader, other);
      schedule.cut(other, leader);
    }
    world.readProbe().read(new NodeId(leader), 10, 40 * Timeline.MILLI);
    look(leader, LOOKS);
  }

  private void look(int first, int times) {
    world.timeline().after(LOOK_NANOS, () -> onLook(first, times));
  }

  private void onLook(int first, int times) {
    int leader = world.checker().leader();
    if (schedule.isOver()) {
      return;
    }
    if (leader != first) {
      world.timeline().after(draw(1, 15) * Timeline.MILLI, () -> strike(leader));
    } else if (times > 0) {
      look(first, times - 1);
    } else {
      schedule.heal();
    }
  }

  private void strike(int leader) {
    if (schedule.isOver()) {
      return;
    }
    SimNode successor = world.node(leader);
    if (successor.isUp()) {
      boolean power = draw(0, 1) == 0;
      schedule.end(
          successor,
          power ? SimNode.End.POWER_CUT : SimNode.End.KILLED,
          power ? EventCounts.Kind.POWER_CUT : EventCounts.Kind.KILL);
    }
    schedule.heal();
  }

  private long draw(long from, long to) {
    return Xoshiro256.between(random, from, to);
  }
}
