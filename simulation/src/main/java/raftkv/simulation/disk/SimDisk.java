package raftkv.simulation.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import raftkv.errors.DirectoryNotForced;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.time.Timeline;
import raftkv.storage.values.ValueNames;

/** The disk of one node. It survives the node's processes; locks and open files do not. */
public final class SimDisk implements Disk {
  private static final String LOG_SUFFIX = ".wal";

  /**
   * The table of dropped deletes has up to 550 KiB, however small the segments are. On a disk that
   * is scaled down with them, it would weigh as much as 137 MiB, so its size is scaled down too.
   */
  private static final String UNSCALED_FILE = "dropped-deletes";

  private static final long SCALE = 256;

  /** A read of a sector that is not in the page cache, as two of three are. */
  private static final long COLD_READ_NANOS = 80 * Timeline.MICRO;

  private final Timeline timeline;
  private final DiskFaults faults;
  private final RandomGenerator random;
  private final String name;
  private final TreeMap<String, SimFile> visibleFiles = new TreeMap<>();
  private final ArrayDeque<DiskCall> journal = new ArrayDeque<>();
  private final DirectoryEntries entries = new DirectoryEntries();

  /** Names that were created since the last force of the directory. */
  private final TreeSet<String> unforcedNames = new TreeSet<>();

  /** The size of the volume, and the part of it that a fault leaves to the node. */
  private long capacityBytes;

  private long usableBytes;
  private DiskObserver observer = new DiskObserver() {};
  private boolean locked;
  private @Nullable FaultyWrite faultyWrite;
  private @Nullable DirectoryNotForced notForced;

  /** The files of the volume that was removed last. */
  private @Nullable TreeMap<String, SimFile> formerVolume;

  /** Increases when a process ends; files that it had opened are closed. */
  private int epoch;

  /** A write that was lost or misdirected, although it was reported as done. */
  private record FaultyWrite(String file, long offset) {}

  /** An empty disk. */
  public SimDisk(
      Timeline timeline,
      DiskFaults faults,
      RandomGenerator random,
      String name,
      long capacityBytes) {
    this.capacityBytes = capacityBytes;
    this.usableBytes = capacityBytes;
    this.timeline = timeline;
    this.faults = faults;
    this.random = random;
    this.name = name;
  }

  /** A large, healthy disk on which these files are durable. */
  public static SimDisk holding(Timeline timeline, SortedMap<String, byte[]> files) {
    RandomGenerator random = new Xoshiro256(1);
    DiskFaults faults = new DiskFaults(timeline, random, Timeline.MILLI);
    SimDisk disk = new SimDisk(timeline, faults, random, "copy", 1L << 40);
    files.forEach((fileName, bytes) -> disk.visibleFiles.put(fileName, SimFile.holding(bytes)));
    disk.entries.durable().putAll(disk.visibleFiles);
    return disk;
  }

  /** The faults of this disk. */
  public DiskFaults faults() {
    return faults;
  }

  public void observe(DiskObserver calls) {
    observer = calls;
  }

  /** The names of the files, in order. Unlike {@link #list}, this takes no time. */
  public Set<String> names() {
    return Collections.unmodifiableSet(visibleFiles.keySet());
  }

  /** The file with one of the {@link #names}. */
  public SimFile file(String fileName) {
    return Objects.requireNonNull(visibleFiles.get(fileName), fileName);
  }

  /** Whether the file has a name now, or has a durable one that a power cut would bring back. */
  public boolean holds(SimFile file) {
    return visibleFiles.containsValue(file) || entries.durable().containsValue(file);
  }

  /** Removes a file, as a file system check might. No process may run. */
  public void lose(String fileName) {
    entries.force();
    entries.durable().remove(fileName);
    visibleFiles.remove(fileName);
  }

  public long capacityBytes() {
    return capacityBytes;
  }

  /** Sets the size of the volume. */
  public void resize(long bytes) {
    capacityBytes = bytes;
    usableBytes = bytes;
  }

  /** Lets another program fill the volume, so that the given number of bytes is free. */
  public void limitFreeSpace(long bytes) {
    usableBytes = Math.min(capacityBytes, usedBytes() + bytes);
  }

