package raftkv.monitoring.health;

import java.util.function.LongSupplier;

/** Runs a node's {@link BackupTracker} without the health check around it. */
public final class Trackers {
  private Trackers() {}

  public static BackupTracker withClock(LongSupplier wallMillis) {
    return new BackupTracker(wallMillis);
  }

  /** What each health check does. */
  public static void sample(BackupTracker tracker, long commitIndex) {
    tracker.sample(commitIndex);
  }
}
