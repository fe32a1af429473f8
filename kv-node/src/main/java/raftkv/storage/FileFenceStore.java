package raftkv.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.Shortage;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.ports.Fence;
import raftkv.ports.FenceStore;
import raftkv.ports.StateHash;
import raftkv.ports.Worker;
import raftkv.storage.io.IoCause;
import raftkv.storage.io.Shortages;

/**
 * Keeps the fence in a file of its own. The replica is fenced if the file exists; the contents are
 * for people.
 *
 * <pre>
 *   offset  size  field (big-endian)
 *        0     4  "RKVF"
 *        4     4  format, 1
 *        8     8  index at which the states differ
 *       16    16  state hash of this node
 *       32    16  state hash of the majority
 *       48     4  CRC32C of everything before
 * </pre>
 *
 * <p>The marker of a partial state is an empty file, which earlier releases ignore.
 *
 * <p>The process's first thread opens the store, the worker writes the file, and the loop reads
 * {@link #raised()}.
 */
public final class FileFenceStore implements FenceStore {
  /** The file's name in the data directory. */
  public static final String NAME = "fence";

  /** The name of the marker of a partial state. */
  public static final String PARTIAL = "partial";

  /** The time between two attempts during a shortage. */
  public static final long RETRY_NANOS = 1_000_000_000L;

  private static final String TEMPORARY_NAME = "fence.tmp";
  private static final int MAGIC = 0x524b5646;
  private static final int FORMAT = 1;
  private static final int SIZE_BYTES = 52;
  private static final int CHECKSUM_OFFSET = 48;

  /** A change of the directory, which can be repeated from its beginning. */
  @FunctionalInterface
  private interface Change {
    void make() throws IOException;
  }

  /** Whether an attempt is the first one, which logs a shortage. */
  private enum Attempt {
    FIRST,
    LATER
  }

  private final Disk disk;
  private final Worker worker;
  private final Consumer<Runnable> later;
  private final Consumer<String> warnings;
  private final @Nullable Fence found;

  private FileFenceStore(
      Disk disk,
      Worker worker,
      Consumer<Runnable> later,
      Consumer<String> warnings,
      @Nullable Fence found) {
    this.disk = disk;
    this.worker = worker;
    this.later = later;
    this.warnings = warnings;
    this.found = found;
  }

  /**
   * Reads the fence from the directory. Blocks.
   *
   * @param worker does the later writes
   * @param later runs a task after {@link #RETRY_NANOS}, on any thread, to try again after a
   *     shortage
   * @param warnings takes a line that an operator should see; called on the worker
   * @throws StorageFailure as of {@link #find}
   */
  public static FileFenceStore open(
      Disk disk, Worker worker, Consumer<Runnable> later, Consumer<String> warnings) {
    return new FileFenceStore(disk, worker, later, warnings, find(disk));
  }

  /**
   * Returns the fence in a directory, or null. Blocks, and changes nothing.
   *
   * @throws StorageFailure if the file exists but cannot be read: a fenced replica must not forget
   *     its fence
   */
  public static @Nullable Fence find(Disk disk) {
    try {
      return disk.exists(NAME) ? read(disk) : null;
    } catch (IOException cause) {
      throw new StorageFailure(
          ExitCode.UNAVAILABLE, disk.describe(NAME) + " cannot be read: " + cause, cause);
    }
  }