  /** Lets another program take all space, including what the node frees later. */
  public void takeAllSpace() {
    usableBytes = 0;
  }

  /** Removes the other program's files. */
  public void returnSpace() {
    usableBytes = capacityBytes;
  }

  /** Whether the simulator has damaged one of the files. */
  public boolean hasDamagedFile() {
    return visibleFiles.values().stream().anyMatch(SimFile::isDamaged);
  }

  /** Whether a file with such a name has writes that were not forced. */
  public boolean isDirty(String prefix, String suffix) {
    for (Map.Entry<String, SimFile> file : visibleFiles.entrySet()) {
      String fileName = file.getKey();
      if (file.getValue().isDirty() && fileName.startsWith(prefix) && fileName.endsWith(suffix)) {
        return true;
      }
    }
    return false;
  }

  /** Whether a file with such a name was created or renamed, and the directory not forced since. */
  public boolean isNameDirty(String prefix, String suffix) {
    for (String given : unforcedNames) {
      if (given.startsWith(prefix) && given.endsWith(suffix) && visibleFiles.containsKey(given)) {
        return true;
      }
    }
    return false;
  }

  /** Whether a write of the log was lost or misdirected and is not repaired yet, or will be. */
  public boolean hasWriteFault() {
    FaultyWrite faulty = faultyWrite;
    boolean isGone =
        faulty != null
            && durableFile(faulty.file) == null
            && !visibleFiles.containsKey(faulty.file);
    if (isGone) {
      faultyWrite = null; // the segment was deleted, for good
    }
    return faultyWrite != null || faults.hasWriteFault();
  }

  /** The node has detected the faulty write and repaired its log. */
  public void logRepaired() {
    faultyWrite = null;
  }

  /**
   * Whether the node cannot detect the faulty write, because no later record proves that data was
   * forced there.
   */
  public boolean hasUndetectableWriteFault() {
    FaultyWrite faulty = hasWriteFault() ? faultyWrite : null;
    SimFile file = faulty == null ? null : durableFile(faulty.file);
    return faulty != null
        && (file == null || BitRot.forcedBytes(file.durableBytes()) <= faulty.offset);
  }

  // The end of a process, and of a volume.

  /** Kills the process. Its completed writes stay in the page cache. */
  public void kill() {
    settleAtEnd();
    visibleFiles.clear();
    visibleFiles.putAll(entries.visible());
    visibleFiles.values().forEach(SimFile::reread);
    endOfProcess();
  }

  /** Cuts the power. Only a part of the unforced data survives. */
  public void losePower() {
    settleAtEnd();
    PowerCutLoss loss = PowerCutLoss.draw(random);
    if (faults.takeTornSector()) {
      loss = PowerCutLoss.NOTHING;
      visibleFiles.entrySet().stream()
          .filter(file -> file.getKey().endsWith(LOG_SUFFIX))
          .forEach(file -> file.getValue().tearSector(random));
    }
    entries.losePower(loss, random);
    unforcedNames.clear();
    visibleFiles.clear();
    visibleFiles.putAll(entries.durable());
    for (SimFile file : visibleFiles.values()) {
      file.losePower(loss, random);
    }
    endOfProcess();
  }

  /** Replaces the volume by an empty one. No process may run. */
  public void wipe() {
    visibleFiles.clear();
    entries.clear();
    journal.clear();
    faultyWrite = null;
    endOfProcess();
  }

  /** Keeps a copy of the volume for {@link #remount}. No process may run. */
  public void keepVolume() {
    formerVolume = null;
    if (!hasWriteFault()) {
      entries.losePower(PowerCutLoss.EVERYTHING, random);
      entries.durable().values().forEach(file -> file.losePower(PowerCutLoss.EVERYTHING, random));
      formerVolume = new TreeMap<>(entries.durable());
      formerVolume.replaceAll((name, file) -> file.durableCopy());
    }
  }

  /** Whether {@link #remount} finds a volume. */
  public boolean hasOldVolume() {
    return formerVolume != null;
  }

  /** Replaces the volume by the one that was kept. No process may run. */
  public void remount() {
    TreeMap<String, SimFile> volume = formerVolume;
    if (volume != null) {
      wipe();
      entries.durable().putAll(volume);
      visibleFiles.putAll(volume);
      formerVolume = null;
    }
  }

