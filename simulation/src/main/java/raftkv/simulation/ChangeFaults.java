package raftkv.simulation;

import java.util.Objects;
import java.util.random.RandomGenerator;
import raftkv.raft.NodeId;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.check.ProposedChange;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;

/**
 * Strikes while a CONFIG or ADMIT entry is on its way. Random faults would rarely hit that short
 * time, in which the nodes disagree about the members.
 */
final class ChangeFaults {
  private final SimWorld world;
  private final FaultSchedule schedule;
  private final RandomGenerator random;

  /** Of how many proposals one is disturbed. */
  private final long rarity;

  ChangeFaults(SimWorld world, FaultSchedule schedule, RandomGenerator random) {
    this.world = world;
    this.schedule = schedule;
    this.random = random;
    this.rarity = draw(2, 6);
  }

  /** Called in the leader's turn, before it sends the entry. */
  void onProposal(ProposedChange change) {
    if (schedule.isOver() || draw(1, rarity) > 1) {
      return;
    }
    world.eventCounts().count(EventCounts.Kind.CHANGE_INTERRUPTED);
    int leader = change.leader().value();
    switch ((int) draw(0, 4)) {
      case 0 -> schedule.isolate(leader);
      case 1 -> {
        cutAllButOne(change);
        endSoon(world.node(leader));
      }
      case 2 -> cutAllButOne(change);
      case 3 -> endSoon(world.node(leader));
      default -> endSoon(subjectOf(change));
    }
  }

  private void cutAllButOne(ProposedChange change) {
    if (schedule.happens(EventCounts.Kind.ONE_WAY_CUT)) {
      int reached = (draw(0, 1) == 0 ? subjectOf(change) : anyNode()).id().value();
      for (int other = 1; other <= world.machines().size(); other++) {
        if (other != reached) {
          schedule.cut(change.leader().value(), other);
        }
      }
      schedule.healLater();
    }
  }

  private void endSoon(SimNode node) {
    boolean power = draw(0, 1) == 0;
    world
        .timeline()
        .after(
            draw(0, 1) * draw(0, 30_000) * Timeline.MICRO + draw(0, 2_000) * Timeline.MICRO,
            () -> {
              if (node.isUp() && !schedule.isOver()) {
                schedule.end(
                    node,
                    power ? SimNode.End.POWER_CUT : SimNode.End.KILLED,
                    power ? EventCounts.Kind.POWER_CUT : EventCounts.Kind.KILL);
              }
            });
  }

  /** The node that is added, admitted, moved or removed; any node if a replica is promoted. */
  private SimNode subjectOf(ProposedChange change) {
    for (SimNode node : world.machines()) {
      NodeId id = node.id();
      if (!Objects.equals(change.before().voters().get(id), change.after().voters().get(id))
          || !Objects.equals(
              change.before().addresses().get(id), change.after().addresses().get(id))) {
        return node;
      }
    }
    return anyNode();
  }

  private SimNode anyNode() {
    return world.nodes().get((int) draw(0, world.nodes().size() - 1L));
  }

  private long draw(long from, long to) {
    return Xoshiro256.between(random, from, to);
  }
}
