package raftkv.raft;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks safety under random faults, and progress after they stop. {@code -Drandom.seed=N} sets the
 * first seed, {@code -Drandom.runs=N} the number of runs.
 */
class RandomClusterTest {
  @Test
  void isSafeUnderFaultsAndLiveAfterThem() {
    runWithFaults(Integer.getInteger("random.runs", 50));
  }

  @Test
  void isSafeAndLiveWhileTheMembersChange() {
    runWithMemberChanges(Integer.getInteger("random.runs", 30));
  }

  @Tag("long")
  @Test
  void isSafeAndLiveInHundredsOfRuns() {
    runWithFaults(250);
    runWithMemberChanges(100);
  }

  private static void runWithFaults(int runs) {
    long first = Long.getLong("random.seed", 1);
    System.out.println("random runs of the core from seed " + first);

    long committed = 0;
    long lostDisks = 0;
    for (long seed = first; seed < first + runs; seed++) {
      RandomRun run = runOf(seed);
      committed += run.committed();
      lostDisks += run.lostDisks();
    }

    assertThat(committed).as("runs do something").isGreaterThan(50L * runs);
    assertThat(lostDisks).as("runs lose disks").isGreaterThan(runs / 2);
  }

  private static void runWithMemberChanges(int runs) {
    long first = Long.getLong("random.seed", 1);

    long voterSets = 0;
    long lostDisks = 0;
    for (long seed = first; seed < first + runs; seed++) {
      RandomRun run = completed(new RandomRun(seed, true), seed);
      voterSets += run.voterSets();
      lostDisks += run.lostDisks();
    }

    System.out.println(runs + " runs: " + voterSets + " sets of voters, " + lostDisks + " wipes");
    assertThat(voterSets).as("runs change the voters").isGreaterThan(3L * runs);
    assertThat(lostDisks).as("runs lose disks").isGreaterThan(runs / 4);
  }

  /** Seeds that found a bug stay in this list. */
  @ParameterizedTest
  @ValueSource(longs = {33, 120})
  void staysSafeWithSeedsThatFoundSomething(long seed) {
    assertThat(runOf(seed).committed()).isPositive();
  }

  @Test
  void givesTheSameRunForTheSameSeed() {
    RandomRun one = new RandomRun(7);
    RandomRun other = new RandomRun(7);

    one.run();
    other.run();

    assertThat(one.hash()).isEqualTo(other.hash());
  }

  private static RandomRun runOf(long seed) {
    return completed(new RandomRun(seed), seed);
  }

  private static RandomRun completed(RandomRun run, long seed) {
    try {
      run.run();
    } catch (RuntimeException broken) {
      throw new AssertionError("seed " + seed + ": " + broken.getMessage(), broken);
    }
    return run;
  }
}
