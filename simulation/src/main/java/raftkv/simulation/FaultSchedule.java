package raftkv.simulation;

import java.util.List;
import java.util.random.RandomGenerator;
import raftkv.node.contract.Requests;
import raftkv.node.contract.TransferRequest;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.disk.DiskFaults;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;
import raftkv.simulation.trace.TraceEvent;

/** Injects random faults, one after the other, until it is ended. */
final class FaultSchedule {
  private final SimWorld world;
  private final SeedPlan plan;
  private final RunLimits limits;
  private final RandomGenerator random;
  private final Timeline timeline;
  private final boolean[] kinds = new boolean[EventCounts.Kind.values().length];
  private boolean over;
  private long faults;

  FaultSchedule(SimWorld world, SeedPlan plan, RunLimits limits, RandomGenerator random) {
    this.world = world;
    this.plan = plan;
    this.limits = limits;
    this.random = random;
    this.timeline = world.timeline();
  }

  void begin() {
    later();
  }

  void end() {
    over = true;
  }

  boolean isOver() {
    return over;
  }

  long faults() {
    return faults;
  }

  /** Number of different kinds of faults so far. */
  int kinds() {
    int count = 0;
    for (boolean kind : kinds) {
      count += kind ? 1 : 0;
    }
    return count;
  }

  private void later() {
    long gap = plan.faultGapNanos();
    timeline.after(draw(gap / 3, gap * 5 / 3), this::next);
  }

  private void next() {
    if (over) {
      return;
    }
    later();
    SimNode node = anyNode();
    long draw = draw(0, 99);
    if (draw < 30) {
      onProcess(node);
    } else if (draw < 62) {
      onNetwork(node);
    } else if (draw < 90) {
      onDisk(node);
    } else {
      onCluster(node);
    }
  }

  /** Counts a fault and returns true, unless the limits of this run exclude it. */
  boolean happens(EventCounts.Kind kind) {
    if (faults >= limits.faults() || limits.without().contains(kind)) {
      return false;
    }
    faults++;
    kinds[kind.ordinal()] = true;
    world.eventCounts().count(kind);
    return true;
  }

  private SimNode anyNode() {
    return world.nodes().get((int) draw(0, world.nodes().size() - 1L));
  }

  private long severe(long shortNanos) {
    return draw(shortNanos, shortNanos * (1 + 3L * plan.severity()));
  }

  // Processes.

  private void onProcess(SimNode node) {
    if (!node.isUp()) {
      return;
    }
    switch ((int) draw(0, 7)) {
      case 0, 1 -> end(node, SimNode.End.KILLED, EventCounts.Kind.KILL);
      case 2 -> end(node, SimNode.End.POWER_CUT, EventCounts.Kind.POWER_CUT);
      case 6, 7 -> strike(node, 20);
      case 3 -> pause(node);
      case 4 -> pauseInTurn(node);
      default -> stop(node);
    }
  }

  void end(SimNode node, SimNode.End how, EventCounts.Kind kind) {
    if (!happens(kind)) {
      return;
    }
    world.end(node, how);
    world.startLater(node, severe(100 * Timeline.MILLI));
  }

  /** Cuts the power in the middle of a force. */
  void strike(SimNode node, int maxForcesBefore) {
    int run = node.starts();
    node.disk()
        .faults()
        .duringForce(
            (int) draw(0, maxForcesBefore),
            () -> {
              if (node.isUp() && node.starts() == run) {
                end(node, SimNode.End.POWER_CUT, EventCounts.Kind.POWER_CUT);
              }
            });
  }

  private void pause(SimNode node) {
    if (!happens(EventCounts.Kind.PAUSE)) {
      return;
    }
    long nanos = severe(200 * Timeline.MILLI);
    world.trace().add(TraceEvent.PAUSED, node.id().value(), nanos / Timeline.MICRO, 0, 0);
    node.pause(nanos);
    look(node);
  }

  /** Reads from the node while the others may have elected another leader. */
  private void look(SimNode node) {
    world.readProbe().read(node.id(), 8, 50 * Timeline.MILLI);
  }

  private void pauseInTurn(SimNode node) {
    if (!happens(EventCounts.Kind.PAUSE_IN_TURN)) {
      return;
    }
    long nanos = severe(200 * Timeline.MILLI);
    world.trace().add(TraceEvent.PAUSED_IN_TURN, node.id().value(), nanos / Timeline.MICRO, 0, 0);
    node.pauseInTurn((int) draw(1, 12), nanos);
    look(node);
  }

