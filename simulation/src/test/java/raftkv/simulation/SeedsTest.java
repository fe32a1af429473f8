package raftkv.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.config.Configurator;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.simulation.findings.EventCounts;

/**
 * Runs a range of standard seeds. {@code -Dsim.seed=N} sets the first seed, {@code -Dsim.seeds=N}
 * the number of seeds.
 */
class SeedsTest {
  private static final long FIRST_SEED = Long.getLong("sim.seed", 1);
  private static final int JOBS = 2;

  @BeforeAll
  static void silenceTheNodes() {
    Configurator.setRootLevel(Level.OFF);
  }

  @Test
  void standardSeedsPass() throws Exception {
    run(Scenario.STANDARD, Long.getLong("sim.seeds", 1));
  }

  /** One seed of each {@link Slowness}. */
  @Tag("long")
  @ParameterizedTest
  @ValueSource(longs = {10_007, 10_017, 10_027, 10_037})
  void slowSeedsPass(long seed) throws Exception {
    Scenario standard = Scenario.STANDARD;
    assertThat(Slowness.of(seed, standard).isSlow()).isTrue();
    run(standard, seed, 1);
  }

  /** Also checks coverage: each kind of event has to happen in at least one seed. */
  @Tag("long")
  @Tag("release")
  @Test
  void hundredsOfSeedsPassAndCoverAllEvents() throws Exception {
    EventCounts total = run(Scenario.STANDARD, 130);
    total.add(run(Scenario.MEMBERS, 30));
    total.add(run(Scenario.USERS, 15));
    total.add(run(Scenario.RECOVERY, 300));

    assertThat(EventCounts.Kind.values())
        .filteredOn(kind -> total.of(kind) == 0)
        .as("events that happen in no seed")
        .isEmpty();
  }

  private static EventCounts run(Scenario scenario, long seeds) throws Exception {
    return run(scenario, FIRST_SEED, seeds);
  }

  private static EventCounts run(Scenario scenario, long first, long seeds) throws Exception {
    String range = first + ".." + (first + seeds - 1);
    System.out.println("standard seeds " + range + scenario);
    List<String> failures = new ArrayList<>();
    EventCounts total = new EventCounts();
    long virtualNanos = 0;
    long begun = System.nanoTime();

    for (RunResult result : runAll(scenario, first, seeds)) {
      total.add(result.eventCounts());
      virtualNanos += result.virtualNanos();
      if (!result.isGood()) {
        failures.add("seed " + result.seed() + ": " + result.failure());
      }
    }

    printSpeed(seeds, virtualNanos, (System.nanoTime() - begun) / 1e9);
    System.out.print(total);
    assertThat(failures).isEmpty();
    return total;
  }

  private static void printSpeed(long seeds, long virtualNanos, double seconds) {
    double hours = virtualNanos / 3.6e12;
    System.out.printf(
        Locale.ROOT,
        "%,d seeds in %.0f s: %.1f seeds/s, %.1f simulated hours, %.2f simulated hours/s%n",
        seeds,
        seconds,
        seeds / seconds,
        hours,
        hours / seconds);
  }

  @Tag("long")
  @Test
  void sameSeedGivesTheSameTrace() {
    RunResult first = new SimWorld(4_711, null).run();
    RunResult second = new SimWorld(4_711, null).run();
    RunResult other = new SimWorld(4_712, null).run();

    assertThat(second.traceHash()).isEqualTo(first.traceHash());
    assertThat(second.events()).isEqualTo(first.events());
    assertThat(other.traceHash()).isNotEqualTo(first.traceHash());
  }

  private static List<RunResult> runAll(Scenario scenario, long first, long seeds)
      throws Exception {
    ExecutorService pool = Executors.newFixedThreadPool(JOBS);
    try {
      List<Future<RunResult>> running = new ArrayList<>();
      for (long seed = first; seed < first + seeds; seed++) {
        long each = seed;
        running.add(pool.submit(() -> new SimWorld(each, scenario, RunLimits.NONE, null).run()));
      }
      List<RunResult> results = new ArrayList<>();
      for (Future<RunResult> result : running) {
        results.add(result.get());
      }
      return results;
    } finally {
      pool.shutdownNow();
    }
  }
}
