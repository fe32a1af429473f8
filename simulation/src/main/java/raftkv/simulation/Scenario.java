package raftkv.simulation;

import raftkv.ports.FormatLevel;

/**
 * The kind of run that a seed is used for.
 *
 * @param level the level to which the state is raised; clients use what it adds
 * @param changesMembers whether operators add, remove and replace members during the faults
 * @param hasUsers whether authentication is on, and rights change during the faults
 * @param drillsRecovery whether {@link RecoveryEpisodes} take the place of the random faults
 * @param startsCold whether nodes are patient after each start, as in production (ADR 79)
 */
public record Scenario(
    int level,
    boolean changesMembers,
    boolean hasUsers,
    boolean drillsRecovery,
    boolean startsCold) {
  /** Small disks and damaged files, with an operator who follows the runbook. */
  public static final Scenario RECOVERY =
      new Scenario(FormatLevel.NEWEST.number(), false, false, true);

  /** The newest level, with membership changes. */
  public static final Scenario MEMBERS = new Scenario(FormatLevel.NEWEST.number(), true, false);

  /** The newest level, with users. */
  public static final Scenario USERS = new Scenario(FormatLevel.NEWEST.number(), false, true);

  /** Rejects unknown levels, and membership changes or users below the newest level. */
  public Scenario {
    if (drillsRecovery
        && (startsCold || changesMembers || hasUsers || level != FormatLevel.NEWEST.number())) {
      throw new IllegalArgumentException("the recovery scenario has no variants");
    }
    if (level < 1
        || level > FormatLevel.NEWEST.number()
        || ((changesMembers || hasUsers) && level != FormatLevel.NEWEST.number())) {
      throw new IllegalArgumentException("no such scenario at level " + level);
    }
  }

  /** A scenario whose nodes start warm. */
  public Scenario(int level, boolean changesMembers, boolean hasUsers, boolean drillsRecovery) {
    this(level, changesMembers, hasUsers, drillsRecovery, false);
  }

  /** A scenario with random faults. */
  public Scenario(int level, boolean changesMembers, boolean hasUsers) {
    this(level, changesMembers, hasUsers, false);
  }

  /** A cluster without users, whose members never change. */
  public static Scenario ofLevel(int level) {
    return new Scenario(level, false, false);
  }

  /** As options of the command line. */
  @Override
  public String toString() {
    if (drillsRecovery) {
      return "--recovery";
    }
    return (changesMembers ? "--members" : "--level " + level)
        + (hasUsers ? " --users" : "")
        + (startsCold ? " --cold" : "");
  }
}
