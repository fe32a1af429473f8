package raftkv.cli.load;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.cluster.RemainingTime;
import raftkv.os.OperatingSystem;

/**
 * A folder whose files are all replaced by one rename, like those of a mounted ConfigMap.
 *
 * <pre>
 *   app.conf -&gt; ..data/app.conf     a link for each top-level name
 *   ..data -&gt; ..kv-ACCESS-RANDOM    the current state
 *   ..kv-ACCESS-RANDOM/             a state, which never changes
 *   ..kv.lock                       marks the folder as ours, and is locked by its writer
 *
 *   step                            what a crash after it leaves
 *   write ..kv-new/, and rename it  the old state, and a folder that nothing refers to
 *   link the new names              the old state: those links dangle
 *   replace ..data                  the new state: the links of dropped names dangle
 *   delete those links              the new state, and the old one that nothing refers to
 *   delete the old state            the new state
 * </pre>
 *
 * <p>The old state must go, and go last: Traefik and its like read every subfolder, hidden or not,
 * and read again after each change at the top.
 *
 * <p>ACCESS is the mode, owner and group that the folder had, so a change to them causes a new
 * state. The files' own cannot tell, because the writer may not be permitted to set them.
 */
final class SwappedFolder implements AutoCloseable {
  private static final String DATA = "..data";
  private static final String LOCK = "..kv.lock";
  private static final String STATE = "..kv-";
  private static final String DRAFT = STATE + "new";
  private static final long LOCK_POLL_MILLIS = 20;

  private final Path directory;
  private final FileChannel lockFile;

  /** A change to the folder. A test stops after each. */
  interface Step {
    void run() throws IOException;
  }

  private SwappedFolder(Path directory) throws IOException {
    this.directory = directory;
    this.lockFile = FileChannel.open(directory.resolve(LOCK), WRITE, NOFOLLOW_LINKS);
  }

  /** Opens a folder that is new, empty or ours. */
  static SwappedFolder open(Path directory) throws IOException {
    Path lock = directory.resolve(LOCK);
    try {
      Files.createDirectory(directory, OperatingSystem.privateDirectory());
    } catch (FileAlreadyExistsException exists) {
      if (!Files.isDirectory(directory) || !(names(directory).isEmpty() || Files.exists(lock))) {
        throw new UsageError(directory + " must be a new or empty folder, or an earlier export");
      }
    }
    try {
      OperatingSystem.copyAccess(directory, Files.createFile(lock, OperatingSystem.privateFile()));
    } catch (FileAlreadyExistsException ours) {
      // An earlier export has created it.
    }
    return new SwappedFolder(directory);
  }

  /** Excludes other writers until this is closed. */
  void lock(RemainingTime time) throws IOException, InterruptedException {
    while (lockFile.tryLock() == null) {
      if (time.isOver()) {
        throw new IOException("another export is still writing it");
      }
      Thread.sleep(LOCK_POLL_MILLIS);
    }
  }

  /** Makes the folder have exactly these files, by their paths. Returns whether any differed. */
  boolean replace(Map<String, byte[]> files) throws IOException {
    String before = current();
    try {
      for (Step step : steps(files)) {
        step.run();
      }
    } finally {
      delete(DRAFT);
    }
    return !current().equals(before);
  }

  List<Step> steps(Map<String, byte[]> files) throws IOException {
    Set<String> wanted = new HashSet<>();
    files.keySet().forEach(path -> wanted.add(path.split("/", 2)[0]));
    String old = current();
    String kind = STATE + OperatingSystem.accessOf(directory) + "-";
    boolean differs = !old.startsWith(kind) || !holds(directory.resolve(old), files);
    List<Step> steps = new ArrayList<>();
    if (differs) {
      Path state = Path.of(kind + UUID.randomUUID());
      Path draft = directory.resolve(DRAFT);
      steps.add(() -> delete(DRAFT));
      steps.add(() -> write(draft, files));
      steps.add(() -> Files.move(draft, directory.resolve(state)));
      wanted.forEach(name -> steps.add(() -> link(name)));
      steps.add(() -> Files.createSymbolicLink(draft, state));
      steps.add(() -> OperatingSystem.syncDirectory(directory));
      steps.add(() -> Files.move(draft, directory.resolve(DATA), StandardCopyOption.ATOMIC_MOVE));
      steps.add(() -> OperatingSystem.syncDirectory(directory));
    }
    List<String> names = names(directory);
    for (String name : names) {
      if (!isOurLink(name)) {
        checkHarmless(name, wanted);
      } else if (!wanted.contains(name)) {
        steps.add(() -> delete(name));
      }
    }
    // Where case does not count, a dropped name may have stood in for a new one.
    wanted.forEach(name -> steps.add(() -> link(name)));
    names.stream()
        .filter(name -> name.startsWith(STATE) && (differs || !name.equals(old)))
        .forEach(name -> steps.add(() -> delete(name)));
    return steps;
  }

