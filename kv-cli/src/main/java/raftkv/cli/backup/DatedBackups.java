package raftkv.cli.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import raftkv.archive.FileName;
import raftkv.os.OperatingSystem;

/**
 * The backups in a directory that are named by their time. Files of other names are not touched.
 */
record DatedBackups(Path directory) {
  /** Returns the name for a backup of this time. Creates the directory if it does not exist. */
  Path at(Instant time) throws IOException {
    if (!Files.exists(directory)) {
      Files.createDirectories(directory, OperatingSystem.privateDirectory());
    }
    return directory.resolve(FileName.datedBackup(time));
  }

  /** Deletes the oldest backups beyond that number. The newest one always stays. */
  void keep(int number, Path newest) throws IOException {
    List<Path> others;
    try (Stream<Path> files = Files.list(directory)) {
      others =
          files
              .filter(file -> FileName.isDatedBackup(String.valueOf(file.getFileName())))
              .filter(file -> !file.equals(newest) && Files.isRegularFile(file))
              .sorted()
              .toList();
    }
    for (Path old : others.subList(0, Math.max(0, others.size() + 1 - number))) {
      Files.delete(old);
    }
  }
}
