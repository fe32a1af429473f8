package raftkv.simulation.findings;

import java.util.Locale;

/** Counts faults and rare events, to measure what the seeds cover. */
public final class EventCounts {
  /** What is counted. */
  public enum Kind {
    LEADER_CHANGE,
    TRUNCATION,
    PRE_VOTE_REFUSED,
    VOTE_REFUSED,
    TRANSFER_SENT,
    DUPLICATE_ANSWERED,
    REFUSED_BY_SESSION,
    SEALED,
    READ_ON_FOLLOWER,
    STALE_READ,
    OUTCOME_UNKNOWN,
    ZOMBIE_COPY,
    SNAPSHOT_TAKEN,
    SNAPSHOT_RECEIVED,
    SNAPSHOT_INSTALLED,
    TORN_TAIL,
    FENCED,
    TRANSACTION,
    PAST_READ,
    LOCK_TAKEN,
    LOCK_GRANTED,
    LOCK_KEY_DELETED,
    LOCK_CALL_ABANDONED,
    LEASE_RENEWED,
    WATCH_RESUMED,
    WATCH_COMPACTED,
    WATCH_CROSSED_GAP,
    WATCH_OVERTAKEN,
    OUTBOUND_EXHAUSTED,
    WRITE_QUEUED,
    WRITE_QUEUE_FULL,
    WRITE_DROPPED,
    APPLY_PAUSED,
    CHECKPOINT_PAUSE,
    ELECTION_IN_CHECKPOINT_PAUSE,
    SEGMENT_ADOPTED,
    VALUE_FILE_WRITTEN,
    VALUE_RELOCATED,
    VALUE_FILE_DELETED,
    DAMAGED_VALUE_READ,
    VALUE_UNAVAILABLE,
    UPGRADE_FROM_1,
    UPGRADE_FROM_2,
    UPGRADE_FROM_3_OR_4,
    LARGE_TRANSACTION,
    APPLIED_WRITE_REFUSED,
    LEARNER_ADDED,
    REPLICA_ADDED,
    LEARNER_PROMOTED,
    REPLICA_PROMOTED,
    ADDRESS_CHANGED,
    VOTER_REMOVED,
    LEARNER_REMOVED,
    LEADER_REMOVED,
    ID_REUSED,
    REPLACED_NODE_RETURNED,
    CHANGE_INTERRUPTED,
    STALE_CHANGE_REFUSED,
    MISTAKE_REFUSED,
    RISKY_CHANGE_REFUSED,
    CHANGED_BESIDE_BROKEN_DISK,
    SPARE_VOTER_FAILED,
    OLD_COPY_RETIRED,
    FORK_FOUND,
    REMOVED_NODE_REFUSED,
    RIGHTS_CHANGED,
    TOKEN_KEY_ROTATED,
    WRITE_PERMITTED,
    WRITE_DENIED,
    CALLER_UNKNOWN,
    READ_DENIED,
    WATCH_REVOKED,
    STARTED_EMPTY,
    DISK_ENLARGED,
    LOST_KEY_REPLACED,
    SALVAGED,
    RESTORED_CLUSTER_GROWN,
    KILL,
    POWER_CUT,
    GRACEFUL_STOP,
    PAUSE,
    PAUSE_IN_TURN,
    PARTITION,
    ONE_WAY_CUT,
    LINK_BROKEN,
    SLOW_DISK,
    HUNG_DISK,
    DISK_ERROR,
    FULL_DISK,
    WIPED_VOLUME,
    DAMAGE,
    DAMAGED_LAST_WRITE,
    TORN_SECTOR,
    LOST_WRITE,
    MISDIRECTED_WRITE,
    LOG_HEALED,
    BEGUN_ANEW,
    ADMITTED,
    BLACKOUT,
    FLIPPED_MEMORY,
    OLD_VOLUME,
    CATCH_UP_INTERRUPTED,
    VALUE_WRITE_FAULT,
    VALUE_ROT,
    LOST_VALUE_FILE,
    CHECKPOINT_ROT,
    LOST_CHECKPOINT,
    DEAF_OR_MUTE,
    FILLED,
    LAGGED,
    COLD_VALUES,
    IDENTITY_ROT,
    FENCE_ROT;

    /** Whether the simulator injects this event; the others are its consequences. */
    public boolean isFault() {
      return ordinal() >= KILL.ordinal()
          && this != LOG_HEALED
          && this != BEGUN_ANEW
          && this != ADMITTED;
    }
  }

  private final long[] counts = new long[Kind.values().length];

  /** Counts one event. */
  public void count(Kind kind) {
    counts[kind.ordinal()]++;
  }

  /** Counts several events. */
  public void count(Kind kind, long times) {
    counts[kind.ordinal()] += times;
  }

  /** The number of events of a kind. */
  public long of(Kind kind) {
    return counts[kind.ordinal()];
  }

  /** Adds the counts of another run. */
  public void add(EventCounts other) {
    for (int i = 0; i < counts.length; i++) {
      counts[i] += other.counts[i];
    }
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    for (Kind kind : Kind.values()) {
      text.append(String.format(Locale.ROOT, "  %-22s %,12d%n", kind, of(kind)));
    }
    return text.toString();
  }
}
