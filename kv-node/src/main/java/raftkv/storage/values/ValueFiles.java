package raftkv.storage.values;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.raft.Bytes;
import raftkv.storage.io.IoCause;
import raftkv.storage.io.QuietCleanup;
import raftkv.storage.io.Shortages;
import raftkv.values.ValueHandle;
import raftkv.values.ValueLocation;
import raftkv.values.ValueReceiver;
import raftkv.values.ValueUnavailable;

/** The value files of a data directory: reads, adopts and deletes them. For any worker thread. */
public final class ValueFiles {
  private static final int DEFAULT_FILE_BYTES = 16 << 20;

  /** The WAL is on the same device, and its fsyncs would wait for a larger one. */
  private static final int NODE_SYNC_BYTES = 2 << 20;

  /** A tool has no WAL of its own, but may share the device with a node. */
  private static final int TOOL_SYNC_BYTES = 8 << 20;

  /** Bounds the heap that sorting a batch takes. */
  private static final int BATCH_VALUES = 1 << 16;

  private final Disk disk;
  private final SpaceMeter space;
  private final FileReferences references = new FileReferences();
  private final ReadResources resources = new ReadResources();
  private final OpenFiles open = new OpenFiles(this::openFile);
  private final AtomicLong totalBytes = new AtomicLong();

  /** The id of the newest segment that the log has dropped since startup. */
  private final AtomicLong lastDropped = new AtomicLong();

  /** The size of each value file. Segments that the log still owns are not listed. */
  private final Map<Long, Long> sizes = new ConcurrentSkipListMap<>();

  /** Values that were only in memory and are now on disk, until the loop evicts them. */
  final Queue<ValueHandle> stored = new ConcurrentLinkedQueue<>();

  private volatile int fileBytes = DEFAULT_FILE_BYTES;
  private volatile int syncBytes = NODE_SYNC_BYTES;
  private volatile Consumer<ValueHandle> damageListener = handle -> {};

  public ValueFiles(Disk disk) {
    this.disk = disk;
    this.space = new SpaceMeter(disk, this::fileBytes);
  }

  /** Sets the size of new files, and the number of files that are kept open. */
  public void configure(int newFileBytes, int maxOpen) {
    fileBytes = newFileBytes;
    open.limit(maxOpen);
  }

  /** Makes fewer and larger fsyncs, for a directory in which no node runs. */
  public void paceForTool() {
    syncBytes = TOOL_SYNC_BYTES;
  }

  /** The bytes between two fsyncs of a value file or a snapshot that is being written. */
  public int syncBytes() {
    return syncBytes;
  }

  /** Registers the value files among the names in the directory. Called at startup. */
  public void discover(List<String> names) throws IOException {
    for (String name : names) {
      long id = ValueNames.idOf(name);
      if (id > 0) {
        resize(id, sizeOf(name));
      }
    }
  }

  public Disk disk() {
    return disk;
  }

  public SpaceMeter space() {
    return space;
  }

  public FileReferences references() {
    return references;
  }

  public ReadResources resources() {
    return resources;
  }

  /** The size of a full file. */
  public int fileBytes() {
    return fileBytes;
  }

  /** The size of all value files. */
  public long totalBytes() {
    return totalBytes.get();
  }

  /** The size of a value file; 0 if it is missing or still part of the log. */
  long sizeOf(long id) {
    return sizes.getOrDefault(id, 0L);
  }

  private long sizeOf(String name) throws IOException {
    try (DiskFile file = disk.open(name)) {
      return file.sizeBytes();
    }
  }

  void resize(long id, long bytes) {
    references.taken(id);
    Long before = sizes.put(id, bytes);
    totalBytes.addAndGet(bytes - (before == null ? 0 : before));
  }

  void onDamage(Consumer<ValueHandle> listener) {
    damageListener = damageListener.andThen(listener);
  }

  /**
   * Reads and verifies a value. Blocks.
   *
   * @throws ValueUnavailable if that fails
   */
  public byte[] read(ValueHandle handle) {
    while (true) {
      long location = handle.location();
      try {
        if (location != ValueLocation.NONE) {
          return readAt(location, handle);
        }
        Bytes cached = handle.cached();
        if (cached != null) {
          return cached.toByteArray();
        }
      } catch (ValueUnavailable failure) {
        // Only a value that was moved or repaired during the read is tried again.
        if (handle.location() == location) {
          if (failure.isDamaged()) {
            damageListener.accept(handle);
          }
          throw failure;
        }
      }
    }
  }

  /** Reads and verifies values, and returns whether that had to wait for the device. Blocks. */
  public boolean readAll(List<ValueHandle> handles, ValueReceiver receiver) {
    boolean waited = false;
    for (int from = 0; from < handles.size(); from += BATCH_VALUES) {
      int to = Math.min(handles.size(), from + BATCH_VALUES);
      ValueBatch batch = new ValueBatch(this, handles.subList(from, to), receiver);
      while (batch.hasNext()) {
        waited |= batch.step();
      }
    }
    return waited;
  }

