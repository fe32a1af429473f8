package raftkv.monitoring.health;

import java.util.Locale;

/** The overall state of the cluster, from best to worst. */
public enum HealthState {
  /** Every member works. There may be warnings. */
  HEALTHY,
  /** The cluster has a quorum, but a member or the store needs attention. */
  DEGRADED,
  /** The observer finds no quorum or no leader. */
  UNAVAILABLE,
  /** The observer cannot tell, because it is starting, stalled or not a member. */
  UNKNOWN;

  /** The name in status output and metrics. */
  public String word() {
    return name().toLowerCase(Locale.ROOT);
  }
}