  /** Returns the name of the current state; empty if there is none. */
  private String current() throws IOException {
    Path link = directory.resolve(DATA);
    return Files.isSymbolicLink(link) ? Files.readSymbolicLink(link).toString() : "";
  }

  private boolean isOurLink(String name) throws IOException {
    Path link = directory.resolve(name);
    return Files.isSymbolicLink(link) && Files.readSymbolicLink(link).equals(Path.of(DATA, name));
  }

  /** Refuses someone else's file if it would pass for a part of the state. */
  private void checkHarmless(String name, Set<String> wanted) {
    if (!name.startsWith(".") || wanted.contains(name)) {
      throw new UsageError(
          directory.resolve(name) + " is not from an export: move it away (nothing was changed)");
    }
  }

  private static boolean holds(Path state, Map<String, byte[]> files) throws IOException {
    for (Map.Entry<String, byte[]> wanted : files.entrySet()) {
      Path file = state.resolve(wanted.getKey());
      if (!Files.isRegularFile(file, NOFOLLOW_LINKS)
          || Files.size(file) != wanted.getValue().length
          || !Arrays.equals(Files.readAllBytes(file), wanted.getValue())) {
        return false;
      }
    }
    return childrenFirst(state).stream().filter(Files::isRegularFile).count() == files.size();
  }

  /** The draft is private until it is complete. */
  private void write(Path draft, Map<String, byte[]> files) throws IOException {
    Files.createDirectory(draft, OperatingSystem.privateDirectory());
    Set<String> folders = new HashSet<>();
    for (Map.Entry<String, byte[]> file : files.entrySet()) {
      String path = file.getKey();
      try {
        // Each name is created once, so the file system itself reports those that collide.
        for (int end = path.indexOf('/'); end > 0; end = path.indexOf('/', end + 1)) {
          createOnce(folders, draft, path.substring(0, end));
        }
        Path created = Files.createFile(draft.resolve(path), OperatingSystem.privateFile());
        try (FileChannel out = FileChannel.open(created, WRITE, NOFOLLOW_LINKS)) {
          Channels.newOutputStream(out).write(file.getValue());
          OperatingSystem.copyAccess(directory, created);
          out.force(true);
        }
      } catch (FileAlreadyExistsException collision) {
        throw new UsageError(
            ("cannot export '" + path + "': '" + draft.relativize(Path.of(collision.getFile())))
                + "' is both a file and a folder, or this file system takes it for another name");
      }
    }
    for (Path folder : childrenFirst(draft).stream().filter(Files::isDirectory).toList()) {
      OperatingSystem.copyAccess(directory, folder);
      OperatingSystem.syncDirectory(folder);
    }
  }

  private static void createOnce(Set<String> created, Path draft, String folder)
      throws IOException {
    if (created.add(folder)) {
      Files.createDirectory(draft.resolve(folder), OperatingSystem.privateDirectory());
    }
  }

  private void link(String name) throws IOException {
    if (!Files.isSymbolicLink(directory.resolve(name))) {
      Files.createSymbolicLink(directory.resolve(name), Path.of(DATA, name));
    }
  }

  /** Follows no link. */
  private void delete(String name) throws IOException {
    if (Files.exists(directory.resolve(name), NOFOLLOW_LINKS)) {
      for (Path path : childrenFirst(directory.resolve(name))) {
        Files.delete(path);
      }
    }
  }

  private static List<Path> childrenFirst(Path top) throws IOException {
    try (Stream<Path> all = Files.walk(top)) {
      return all.sorted(Comparator.reverseOrder()).toList();
    }
  }

  private static List<String> names(Path folder) throws IOException {
    try (Stream<Path> children = Files.list(folder)) {
      return children.map(child -> child.getFileName().toString()).toList();
    }
  }

  @Override
  public void close() throws IOException {
    lockFile.close();
  }
}
