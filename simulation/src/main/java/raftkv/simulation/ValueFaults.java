package raftkv.simulation;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.disk.BitRot;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;
import raftkv.simulation.trace.TraceEvent;
import raftkv.simulation.values.DiskValues;
import raftkv.storage.values.ValueNames;
import raftkv.values.ValueHandle;

/**
 * Damages value files, the values in log segments, and checkpoints, and runs long scans that pin
 * files. A node is in doubt until its damage is repaired, so a majority has intact copies.
 */
final class ValueFaults {
  private final SimWorld world;
  private final FaultSchedule schedule;
  private final RandomGenerator random;

  ValueFaults(SimWorld world, FaultSchedule schedule, RandomGenerator random) {
    this.world = world;
    this.schedule = schedule;
    this.random = random;
  }

  void begin() {
    repeat(this::scan, 6_000);
    repeat(node -> node.values().onNextFile(() -> interruptWrite(node)), 15_000);
    // Only one of three nodes may be in doubt, so the other seeds leave that to faults of the log.
    if (draw(0, 1) == 0) {
      repeat(this::damage, 6_000);
    }
  }

  private void repeat(Consumer<SimNode> action, int maxGapMillis) {
    world
        .timeline()
        .after(
            draw(1, maxGapMillis) * Timeline.MILLI,
            () -> {
              if (!schedule.isOver()) {
                SimNode node = oneOf(world.nodes());
                if (node.isServing()) {
                  action.accept(node);
                }
                repeat(action, maxGapMillis);
              }
            });
  }

  private void scan(SimNode node) {
    world
        .timeline()
        .after(Timeline.MILLI * draw(0, 1) * draw(0, 15_000), node.values().beginScan());
  }

  /** Random faults would rarely hit the short time in which a value file is written. */
  private void interruptWrite(SimNode node) {
    if (schedule.isOver() || !schedule.happens(EventCounts.Kind.VALUE_WRITE_FAULT)) {
      return;
    }
    switch (draw(0, 3)) {
      case 0 -> schedule.strike(node, 5);
      case 1 -> node.disk().faults().denyResources(draw(1, 500) * Timeline.MILLI);
      // The file's fsync follows that of the directory, and one write.
      case 2 -> node.disk().faults().failAfter(2);
      default -> node.disk().faults().failAfter(draw(0, 4));
    }
  }

  private void damage(SimNode node) {
    if (!world.budget().mayDoubt(node)) {
      return;
    }
    List<String> checkpoints = node.values().files().checkpoints();
    List<ValueHandle> live = node.values().live();
    if (draw(0, 2) > 0) {
      // Most values are still in the log.
      live.removeIf(
          value -> !node.disk().names().contains(ValueNames.of(DiskValues.fileOf(value))));
    }
    if (draw(0, 3) == 0 && !checkpoints.isEmpty()) {
      damageCheckpoint(node, checkpoints.getLast());
    } else if (!live.isEmpty()) {
      // The current versions come first, and commands are most likely to read them.
      damageValue(node, live.get(draw(0, draw(0, live.size() - 1))));
    }
  }

  private void damageValue(SimNode node, ValueHandle value) {
    long id = DiskValues.fileOf(value);
    String name = node.values().files().names().get(id);
    int offset = DiskValues.offsetOf(value) + draw(0, value.length() - 1);
    BitRot rot = new BitRot(node.disk(), random);
    if (name == null || !rot.canFlip(name, offset)) {
      return;
    }
    boolean inLog = ValueNames.idOf(name) == 0;
    if (!inLog && draw(0, 2) == 0) {
      if (happens(node, EventCounts.Kind.LOST_VALUE_FILE, id)) {
        restart(node);
        node.values().lost(id);
        node.disk().lose(name);
      }
    } else if (happens(node, EventCounts.Kind.VALUE_ROT, id)) {
      rot.flip(name, offset);
      if (inLog) {
        world.checker().damaged(node.id());
        restart(node);
      }
    }
  }

  private void damageCheckpoint(SimNode node, String name) {
    int offset = draw(0, node.disk().file(name).contents().remaining() - 1);
    BitRot rot = new BitRot(node.disk(), random);
    boolean lost = draw(0, 2) == 0;
    EventCounts.Kind kind =
        lost ? EventCounts.Kind.LOST_CHECKPOINT : EventCounts.Kind.CHECKPOINT_ROT;
    if (rot.canFlip(name, offset) && happens(node, kind, 0)) {
      world.checker().damaged(node.id());
      world.checkpointRotted(node, name);
      rot.flip(name, offset);
      if (lost || draw(0, 1) == 0) {
        restart(node);
      }
      if (lost) {
        node.disk().lose(name);
      }
    }
  }

  private boolean happens(SimNode node, EventCounts.Kind kind, long file) {
    boolean happens = schedule.happens(kind);
    if (happens) {
      world.budget().doubt(node);
      world
          .trace()
          .add(
              file == 0 ? TraceEvent.CHECKPOINT_DAMAGED : TraceEvent.VALUES_DAMAGED,
              node.id().value(),
              file,
              0,
              0);
    }
    return happens;
  }

  private void restart(SimNode node) {
    world.end(node, SimNode.End.KILLED);
    world.startLater(node, draw(50, 500) * Timeline.MILLI);
  }

  /** Damages a different value on every node of a healthy cluster, which must survive that. */
  void damageEveryNode() {
    Set<Integer> checksums = new TreeSet<>();
    for (SimNode node : world.nodes()) {
      BitRot rot = new BitRot(node.disk(), random);
      for (ValueHandle value : node.values().live()) {
        long id = DiskValues.fileOf(value);
        if (rot.canFlip(ValueNames.of(id), DiskValues.offsetOf(value))
            && checksums.add(value.checksum())
            && happens(node, EventCounts.Kind.VALUE_ROT, id)) {
          rot.flip(ValueNames.of(id), DiskValues.offsetOf(value));
          break;
        }
      }
    }
  }

  private <T> T oneOf(List<T> choices) {
    return choices.get(draw(0, choices.size() - 1));
  }

  private int draw(int from, int to) {
    return (int) Xoshiro256.between(random, from, to);
  }
}
