package raftkv.simulation.planted;

import org.jspecify.annotations.Nullable;
import raftkv.simulation.RunLimits;
import raftkv.simulation.RunResult;
import raftkv.simulation.Scenario;
import raftkv.simulation.SimWorld;
import raftkv.simulation.busy.PromptnessCheck;
import raftkv.simulation.busy.RestartedFollowerCheck;
import raftkv.simulation.busy.SilentLeaderCheck;
import raftkv.simulation.upgrade.UpgradeCheck;

/**
 * Runs a seed with the product's classes of its own class loader. {@link BuggyProduct} loads this
 * class again, together with a planted bug.
 */
public final class SeedRun {
  private SeedRun() {}

  /** Returns the failure that the checkers found, or null. */
  public static @Nullable String run(
      int level, boolean changesMembers, boolean hasUsers, boolean drillsRecovery, long seed) {
    Scenario scenario = new Scenario(level, changesMembers, hasUsers, drillsRecovery);
    RunResult result = new SimWorld(seed, scenario, RunLimits.NONE, null).run();
    boolean isStandard = scenario.equals(Scenario.ofLevel(level));
    return result.isGood() && isStandard ? runScripts(seed) : result.failure();
  }

  /** These scripts reach what random faults hide or miss. Each builds a cluster of its own. */
  private static @Nullable String runScripts(long seed) {
    String failure = SilentLeaderCheck.run(seed);
    if (failure == null) {
      failure = UpgradeCheck.run(seed);
    }
    if (failure == null) {
      failure = PromptnessCheck.run(seed);
    }
    return failure == null ? RestartedFollowerCheck.run(seed) : failure;
  }
}
