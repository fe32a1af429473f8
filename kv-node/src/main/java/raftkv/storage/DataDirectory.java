package raftkv.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.raft.ClusterId;
import raftkv.raft.NodeId;
import raftkv.storage.io.IoCause;
import raftkv.storage.io.QuietCleanup;
import raftkv.storage.io.Shortages;
import raftkv.storage.values.ValueFiles;
import raftkv.storage.values.ValueNames;

/**
 * A data directory that this process has locked and that belongs to this node. {@link #open} takes
 * the lock, then reads the identity. No other file may be opened or written there before that, not
 * even {@code node.log}.
 *
 * <p>The identity names the cluster once the node knows it. A directory with a log but without an
 * intact identity is refused: it could belong to any node.
 */
public final class DataDirectory implements AutoCloseable {
  /** The prefix of the log's file names. */
  public static final String SEGMENT_PREFIX = ValueNames.SEGMENT_PREFIX;

  /** The prefix of snapshots' file names. */
  public static final String SNAPSHOT_PREFIX = "snapshot-";

  /** The prefix of the temporary files from which a log is rebuilt. */
  public static final String REPAIR_PREFIX = "repair-";

  /** The suffix of unfinished files, which are ignored. */
  public static final String UNFINISHED_SUFFIX = ".tmp";

  private static final String LOCK = "lock";

  /** The name of the identity file. */
  public static final String IDENTITY = "identity";

  private final Disk disk;
  private final Disk.Lock lock;
  private final ValueFiles values;

  /** Logs that were recovered but not started, as by a tool or a start that was refused. */
  private final List<AutoCloseable> unstartedLogs = new ArrayList<>();

  /** The file worker changes it when the cluster becomes known; the disk worker reads it. */
  private volatile Identity identity;

  private DataDirectory(Disk disk, Disk.Lock lock, Identity identity) {
    this.disk = disk;
    this.lock = lock;
    this.values = new ValueFiles(disk);
    this.identity = identity;
  }

  /**
   * Locks the directory and checks that it belongs to this node. An empty directory becomes this
   * node's.
   *
   * @param warnings takes a line that an operator should see
   * @throws StorageFailure in one sentence: {@link ExitCode#IDENTITY} if another process holds the
   *     directory or another node owns it, {@link ExitCode#NEWER_FORMAT}, or {@link
   *     ExitCode#UNAVAILABLE} if it cannot be read or written
   */
  public static DataDirectory open(Disk disk, NodeId node, Consumer<String> warnings) {
    Disk.Lock lock = lock(disk);
    boolean opened = false;
    try {
      DataDirectory directory = new DataDirectory(disk, lock, identify(disk, node, warnings));
      opened = true;
      return directory;
    } catch (IOException e) {
      throw unusable(disk, IDENTITY, e);
    } finally {
      if (!opened) {
        release(disk, lock);
      }
    }
  }

  /**
   * Locks a directory without reading its identity: an empty one for a node of a restored cluster,
   * or one to be salvaged. Until {@link #complete}, a start refuses the files in it.
   *
   * @throws StorageFailure as {@link #open}
   */
  public static DataDirectory claim(Disk disk, NodeId node, @Nullable ClusterId cluster) {
    return new DataDirectory(disk, lock(disk), new Identity(node, cluster));
  }

  /** Writes the identity of a claimed directory, once all its other files are durable. */
  public void complete() {
    try {
      write(disk, identity);
    } catch (IOException e) {
      throw unusable(disk, IDENTITY, e);
    }
  }

  /**
   * Reads who owns the directory. Changes nothing and takes no lock.
   *
   * @return null if there is no identity file
   * @throws StorageFailure with {@link ExitCode#NEWER_FORMAT}, or with {@link ExitCode#IDENTITY} if
   *     the file is damaged
   */
  public static @Nullable Owner ownerOf(Disk disk) throws IOException {
    if (!disk.exists(IDENTITY)) {
      return null;
    }
    byte[] file = read(disk);
    int format = Identity.formatOf(file);
    if (format == 0) {
      throw new StorageFailure(
          ExitCode.IDENTITY, disk.describe(IDENTITY) + " is damaged at offset 0");
    }
    refuseNewer(disk, format);
    Identity identity = Identity.decode(file);
    return new Owner(identity.node(), identity.cluster());
  }

  /**
   * The owner of a directory.
   *
   * @param cluster null while the cluster is not known
   */
  public record Owner(NodeId node, @Nullable ClusterId cluster) {}

  /** The disk with the directory's files. */
  public Disk disk() {
    return disk;
  }

  public ValueFiles values() {
    return values;
  }

  /** The node that owns the directory. */
  public NodeId node() {
    return identity.node();
  }

  /**
   * The cluster that owns the directory, or null while it is not known. Can be called from any
   * thread.
   */
  public @Nullable ClusterId clusterId() {
    return identity.cluster();
  }

  /**
   * Writes to the identity that the directory belongs to that cluster, unless it says so already.
   * Blocks until that is durable; called on the file worker, one call at a time.
   *
   * @return false if a shortage prevents it, such as a full disk: try again later
   * @throws StorageFailure with {@link ExitCode#IDENTITY} if it belongs to another cluster, with
   *     {@link ExitCode#WRITE_FAILED} if it cannot be written
   */
  public boolean writeClusterId(ClusterId cluster) {
    ClusterId known = identity.cluster();
    if (cluster.equals(known)) {
      return true;
    }
    if (known != null) {
      throw new StorageFailure(
          ExitCode.IDENTITY,
          disk.describe(IDENTITY) + " belongs to cluster " + known + ", not to cluster " + cluster);
    }
    Identity complete = new Identity(identity.node(), cluster);
    try {
      write(disk, complete);
    } catch (IOException e) {
      if (Shortages.of(e) != null) {
        return false;
      }
      throw new StorageFailure(
          ExitCode.WRITE_FAILED,
          "write of " + disk.describe(IDENTITY) + " failed: " + IoCause.of(e),
          e);
    }
    identity = complete;
    return true;
  }

