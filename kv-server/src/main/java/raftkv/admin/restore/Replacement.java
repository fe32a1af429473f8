package raftkv.admin.restore;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.os.OperatingSystem;
import raftkv.ports.Disk;
import raftkv.raft.NodeId;
import raftkv.storage.DataDirectory;

/**
 * Replaces the contents of a node's data directory, so that a kill at any point loses nothing and
 * the same command finishes the job (ADR 124). All happens inside the directory, which may be a
 * mount point, and under its lock.
 *
 * <pre>
 *   step                                           after a kill, the next run
 *   1  restore into .restoring/node                starts again
 *   2  rename that to .restored                    starts again
 *   3  move the old files to .replacing,           continues
 *      the identity first
 *   4  rename that to replaced-TIME                continues
 *   5  move the new files in, the identity last    continues
 * </pre>
 *
 * From the first move to the last, the directory has no identity, so no node starts from a mixture.
 * If it has one, a node may have run since the kill, and what is staged is discarded.
 */
final class Replacement implements AutoCloseable {
  private static final String WORK = ".restoring";
  private static final String NEW = ".restored";
  private static final String OLD = ".replacing";
  private static final String ASIDE = "replaced-";
  private static final String LOCK = "lock";

  /** A digest of the command, one of the files that it wrote, and its {@link Result}, as lines. */
  static final String RECEIPT = "restored";

