package raftkv.simulation.planted;

import java.util.List;
import java.util.Objects;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import raftkv.simulation.RunLimits;
import raftkv.simulation.RunResult;
import raftkv.simulation.Scenario;
import raftkv.simulation.SimWorld;
import raftkv.simulation.busy.DeafCandidateCheck;
import raftkv.simulation.busy.DelayJumpCheck;
import raftkv.simulation.busy.DeposedLeaderCheck;
import raftkv.simulation.busy.PartnerCheck;
import raftkv.simulation.busy.PausedSuccessorCheck;
import raftkv.simulation.busy.PowerCutCheck;
import raftkv.simulation.busy.PromptnessCheck;
import raftkv.simulation.busy.ReadLivenessCheck;
import raftkv.simulation.busy.RestartedFollowerCheck;
import raftkv.simulation.busy.SilentLeaderCheck;
import raftkv.simulation.busy.StalledRenewalsCheck;
import raftkv.simulation.findings.Violation;
import raftkv.simulation.upgrade.UpgradeCheck;

/**
 * Runs a seed with the product's classes of its own class loader. {@link BuggyProduct} loads this
 * class again, together with a planted bug.
 */
public final class SeedRun {
  /**
   * These reach what random faults hide, or produce in only one of hundreds of seeds. Each builds a
   * cluster of its own, and returns its failure or lets a checker throw it.
   */
  private static final List<LongFunction<@Nullable String>> SCRIPTS =
      List.of(
          SilentLeaderCheck::run,
          UpgradeCheck::run,
          PromptnessCheck::run,
          RestartedFollowerCheck::run,
          StalledRenewalsCheck::run,
          PausedSuccessorCheck::run,
          PowerCutCheck::duringAppends,
          PowerCutCheck::duringSnapshots,
          PowerCutCheck::ofAllWithADamagedLastWrite,
          DeposedLeaderCheck::cutDuringFsync,
          DeposedLeaderCheck::returnsDamaged,
          DeposedLeaderCheck::hidesLastCommit,
          DeafCandidateCheck::run,
          PartnerCheck::holderIsCutOff,
          PartnerCheck::holderRestarts,
          PartnerCheck::disksHang,
          DelayJumpCheck::run,
          ReadLivenessCheck::diskHangs,
          ReadLivenessCheck::voterIsFarBehind);

  private SeedRun() {}

  /** Returns the failure that the checkers found, or null. */
  public static @Nullable String run(
      boolean changesMembers, boolean hasUsers, boolean drillsRecovery, long seed) {
    Scenario scenario = new Scenario(changesMembers, hasUsers, drillsRecovery);
    RunResult result = new SimWorld(seed, scenario, RunLimits.NONE, null).run();
    boolean isStandard = scenario.equals(Scenario.STANDARD);
    return result.isGood() && isStandard ? runScripts(seed) : result.failure();
  }

  /** Returns the first failure of the {@link #SCRIPTS}, or null. */
  static @Nullable String runScripts(long seed) {
    try {
      return SCRIPTS.stream()
          .map(script -> script.apply(seed))
          .filter(Objects::nonNull)
          .findFirst()
          .orElse(null);
    } catch (Violation violation) {
      return violation.checker() + ": " + violation.getMessage();
    }
  }
}
