package raftkv.storage.wal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.Shortage;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.raft.ClusterId;
import raftkv.raft.NodeId;
import raftkv.storage.DataDirectory;
import raftkv.storage.FileAccess;
import raftkv.storage.io.Shortages;

/**
 * Reads the log at start, and repairs its end after a crash. Refuses a damaged log before it
 * changes anything:
 *
 * <pre>
 *   the chain of records ends at offset P
 *     |
 *     +- a record or header after P proves that P was already forced
 *     |    -> acknowledged data is damaged: refused, with file and offset
 *     +- no crash explains the bytes at P (see LastWrite)
 *     |    -> they may have been acknowledged: refused
 *     +- the segment is closed, and its successor is missing
 *     |    -> damage: refused
 *     +- there are other bytes after P that are not zero
 *     |    -> a torn tail, never acknowledged: zeroed, with a warning
 *     +- there are only zeros -> a clean end
 *   then: write again what may not be forced, force, write a marker, force;
 *   only then may the node send messages
 * </pre>
 *
 * <p>The end is written again because a failed force may have ended the last run. Then the page
 * cache may hold data that is marked as written but is not on the disk. Another force would succeed
 * without writing it (safety rule 6.10).
 *
 * <p>Zeroing can be repeated after a crash: the chain still ends at P. It keeps old records from
 * being read again after new ones of the same length (safety rule 6.7). And it keeps old bytes from
 * showing through the next torn write, which would then look damaged.
 */
public final class LogRecovery {
  private final DataDirectory directory;
  private final Disk disk;
  private final WalConfig config;
  private final Consumer<String> warnings;
  private final LogReplay replay = new LogReplay();
  private @Nullable SegmentImage image;

  /** The end of a segment that may not be forced. */
  private record Unforced(long segment, int offset, ByteBuffer bytes) {
    static Unforced of(SegmentImage segment, LogReplay.End end) {
      return new Unforced(
          segment.number(), end.forced(), segment.slice(end.forced(), end.offset()));
    }
  }

  /**
   * Where the log ends.
   *
   * @param segment the last segment, which may have no header yet
   * @param unforced the end of the last segment that has a header, or null
   */
  private record Tail(long segment, int sizeBytes, LogReplay.End end, @Nullable Unforced unforced) {
    /** Whether the segment has a header. */
    boolean entered() {
      return end.offset() > 0;
    }
  }

  /** Prepares a recovery, without reading anything. */
  public LogRecovery(DataDirectory directory, WalConfig config, Consumer<String> warnings) {
    this.directory = directory;
    this.disk = directory.disk();
    this.config = config;
    this.warnings = warnings;
  }

  /**
   * Allocates the buffer for segments now, before the state fills the heap. The collector may not
   * find that much contiguous space afterwards, even if enough is free.
   */
  public void reserveBuffer() {
    if (image == null) {
      image = SegmentImage.spare(config.segmentSizeBytes());
    }
  }

  /** Runs a {@linkplain #recover() recovery} without a reserved buffer. */
  public static RecoveredLog recover(
      DataDirectory directory, WalConfig config, Consumer<String> warnings) {
    return new LogRecovery(directory, config, warnings).recover();
  }

  /**
   * Reads the log, or creates one in an empty directory. Blocks.
   *
   * @throws StorageFailure in one sentence, with {@link ExitCode#DAMAGED}, {@link
   *     ExitCode#NEWER_FORMAT}, {@link ExitCode#IDENTITY} for another node's or cluster's segment,
   *     {@link ExitCode#UNAVAILABLE} if the disk is full or a file cannot be opened, or {@link
   *     ExitCode#WRITE_FAILED}
   */
  public RecoveredLog recover() {
    try {
      return run();
    } catch (IOException e) {
      throw notOpened(directory, e);
    } catch (WriteStall stalled) {
      throw notOpened(directory, stalled.error());
    } finally {
      image = null;
    }
  }

  private static StorageFailure notOpened(DataDirectory directory, IOException cause) {
    String files = directory.disk().describe(DataDirectory.SEGMENT_PREFIX + "*");
    return Segments.notWritten("cannot open the WAL " + files, cause);
  }

