package raftkv.cli.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.function.Consumer;
import raftkv.archive.Base;
import raftkv.archive.FileName;
import raftkv.bucket.SingleBackup;
import raftkv.os.OperatingSystem;

/**
 * The backups in a directory that are named by their time. Files of other names are not touched.
 */
public record DatedBackups(Path directory) {
  private static final String DAMAGED = "has a damaged header";

  /** Returns the name for a backup of this time. Creates the directory if it does not exist. */
  Path at(Instant time) throws IOException {
    if (!Files.exists(directory)) {
      Files.createDirectories(directory, OperatingSystem.privateDirectory());
    }
    return directory.resolve(FileName.datedBackup(time));
  }

  /**
   * Deletes the {@link #expired} backups of the new one's cluster, and names the others, whose
   * indexes cannot be compared. A file that this user cannot read may be another cluster's. So may
   * one without an intact header, but only if the directory shows signs of another cluster.
   */
  void keep(int number, Path taken, Consumer<String> notes) throws IOException {
    List<SingleBackup> all = SingleBackup.in(directory);
    var owners = new HashMap<String, String>();
    all.forEach(one -> owners.put(one.name(), ownerOf(directory.resolve(one.name()))));
    owners.values().removeAll(List.of(ownerOf(taken)));
    boolean isShared = !owners.values().stream().allMatch(DAMAGED::equals);
    List<SingleBackup> own = new ArrayList<>();
    for (SingleBackup one : all) {
      if (isShared && owners.containsKey(one.name())) {
        notes.accept("keeping " + one.name() + ", which " + owners.get(one.name()));
      } else {
        own.add(one);
      }
    }
    for (String old : expired(own, String.valueOf(taken.getFileName()), number, notes)) {
      Files.delete(directory.resolve(old));
    }
  }

  /** What is known about a backup's cluster, for a note. */
  private static String ownerOf(Path backup) {
    String cluster = Base.clusterIn(SingleBackup.headerOf(backup));
    String unknown = Files.isReadable(backup) ? DAMAGED : "this user cannot read";
    return cluster.isEmpty() ? unknown : "belongs to another cluster, " + cluster;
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
                + " If the cluster was rolled back, move it away");
      } else if (!other.name().equals(taken)) {
        older.add(other.name());
      }
    }
    return older.subList(0, Math.max(0, older.size() + 1 - number));
  }
}
