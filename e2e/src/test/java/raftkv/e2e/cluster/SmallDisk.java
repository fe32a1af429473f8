package raftkv.e2e.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A separate file system in an image file. A test can fill it, freeze it or make it fail, to show
 * how a node handles disk faults. Needs root and loop devices. Owned by one thread.
 */
public final class SmallDisk implements AutoCloseable {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final int MEGABYTE = 1 << 20;

  private final String image;
  private final Path mountPoint;
  private boolean frozen;

  private SmallDisk(String image, Path mountPoint) {
    this.image = image;
    this.mountPoint = mountPoint;
  }

  /** The file systems that a disk can have. */
  public enum FileSystem {
    /** Overwrites in place. */
    EXT4(16, "mkfs.ext4 -q -F -m 0"),
    /** Copies on write: overwriting needs free space. */
    BTRFS(256, "mkfs.btrfs -q -f"),
    /** Copies on write if another file shares the blocks. */
    XFS(320, "mkfs.xfs -q -f -m reflink=1");

    private final int leastMegabytes;
    private final String maker;

    FileSystem(int leastMegabytes, String maker) {
      this.leastMegabytes = leastMegabytes;
      this.maker = maker;
    }

    /** The size of the smallest disk that can hold this file system. */
    public int leastMegabytes() {
      return leastMegabytes;
    }
  }

  /** Returns why this machine cannot create an ext4 disk, or null if it can. */
  public static @Nullable String missing(Path directory) {
    return missing(directory, FileSystem.EXT4);
  }

  /** Returns why this machine cannot create a disk with the file system, or null if it can. */
  public static @Nullable String missing(Path directory, FileSystem fileSystem) {
    Path image = directory.resolve("trial.img");
    try {
      create(fileSystem, image, directory.resolve("trial"), fileSystem.leastMegabytes).close();
      Files.delete(image);
      return null;
    } catch (AssertionError | IOException | UncheckedIOException cannot) {
      return fileSystem
          + " cannot be made and mounted here (this needs root, loop devices and its tools): "
          + cannot.getMessage();
    }
  }

  /** Creates and mounts an ext4 disk. */
  public static SmallDisk ext4(Path image, Path mountPoint, int megabytes) {
    return create(FileSystem.EXT4, image, mountPoint, megabytes);
  }

  /** Creates and mounts a disk with the file system. */
  public static SmallDisk create(
      FileSystem fileSystem, Path image, Path mountPoint, int megabytes) {
    try {
      Files.createDirectories(mountPoint);
      try (FileChannel file =
          FileChannel.open(image, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
        file.write(ByteBuffer.allocate(1), (long) megabytes * MEGABYTE - 1);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    List<String> maker = new ArrayList<>(List.of(fileSystem.maker.split(" ", -1)));
    maker.add(image.toString());
    run(maker.toArray(String[]::new));
    run("mount", "-o", "loop", image.toString(), mountPoint.toString());
    return new SmallDisk(image.toString(), mountPoint);
  }

  /**
   * Mounts a file system in memory. A disk image in it can claim more space than the memory has, so
   * that writes fail.
   */
  public static SmallDisk tmpfs(Path mountPoint, int megabytes) {
    try {
      Files.createDirectories(mountPoint);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    run("mount", "-t", "tmpfs", "-o", "size=" + megabytes + "m", "tmpfs", mountPoint.toString());
    return new SmallDisk("tmpfs", mountPoint);
  }

  /** The directory where the disk is mounted. */
  public Path mountPoint() {
    return mountPoint;
  }

  /** Fills the disk until only the given space is free. */
  public void fillTo(int freeMegabytes) {
    Path filler = mountPoint.resolve("filler");
    try {
      long bytes =
          Files.getFileStore(mountPoint).getUsableSpace() - (long) freeMegabytes * MEGABYTE;
      if (bytes > 0) {
        long size = bytes + (Files.exists(filler) ? Files.size(filler) : 0);
        run("fallocate", "--length", Long.toString(size), filler.toString());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Fills the disk completely: writes until the file system accepts no more bytes. */
  public void fill() {
    try (FileChannel file =
        FileChannel.open(
            mountPoint.resolve("filler"), StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
      for (int piece = MEGABYTE; piece >= 4096; piece /= 16) {
        while (isTaken(file, piece)) {
          // until it is full
        }
      }
      file.force(true);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean isTaken(FileChannel file, int bytes) {
    try {
      return file.write(ByteBuffer.allocate(bytes)) == bytes;
    } catch (IOException full) {
      return false;
    }
  }

  /** Deletes the file that {@link #fillTo} or {@link #fill} has written. */
  public void makeRoom() {
    try {
      Files.delete(mountPoint.resolve("filler"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Blocks all writes and syncs until {@link #thaw}. */
  public void freeze() {
    run("fsfreeze", "--freeze", mountPoint.toString());
    frozen = true;
  }

  /** Ends {@link #freeze}. */
  public void thaw() {
    run("fsfreeze", "--unfreeze", mountPoint.toString());
    frozen = false;
  }

  /**
   * Ends {@link #freeze} if it is in effect. A process that waits for the disk cannot be killed.
   */
  public void maybeThaw() {
    if (frozen) {
      thaw();
    }
  }

  /** Makes the file system read-only, as the kernel does after a disk error. */
  public void abort() {
    run("mount", "-o", "remount,abort", mountPoint.toString());
  }

  /**
   * Unmounts the disk and mounts it again. A disk whose journal could not be written stays
   * read-only until then. No process may be using the disk.
   */
  public void remount() {
    run("umount", mountPoint.toString());
    run("mount", "-o", "loop", image, mountPoint.toString());
  }

  @Override
  public void close() {
    maybeThaw();
    run("umount", "--lazy", mountPoint.toString());
  }

  private static void run(String... command) {
    Program program = Program.run(Path.of("/"), Map.of(), LIMIT, List.of(command));
    if (program.exitCode() != 0) {
      throw new AssertionError(
          String.join(" ", command) + ": " + program.exitCode() + " " + program.lastErrorLine());
    }
  }
}
