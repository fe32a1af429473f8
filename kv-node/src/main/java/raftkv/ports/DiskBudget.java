package raftkv.ports;

/**
 * Every decision about a node's disk space, as a function of a few sizes (ADR 73).
 *
 * <p>Only a checkpoint frees space, and only deletes make the data smaller. So a put is admitted
 * only if everything that can follow without a put still fits, and nothing else is rationed. That
 * <i>reserve</i> is the next checkpoint and a {@linkplain #margin margin}. The rest of the free
 * space is <i>unreserved</i>.
 *
 * <pre>
 *   unreserved, in segments
 *   under 16 + 4 checkpoints   history shrinks to two segments
 *   under 4: tight             one checkpoint is kept; the next is early, and packs value files
 *   under 2: short             any garbage is worth a checkpoint
 *   under 0                    only deletes are accepted
 * </pre>
 *
 * @param freeBytes the free space of the disk, or of the quota
 * @param marginBytes see {@link #margin}
 * @param checkpointBytes an upper estimate of a checkpoint of the present state
 * @param storedBytes the size of the newest checkpoint on the disk; 0 if there is none
 * @param segmentBytes the size of a WAL segment
 * @param fileBytes the size of a full value file
 */
public record DiskBudget(
    long freeBytes,
    long marginBytes,
    long checkpointBytes,
    long storedBytes,
    long segmentBytes,
    long fileBytes) {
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

  /** All files of {@code node.log} and {@code audit.log}, and the small advisory files. */
  private static final long LOG_FILE_SEGMENTS = 8;

  /** The WAL's two spare segments and the one in use, a file being packed, and its copy. */
  private static final long WORKING_SEGMENTS = 5;

  /** Puts that were admitted before the free space was measured again. */
  private static final long IN_FLIGHT_SEGMENTS = 2;

  /** The margin takes at most this part of a volume. */
  private static final long VOLUME_PARTS = 4;

  /** The margin of an empty store, which is that of the smallest supported volume. */
  private static final long MIN_MARGIN_SEGMENTS = 4;

  /** A disk may report an unlimited size, which must not overflow. */
  public DiskBudget {
    freeBytes = Math.min(freeBytes, Long.MAX_VALUE / 16);
  }

  /**
   * The most that the files can grow without a put. Deletes add to the sessions and to the history,
   * and those are in two checkpoints at once. That worst case takes at most a quarter of the
   * volume, and is not charged to a small store: the margin grows with the data.
   *
   * @param dataBytes the size of the next checkpoint, and of the values on disk that are in use
   * @param sessionBytes the most that the cluster's limits let sessions take in a checkpoint
   */
  public static long margin(
      long volumeBytes, long dataBytes, long sessionBytes, long segmentBytes) {
    long inCheckpoint = sessionBytes + MIN_HISTORY_SEGMENTS * segmentBytes;
    long beside = (LOG_FILE_SEGMENTS + WORKING_SEGMENTS + IN_FLIGHT_SEGMENTS) * segmentBytes;
    long worstCase = Math.min(2 * inCheckpoint + beside, volumeBytes / VOLUME_PARTS);
    return Math.min(worstCase, MIN_MARGIN_SEGMENTS * segmentBytes + dataBytes);
  }

  /** The budget after the state has grown. */
  public DiskBudget afterGrowth(long bytes) {
    return new DiskBudget(
        freeBytes, marginBytes, checkpointBytes + bytes, storedBytes, segmentBytes, fileBytes);
  }

  /**
   * The space that puts may not use. A checkpoint that is larger than the stored one takes the
   * difference for good, and its successor must still fit.
   */
  public long reservedBytes() {
    long growth = Math.max(0, checkpointBytes - storedBytes);
    return checkpointBytes + growth + marginBytes;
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
    return freeBytes < neededBytes();
  }

  /** The free space with which a full disk certainly accepts puts again. */
  public long neededBytes() {
    return reservedBytes() + SHORT_SEGMENTS * segmentBytes;
  }

  /** Whether the WAL may prepare a segment. It may use the margin. */
  public boolean admitsSegment() {
    return freeBytes - segmentBytes >= checkpointBytes;
  }

  public boolean admitsCheckpoint() {
    return freeBytes >= checkpointBytes;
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

  /** The size of the history that this disk can hold, with its values. */
  public long historyBytes() {
    long lag = LAG_SEGMENTS * segmentBytes + LAG_CHECKPOINTS * checkpointBytes;
    return Math.max(
        MIN_HISTORY_SEGMENTS * segmentBytes, (unreservedBytes() - lag) * HISTORY_PER_FREE_BYTE);
  }
}
