package raftkv.node.contract;

import java.util.Locale;

/** What a member is in the configuration. */
public enum MemberRole {
  /** Votes and counts towards commits. */
  VOTER,
  /** A voter that lost its data. It contributes to quorum size, but counts only once readmitted. */
  WIPED,
  /** Becomes a voter once it has caught up. */
  LEARNER,
  /** A learner that is not promoted automatically. */
  REPLICA;

  /** Whether the member contributes to quorum size. */
  public boolean isInQuorum() {
    return this == VOTER || this == WIPED;
  }

  /** The name in status output and metrics. */
  public String word() {
    return name().toLowerCase(Locale.ROOT);
  }
}
