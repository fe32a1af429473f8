package raftkv.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import raftkv.errors.DirectoryNotForced;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;

/**
 * A disk in memory that can crash: a {@link PowerCutOutcome} decides which unforced sectors and
 * names survive. Keeps a readable trace of every call that changes something. Calls a {@link Guard}
 * before every call, which may throw an error or a {@link PowerCut}.
 *
 * <p>After a failed force the unforced data can still be read, but a later force does not write it:
 * Linux marks such pages as clean.
 *
 * <p>For one thread at a time. Deterministic: it uses neither a clock nor random numbers.
 */
public final class MemoryDisk implements Disk {
  /** Called before each call, reads included. The disk's call throws what the guard throws. */
  @FunctionalInterface
  public interface Guard {
    void before(String call) throws IOException;

    /** Cuts the power before the first call whose description begins with this. */
    static Guard cutPowerBefore(String callBegin) {
      return call -> {
        if (call.startsWith(callBegin)) {
          throw new PowerCut(call);
        }
      };
    }

    /** Fails every call whose description begins with this. */
    static Guard fail(String callBegin, String message) {
      return call -> {
        if (call.startsWith(callBegin)) {
          throw new IOException(message);
        }
      };
    }
  }

  /** The power was cut: nothing reaches the disk after this. */
  public static final class PowerCut extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public PowerCut(String call) {
      super("power cut before " + call);
    }
  }

  /** A change of the directory that is not forced: a name is removed, added, or both. */
  private record NameChange(
      @Nullable String gone, @Nullable String come, @Nullable MemoryFile file) {
    void applyTo(SortedMap<String, MemoryFile> names) {
      if (gone != null) {
        names.remove(gone);
      }
      if (come != null && file != null) {
        names.put(come, file);
      }
    }
  }

  private final SortedMap<String, MemoryFile> names;
  private final SortedMap<String, MemoryFile> durableNames;
  private final List<NameChange> unforcedChanges = new ArrayList<>();
  private final List<String> trace = new ArrayList<>();
  private final List<String> locked = new ArrayList<>();
  private final Map<MemoryFile, Long> flippedOnDevice = new HashMap<>();
  private @Nullable String directIoProblem;
  private Guard guard = call -> {};
  private boolean off;
  private long writes;
  private int openFiles;
  private long freeSpaceBytes = 1L << 40;
  private long capacityBytes = Long.MAX_VALUE;

  /** An empty disk. */
  public MemoryDisk() {
    this(new TreeMap<>());
  }

  private MemoryDisk(SortedMap<String, MemoryFile> durable) {
    names = new TreeMap<>(durable);
    durableNames = durable;
  }

  /** Cuts the power; returns the disk as it is afterwards. This object takes no more calls. */
  public MemoryDisk crash(PowerCutOutcome outcome) {
    off = true;
    return afterPowerCut(outcome);
  }

  /** The disk as it would be after a power cut now. This object can be used further. */
  public MemoryDisk afterPowerCut(PowerCutOutcome outcome) {
    SortedMap<String, MemoryFile> left = new TreeMap<>(durableNames);
    long surviving = outcome.nameChangeBits(unforcedChanges.size());
    for (int i = 0; i < unforcedChanges.size(); i++) {
      if ((surviving >>> i & 1) == 1) {
        unforcedChanges.get(i).applyTo(left);
      }
    }
    left.replaceAll((name, file) -> file.afterCrash(outcome, writes));
    MemoryDisk next = new MemoryDisk(left);
    next.capacityBytes = capacityBytes;
    return next;
  }

  /**
   * The disk after the process was killed: the next process sees all data, and what is unforced
   * stays unforced.
   */
  public MemoryDisk afterKill() {
    IdentityHashMap<MemoryFile, MemoryFile> copies = new IdentityHashMap<>();
    SortedMap<String, MemoryFile> durable = new TreeMap<>();
    durableNames.forEach(
        (name, file) -> durable.put(name, copies.computeIfAbsent(file, MemoryFile::copy)));
    MemoryDisk next = new MemoryDisk(durable);
    next.writes = writes;
    next.capacityBytes = capacityBytes;
    for (NameChange change : unforcedChanges) {
      MemoryFile file =
          change.file == null ? null : copies.computeIfAbsent(change.file, MemoryFile::copy);
      next.change(new NameChange(change.gone, change.come, file));
    }
    return next;
  }

  /** A sector of an unforced write whose loss would change the file. */
  public record LooseSector(int fromLast, int sector) {}

  /** These sectors, in the order of writing. */
  public List<LooseSector> looseSectors() {
    Set<MemoryFile> files = Collections.newSetFromMap(new IdentityHashMap<>());
    files.addAll(names.values());
    files.addAll(durableNames.values());
    List<LooseSector> loose = new ArrayList<>();
    files.forEach(file -> loose.addAll(file.looseSectors(writes)));
    loose.sort(
        Comparator.comparingInt(LooseSector::fromLast)
            .reversed()
            .thenComparingInt(LooseSector::sector));
    return loose;
  }

  /** The number of unforced changes of the directory. */
  public int looseNameChanges() {
    return unforcedChanges.size();
  }

  /**
   * Every call so far that changed something, such as {@code write log 512+512} (offset and
   * length).
   */
  public List<String> trace() {
    return List.copyOf(trace);
  }

  /** Adds a line to the trace, to show when something happened. */
  public void note(String line) {
    trace.add(line);
  }

  /** Sets the guard. */
  public void guard(Guard newGuard) {
    guard = newGuard;
  }

  /** Caps the result of {@link #freeSpaceBytes()}, whatever is written or deleted. */
  public void freeSpace(long bytes) {
    freeSpaceBytes = bytes;
  }

  /** Limits the total size of the files, also after a crash. Writes beyond it get ENOSPC. */
  public void capacity(long bytes) {
    capacityBytes = bytes;
  }

  /** The total size of the files. */
  public long usedBytes() {
    return names.values().stream().mapToLong(MemoryFile::sizeBytes).sum();
  }

  /** Drops the clean pages of the page cache, also those that a failed force has left unwritten. */
  public void evict() {
    names.values().forEach(MemoryFile::evict);
  }

  /** A file's contents as a reader sees them. */
  public byte[] contents(String name) {
    return existing(name).contents();
  }

  /** Replaces a file's contents, bypassing the cache. The array must not be changed afterwards. */
  public void damage(String name, byte[] contents) {
    names.computeIfAbsent(name, missing -> new MemoryFile()).damage(contents);
    durableNames.put(name, existing(name));
  }

  /** Flips a bit that only direct reads see: the page cache keeps the intact byte. */
  public void flipOnDevice(String name, long offset) {
    flippedOnDevice.put(existing(name), offset);
  }

  public void directIoProblem(String problem) {
    directIoProblem = problem;
  }

  /** The length of the last unforced write, 0 if everything is forced. */
  public int lastUnforcedBytes() {
    return names.values().stream()
        .flatMap(file -> file.unforced().stream())
        .filter(write -> write.sequence() == writes)
        .mapToInt(write -> write.bytes().length())
        .sum();
  }

  @Override
  public List<String> list() throws IOException {
    ask("list");
    return List.copyOf(names.keySet());
  }

  @Override
  public boolean exists(String name) throws IOException {
    ask("exists " + name);
    return names.containsKey(name);
  }

  @Override
  public DiskFile create(String name) throws IOException {
    ask("create " + name);
    if (names.containsKey(name)) {
      throw new FileAlreadyExistsException(name);
    }
    trace.add("create " + name);
    MemoryFile file = new MemoryFile();
    change(new NameChange(null, name, file));
    return new OpenFile(name, file);
  }

  @Override
  public DiskFile open(String name) throws IOException {
    ask("open " + name);
    return new OpenFile(name, found(name));
  }

  @Override
  public DiskFile openDirect(String name) throws IOException {
    OpenFile file = (OpenFile) open(name);
    file.flippedOffset = flippedOnDevice.getOrDefault(found(name), -1L);
    return file;
  }

  @Override
  public @Nullable String directIoProblem() {
    return directIoProblem;
  }

  @Override
  public void rename(String from, String to) throws IOException {
    ask("rename " + from + " " + to);
    MemoryFile file = found(from);
    trace.add("rename " + from + " " + to);
    change(new NameChange(from, to, file));
  }

  @Override
  public void delete(String name) throws IOException {
    ask("delete " + name);
    found(name);
    trace.add("delete " + name);
    change(new NameChange(name, null, null));
  }

  @Override
  public void forceDirectory() throws DirectoryNotForced {
    try {
      ask("force directory");
    } catch (IOException e) {
      throw new DirectoryNotForced(e);
    }
    trace.add("force directory");
    unforcedChanges.forEach(change -> change.applyTo(durableNames));
    unforcedChanges.clear();
  }

  @Override
  public @Nullable Lock tryLock(String name) throws IOException {
    ask("lock " + name);
    if (locked.contains(name)) {
      return null;
    }
    trace.add("lock " + name);
    if (!names.containsKey(name)) {
      MemoryFile file = new MemoryFile();
      change(new NameChange(null, name, file));
    }
    locked.add(name);
    return () -> {
      ask("unlock " + name);
      trace.add("unlock " + name);
      locked.remove(name);
    };
  }

  /** Without a capacity, a size whose margin is two segments of 64 KiB, whatever is written. */
  @Override
  public long volumeBytes() {
    return capacityBytes == Long.MAX_VALUE ? 512 << 10 : capacityBytes;
  }

  @Override
  public long freeSpaceBytes() {
    return Math.min(freeSpaceBytes, Math.max(0, capacityBytes - usedBytes()));
  }

  @Override
  public String describe(String name) {
    return "disk/" + name;
  }

  private void ask(String call) throws IOException {
    if (off) {
      throw new PowerCut(call);
    }
    guard.before(call);
  }

  private void change(NameChange change) {
    change.applyTo(names);
    unforcedChanges.add(change);
  }

  private MemoryFile found(String name) throws NoSuchFileException {
    MemoryFile file = names.get(name);
    if (file == null) {
      throw new NoSuchFileException(name);
    }
    return file;
  }

  private MemoryFile existing(String name) {
    MemoryFile file = names.get(name);
    if (file == null) {
      throw new IllegalArgumentException("no file " + name);
    }
    return file;
  }

  public int openFiles() {
    return openFiles;
  }

  private final class OpenFile implements DiskFile {
    private final String name;
    private final MemoryFile file;
    private boolean closed;
    private long flippedOffset = -1;

    OpenFile(String name, MemoryFile file) {
      this.name = name;
      this.file = file;
      openFiles++;
    }

    @Override
    public void write(ByteBuffer[] buffers, long offset) throws IOException {
      int length = 0;
      for (ByteBuffer buffer : buffers) {
        length += buffer.remaining();
      }
      String call = "write " + name + " " + offset + "+" + length;
      askOpen(call);
      long growth = offset + length - file.sizeBytes();
      if (growth > 0 && growth > capacityBytes - usedBytes()) {
        throw new IOException("No space left on device");
      }
      ByteBuffer all = ByteBuffer.allocate(length);
      for (ByteBuffer buffer : buffers) {
        all.put(buffer);
      }
      trace.add(call);
      file.write(++writes, offset, all.array());
    }

    @Override
    public int read(ByteBuffer target, long offset) throws IOException {
      askOpen("read " + name + " " + offset + "+" + target.remaining());
      int begin = target.position();
      int count = file.read(target, offset);
      if (flippedOffset >= offset && flippedOffset < offset + count) {
        int at = begin + (int) (flippedOffset - offset);
        target.put(at, (byte) (target.get(at) ^ 1));
      }
      return count;
    }

    @Override
    public void force() throws IOException {
      try {
        askOpen("force " + name);
      } catch (IOException failed) {
        file.failForce();
        throw failed;
      }
      trace.add("force " + name);
      file.force();
    }

    @Override
    public long sizeBytes() throws IOException {
      askOpen("size " + name);
      return file.sizeBytes();
    }

    @Override
    public void close() {
      openFiles -= closed ? 0 : 1;
      closed = true;
    }

    private void askOpen(String call) throws IOException {
      if (closed) {
        throw new IOException("file " + name + " is closed");
      }
      ask(call);
    }
  }
}