  /**
   * What a command has done.
   *
   * @param text as it was printed
   * @param origin null if it has read no source, and from release 1.4.0
   * @param firstIndex the new cluster's; 0 without an origin
   */
  record Result(String text, @Nullable Origin origin, long firstIndex) {}

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);

  private final Path directory;
  private final DataDirectory lock;
  private final long nowMillis;
  private final Consumer<String> notes;

  /** Locks the directory, or throws if its node runs. */
  Replacement(Path directory, Disk disk, NodeId node, long nowMillis, Consumer<String> notes) {
    this.directory = directory;
    this.lock = DataDirectory.claim(disk, node, null);
    this.nowMillis = nowMillis;
    this.notes = notes;
  }

  /** Finishes or discards what an interrupted run has left. */
  void recover() throws IOException {
    OperatingSystem.handOver(directory.resolve(LOCK), directory);
    deleteTree(directory.resolve(WORK));
    if (Files.exists(directory.resolve(NEW))
        && !Files.exists(directory.resolve(DataDirectory.IDENTITY))) {
      swap();
    }
    deleteTree(directory.resolve(NEW));
    nameOldFiles();
  }

  /** The result of this very command, if it was the last to succeed here; else null. */
  @Nullable Result earlierResult(List<String> command) throws IOException {
    List<String> lines = receipt();
    if (lines.size() < 3 || !lines.get(0).equals(digest(command))) {
      return null;
    }
    return lines.size() > 4 && lines.get(4).matches("\\d{1,18}")
        ? new Result(lines.get(2), Origin.parse(lines.get(3)), Long.parseLong(lines.get(4)))
        : new Result(lines.get(2), null, 0);
  }

  /**
   * Whether the files differ from the restored ones. A node that starts always writes to its log.
   */
  boolean hasNodeRun() throws IOException {
    return !receipt().contains(digest(directory));
  }

  private List<String> receipt() throws IOException {
    Path receipt = directory.resolve(RECEIPT);
    return Files.exists(receipt) ? Files.readAllLines(receipt) : List.of();
  }

  private static String digest(List<String> command) {
    return RestoredIdentities.digestOf(command.toString());
  }

  private static String digest(Path node) throws IOException {
    StringBuilder text = new StringBuilder();
    for (Path file : contents(node)) {
      if (DataDirectory.isNodeFile(nameOf(file))) {
        text.append(List.of(nameOf(file), Files.size(file), Files.getLastModifiedTime(file)));
      }
    }
    return RestoredIdentities.digestOf(text.toString());
  }

  boolean hasOldFiles() throws IOException {
    return contents(directory).stream().anyMatch(file -> !nameOf(file).equals(RECEIPT));
  }

  /** Creates a directory for temporary files, and returns where the new data belongs in it. */
  Path stage() throws IOException {
    Path node = directory.resolve(WORK).resolve("node");
    return Files.createDirectories(node, OperatingSystem.privateDirectory());
  }

  /** Puts the staged files in place of the old ones. Without any, only the receipt remains. */
  void commit(List<String> command, Result result) throws IOException {
    Path node = stage();
    Files.deleteIfExists(node.resolve(LOCK));
    List<String> receipt = new ArrayList<>(List.of(digest(command), digest(node), result.text()));
    Origin origin = result.origin();
    if (origin != null) {
      receipt.addAll(List.of(origin.line(), Long.toString(result.firstIndex())));
    }
    Files.write(
        node.resolve(RECEIPT), receipt, StandardOpenOption.CREATE_NEW, StandardOpenOption.SYNC);
    for (Path file : contents(node)) {
      OperatingSystem.handOver(file, directory);
    }
    OperatingSystem.syncDirectory(node);
    Files.createDirectory(directory.resolve(OLD), OperatingSystem.privateDirectory());
    OperatingSystem.handOver(directory.resolve(OLD), directory);
    OperatingSystem.syncDirectory(directory);
    Files.move(node, directory.resolve(NEW), ATOMIC_MOVE);
    OperatingSystem.syncDirectory(directory);
    swap();
  }

  private void swap() throws IOException {
    Path old = directory.resolve(OLD);
    if (Files.exists(old)) {
      move(directory, old, true);
      move(directory, old, false);
      nameOldFiles();
    }
    move(directory.resolve(NEW), directory, false);
    move(directory.resolve(NEW), directory, true);
    deleteTree(directory.resolve(NEW));
  }

  /** Durably moves the identity, or all other files. */
  private static void move(Path from, Path to, boolean identity) throws IOException {
    for (Path file : contents(from)) {
      if (nameOf(file).equals(DataDirectory.IDENTITY) == identity) {
        Files.move(file, to.resolve(nameOf(file)), ATOMIC_MOVE);
      }
    }
    OperatingSystem.syncDirectory(to);
    OperatingSystem.syncDirectory(from);
  }

  private void nameOldFiles() throws IOException {
    Path old = directory.resolve(OLD);
    if (!Files.exists(old)) {
      return;
    }
    if (contents(old).isEmpty()) {
      Files.delete(old);
    } else {
      String name = ASIDE + TIME.format(Instant.ofEpochMilli(nowMillis));
      Path aside = directory.resolve(name);
      for (int number = 2; Files.exists(aside); number++) {
        aside = directory.resolve(name + "-" + number);
      }
      Files.move(old, aside, ATOMIC_MOVE);
      notes.accept("the old data is in " + aside + ": delete it once you have checked the new");
    }
    OperatingSystem.syncDirectory(directory);
  }

  /** Leaves out the lock, hidden files and data that was replaced earlier. */
  private static List<Path> contents(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(file -> !OperatingSystem.isClutter(nameOf(file)))
          .filter(file -> !nameOf(file).equals(LOCK) && !nameOf(file).startsWith(ASIDE))
          .sorted()
          .toList();
    }
  }

  private static String nameOf(Path file) {
    return String.valueOf(file.getFileName());
  }

  /** Deletes a directory with its contents, if it exists. Follows no link. */
  static void deleteTree(Path directory) throws IOException {
    if (Files.exists(directory, LinkOption.NOFOLLOW_LINKS)) {
      try (Stream<Path> files = Files.walk(directory)) {
        for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.deleteIfExists(file);
        }
      }
    }
  }

  @Override
  public void close() throws IOException {
    try (lock) {
      deleteTree(directory.resolve(WORK));
    }
  }
}
