package raftkv.ports;

/**
 * The sizes of the log's files at one moment. The files are larger than the entries in them, up to
 * fifty times if few entries are written: each batch begins at a sector, and each idle marker takes
 * two pages. Immutable.
 */
public final class LogFiles {
  private final long fileBytes;
  private final long[] beginAfter;

  /**
   * Describes at least one file.
   *
   * @param fileBytes the size of each file
   * @param beginAfter for each file, oldest first, the last index of the log when the file was
   *     begun. Not copied
   */
  public LogFiles(long fileBytes, long[] beginAfter) {
    this.fileBytes = fileBytes;
    this.beginAfter = beginAfter;
  }

  /** The total size of all files. */
  public long bytes() {
    return beginAfter.length * fileBytes;
  }

  /** The size of the files that are still needed if a snapshot covers the log up to the index. */
  public long bytesAfter(long index) {
    return (beginAfter.length - fileOf(index)) * fileBytes;
  }

  /**
   * Returns the index after which the log should begin, if a snapshot covers it up to {@code index}
   * and files of at most {@code keptBytes} are kept from before the snapshot.
   */
  public long baseFor(long index, long keptBytes) {
    long kept = Math.min(keptBytes / fileBytes, beginAfter.length);
    long file = Math.max(0, fileOf(index) - kept);
    return Math.min(index, beginAfter[(int) file]);
  }

  /**
   * The newest file that begins at or before the index. After a truncation a later file may begin
   * at a lower index than an earlier one.
   */
  private int fileOf(long index) {
    int file = beginAfter.length - 1;
    while (file > 0 && beginAfter[file] > index) {
      file--;
    }
    return file;
  }
}