  private RecoveredLog run() throws IOException {
    RepairFiles.settle(disk);
    List<Long> numbers = Segments.inUse(disk);
    refuseGaps(numbers);
    Tail tail = numbers.isEmpty() ? begin() : read(numbers);
    RecoveredLog.TornTail torn = maybeZero(tail);
    quarantineReplaced(numbers);
    disk.forceDirectory(); // a process that was killed may not have forced it
    SegmentWriter writer =
        new SegmentWriter(
            directory,
            config,
            replay,
            new SegmentWriter.Resume(tail.segment, tail.sizeBytes, tail.end));
    directory.own(writer);
    if (tail.unforced != null) {
      writeAgain(tail.unforced);
    }
    if (tail.entered()) {
      writer.open();
    } else {
      writer.enter(tail.segment);
    }
    mark(writer);
    int segments = (int) (writer.segment() - (numbers.isEmpty() ? 1 : numbers.get(0)) + 1);
    return new RecoveredLog(
        directory,
        config,
        writer,
        preparedAfter(writer.segment()),
        replay,
        new RecoveredLog.Facts(segments, replay.replayedEntries(), replay.replayedBytes(), torn));
  }

  /** After healing, renames the damaged segments to keep them for inspection. */
  private void quarantineReplaced(List<Long> inUse) throws IOException {
    for (long number : Segments.numbers(disk)) {
      if (!inUse.isEmpty() && number < inUse.get(0) && !directory.values().adopt(number)) {
        Segments.quarantine(disk, Segments.name(number));
      }
    }
  }

  /**
   * Writes from memory: the page cache may have dropped the unwritten data since the file was read.
   */
  private void writeAgain(Unforced unforced) throws IOException {
    try (DiskFile file = FileAccess.open(disk, Segments.name(unforced.segment))) {
      file.write(new ByteBuffer[] {unforced.bytes}, unforced.offset);
      file.force();
    }
  }

  private void refuseGaps(List<Long> numbers) {
    for (int i = 1; i < numbers.size(); i++) {
      long expected = numbers.get(i - 1) + 1;
      if (numbers.get(i) != expected) {
        throw Segments.damaged(disk.describe(Segments.name(expected)), 0, "the file is missing");
      }
    }
  }

  /**
   * Creates a new log in a directory without segments, unless the identity says that there was one.
   */
  private Tail begin() throws IOException {
    if (directory.clusterId() != null) {
      throw Segments.damaged(
          disk.describe(Segments.name(1)),
          0,
          "the file is missing, although this node is a member of cluster "
              + directory.clusterId()
              + "; to discard its data, remove the whole directory");
    }
    Segments.prepare(disk, 1, config.segmentSizeBytes());
    return new Tail(1, config.segmentSizeBytes(), LogReplay.End.OF_NOTHING, null);
  }

  private Tail read(List<Long> numbers) throws IOException {
    List<Long> left = new ArrayList<>(numbers);
    @Nullable Unforced before = null;
    while (!left.isEmpty()) {
      SegmentImage segment = readSegment(left.remove(0));
      SegmentHeader header = segment.header();
      if (header == null) {
        return notEntered(segment, before, left);
      }
      refuseForeign(segment, header);
      replay.enter(segment, header, before == null);
      LogReplay.End end = replay.follow(segment);
      if (!end.closed()) {
        refuseDamage(segment, end.offset());
        Tail tail = new Tail(segment.number(), segment.sizeBytes(), end, Unforced.of(segment, end));
        refuseLaterSegments(segment, end.offset(), left);
        replay.checkComplete(segment);
        return tail;
      }
      before = Unforced.of(segment, end);
    }
    long missing = numbers.getLast() + 1;
    throw Segments.damaged(
        disk.describe(Segments.name(missing)),
        0,
        "the file is missing, but the WAL continues in it");
  }

  /**
   * Called for a segment without a header: the log ends before it, unless there is proof that it
   * went on.
   */
  private Tail notEntered(SegmentImage segment, @Nullable Unforced before, List<Long> behind)
      throws IOException {
    int proof = segment.proofOfForceAfter(0);
    if (proof >= 0) {
      throw Segments.damaged(segment.file(), 0, Segments.notTorn(proof));
    }
    refuseLaterSegments(segment, 0, behind);
    replay.checkComplete(segment);
    if (!WalConfig.isSegmentSize(segment.sizeBytes())) {
      throw Segments.damaged(
          segment.file(), segment.sizeBytes(), "invalid segment size: the file may be truncated");
    }
    if (before == null && (segment.number() > 1 || directory.clusterId() != null)) {
      throw Segments.damaged(segment.file(), 0, "the first WAL segment has no valid header");
    }
    int sizeBytes = segment.sizeBytes();
    if (sizeBytes != config.segmentSizeBytes()) {
      Segments.prepare(disk, segment.number(), config.segmentSizeBytes());
      sizeBytes = config.segmentSizeBytes();
    }
    return new Tail(segment.number(), sizeBytes, LogReplay.End.OF_NOTHING, before);
  }

