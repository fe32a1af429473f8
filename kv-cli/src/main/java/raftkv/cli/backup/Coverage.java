package raftkv.cli.backup;

import java.time.Duration;
import java.util.List;
import raftkv.archive.Archive;
import raftkv.archive.Chain;
import raftkv.proto.kv.v1.ArchiveFault;

/**
 * The newest range of indexes that can all be restored, as a pass of the upkeep found it.
 *
 * @param firstMillis when the range's first base was written
 * @param lastIndex 0 if nothing can be restored
 * @param reachesLog whether the segments that are written next continue the range
 */
record Coverage(
    long firstIndex, long firstMillis, long lastIndex, boolean reachesLog, ArchiveFault fault) {
  static final Coverage NONE = new Coverage(0, 0, 0, false, ArchiveFault.ARCHIVE_FAULT_UNSPECIFIED);

  /** A gap cannot be repaired, so its warning lasts only long enough to be seen. */
  private static final Duration GAP_WARNING = Duration.ofDays(1);

  /**
   * Reads the range from a scan.
   *
   * @param logIndex the end of the log before the scan. A new base may be ahead of it
   */
  static Coverage of(Archive archive, long logIndex, boolean hasDamage, ArchiverClock clock) {
    List<Chain> chains = archive.chains();
    if (chains.isEmpty()) {
      return NONE;
    }
    Chain current = archive.chainFor(logIndex);
    int first = current == null ? chains.size() - 1 : chains.indexOf(current);
    long lastIndex = chains.get(first).lastIndex();
    while (first > 0 && chains.get(first - 1).lastIndex() >= chains.get(first).base().index()) {
      first--;
    }
    long firstMillis = clock.modifiedMillis(chains.get(first).base().path());
    boolean reachesLog = lastIndex >= logIndex;
    boolean followsGap = first > 0 && clock.wallMillis() - firstMillis < GAP_WARNING.toMillis();
    ArchiveFault fault =
        followsGap || !reachesLog
            ? ArchiveFault.ARCHIVE_FAULT_GAP
            : ArchiveFault.ARCHIVE_FAULT_UNSPECIFIED;
    return new Coverage(
        chains.get(first).base().index(),
        firstMillis,
        lastIndex,
        reachesLog,
        hasDamage ? ArchiveFault.ARCHIVE_FAULT_DAMAGE : fault);
  }
}
