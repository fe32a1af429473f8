package raftkv.simulation;

import java.util.random.RandomGenerator;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;
import raftkv.simulation.trace.TraceEvent;

/**
 * Faults that happen in some seeds only, in addition to those of {@link FaultSchedule}. They use
 * random numbers of their own, so that they do not change the other seeds.
 */
final class RareFaults {
  private static final long REMOUNT_NANOS = 7 * Timeline.SECOND;

  private static final long LOOK_NANOS = 100 * Timeline.MICRO;
  private static final int LOOKS = 2_000;

  private final SimWorld world;
  private final FaultSchedule schedule;
  private final RandomGenerator random;

  RareFaults(SimWorld world, FaultSchedule schedule, RandomGenerator random) {
    this.world = world;
    this.schedule = schedule;
    this.random = random;
  }

  void begin() {
    if (draw(0, 5) == 0) {
      later(draw(10, 45) * Timeline.SECOND, this::flipMemory);
    }
    if (draw(0, 3) == 0) {
      later(REMOUNT_NANOS, this::remount);
    }
    if (draw(0, 5) == 0) {
      later(draw(5, 30) * Timeline.SECOND, this::silence);
    }
    if (draw(0, 2) == 0) {
      later(draw(3, 20) * Timeline.SECOND, this::stopUnderLoad);
    }
    if (draw(0, 1) == 0) {
      world.checker().onCatchingUp(id -> interruptCatchUp(world.node(id.value())));
    }
  }

  private void later(long nanos, Runnable fault) {
    world
        .timeline()
        .after(
            nanos,
            () -> {
              if (!schedule.isOver()) {
                fault.run();
              }
            });
  }

  /** Flips a bit in the state of one replica, which has to raise a fence. */
  private void flipMemory() {
    SimNode node = anyNode();
    if (node.isServing()
        && world.budget().mayDoubt(node)
        && schedule.happens(EventCounts.Kind.FLIPPED_MEMORY)) {
      world.flipMemory(node);
    } else {
      later(Timeline.SECOND, this::flipMemory);
    }
  }

  /** Mounts a volume again that a node had lost. */
  private void remount() {
    SimNode node = anyNode();
    boolean may = node.disk().hasOldVolume() && world.budget().mayDoubt(node);
    if (may && schedule.happens(EventCounts.Kind.OLD_VOLUME)) {
      world.remount(node);
    }
    later(may ? REMOUNT_NANOS : Timeline.SECOND, this::remount);
  }

  /** Now and then ends a node that has only a part of the log. Each start is followed by reads. */
  private void interruptCatchUp(SimNode node) {
    if (draw(0, 7) > 0) {
      return;
    }
    int run = node.starts();
    SimNode.End how = draw(0, 1) == 0 ? SimNode.End.KILLED : SimNode.End.POWER_CUT;
    later(
        0,
        () -> {
          if (node.isUp() && node.starts() == run) {
            schedule.end(node, how, EventCounts.Kind.CATCH_UP_INTERRUPTED);
          }
        });
  }

  /** For up to three minutes, drops all messages to one node, or all messages from it. */
  private void silence() {
    if (!schedule.happens(EventCounts.Kind.DEAF_OR_MUTE)) {
      return;
    }
    int self = anyNode().id().value();
    boolean deaf = draw(0, 1) == 0;
    world.trace().add(TraceEvent.SILENCE, self, deaf ? 1 : 0, 0, 0);
    world.network().silence(self, deaf);
    later(draw(20, 180) * Timeline.SECOND, world.network()::endSilence);
  }

  /**
   * Stops the leader while it receives writes and its disk is slow, so that it has uncommitted
   * entries. Half of the time, it learns the next leader and then receives no more messages.
   */
  private void stopUnderLoad() {
    int leader = world.checker().leader();
    if (leader > 0 && world.node(leader).isServing()) {
      SimNode node = world.node(leader);
      node.disk().faults().slowDown(400 * Timeline.MILLI, 2 * Timeline.SECOND);
      world.writeBurst().begin(node.id(), 16, 500 * Timeline.MICRO);
      later(draw(2, 8) * Timeline.MILLI, () -> schedule.stop(node));
      if (draw(0, 1) == 0) {
        deafenOnceFollowed(leader, LOOKS);
      }
    }
    later(draw(5, 20) * Timeline.SECOND, this::stopUnderLoad);
  }

  private void deafenOnceFollowed(int first, int looks) {
    if (world.checker().leader() != first) {
      later(draw(300, 1_500) * Timeline.MICRO, () -> schedule.deafen(first));
    } else if (looks > 0) {
      later(LOOK_NANOS, () -> deafenOnceFollowed(first, looks - 1));
    }
  }

  private SimNode anyNode() {
    return world.nodes().get((int) draw(0, world.nodes().size() - 1L));
  }

  private long draw(long from, long to) {
    return Xoshiro256.between(random, from, to);
  }
}
