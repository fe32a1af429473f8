package raftkv.admin.inspect;

import static raftkv.storage.DataDirectory.IDENTITY;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.storage.DataDirectory;
import raftkv.storage.DumpLine;

/** Checks that a directory is a data directory, and reads who owns it. */
final class DirectoryIdentity {
  private DirectoryIdentity() {}

  /** The owner, or null if the identity file is missing or damaged. */
  record Identified(DataDirectory.@Nullable Owner owner) {
    boolean hasCluster() {
      return owner != null && owner.cluster() != null;
    }
  }

  /**
   * Reads and prints the identity. A damaged or missing identity is a fault, with the exit code
   * with which a start would refuse the directory.
   *
   * @throws StorageFailure if there is no identity, no log and no snapshot
   */
  static Identified read(Path directory, Disk disk, Printer printer) throws IOException {
    if (!Files.isDirectory(directory)) {
      throw new StorageFailure(ExitCode.UNAVAILABLE, directory + " is not a directory");
    }
    boolean holdsData = DataDirectory.holdsData(disk.list());
    DataDirectory.Owner owner;
    try {
      owner = DataDirectory.ownerOf(disk);
    } catch (StorageFailure failure) {
      String kind = failure.exitCode() == ExitCode.NEWER_FORMAT ? DumpLine.NEWER : DumpLine.DAMAGE;
      printer.fault(
          DumpLine.of(kind, IDENTITY, 0).with("what", String.valueOf(failure.getMessage())),
          failure.exitCode());
      return new Identified(null);
    }
    if (owner == null && !holdsData) {
      throw new StorageFailure(
          ExitCode.IDENTITY,
          directory + " is not a data directory: it has no identity file and no WAL");
    }
    print(owner, printer);
    return new Identified(owner);
  }

  private static void print(DataDirectory.@Nullable Owner owner, Printer printer) {
    if (owner == null) {
      printer.fault(
          DumpLine.damage(IDENTITY, 0, "the file is missing, but the directory has a WAL"),
          ExitCode.IDENTITY);
      return;
    }
    printer.accept(
        DumpLine.of(IDENTITY, IDENTITY, 0)
            .with("node", owner.node().value())
            .with("cluster", String.valueOf(owner.cluster())));
  }
}