  /** Reads a part of a file, and returns the number of bytes; 0 after any failure. Blocks. */
  int readUnverified(long location, ByteBuffer target) {
    try {
      OpenFiles.Loan loan = open.borrow(ValueLocation.file(location));
      try {
        return loan.file().read(target, ValueLocation.offset(location));
      } finally {
        open.giveBack(loan);
      }
    } catch (IOException reportedByTheReadOfAValue) {
      return 0;
    }
  }

  static boolean isIntact(Bytes value, ValueHandle handle) {
    return ValueHandle.checksumOf(value) == handle.checksum();
  }

  private byte[] readAt(long location, ValueHandle handle) {
    OpenFiles.Loan loan;
    try {
      loan = open.borrow(ValueLocation.file(location));
    } catch (IOException failure) {
      throw unopened(location, failure);
    }
    try {
      return readFrom(loan.file(), location, handle);
    } finally {
      open.giveBack(loan);
    }
  }

  /**
   * Reads and verifies the copy at a location, past the page cache. Blocks.
   *
   * @throws ValueUnavailable if that fails
   */
  byte[] readDirect(long location, ValueHandle handle) {
    DiskFile file = null;
    try {
      file = openDirect(ValueLocation.file(location));
      return readFrom(file, location, handle);
    } catch (IOException failure) {
      throw reported(unopened(location, failure), location, handle);
    } catch (ValueUnavailable failure) {
      throw reported(failure, location, handle);
    } finally {
      QuietCleanup.close(file);
    }
  }

  private ValueUnavailable reported(ValueUnavailable failure, long location, ValueHandle handle) {
    if (failure.isDamaged()) {
      damageListener.accept(new ValueHandle(location, handle.length(), handle.checksum()));
    }
    return failure;
  }

  private ValueUnavailable unopened(long location, IOException failure) {
    return failure instanceof NoSuchFileException
        ? unavailable(location, "the file is missing", shouldExist(ValueLocation.file(location)))
        : unavailable(location, IoCause.of(failure), false);
  }

  private byte[] readFrom(DiskFile file, long location, ValueHandle handle) {
    try {
      byte[] value = new byte[handle.length()];
      int count = file.read(ByteBuffer.wrap(value), ValueLocation.offset(location));
      if (count != value.length || !isIntact(Bytes.wrap(value), handle)) {
        throw unavailable(location, "checksum mismatch", true);
      }
      return value;
    } catch (IOException unreadable) {
      throw unavailable(location, IoCause.of(unreadable), Shortages.of(unreadable) == null);
    }
  }

  private boolean shouldExist(long id) {
    return references.isNeeded(id) || (id % 2 == 0 && id > lastDropped.get());
  }

  private ValueUnavailable unavailable(long location, String cause, boolean damaged) {
    String file = disk.describe(nameOf(ValueLocation.file(location)));
    return new ValueUnavailable(
        "cannot read the value in "
            + file
            + " at offset "
            + ValueLocation.offset(location)
            + ": "
            + cause,
        damaged);
  }

  /** The present name of a file. */
  public String nameOf(long id) {
    return id % 2 == 0 && !sizes.containsKey(id) ? ValueNames.inLog(id) : ValueNames.of(id);
  }

  private DiskFile openFile(long id) throws IOException {
    try {
      return disk.open(nameOf(id));
    } catch (NoSuchFileException renamedMeanwhile) {
      return disk.open(ValueNames.of(id));
    }
  }

  private DiskFile openDirect(long id) throws IOException {
    try {
      return disk.openDirect(nameOf(id));
    } catch (NoSuchFileException renamedMeanwhile) {
      return disk.openDirect(ValueNames.of(id));
    }
  }

  /**
   * Takes over a segment that the log no longer needs, if values in it are in use. The caller syncs
   * the directory.
   *
   * @return false if the caller may dispose of the segment
   */
  public boolean adopt(long segment) throws IOException {
    long id = ValueLocation.fileOfSegment(segment);
    lastDropped.accumulateAndGet(id, Math::max);
    if (!references.claimSegment(id)) {
      open.invalidate(id);
      return false;
    }
    long bytes = sizeOf(ValueNames.inLog(id));
    disk.rename(ValueNames.inLog(id), ValueNames.of(id));
    resize(id, bytes);
    return true;
  }

  /** Deletes the files that nothing refers to. A deletion that a crash undoes is repeated later. */
  public void sweep() throws IOException {
    deleteUnused(sizes.keySet());
  }

  void deleteUnused(Set<Long> ids) throws IOException {
    for (long id : ids) {
      if (!references.isNeeded(id)) {
        open.invalidate(id);
        if (disk.exists(ValueNames.of(id))) {
          disk.delete(ValueNames.of(id));
        }
        resize(id, 0);
        sizes.remove(id);
      }
    }
  }

  public void close() {
    open.close();
  }
}
