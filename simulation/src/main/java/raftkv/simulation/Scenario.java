package raftkv.simulation;

/**
 * The kind of run that a seed is used for.
 *
 * @param changesMembers whether operators add, remove and replace members during the faults
 * @param hasUsers whether authentication is on, and rights change during the faults
 * @param drillsRecovery whether {@link RecoveryEpisodes} take the place of the random faults
 * @param startsCold whether nodes are patient after each start, as in production (ADR 79)
 */
public record Scenario(
    boolean changesMembers, boolean hasUsers, boolean drillsRecovery, boolean startsCold) {
  /** A cluster without users, whose members never change. */
  public static final Scenario STANDARD = new Scenario(false, false, false);

  /** Small disks and damaged files, with an operator who follows the runbook. */
  public static final Scenario RECOVERY = new Scenario(false, false, true);

  /** With membership changes. */
  public static final Scenario MEMBERS = new Scenario(true, false, false);

  /** With users. */
  public static final Scenario USERS = new Scenario(false, true, false);

  /** Rejects variants of the recovery scenario. */
  public Scenario {
    if (drillsRecovery && (startsCold || changesMembers || hasUsers)) {
      throw new IllegalArgumentException("the recovery scenario has no variants");
    }
  }

  /** A scenario whose nodes start warm. */
  public Scenario(boolean changesMembers, boolean hasUsers, boolean drillsRecovery) {
    this(changesMembers, hasUsers, drillsRecovery, false);
  }

  /** As options of the command line, each after a space. */
  @Override
  public String toString() {
    return (drillsRecovery ? " --recovery" : "")
        + (changesMembers ? " --members" : "")
        + (hasUsers ? " --users" : "")
        + (startsCold ? " --cold" : "");
  }
}
