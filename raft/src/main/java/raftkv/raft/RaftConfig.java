package raftkv.raft;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The configuration of one node. All times are in nanoseconds.
 *
 * @param self this node
 * @param founders the members with which a new cluster forms, in ascending order. A node that is
 *     not among them can only join (safety rule 13.6). They matter only while the log is empty:
 *     {@link Configuration} has the current members
 * @param format encodes entries
 * @param limits the limits that this node puts into {@link Settings} if it is the first leader of a
 *     new cluster
 * @param elections when a node misses its leader, and what it does then
 * @param flow how much may be under way at a time
 * @param cachedLogBytes the heap for caching applied entries; default 4 MiB
 * @param snapshotRetryNanos the pause after a failed snapshot transfer; default one second
 * @param newestLevel the newest level of the replicated state that this program knows; default 1
 * @param checkInvariants whether the expensive checks of {@link Invariants} run at each Ready
 */
public record RaftConfig(
    NodeId self,
    List<NodeId> founders,
    EntryFormat format,
    Bytes limits,
    Elections elections,
    Flow flow,
    long cachedLogBytes,
    long snapshotRetryNanos,
    int newestLevel,
    boolean checkInvariants) {
  private static final long MILLISECOND = 1_000_000;
  private static final long CACHED_LOG_BYTES = 4L << 20;
  private static final long SNAPSHOT_RETRY_NANOS = 1_000 * MILLISECOND;

  /**
   * When a node misses its leader, and what it does then.
   *
   * @param timeoutMinNanos shortest election timeout (Raft §5.2); default 150 ms
   * @param timeoutMaxNanos longest election timeout; default 300 ms
   * @param heartbeatNanos interval of a leader's heartbeats; default 50 ms
   * @param reactToLinkLoss whether a broken connection to the leader starts a pre-vote at once
   * @param preVote whether a node asks for pre-votes before it begins a term; off only to measure
   *     elections as the paper describes them
   * @param learnedMaxNanos longest election timeout with the extra time for loops that run late
   *     (ADR 43); default 3 s; equal to {@code timeoutMaxNanos} for no extra time
   */
  public record Elections(
      long timeoutMinNanos,
      long timeoutMaxNanos,
      long heartbeatNanos,
      boolean reactToLinkLoss,
      boolean preVote,
      long learnedMaxNanos) {
    private static final Elections DEFAULT =
        new Elections(
            150 * MILLISECOND,
            300 * MILLISECOND,
            50 * MILLISECOND,
            true,
            true,
            3_000 * MILLISECOND);

    /** Checks the ranges. */
    public Elections {
      Check.that(heartbeatNanos > 0, "heartbeat interval is positive");
      Check.that(heartbeatNanos < timeoutMinNanos, "heartbeats come before the timeout");
      Check.that(timeoutMinNanos <= timeoutMaxNanos, "timeouts are a range");
      Check.that(
          timeoutMaxNanos <= learnedMaxNanos, "the learned maximum is not below the timeout");
    }
  }

  /**
   * How much may be under way at a time. The default windows fill a link of 100 Mbit/s with round
   * trips of 150 ms, even with appends of 1 KiB (ADR 111).
   *
   * @param maxCommandBytes size of the largest command; an append that holds only this command must
   *     fit into one message of the transport
   * @param maxAppendBytes size of the entries of one append; at least one entry is always sent
   * @param windowMessages appends in flight to one follower
   * @param windowBytes bytes of entries in flight to one follower
   * @param maxUncommittedEntries proposals that may wait to be committed
   * @param maxUncommittedBytes bytes of proposals that may wait to be committed
   * @param maxCommittedEntries entries handed to the state machine by one Ready
   * @param maxCommittedBytes bytes handed to the state machine by one Ready; at least one entry is
   *     always handed out
   */
  public record Flow(
      int maxCommandBytes,
      int maxAppendBytes,
      int windowMessages,
      int windowBytes,
      int maxUncommittedEntries,
      long maxUncommittedBytes,
      int maxCommittedEntries,
      int maxCommittedBytes) {
    /** Peers accept messages of 4 MiB; the rest is for headers. */
    private static final int MAX_COMMAND_BYTES = (4 << 20) - (64 << 10);

    private static final Flow DEFAULT =
        new Flow(MAX_COMMAND_BYTES, 256 << 10, 2_048, 4 << 20, 65_536, 64L << 20, 1_024, 1 << 20);

    /** Checks the ranges. */
    public Flow {
      Check.that(maxAppendBytes > 0 && windowMessages > 0 && windowBytes > 0, "window is positive");
    }

    /** Whether the command is small enough to be replicated. */
    public boolean fits(Bytes command) {
      return command.length() <= maxCommandBytes;
    }
  }

  /** Checks the ranges and sorts the founders. */
  public RaftConfig {
    List<NodeId> sorted = new ArrayList<>(founders);
    Collections.sort(sorted);
    founders = List.copyOf(sorted);
    Check.that(cachedLogBytes >= 0, "cached bytes are not negative");
    Check.that(snapshotRetryNanos > 0, "the pause after a failed snapshot is positive");
    Check.that(newestLevel >= 1, "levels are counted from 1");
  }

  /** A configuration with the documented defaults. */
  public static RaftConfig of(
      NodeId self, List<NodeId> founders, EntryFormat format, Bytes limits) {
    return new RaftConfig(
        self,
        founders,
        format,
        limits,
        Elections.DEFAULT,
        Flow.DEFAULT,
        CACHED_LOG_BYTES,
        SNAPSHOT_RETRY_NANOS,
        1,
        false);
  }

  /** Returns a copy with other times, and without extra time for loops that run late. */
  public RaftConfig withTimes(
      long electionTimeoutMin, long electionTimeoutMax, long heartbeatInterval) {
    return with(
        new Elections(
            electionTimeoutMin,
            electionTimeoutMax,
            heartbeatInterval,
            elections.reactToLinkLoss,
            elections.preVote,
            electionTimeoutMax),
        cachedLogBytes);
  }

  /** Returns a copy with another heartbeat interval. */
  public RaftConfig withHeartbeat(long heartbeatInterval) {
    return with(
        new Elections(
            elections.timeoutMinNanos,
            elections.timeoutMaxNanos,
            heartbeatInterval,
            elections.reactToLinkLoss,
            elections.preVote,
            elections.learnedMaxNanos),
        cachedLogBytes);
  }

  /** Returns a copy that caches another amount of the log. */
  public RaftConfig withCachedLogBytes(long bytes) {
    return with(elections, bytes);
  }

  /**
   * Returns a copy with elections as Raft §5.2 describes them: without pre-vote, and started by
   * timeouts only. For measurements. A node that was cut off would come back with a high term and
   * disturb the others.
   */
  public RaftConfig withElectionsOfThePaper() {
    return with(
        new Elections(
            elections.timeoutMinNanos,
            elections.timeoutMaxNanos,
            elections.heartbeatNanos,
            false,
            false,
            elections.timeoutMaxNanos),
        cachedLogBytes);
  }

  /** Returns a copy for a program that knows the levels of the replicated state up to that one. */
  public RaftConfig withNewestLevel(int level) {
    return new RaftConfig(
        self,
        founders,
        format,
        limits,
        elections,
        flow,
        cachedLogBytes,
        snapshotRetryNanos,
        level,
        checkInvariants);
  }

  private RaftConfig with(Elections otherElections, long otherCachedLogBytes) {
    return new RaftConfig(
        self,
        founders,
        format,
        limits,
        otherElections,
        flow,
        otherCachedLogBytes,
        snapshotRetryNanos,
        newestLevel,
        checkInvariants);
  }
}