  void stop(SimNode node) {
    if (!happens(EventCounts.Kind.GRACEFUL_STOP)) {
      return;
    }
    world.trace().add(TraceEvent.STOPPING, node.id().value(), 0, 0, 0);
    int run = node.starts();
    node.stop(() -> stopped(node, run));
    // A process that does not stop in time is killed.
    timeline.after(3 * Timeline.SECOND, () -> stopped(node, run));
  }

  private void stopped(SimNode node, int run) {
    if (node.isUp() && node.starts() == run) {
      world.end(node, SimNode.End.KILLED);
      world.startLater(node, severe(100 * Timeline.MILLI));
    }
  }

  // The network.

  private void onNetwork(SimNode node) {
    int self = node.id().value();
    int other = anyNode().id().value();
    switch ((int) draw(0, 6)) {
      case 0 -> isolate(self);
      case 1 -> cutOneWay(self, other);
      case 2 -> cutBetween(self, other);
      case 3, 4 -> breakLink(self, other);
      case 5 -> delay(self, other);
      default -> changeNetworkFaults();
    }
  }

  void isolate(int node) {
    if (!happens(EventCounts.Kind.PARTITION)) {
      return;
    }
    for (int other = 1; other <= world.machines().size(); other++) {
      cut(node, other);
      cut(other, node);
    }
    look(world.node(node));
    healLater();
  }

  private void cutOneWay(int from, int to) {
    if (!happens(EventCounts.Kind.ONE_WAY_CUT)) {
      return;
    }
    cut(from, to);
    look(world.node(from));
    healLater();
  }

  /** Until the first late message arrives, a jump of the delay is a cut in one direction. */
  private void delay(int from, int to) {
    if (from == to || !happens(EventCounts.Kind.ONE_WAY_CUT)) {
      return;
    }
    long millis = draw(100, 1_500);
    world.trace().add(TraceEvent.DELAYED, from, to, millis, 0);
    world.network().delay(from, to, millis * Timeline.MILLI);
    healLater();
  }

  /** Drops all messages to the node for a while. Its own messages arrive. */
  void deafen(int node) {
    if (!happens(EventCounts.Kind.ONE_WAY_CUT)) {
      return;
    }
    for (int other = 1; other <= world.machines().size(); other++) {
      cut(other, node);
    }
    healLater();
  }

  private void cutBetween(int one, int other) {
    if (!happens(EventCounts.Kind.PARTITION)) {
      return;
    }
    cut(one, other);
    cut(other, one);
    healLater();
  }

  void cut(int from, int to) {
    if (from != to) {
      world.trace().add(TraceEvent.CUT, from, to, 0, 0);
      world.network().cut(from, to);
    }
  }

  void healLater() {
    timeline.after(severe(300 * Timeline.MILLI), this::heal);
  }

  void heal() {
    world.trace().add(TraceEvent.HEALED, 0, 0, 0, 0);
    world.network().heal();
  }

  private void breakLink(int from, int to) {
    if (from != to) {
      if (!happens(EventCounts.Kind.LINK_BROKEN)) {
        return;
      }
      world.network().breakLink(from, to);
    }
  }

  private void changeNetworkFaults() {
    int loss = (int) draw(0, plan.lossRate());
    int duplicates = (int) draw(0, plan.lossRate() * 2L);
    int late = (int) draw(0, plan.lossRate() * 2L);
    world.trace().add(TraceEvent.NETWORK_FAULTS, 0, loss, duplicates, late);
    world.network().faults().rates(loss, duplicates, late);
    long max = draw(500, 1_000 + 6_000L * plan.severity()) * Timeline.MICRO;
    world.network().faults().latency(100 * Timeline.MICRO, max);
    world.clientNetwork().lossRate((int) draw(0, 10L * plan.severity()));
  }

  // Disks.

  private void onDisk(SimNode node) {
    switch ((int) draw(0, 9)) {
      case 0, 1, 2, 3 -> slowDisk(node);
      case 4, 5 -> hangDisk(node);
      case 6 -> failDisk(node);
      case 7 -> fillDisk(node);
      default -> harmVolume(node);
    }
  }