  private void endOfProcess() {
    faults.processEnds();
    locked = false;
    notForced = null;
    epoch++;
  }

  private void settleAtEnd() {
    long end = timeline.baseNanos();
    while (!journal.isEmpty()) {
      DiskCall call = journal.remove();
      if (call.endNanos() <= end) {
        call.settle();
      } else if (call.beginNanos() < end) {
        call.settleInPart(random);
      }
    }
  }

  private void settleEndedCalls() {
    while (!journal.isEmpty() && journal.element().endNanos() <= timeline.baseNanos()) {
      journal.remove().settle();
    }
  }

  private void record(long beginNanos, DiskCall.Effect effect) {
    settleEndedCalls();
    journal.add(new DiskCall(beginNanos, timeline.nowNanos(), effect));
  }

  /** The durable file with that name, to be read only, or null. */
  @Nullable SimFile durableFile(String fileName) {
    settleEndedCalls();
    return entries.durable().get(fileName);
  }

  // Calls.

  private void call() {
    observer.called();
    faults.call();
  }

  @Override
  public List<String> list() {
    call();
    return List.copyOf(visibleFiles.keySet());
  }

  @Override
  public boolean exists(String fileName) {
    call();
    return visibleFiles.containsKey(fileName);
  }

  @Override
  public DiskFile create(String fileName) throws IOException {
    if (visibleFiles.containsKey(fileName)) {
      throw new FileAlreadyExistsException(fileName);
    }
    refuseIfDenied("Too many open files");
    observer.creating(fileName);
    SimFile file = new SimFile();
    unforcedNames.add(fileName);
    change(map -> map.put(fileName, file));
    return new OpenFile(fileName, file);
  }

  @Override
  public DiskFile open(String fileName) throws IOException {
    call();
    refuseIfDenied("Too many open files");
    if (!visibleFiles.containsKey(fileName)) {
      observer.missing(fileName);
    }
    return new OpenFile(fileName, found(fileName));
  }

  @Override
  public void rename(String from, String to) throws IOException {
    SimFile file = found(from);
    refuseIfDenied("Disk quota exceeded");
    observer.renaming(from, to);
    if (file.isDamaged() && ValueNames.idOf(to) > 0) {
      // An old segment leaves the page cache, which reveals a lost or misdirected write.
      settleEndedCalls();
      file.reread();
    }
    unforcedNames.add(to);
    change(map -> {
      map.remove(from);
      map.put(to, file);
    });
  }

  @Override
  public void delete(String fileName) throws IOException {
    found(fileName);
    refuseIfDenied("No space left on device");
    observer.deleting(fileName);
    change(map -> map.remove(fileName));
  }

  private void refuseIfDenied(String words) throws IOException {
    if (faults.deniesResources()) {
      throw faults.denied(words);
    }
  }

  @Override
  public void forceDirectory() throws DirectoryNotForced {
    long begin = timeline.nowNanos();
    observer.called();
    DirectoryNotForced before = notForced;
    if (before != null) {
      throw before;
    }
    try {
      faults.force();
    } catch (IOException e) {
      notForced = new DirectoryNotForced(e);
      throw notForced;
    }
    unforcedNames.clear();
    record(begin, DiskCall.Effect.atEnd(entries::force));
  }

  @Override
  public @Nullable Lock tryLock(String fileName) {
    if (locked) {
      return null;
    }
    if (!visibleFiles.containsKey(fileName)) {
      SimFile file = new SimFile();
      change(map -> map.put(fileName, file));
    }
    locked = true;
    int lockEpoch = epoch;
    return () -> locked = locked && lockEpoch != epoch;
  }

  @Override
  public long volumeBytes() {
    return capacityBytes;
  }

  @Override
  public long freeSpaceBytes() {
    call();
    return Math.max(0, usableBytes - usedBytes());
  }

  /** The space that the files take. Takes no time. */
  public long usedBytes() {
    return usedBytes("");
  }

  /** The same for the files whose names have this prefix. */
  public long usedBytes(String prefix) {
    long used = 0;
    for (Map.Entry<String, SimFile> file : visibleFiles.entrySet()) {
      if (file.getKey().startsWith(prefix)) {
        used += spaceFor(file.getKey(), file.getValue().sizeBytes());
      }
    }
    return used;
  }

