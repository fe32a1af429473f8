package raftkv.cli.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import raftkv.archive.FileName;
import raftkv.bucket.SingleBackup;
import raftkv.os.OperatingSystem;

/**
 * The backups in a directory that are named by their time. Files of other names are not touched.
 */
public record DatedBackups(Path directory) {
  /** Returns the name for a backup of this time. Creates the directory if it does not exist. */
  Path at(Instant time) throws IOException {
    if (!Files.exists(directory)) {
      Files.createDirectories(directory, OperatingSystem.privateDirectory());
    }
    return directory.resolve(FileName.datedBackup(time));
  }

  /** Deletes the {@link #expired} backups. */
  void keep(int number, Path taken, Consumer<String> notes) throws IOException {
    List<SingleBackup> all = SingleBackup.in(directory);
    for (String old : expired(all, String.valueOf(taken.getFileName()), number, notes)) {
      Files.delete(directory.resolve(old));
    }
  }

  /**
   * The names of the oldest backups beyond that number. The one just taken always stays. So does
   * one with a higher index, which does not count: it is of another history, or concurrent.
   */
  public static List<String> expired(
      List<SingleBackup> all, String taken, int number, Consumer<String> notes) {
    long index =
        all.stream().filter(one -> one.name().equals(taken)).mapToLong(SingleBackup::index).sum();
    List<String> older = new ArrayList<>();
    for (SingleBackup other : SingleBackup.byIndex(all)) {
      if (other.index() > index) {
        notes.accept(
            ("warning: keeping " + other.name() + ", which has a higher index than this backup.")
                + " If the cluster was rolled back or replaced, move it away");
      } else if (!other.name().equals(taken)) {
        older.add(other.name());
      }
    }
    return older.subList(0, Math.max(0, older.size() + 1 - number));
  }
}