  private void harmVolume(SimNode node) {
    if (!world.budget().mayDoubt(node)) {
      return;
    }
    long kind = draw(0, 4);
    if (kind == 4 && node.isUp()) {
      harmLastWrite(node);
    } else if (kind == 0) {
      if (!happens(EventCounts.Kind.DAMAGE)) {
        return;
      }
      world.damage(node);
    } else if (kind == 1 && node.isUp()) {
      boolean lose = draw(0, 1) == 0;
      if (!happens(lose ? EventCounts.Kind.LOST_WRITE : EventCounts.Kind.MISDIRECTED_WRITE)) {
        return;
      }
      world.faultNextWrite(
          node, lose ? DiskFaults.WriteFault.LOSE : DiskFaults.WriteFault.MISDIRECT);
    } else {
      if (!happens(EventCounts.Kind.WIPED_VOLUME)) {
        return;
      }
      world.loseVolume(node);
    }
  }

  /** Tears a sector during the node's next force, or damages that write once it is acknowledged. */
  private void harmLastWrite(SimNode node) {
    int run = node.starts();
    boolean tears = draw(0, 1) == 0;
    long delayNanos = tears ? 0 : draw(1, 10) * Timeline.MILLI;
    Runnable harm =
        () -> {
          if (over || !node.isUp() || node.starts() != run || !world.budget().mayDoubt(node)) {
            return;
          }
          if (tears && happens(EventCounts.Kind.TORN_SECTOR)) {
            world.tearSector(node);
          } else if (!tears && happens(EventCounts.Kind.DAMAGED_LAST_WRITE)) {
            world.damageLastWrite(node);
          }
        };
    node.disk().faults().duringForce(0, () -> timeline.after(delayNanos, harm));
  }

  private void slowDisk(SimNode node) {
    if (!happens(EventCounts.Kind.SLOW_DISK)) {
      return;
    }
    long each = severe(20 * Timeline.MILLI);
    world.trace().add(TraceEvent.DISK_SLOW, node.id().value(), each / Timeline.MICRO, 0, 0);
    node.disk().faults().slowDown(each, severe(500 * Timeline.MILLI));
  }

  private void hangDisk(SimNode node) {
    if (!node.isUp()) {
      return;
    }
    if (!happens(EventCounts.Kind.HUNG_DISK)) {
      return;
    }
    world.trace().add(TraceEvent.DISK_HANGS, node.id().value(), 0, 0, 0);
    node.disk().faults().hang();
    int run = node.starts();
    timeline.after(
        draw(500 * Timeline.MILLI, 4 * Timeline.SECOND),
        () -> {
          node.disk().faults().recover();
          if (node.isUp() && node.starts() == run) {
            world.end(node, SimNode.End.KILLED);
            world.startLater(node, severe(100 * Timeline.MILLI));
          }
        });
  }

  private void failDisk(SimNode node) {
    if (!node.isUp()) {
      return;
    }
    if (!happens(EventCounts.Kind.DISK_ERROR)) {
      return;
    }
    world.trace().add(TraceEvent.DISK_FAILS, node.id().value(), 0, 0, 0);
    node.disk().faults().failAfter((int) draw(0, 8));
  }

  private void fillDisk(SimNode node) {
    if (!happens(EventCounts.Kind.FULL_DISK)) {
      return;
    }
    long room = draw(0, 200_000);
    world.trace().add(TraceEvent.DISK_FULL, node.id().value(), room, 0, 0);
    long nanos = severe(Timeline.SECOND);
    node.disk().limitFreeSpace(room);
    if (room % 2 == 0) {
      node.disk().faults().denyResources(nanos); // as on a file system that copies on write
    }
    timeline.after(nanos, () -> node.disk().returnSpace());
  }

  // The whole cluster.

  private void onCluster(SimNode node) {
    switch ((int) draw(0, 4)) {
      case 0 -> blackout();
      case 1 -> world.askForSnapshot(node);
      case 2 -> new Figure8Fault(world, this, random).begin();
      default -> transfer(node);
    }
  }

  private void blackout() {
    if (!happens(EventCounts.Kind.BLACKOUT)) {
      return;
    }
    List<SimNode> nodes = world.nodes();
    for (SimNode node : nodes) {
      if (node.isUp()) {
        world.end(node, SimNode.End.POWER_CUT);
        world.startLater(node, severe(100 * Timeline.MILLI));
      }
    }
  }

  private void transfer(SimNode node) {
    Requests requests = node.requests();
    if (requests != null) {
      world.trace().add(TraceEvent.TRANSFER, node.id().value(), 0, 0, 0);
      long deadline = requests.nowNanos() + 2 * Timeline.SECOND;
      requests.transfer(new TransferRequest(null, deadline), outcome -> {});
    }
  }

  private long draw(long from, long to) {
    return Xoshiro256.between(random, from, to);
  }
}
