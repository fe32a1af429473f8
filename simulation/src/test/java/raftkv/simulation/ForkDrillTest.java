package raftkv.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.config.Configurator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.findings.EventCounts;

/** Runs the drill without the seed before it, which makes many variations affordable. */
@Tag("long")
class ForkDrillTest {
  static LongStream seeds() {
    return LongStream.rangeClosed(1, Long.getLong("sim.seeds", 40));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void theOnlyCopySurvives(long seed) {
    Configurator.setRootLevel(Level.OFF);
    SimWorld world = new SimWorld(seed, null);

    new ForkDrill(world, new Xoshiro256(seed)).run();

    assertThat(world.violations().first()).isNull();
    assertThat(world.eventCounts().of(EventCounts.Kind.FORK_FOUND)).isEqualTo(1);
    assertThat(world.eventCounts().of(EventCounts.Kind.RESTORED_CLUSTER_GROWN)).isEqualTo(1);
  }
}
