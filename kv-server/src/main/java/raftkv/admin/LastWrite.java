package raftkv.admin;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import raftkv.archive.FileName;
import raftkv.units.Ages;

/**
 * When the last write of a restored state was made. Only an archive's log has times, so for any
 * other source this is the time at which it was saved.
 *
 * @param isExact false if the write may be any amount older
 */
record LastWrite(long millis, boolean isExact) {
  /** Goes by a backup's name, which survives a copy, or else by modification times. */
  static LastWrite noLaterThan(Path source) throws IOException {
    Instant named = FileName.timeOfBackup(String.valueOf(source.getFileName()));
    if (named != null) {
      return new LastWrite(named.toEpochMilli(), false);
    }
    long newest = 0;
    if (Files.isDirectory(source)) {
      try (DirectoryStream<Path> log = Files.newDirectoryStream(source, VerifyTool.LOG)) {
        for (Path file : log) {
          newest = Math.max(newest, modified(file));
        }
      }
    }
    return new LastWrite(newest == 0 ? modified(source) : newest, false);
  }

  private static long modified(Path file) throws IOException {
    return Files.getLastModifiedTime(file).toMillis();
  }

  String describe(long nowMillis) {
    String age = Ages.format(Duration.ofMillis(nowMillis - millis));
    return ("the last restored write is from " + Instant.ofEpochMilli(millis))
        + (isExact ? ", " + age + " ago" : " or earlier, at least " + age + " ago");
  }
}