  private static void refuseDamage(SegmentImage segment, int offset) {
    String damage = segment.damageAt(offset);
    if (damage != null) {
      throw Segments.damaged(segment.file(), offset, damage);
    }
  }

  /** Overwrites the bytes of {@code segment}: a full index leaves no heap for a second image. */
  private void refuseLaterSegments(SegmentImage segment, int offset, List<Long> behind) {
    for (long number : behind) {
      SegmentImage later = readSegment(number);
      if (later.wasEntered()) {
        throw Segments.damaged(
            segment.file(),
            offset,
            "corrupt data, not a torn write: the WAL continues in " + later.file());
      }
    }
  }

  private void refuseForeign(SegmentImage segment, SegmentHeader header) {
    NodeId node = directory.node();
    ClusterId cluster = directory.clusterId();
    if (!header.node().equals(node)) {
      throw new StorageFailure(
          ExitCode.IDENTITY,
          segment.file() + " was written by node " + header.node() + ", but this is node " + node);
    }
    if (cluster != null && header.cluster() != null && !cluster.equals(header.cluster())) {
      throw new StorageFailure(
          ExitCode.IDENTITY,
          segment.file()
              + (" belongs to cluster " + header.cluster())
              + (", but the data directory belongs to " + cluster));
    }
    if (header.number() != segment.number()) {
      throw Segments.damaged(segment.file(), 0, "its header belongs to segment " + header.number());
    }
  }

  private RecoveredLog.@Nullable TornTail maybeZero(Tail tail) throws IOException {
    SegmentImage segment = readSegment(tail.segment);
    int from = tail.end.offset();
    int to = segment.endOfData(from);
    if (to == from) {
      return null;
    }
    try (DiskFile file = FileAccess.open(disk, Segments.name(tail.segment))) {
      zero(file, from, Layout.roundUp(to, Layout.SECTOR), segment.sizeBytes() - Layout.SECTOR);
    }
    warnings.accept(
        segment.file()
            + (": torn tail cut at offset " + from + ": " + (to - from))
            + " bytes that were never acknowledged");
    return new RecoveredLog.TornTail(segment.file(), from, to - from);
  }

  /**
   * If the force of the zeros fails, the next start reads them from the page cache, although the
   * disk has the old bytes. So a flag in the segment's last sector, which no batch uses, extends
   * the torn tail until they are durable. That start then zeroes all of it again.
   */
  private static void zero(DiskFile file, int from, int to, int lastSector) throws IOException {
    if (from < lastSector) {
      ByteBuffer flag = ByteBuffer.allocate(Layout.SECTOR).put(0, (byte) 1);
      file.write(new ByteBuffer[] {flag}, lastSector);
      file.force();
      file.write(Segments.zeros(Math.min(to, lastSector) - from), from);
      file.force();
    }
    file.write(Segments.zeros(Layout.SECTOR), lastSector);
    file.force();
  }

  /** Without space for the marker, the log writes it later, as it does while it runs. */
  private void mark(SegmentWriter writer) throws IOException {
    if (!writer.fitsMarker()) {
      if (!isPrepared(writer.segment() + 1) && !prepareIfThereIsSpace(writer.segment() + 1)) {
        return;
      }
      writer.roll();
    }
    writer.mark();
  }

  private boolean prepareIfThereIsSpace(long segment) throws IOException {
    try {
      Segments.prepare(disk, segment, config.segmentSizeBytes());
      return true;
    } catch (IOException e) {
      if (Shortages.of(e) != Shortage.ROOM) {
        throw e;
      }
      Segments.deleteUnfinished(disk, segment);
      return false;
    }
  }

  /** The number of prepared segments after that one. */
  private int preparedAfter(long segment) throws IOException {
    int ready = 0;
    while (ready < SegmentedWal.RESERVED_SEGMENTS && isPrepared(segment + ready + 1)) {
      ready++;
    }
    return ready;
  }

  /**
   * Whether that segment exists, has the right size, and holds only zeros. If not, it is created
   * again.
   */
  private boolean isPrepared(long number) throws IOException {
    if (!disk.exists(Segments.name(number))) {
      return false;
    }
    SegmentImage segment = readSegment(number);
    return segment.sizeBytes() == config.segmentSizeBytes() && segment.endOfData(0) == 0;
  }

  /** Reads a segment; the image that this method returned before becomes invalid. */
  private SegmentImage readSegment(long number) {
    image = SegmentImage.read(disk, number, image);
    return image;
  }
}
