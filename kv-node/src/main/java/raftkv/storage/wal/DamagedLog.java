package raftkv.storage.wal;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.LogFragments;
import raftkv.ports.LogStore;
import raftkv.raft.Check;
import raftkv.raft.LogPosition;
import raftkv.raft.LogSpan;
import raftkv.raft.SnapshotMeta;
import raftkv.raft.TermRuns;
import raftkv.storage.DataDirectory;
import raftkv.values.ValueLocation;

/**
 * A log that has lost acknowledged data, and its intact parts (safety rule 6.2). Changes no segment
 * before {@link #replaceBy}.
 */
public final class DamagedLog {
  private final DataDirectory directory;
  private final WalConfig config;
  private final LogFragments fragments;
  private final List<String> damages;

  private DamagedLog(
      DataDirectory directory, WalConfig config, LogFragments fragments, List<String> damages) {
    this.directory = directory;
    this.config = config;
    this.fragments = fragments;
    this.damages = damages;
  }

  /**
   * Reads the intact parts of a log that {@link LogRecovery#recover} has refused as damaged, or
   * that begins after the newest snapshot. Blocks.
   *
   * @param snapshot the newest valid snapshot, or null; entries that it covers are not needed
   * @throws StorageFailure with {@link ExitCode#NEWER_FORMAT} if a part has a newer format, with
   *     {@link ExitCode#UNAVAILABLE} if a file cannot be opened, since it may be intact
   */
  public static DamagedLog examine(
      DataDirectory directory, WalConfig config, @Nullable SnapshotMeta snapshot) {
    DamageScan scan = new DamageScan(directory.disk());
    LogPosition covered = snapshot == null ? LogPosition.ZERO : snapshot.lastIncluded();
    LogFragments fragments = behind(covered, scan.scan(Segments.inUse(directory.disk())));
    return new DamagedLog(directory, config, fragments, List.copyOf(scan.damages()));
  }

  /**
   * The parts of the log after a snapshot (safety rule 6.6). The snapshot replaces a log that ends
   * before it, or that has another term at its index. The log's base is certain.
   */
  private static LogFragments behind(LogPosition covered, LogFragments found) {
    List<LogSpan> positions = new ArrayList<>();
    if (found.base().index() > covered.index()) {
      positions.add(LogSpan.of(found.base()));
    }
    positions.addAll(LogSpan.after(covered.index(), found.positions()));
    boolean contradicted = false;
    for (LogSpan span : LogSpan.after(covered.index() - 1, found.positions())) {
      contradicted |= span.firstIndex() == covered.index() && span.term() != covered.term();
      contradicted |= span.term() < covered.term();
    }
    boolean replaced = contradicted || found.last().index() <= covered.index();
    return new LogFragments(
        covered,
        replaced ? covered : found.last(),
        replaced ? List.of() : List.copyOf(positions),
        replaced ? List.of() : LogSpan.after(covered.index(), found.intact()),
        replaced ? List.of() : LogSpan.after(covered.index(), found.doubtful()),
        found.hardState(),
        found.hardStateLost(),
        Math.max(covered.index(), found.commitIndex()),
        found.store());
  }

  /** The intact parts of the log. */
  public LogFragments fragments() {
    return fragments;
  }

  /** Like {@link LogStore#locate}, for an intact entry in the damaged segments. */
  public long locate(LogPosition position) {
    return ((SalvagedEntries) fragments.store()).locate(position);
  }

  /** Describes the damage, a line for each place. */
  public List<String> damages() {
    return damages;
  }

  /**
   * Replaces the damaged log durably, and reads the new one back. The damaged files are renamed and
   * kept. After a crash, one of the two logs is there. Blocks.
   *
   * @param healed the new log, without gaps from its base to its last position
   * @throws StorageFailure with {@link ExitCode#UNAVAILABLE} if the disk is full, {@link
   *     ExitCode#WRITE_FAILED} if it cannot be written, or any failure of reading it back
   */
  public RecoveredLog replaceBy(LogFragments healed, Consumer<String> warnings) {
    checkWhole(healed);
    try {
      HealedLogWriter.write(directory, config, unusedNumber(), healed);
    } catch (IOException e) {
      throw Segments.notWritten("cannot write the repaired WAL", e);
    }
    return LogRecovery.recover(directory, config, warnings);
  }

  /** Values may refer to segments that are missing now, so their numbers are skipped too. */
  private long unusedNumber() {
    long highest = directory.values().references().highest() / ValueLocation.fileOfSegment(1);
    return 1 + Segments.numbers(directory.disk()).stream().reduce(highest, Math::max);
  }

  private static void checkWhole(LogFragments healed) {
    TermRuns terms = new TermRuns(healed.base());
    healed.intact().forEach(terms::append);
    Check.that(terms.last().equals(healed.last()), "a healed log ends at its last position");
  }
}