  private static Fence read(Disk disk) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(SIZE_BYTES);
    try (DiskFile file = disk.open(NAME)) {
      int length = file.read(buffer, 0);
      boolean whole = length == SIZE_BYTES && file.sizeBytes() == SIZE_BYTES;
      if (!whole || buffer.getInt(0) != MAGIC || !isIntact(buffer)) {
        throw new StorageFailure(ExitCode.DAMAGED, disk.describe(NAME) + " is damaged at offset 0");
      }
    }
    if (buffer.getInt(4) != FORMAT) {
      throw new StorageFailure(
          ExitCode.NEWER_FORMAT,
          disk.describe(NAME)
              + (" has format "
                  + buffer.getInt(4)
                  + ", but this version supports up to "
                  + FORMAT));
    }
    return new Fence(
        buffer.getLong(8),
        new StateHash(buffer.getLong(16), buffer.getLong(24)),
        new StateHash(buffer.getLong(32), buffer.getLong(40)));
  }

  @Override
  public @Nullable Fence raised() {
    return found;
  }

  @Override
  public void raise(Fence fence, Consumer<@Nullable StorageFailure> done) {
    worker.execute(() -> attempt(NAME, "written", () -> write(fence), done, Attempt.FIRST));
  }

  @Override
  public void lower(Consumer<@Nullable StorageFailure> done) {
    worker.execute(() -> attempt(NAME, "deleted", () -> delete(NAME), done, Attempt.FIRST));
  }

  @Override
  public boolean isPartial() {
    return isPartial(disk);
  }

  /**
   * Whether a directory has the marker of a partial state. Blocks, and changes nothing.
   *
   * @throws StorageFailure if that cannot be determined
   */
  public static boolean isPartial(Disk disk) {
    try {
      return disk.exists(PARTIAL);
    } catch (IOException cause) {
      throw DataDirectory.unusable(disk, PARTIAL, cause);
    }
  }

  @Override
  public void markPartial() {
    // Opening the directory has forced a marker that a killed process left behind.
    if (isPartial()) {
      return;
    }
    try {
      try (DiskFile file = disk.create(PARTIAL)) {
        file.force();
      }
      disk.forceDirectory();
    } catch (IOException cause) {
      throw DataDirectory.unusable(disk, PARTIAL, cause);
    }
  }

  @Override
  public void clearPartial(Consumer<@Nullable StorageFailure> done) {
    worker.execute(() -> attempt(PARTIAL, "deleted", () -> delete(PARTIAL), done, Attempt.FIRST));
  }

  /**
   * Makes a change, and tries again while there is a shortage. Until it is written, a raised fence
   * holds in memory only: it is not reported, and no snapshot is taken. A lowered fence holds until
   * it is deleted.
   */
  private void attempt(
      String name,
      String what,
      Change change,
      Consumer<@Nullable StorageFailure> done,
      Attempt which) {
    try {
      change.make();
    } catch (IOException cause) {
      String sentence = disk.describe(name) + " cannot be " + what + ": " + IoCause.of(cause);
      Shortage shortage = Shortages.of(cause);
      if (shortage == null) {
        done.accept(new StorageFailure(ExitCode.WRITE_FAILED, sentence, cause));
        return;
      }
      if (which == Attempt.FIRST) {
        warnings.accept(sentence + "; retrying");
      }
      later.accept(() -> worker.execute(() -> attempt(name, what, change, done, Attempt.LATER)));
      return;
    }
    done.accept(null);
  }

  private void delete(String name) throws IOException {
    if (disk.exists(name)) {
      disk.delete(name);
    }
    disk.forceDirectory();
  }

  private void write(Fence fence) throws IOException {
    if (disk.exists(TEMPORARY_NAME)) {
      disk.delete(TEMPORARY_NAME);
    }
    try (DiskFile file = disk.create(TEMPORARY_NAME)) {
      file.write(new ByteBuffer[] {encode(fence)}, 0);
      file.force();
    }
    disk.rename(TEMPORARY_NAME, NAME);
    disk.forceDirectory();
  }

  private static ByteBuffer encode(Fence fence) {
    ByteBuffer buffer = ByteBuffer.allocate(SIZE_BYTES);
    buffer.putInt(MAGIC).putInt(FORMAT).putLong(fence.index());
    buffer.putLong(fence.own().high()).putLong(fence.own().low());
    buffer.putLong(fence.majority().high()).putLong(fence.majority().low());
    return buffer.putInt(checksum(buffer)).flip();
  }

  private static boolean isIntact(ByteBuffer buffer) {
    return buffer.getInt(CHECKSUM_OFFSET) == checksum(buffer);
  }

  private static int checksum(ByteBuffer buffer) {
    CRC32C crc = new CRC32C();
    crc.update(buffer.duplicate().position(0).limit(CHECKSUM_OFFSET));
    return (int) crc.getValue();
  }
}