  private static long spaceFor(String fileName, long bytes) {
    return fileName.startsWith(UNSCALED_FILE) ? bytes / SCALE : bytes;
  }

  @Override
  public String describe(String fileName) {
    return name + "/" + fileName;
  }

  private void change(DirectoryEntries.Change change) {
    long begin = timeline.nowNanos();
    call();
    change.applyTo(visibleFiles);
    record(begin, DiskCall.Effect.atBegin(() -> entries.change(change)));
  }

  private SimFile found(String fileName) throws NoSuchFileException {
    SimFile file = visibleFiles.get(fileName);
    if (file == null) {
      throw new NoSuchFileException(fileName);
    }
    return file;
  }

  private final class OpenFile implements DiskFile {
    private final String fileName;
    private final SimFile file;
    private final int openedIn = epoch;
    private boolean closed;

    OpenFile(String fileName, SimFile file) {
      this.fileName = fileName;
      this.file = file;
    }

    @Override
    public void write(ByteBuffer[] buffers, long offset) throws IOException {
      checkOpen();
      long begin = timeline.nowNanos();
      byte[] bytes = joined(buffers);
      refuseIfFull(offset + bytes.length);
      if (faults.deniesResources()) {
        byte[] part = DiskCall.firstSectors(bytes, 12);
        file.see(offset, part);
        record(begin, DiskCall.Effect.atEnd(() -> file.settleWrite(offset, part)));
        throw faults.denied("No space left on device");
      }
      faults.write(bytes.length);
      file.see(offset, bytes);
      long landing = landing(offset);
      if (landing < 0) {
        return;
      }
      record(
          begin,
          new DiskCall.Effect(
              () -> file.settleWrite(landing, bytes),
              cut -> file.settleWrite(landing, DiskCall.firstSectors(bytes, cut))));
    }

    /** The offset to which a write really goes; -1 if it is lost. */
    private long landing(long offset) {
      boolean ofLog = fileName.endsWith(LOG_SUFFIX) && offset >= SimFile.SECTOR;
      DiskFaults.WriteFault fault = ofLog ? faults.takeWriteFault() : null;
      if (fault == null) {
        return offset;
      }
      file.markDamaged();
      faultyWrite = new FaultyWrite(fileName, offset);
      long sector = Xoshiro256.between(random, 0, offset / SimFile.SECTOR - 1);
      return fault == DiskFaults.WriteFault.LOSE ? -1 : sector * SimFile.SECTOR;
    }

    private void refuseIfFull(long end) throws IOException {
      if (end > file.sizeBytes() && freeSpaceBytes() < spaceFor(fileName, end - file.sizeBytes())) {
        throw faults.denied("No space left on device");
      }
    }

    @Override
    public int read(ByteBuffer target, long offset) throws IOException {
      checkOpen();
      call();
      timeline.spend((offset / SimFile.SECTOR + epoch) % 3 == 0 ? 0 : COLD_READ_NANOS);
      return file.read(target, offset);
    }

    @Override
    public void force() throws IOException {
      checkOpen();
      long begin = timeline.nowNanos();
      try {
        faults.force();
      } catch (IOException failed) {
        file.forceFailed();
        record(begin, DiskCall.Effect.atEnd(file::settleFailedForce));
        throw failed;
      }
      file.seeForced();
      record(begin, DiskCall.Effect.atEnd(file::settleForce));
    }

    @Override
    public long sizeBytes() throws IOException {
      checkOpen();
      return file.sizeBytes();
    }

    @Override
    public void close() {
      closed = true;
    }

    private void checkOpen() throws IOException {
      observer.called();
      if (closed || openedIn != epoch) {
        throw new IOException("file " + fileName + " is closed");
      }
    }
  }

  private static byte[] joined(ByteBuffer[] buffers) {
    int length = 0;
    for (ByteBuffer buffer : buffers) {
      length += buffer.remaining();
    }
    byte[] bytes = new byte[length];
    int at = 0;
    for (ByteBuffer buffer : buffers) {
      int count = buffer.remaining();
      buffer.get(bytes, at, count);
      at += count;
    }
    return bytes;
  }
}
