package raftkv.admin.restore;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import raftkv.archive.FileName;
import raftkv.storage.DataDirectory;
import raftkv.units.Ages;

/**
 * The period in which the last write of a restored state was made. An entry has no time of its own.
 * An archive's marks enclose it, usually within a second, but an outage of the archiver may lie
 * between them. Of any other source, only the time at which it was saved is known.
 *
 * @param earliestMillis 0 if the write may be any amount older
 */
record LastWrite(long earliestMillis, long latestMillis) {
  /** Goes by a backup's name, which survives a copy, or else by modification times. */
  static LastWrite noLaterThan(Path source) throws IOException {
    Instant named = FileName.timeOfBackup(String.valueOf(source.getFileName()));
    if (named != null) {
      return new LastWrite(0, named.toEpochMilli());
    }
    long newest = 0;
    if (Files.isDirectory(source)) {
      try (DirectoryStream<Path> log =
          Files.newDirectoryStream(source, DataDirectory.SEGMENT_PREFIX + "*")) {
        for (Path file : log) {
          newest = Math.max(newest, modified(file));
        }
      }
    }
    return new LastWrite(0, newest == 0 ? modified(source) : newest);
  }

  private static long modified(Path file) throws IOException {
    return Files.getLastModifiedTime(file).toMillis();
  }

  String describe(long nowMillis) {
    String start = "the last restored write is from ";
    Instant latest = Instant.ofEpochMilli(latestMillis);
    String least = Ages.format(Duration.ofMillis(nowMillis - latestMillis));
    // Two members' clocks can put the marks out of order.
    if (earliestMillis == 0 || earliestMillis > latestMillis) {
      return start + latest + " or earlier, at least " + least + " ago";
    }
    String most = Ages.format(Duration.ofMillis(nowMillis - earliestMillis));
    return (start + "between " + Instant.ofEpochMilli(earliestMillis) + " and " + latest)
        + (", " + (least.equals(most) ? least : least + " to " + most) + " ago");
  }
}