  /** Closes a recovered log together with the directory, until {@link #handOver} is called. */
  public void own(AutoCloseable log) {
    unstartedLogs.add(log);
  }

  /** From now on, the caller closes the log. */
  public void handOver(AutoCloseable log) {
    unstartedLogs.remove(log);
  }

  /** Closes a recovered log that will never start. Its open segment would keep its disk space. */
  public void closeUnstartedLogs() {
    unstartedLogs.forEach(QuietCleanup::close);
    unstartedLogs.clear();
  }

  /** Releases the lock. Nothing may be written afterwards. */
  @Override
  public void close() {
    closeUnstartedLogs();
    values.close();
    release(disk, lock);
  }

  private static Disk.Lock lock(Disk disk) {
    Disk.Lock lock;
    try {
      lock = disk.tryLock(LOCK);
    } catch (IOException e) {
      throw unusable(disk, LOCK, e);
    }
    if (lock == null) {
      throw new StorageFailure(
          ExitCode.IDENTITY,
          "the data directory is in use: another process holds " + disk.describe(LOCK));
    }
    return lock;
  }

  private static Identity identify(Disk disk, NodeId node, Consumer<String> warnings)
      throws IOException {
    boolean holdsData = holdsData(disk.list());
    if (disk.exists(IDENTITY)) {
      byte[] file = read(disk);
      if (Identity.formatOf(file) != 0) {
        Identity found = owned(disk, node, file);
        disk.forceDirectory(); // a process that was killed may not have forced it
        return found;
      }
      refuseIf(holdsData, disk, "is damaged");
      warnings.accept(
          disk.describe(IDENTITY)
              + " was damaged and has been recreated, since the directory holds no data");
    } else {
      refuseIf(holdsData, disk, "is missing");
    }
    Identity fresh = new Identity(node, null);
    write(disk, fresh);
    return fresh;
  }

  private static Identity owned(Disk disk, NodeId node, byte[] file) {
    refuseNewer(disk, Identity.formatOf(file));
    Identity identity = Identity.decode(file);
    if (!identity.node().equals(node)) {
      throw new StorageFailure(
          ExitCode.IDENTITY,
          disk.describe(IDENTITY)
              + " belongs to node "
              + identity.node()
              + ", not to node "
              + node);
    }
    return identity;
  }

  private static void refuseNewer(Disk disk, int format) {
    if (format != Identity.FORMAT) {
      throw new StorageFailure(
          ExitCode.NEWER_FORMAT,
          disk.describe(IDENTITY)
              + (" has format " + format + ", but this version supports up to " + Identity.FORMAT));
    }
  }

  private static void refuseIf(boolean holdsData, Disk disk, String state) {
    if (holdsData) {
      throw new StorageFailure(
          ExitCode.IDENTITY,
          disk.describe(IDENTITY)
              + " "
              + state
              + ": cannot verify that the data in this directory belongs to this node");
    }
  }

  /** Whether a name is that of the lock, the identity or a data file, finished or not. */
  public static boolean isNodeFile(String name) {
    return isData(name)
        || name.startsWith(REPAIR_PREFIX)
        || List.of(LOCK, IDENTITY, IDENTITY + UNFINISHED_SUFFIX).contains(name);
  }

  /** Whether the names include a finished segment, snapshot or value file. */
  public static boolean holdsData(List<String> names) {
    return names.stream().anyMatch(name -> isData(name) && !name.endsWith(UNFINISHED_SUFFIX));
  }

  private static boolean isData(String name) {
    return name.startsWith(SEGMENT_PREFIX)
        || name.startsWith(SNAPSHOT_PREFIX)
        || ValueNames.idOf(name) > 0;
  }

  private static byte[] read(Disk disk) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(Identity.MAX_BYTES + 1);
    try (DiskFile file = disk.open(IDENTITY)) {
      file.read(buffer, 0);
    }
    byte[] bytes = new byte[buffer.flip().remaining()];
    buffer.get(bytes);
    return bytes;
  }

  /** Replaces the file in one step: after a crash the old or the new identity is there. */
  private static void write(Disk disk, Identity identity) throws IOException {
    String unfinished = IDENTITY + UNFINISHED_SUFFIX;
    if (disk.exists(unfinished)) {
      disk.delete(unfinished);
    }
    try (DiskFile file = disk.create(unfinished)) {
      file.write(new ByteBuffer[] {ByteBuffer.wrap(identity.encode())}, 0);
      file.force();
    }
    disk.rename(unfinished, IDENTITY);
    disk.forceDirectory();
  }

  private static void release(Disk disk, Disk.Lock lock) {
    try {
      lock.release();
    } catch (IOException e) {
      throw unusable(disk, LOCK, e);
    }
  }

  static StorageFailure unusable(Disk disk, String name, IOException cause) {
    return new StorageFailure(
        ExitCode.UNAVAILABLE, disk.describe(name) + " cannot be used: " + IoCause.of(cause), cause);
  }
}
