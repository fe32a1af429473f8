package raftkv.os;

import java.io.Console;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The calls that differ between POSIX systems and Windows.
 *
 * <pre>
 *                        Linux and macOS           Windows
 *   a private file       mode 0600 or 0700         inherits the access list of its directory
 *   a directory's fsync  done; a failure throws    skipped: Java cannot open a directory
 *   a tool of the JDK    bin/keytool               bin\keytool.exe
 * </pre>
 *
 * <p>The system decides, never a failed attempt, so no error on Linux is taken for a missing
 * feature. {@code kv-node} does not depend on this module; its {@code FileDisk} follows the first
 * two rows.
 */
public final class OperatingSystem {
  private static final boolean WINDOWS = System.getProperty("os.name", "").startsWith("Windows");

  private static final Set<String> CLUTTER = Set.of("lost+found", "Thumbs.db", "desktop.ini");

  private OperatingSystem() {}

  public static boolean isWindows() {
    return WINDOWS;
  }

  /** The attributes of a new file that only its owner may read. */
  public static FileAttribute<?>[] privateFile() {
    return mode("rw-------");
  }

  /** The attributes of a new directory that only its owner may enter. */
  public static FileAttribute<?>[] privateDirectory() {
    return mode("rwx------");
  }

  private static FileAttribute<?>[] mode(String mode) {
    return WINDOWS
        ? new FileAttribute<?>[0]
        : new FileAttribute<?>[] {
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))
        };
  }

  /** Sets a mode such as {@code rw-r--r--}, whatever the umask is. */
  public static void setMode(Path path, String mode) throws IOException {
    if (!WINDOWS) {
      Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
    }
  }

  /** Gives a file that root has created the owner and group of another. Follows no link. */
  public static void handOver(Path file, Path model) throws IOException {
    if (!WINDOWS && Files.getAttribute(file, "unix:uid", LinkOption.NOFOLLOW_LINKS).equals(0)) {
      for (String id : List.of("unix:gid", "unix:uid")) {
        Files.setAttribute(file, id, Files.getAttribute(model, id), LinkOption.NOFOLLOW_LINKS);
      }
    }
  }

  /** Returns the mode, owner and group, as in {@code rwxr-x---.0.33}. Not on Windows. */
  public static String accessOf(Path path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path))
        + ("." + Files.getAttribute(path, "unix:uid") + "." + Files.getAttribute(path, "unix:gid"));
  }

  /**
   * Gives a folder the mode of another, or a file that mode without {@code x}. Both get its owner
   * and group where that is permitted. Follows no link at the path. Not on Windows.
   */
  public static void copyAccess(Path folder, Path path) throws IOException {
    for (String id : List.of("unix:gid", "unix:uid")) {
      try {
        Files.setAttribute(path, id, Files.getAttribute(folder, id), LinkOption.NOFOLLOW_LINKS);
      } catch (FileSystemException notPermitted) {
        // Others still have to pass through the folder, so they gain nothing.
      }
    }
    String mode = PosixFilePermissions.toString(Files.getPosixFilePermissions(folder));
    Files.setAttribute(
        path,
        "posix:permissions",
        PosixFilePermissions.fromString(Files.isDirectory(path) ? mode : mode.replace('x', '-')),
        LinkOption.NOFOLLOW_LINKS);
  }

  /** Makes the names in a directory durable. */
  public static void syncDirectory(Path directory) throws IOException {
    if (!WINDOWS) {
      try (FileChannel names = FileChannel.open(directory)) {
        names.force(true);
      }
    }
  }

  /**
   * Whether a file is one that systems put into directories unasked, such as {@code lost+found} and
   * {@code .DS_Store}. Hidden files count as such, since none of ours is hidden.
   */
  public static boolean isClutter(String name) {
    return name.startsWith(".") || CLUTTER.contains(name);
  }

  /** The console on Windows, which has no {@code /dev/tty} or {@code stty}; else null. */
  public static @Nullable Console windowsConsole() {
    return WINDOWS ? System.console() : null;
  }

  /** Where the running Java has a program such as {@code keytool}, if it has it at all. */
  public static Path javaTool(String name) {
    return Path.of(System.getProperty("java.home"), "bin", WINDOWS ? name + ".exe" : name);
  }
}
