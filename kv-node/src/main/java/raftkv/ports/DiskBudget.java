package raftkv.ports;

/**
 * Every decision about a node's disk space, as a function of five sizes (ADR 73).
 *
 * <p>Only a checkpoint frees space, and only deletes make the data smaller. The <i>reserve</i>
 * keeps both possible: it has space for the next checkpoint, for the segment that takes the deletes
 * and for the live values of one file. The rest of the free space is <i>unreserved</i>.
 *
 * <pre>
 *   unreserved, in segments
 *   under 16 + 4 checkpoints   history shrinks to two segments
 *   under 4: tight             one checkpoint is kept; the next is early, and packs value files
 *   under 2: short             any garbage is worth a checkpoint; stored answers are released
 *   under 1                    the WAL does not grow, except for deletes
 *   under 0                    only deletes are accepted
 * </pre>
 *
 * @param freeBytes the free space of the disk, or of the quota
 * @param checkpointBytes an upper estimate of a checkpoint of the present state
 * @param storedBytes the size of the newest checkpoint on the disk; 0 if there is none
 * @param segmentBytes the size of a WAL segment
 * @param fileBytes the size of a full value file
 */
public record DiskBudget(
    long freeBytes, long checkpointBytes, long storedBytes, long segmentBytes, long fileBytes) {
  private static final long TIGHT_SEGMENTS = 4;
  private static final long SHORT_SEGMENTS = 2;

  /** Dropping more history would save little, and would cancel watches. */
  private static final long MIN_HISTORY_SEGMENTS = 2;

  /** Dropped values leave the disk two checkpoints later. This much is written until then. */
  private static final long LAG_SEGMENTS = 16;

  private static final long LAG_CHECKPOINTS = 4;

  /** History shrinks gradually as the disk fills. */
  private static final long HISTORY_PER_FREE_BYTE = 4;

  /** A checkpoint that is too large by less than this is replaced when the next one is due. */
  private static final long OVERSIZE_SEGMENTS = 8;

  /** A disk may report an unlimited size, which must not overflow. */
  public DiskBudget {
    freeBytes = Math.min(freeBytes, Long.MAX_VALUE / 16);
  }

  /** The budget after the state has grown. */
  public DiskBudget afterGrowth(long bytes) {
    return new DiskBudget(freeBytes, checkpointBytes + bytes, storedBytes, segmentBytes, fileBytes);
  }

  /**
   * The space that puts may not use. A checkpoint that is larger than the stored one takes the
   * difference for good, and its successor must still fit.
   */
  public long reservedBytes() {
    long growth = Math.max(0, checkpointBytes - storedBytes);
    return checkpointBytes + growth + segmentBytes + copyReserveBytes();
  }

  /** A segment becomes a value file when the log drops it, so either may have to be copied. */
  private long copyReserveBytes() {
    return Math.max(segmentBytes, fileBytes);
  }

  /** Negative if the reserve is in use. */
  public long unreservedBytes() {
    return freeBytes - reservedBytes();
  }

  /** Whether the disk would be full before the next regular checkpoint. */
  public boolean isTight() {
    return unreservedBytes() < TIGHT_SEGMENTS * segmentBytes;
  }

  /** Whether the disk is full, or one more segment would make it so. */
  public boolean isShort() {
    return unreservedBytes() < SHORT_SEGMENTS * segmentBytes;
  }

  /**
   * Whether the WAL may prepare a segment.
   *
   * <pre>
   *   spare segments                the new one must leave
   *   some                          the reserve
   *   none                          a checkpoint and a value file
   *   none since the node started   a checkpoint
   * </pre>
   *
   * <p>The last row is for a disk that was filled without this reserve, by an earlier release or by
   * other files. It is not the general rule, because a full follower still receives puts.
   */
  public boolean admitsSegment(boolean hasSpare, boolean sinceStart) {
    long kept =
        hasSpare ? reservedBytes() : checkpointBytes + (sinceStart ? 0 : copyReserveBytes());
    return freeBytes - segmentBytes >= kept;
  }

  /**
   * Whether a WAL without a spare segment gets one in the space that history takes in a checkpoint.
   * A large delete enlarges the checkpoint until its history is dropped, which takes a log entry.
   * As long as a checkpoint can return a segment, the WAL waits for that instead.
   *
   * @param withoutHistoryBytes the size of a checkpoint once all history is dropped
   */
  public boolean admitsSegmentToDropHistory(long withoutHistoryBytes, boolean hasOlderSegment) {
    return !(hasOlderSegment && admitsCheckpoint())
        && freeBytes - segmentBytes - copyReserveBytes() >= withoutHistoryBytes;
  }

  public boolean admitsCheckpoint() {
    return freeBytes >= checkpointBytes;
  }

  /**
   * Whether a delete may use the reserve although it stores another answer. The checkpoint's growth
   * counts twice, so answers take at most one segment of the reserve, and one more answer.
   *
   * @param answerBytes the stored answers, and those of the writes in flight
   */
  public boolean reservesForAnswer(long answerBytes) {
    return answerBytes < segmentBytes / 2;
  }

  /** Whether a full disk gives up stored answers. It starts before deletes have to wait. */
  public boolean wantsFewerAnswers(long answerBytes) {
    return !reservesForAnswer(2 * answerBytes);
  }

  /** Less than this is not worth the clients' retries. */
  public long negligibleAnswerBytes() {
    return segmentBytes / 16;
  }

  /**
   * The space that is missing for a peer's snapshot; 0 if it may be received. It may use the
   * reserve, because it replaces the state for which that is kept.
   *
   * @param reusableBytes the size of this node's values, which need not be stored again
   */
  public long missingForSnapshot(long streamBytes, long reusableBytes) {
    return Math.max(0, streamBytes - reusableBytes - freeBytes);
  }

  /**
   * The most that a checkpoint may still copy. Without the checkpoint the originals are never
   * freed, so its space stays free, with a margin for the file system and for {@code node.log}.
   */
  public long maxCopyBytes() {
    return Math.max(0, freeBytes - checkpointBytes - fileBytes / 16);
  }

  /** The copies that a checkpoint plans. Half is left to the WAL if that still grows. */
  public long copyBytes() {
    return isShort() ? maxCopyBytes() : maxCopyBytes() / 2;
  }

  /** Whether the checkpoint before the newest is kept, as a fallback after damage. */
  public boolean keepsOlderCheckpoint(long olderBytes) {
    return !isTight() && !isOversized(olderBytes);
  }

  /** The most log that is kept for lagging members although a checkpoint covers it. */
  public long maxRetainedLogBytes() {
    return isTight() ? Math.max(0, unreservedBytes() - segmentBytes) : Long.MAX_VALUE;
  }

  /** Whether the state has shrunk so much that a new checkpoint is worth writing for its size. */
  public boolean wantsSmallerCheckpoint() {
    return isOversized(storedBytes)
        || (isShort() && storedBytes > checkpointBytes + segmentBytes / 16);
  }

  private boolean isOversized(long bytes) {
    return bytes > 2 * checkpointBytes + OVERSIZE_SEGMENTS * segmentBytes;
  }

  /**
   * Whether to write a checkpoint before it is due, so that the log can drop segments of this size.
   *
   * @param full whether writes are refused. The log hardly grows then, so none would become due
   */
  public boolean wantsShorterLog(long droppableBytes, boolean full) {
    return full
        ? droppableBytes > 0
        : isTight() && droppableBytes >= Math.max(2 * segmentBytes, checkpointBytes / 2);
  }

  /**
   * The size of the history that this disk can hold, with its values.
   *
   * @param inCheckpointBytes an upper estimate of the history's part of {@link #checkpointBytes}
   */
  public long historyBytes(long inCheckpointBytes) {
    long floor = MIN_HISTORY_SEGMENTS * segmentBytes;
    boolean fitsWithout = freeBytes >= checkpointBytes - inCheckpointBytes;
    if (!admitsCheckpoint() && fitsWithout && inCheckpointBytes <= floor) {
      // Nothing else keeps the next checkpoint from freeing the disk.
      return 0;
    }
    long lag = LAG_SEGMENTS * segmentBytes + LAG_CHECKPOINTS * checkpointBytes;
    return Math.max(floor, (unreservedBytes() - lag) * HISTORY_PER_FREE_BYTE);
  }
}
