package raftkv.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;

/** The checkers expect of a restarted node what was promised on the volume that it really has. */
class FormerVolumeTest {
  private final SimWorld world = new SimWorld(1, null);
  private final SimNode node = world.node(3);

  /** The second volume is not kept, as after a lost write. Safety rule 5.1 retires the first. */
  @Test
  void theVolumeBeforeTheLastOneComesBack() {
    world.nodes().forEach(world::start);
    awaitAdmission(0);
    world.loseVolume(node);
    awaitAdmission(1);
    world.end(node, SimNode.End.KILLED);
    node.wipe();
    world.start(node);
    awaitAdmission(2);

    world.remount(node);

    awaitAdmission(3);
    assertThat(world.violations().first()).isNull();
  }

  private void awaitAdmission(int number) {
    RecoveryPhase.await(
        world,
        30 * Timeline.SECOND,
        "node 3 does not count",
        () -> world.checker().chain().size() > number && world.checker().counts(node.id()));
  }
}
