package raftkv.storage;

import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.errors.DirectoryNotForced;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.raft.Check;
import raftkv.storage.io.IoCause;

/**
 * A {@link Disk} over a real directory. Keeps the directory open until the process ends, so that
 * forcing it works when there are no file descriptors left.
 */
public final class FileDisk implements Disk {
  /** Windows has no file modes, and Java cannot open a directory there to force it. */
  static final boolean WINDOWS = System.getProperty("os.name", "").startsWith("Windows");

  /** The files hold keys and values unencrypted, so only their owner may read them. */
  static final FileAttribute<?>[] FILE_MODE = mode("rw-------");

  private static final FileAttribute<?>[] DIRECTORY_MODE = mode("rwx------");

  private final Path directory;
  private final @Nullable FileChannel names;
  private final long quotaBytes;
  private final DirectReads direct;

  /** Set once the directory could not be forced. All threads that write files use it. */
  private volatile @Nullable DirectoryNotForced notForced;

  private FileDisk(Path directory, @Nullable FileChannel names, long quotaBytes) {
    this.quotaBytes = quotaBytes;
    this.directory = directory;
    this.direct = new DirectReads(directory);
    this.names = names;
  }

  /**
   * Opens a directory; creates it durably if it is missing.
   *
   * @throws StorageFailure with {@link ExitCode#UNAVAILABLE} if it cannot be created or used
   */
  public static FileDisk open(Path directory) {
    return open(directory, 0);
  }

  /** Opens a directory that reports no free space beyond a quota, unless that is 0. */
  public static FileDisk open(Path directory, long quotaBytes) {
    Path absolute = directory.toAbsolutePath().normalize();
    try {
      createDurably(absolute);
      if (!Files.isWritable(absolute)) {
        throw new FileSystemException(absolute.toString(), null, "it is not writable");
      }
      return new FileDisk(absolute, openNames(absolute), quotaBytes);
    } catch (IOException e) {
      throw new StorageFailure(
          ExitCode.UNAVAILABLE,
          "data directory " + absolute + " cannot be used: " + IoCause.of(e),
          e);
    }
  }

  @Override
  public List<String> list() throws IOException {
    return regularFiles(directory);
  }

  @Override
  public boolean exists(String name) throws IOException {
    return attributes(path(name)) != null;
  }

  /** The names of the regular files, sorted. Fails if the attributes of a file cannot be read. */
  static List<String> regularFiles(Path directory) throws IOException {
    List<String> names = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        BasicFileAttributes found = attributes(file);
        if (found != null && found.isRegularFile()) {
          names.add(String.valueOf(file.getFileName()));
        }
      }
    } catch (DirectoryIteratorException e) {
      throw e.getCause();
    }
    names.sort(null);
    return names;
  }

  /** The attributes of a file, or null if it does not exist. */
  static @Nullable BasicFileAttributes attributes(Path file) throws IOException {
    try {
      return Files.readAttributes(file, BasicFileAttributes.class);
    } catch (NoSuchFileException missing) {
      return null;
    }
  }

  @Override
  public DiskFile create(String name) throws IOException {
    return new ChannelFile(
        FileChannel.open(
            path(name),
            EnumSet.of(
                StandardOpenOption.CREATE_NEW, StandardOpenOption.READ, StandardOpenOption.WRITE),
            FILE_MODE));
  }

  @Override
  public DiskFile open(String name) throws IOException {
    return new ChannelFile(
        FileChannel.open(path(name), StandardOpenOption.READ, StandardOpenOption.WRITE));
  }

  @Override
  public DiskFile openDirect(String name) throws IOException {
    return direct.open(path(name));
  }

  @Override
  public @Nullable String directIoProblem() {
    return direct.whyUnavailable();
  }

  @Override
  public void rename(String from, String to) throws IOException {
    Files.move(
        path(from), path(to), StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }

  @Override
  public void delete(String name) throws IOException {
    Files.delete(path(name));
  }

  @Override
  public void forceDirectory() throws DirectoryNotForced {
    DirectoryNotForced before = notForced;
    if (before != null) {
      throw before;
    }
    try {
      force(names);
    } catch (IOException e) {
      notForced = new DirectoryNotForced(e);
      throw notForced;
    }
  }

  @Override
  public @Nullable Lock tryLock(String name) throws IOException {
    return HeldLock.tryTake(path(name));
  }

  /**
   * Asks by path, which needs no file descriptor and no table of mounts (a chroot may have none). A
   * system that does not know answers 0 for both free and total space.
   */
  @Override
  public long freeSpaceBytes() {
    File path = directory.toFile();
    long free = path.getUsableSpace();
    return Math.min(free == 0 && path.getTotalSpace() == 0 ? Long.MAX_VALUE : free, quotaLeft());
  }

  @Override
  public long volumeBytes() {
    long total = directory.toFile().getTotalSpace();
    return Math.min(
        total == 0 ? Long.MAX_VALUE : total, quotaBytes == 0 ? Long.MAX_VALUE : quotaBytes);
  }

  /** The quota is not enforced while the directory cannot be listed. */
  private long quotaLeft() {
    File[] files = quotaBytes == 0 ? null : directory.toFile().listFiles();
    return files == null
        ? Long.MAX_VALUE
        : Math.max(0, quotaBytes - Arrays.stream(files).mapToLong(File::length).sum());
  }

  @Override
  public String describe(String name) {
    return path(name).toString();
  }

  private Path path(String name) {
    Check.that(name.indexOf('/') < 0 && name.indexOf('\\') < 0, "a file name has no directory");
    return directory.resolve(name);
  }

  /**
   * Creates missing directories, and forces the parent of each, so that they survive a power cut.
   */
  private static void createDurably(Path directory) throws IOException {
    List<Path> gained = new ArrayList<>();
    Path missing = directory;
    while (missing != null && !Files.exists(missing)) {
      missing = missing.getParent();
      if (missing != null) {
        gained.add(missing);
      }
    }
    // Parents get the default mode: other users' nodes may share them.
    Path above = directory.getParent();
    if (above != null && !Files.exists(above)) {
      Files.createDirectories(above);
    }
    Files.createDirectories(directory, DIRECTORY_MODE);
    for (Path parent : gained) {
      try (FileChannel parentNames = openNames(parent)) {
        force(parentNames);
      }
    }
  }

  /**
   * Opens a directory, which is only possible for reading; forcing that channel forces its names.
   * Returns null on Windows.
   */
  private static @Nullable FileChannel openNames(Path directory) throws IOException {
    return WINDOWS ? null : FileChannel.open(directory, StandardOpenOption.READ);
  }

  private static void force(@Nullable FileChannel names) throws IOException {
    if (names != null) {
      names.force(true);
    }
  }

  private static FileAttribute<?>[] mode(String permissions) {
    return WINDOWS
        ? new FileAttribute<?>[0]
        : new FileAttribute<?>[] {
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
        };
  }
}
