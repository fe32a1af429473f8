package raftkv.simulation;

import raftkv.state.model.RaiseLevel;

/**
 * The kind of run that a seed is used for.
 *
 * @param level the level to which the state is raised; clients use what it adds
 * @param changesMembers whether operators add, remove and replace members during the faults
 * @param hasUsers whether authentication is on, and rights change during the faults
 */
public record Scenario(int level, boolean changesMembers, boolean hasUsers) {
  /** The newest level, with membership changes. */
  public static final Scenario MEMBERS = new Scenario(RaiseLevel.NEWEST, true, false);

  /** The newest level, with users. */
  public static final Scenario USERS = new Scenario(RaiseLevel.NEWEST, false, true);

  /** Rejects unknown levels, and membership changes or users below the newest level. */
  public Scenario {
    if (level < 1
        || level > RaiseLevel.NEWEST
        || ((changesMembers || hasUsers) && level != RaiseLevel.NEWEST)) {
      throw new IllegalArgumentException("no such scenario at level " + level);
    }
  }

  /** A cluster without users, whose members never change. */
  public static Scenario ofLevel(int level) {
    return new Scenario(level, false, false);
  }

  /** As options of the command line. */
  @Override
  public String toString() {
    return (changesMembers ? "--members" : "--level " + level) + (hasUsers ? " --users" : "");
  }
}
