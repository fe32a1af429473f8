package raftkv.archive;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import raftkv.os.OperatingSystem;

/**
 * Adds files to an archive, merges small ones and prunes old ones. A file gets its name when it is
 * complete and durable, and never changes. One thread may append while another merges and prunes.
 */
public final class ArchiveWriter implements AutoCloseable {
  /** Segments are merged once there are this many in a row, or they reach {@link #MERGE_BYTES}. */
  public static final int MERGE_FILES = 300;

  static final long MERGE_BYTES = 64 << 20;

  /** One large fsync at the end would stall the WAL of a node on the same device. */
  private static final long SYNC_BYTES = 8 << 20;

  private static final String DAMAGED = ".damaged";

  private final Path directory;
  private final FileChannel lock;

  private interface Contents {
    void writeTo(Segment.BlockConsumer file) throws IOException;
  }

  private ArchiveWriter(Path directory, FileChannel lock) {
    this.directory = directory;
    this.lock = lock;
  }

  /**
   * Locks a directory, which is created if necessary, and deletes unfinished files. The operating
   * system releases the lock when the process ends.
   */
  public static ArchiveWriter open(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      Files.createDirectories(directory, OperatingSystem.privateDirectory());
      OperatingSystem.syncDirectory(directory.toAbsolutePath().resolve(".."));
    }
    FileChannel lock =
        FileChannel.open(
            directory.resolve(FileName.LOCK), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    try {
      if (!tryLock(lock)) {
        throw new IOException("another archiver is using this directory");
      }
      for (Path file : FileName.files(directory)) {
        if (String.valueOf(file.getFileName()).matches("(base|log)-.*\\" + FileName.UNFINISHED)) {
          Files.delete(file);
        }
      }
      // A killed predecessor may have renamed a file without this.
      OperatingSystem.syncDirectory(directory);
      return new ArchiveWriter(directory, lock);
    } catch (IOException failed) {
      lock.close();
      throw failed;
    }
  }

  private static boolean tryLock(FileChannel lock) throws IOException {
    try {
      return lock.tryLock() != null;
    } catch (OverlappingFileLockException heldByThisProcess) {
      return false;
    }
  }

  public Path directory() {
    return directory;
  }

  /** Where the backup with this index belongs. */
  public Path basePath(long index) {
    return FileName.ofBase(index).in(directory);
  }

  /** A path for a temporary file. Readers ignore it, and {@link #open} deletes it. */
  public Path scratchPath(String purpose) {
    return directory.resolve("log-" + purpose + FileName.UNFINISHED);
  }

  /**
   * Writes a segment. It is durable on return.
   *
   * @param startsLog whether the entries before these were never archived
   * @param blocks consecutive, with at least one entry among them
   */
  public Segment append(String clusterId, boolean startsLog, List<Block> blocks)
      throws IOException {
    long first = blocks.get(0).previousIndex() + 1;
    long last = blocks.getLast().mark().index();
    if (last < first) {
      throw new IllegalArgumentException("a segment needs an entry");
    }
    long size = Segment.HEADER_BYTES + blocks.stream().mapToLong(Segment::sizeOf).sum();
    Path path = FileName.ofSegment(first, last).in(directory);
    return write(
        new Segment(path, clusterId, first, last, size, startsLog, false),
        file -> {
          for (Block block : blocks) {
            file.accept(block);
          }
        });
  }

  /** Reads a whole segment, and returns its last entries with the last mark. */
  public Block lastEntries(Segment segment) throws IOException {
    ByteString[] entries = {ByteString.EMPTY};
    Mark mark =
        segment.read(each -> entries[0] = each.entries().isEmpty() ? entries[0] : each.entries());
    return new Block(entries[0], mark);
  }

  /**
   * Reads a whole segment, and returns those of its entries that lie after one index and up to
   * another. The mark has a state hash only if the segment has one for that last index.
   */
  public Block entriesBetween(Segment segment, long afterIndex, long lastIndex) throws IOException {
    ByteString.Output entries = ByteString.newOutput();
    Mark[] mark = {new Mark(lastIndex, "", 0)};
    segment.read(block -> {
      ByteBuffer bytes = block.entries().asReadOnlyByteBuffer().slice();
      for (long index = block.previousIndex() + 1; bytes.hasRemaining(); index++) {
        int start = bytes.position();
        bytes.position(start + Block.nextEntryBytes(bytes));
        if (afterIndex < index && index <= lastIndex) {
          block.entries().substring(start, bytes.position()).writeTo(entries);
        }
      }
      if (block.mark().index() == lastIndex && !block.mark().stateHash().isEmpty()) {
        mark[0] = block.mark();
      }
    });
    return new Block(entries.toByteString(), mark[0]);
  }

  /**
   * Checks every byte of a base or segment.
   *
   * @throws ArchiveException if it is damaged
   */
  public void verify(String name) throws IOException {
    Path file = directory.resolve(name);
    if (Objects.requireNonNull(FileName.parse(file)).isBase()) {
      Base.open(file).verify(bytes -> {});
    } else {
      Segment.open(file).lastMark();
    }
  }

  /** Takes a damaged file out of the archive, and returns its new path. It is pruned as before. */
  public Path setAside(String name) throws IOException {
    Path renamed = directory.resolve(name + DAMAGED);
    Files.move(directory.resolve(name), renamed, StandardCopyOption.ATOMIC_MOVE);
    OperatingSystem.syncDirectory(directory);
    return renamed;
  }

  /**
   * Moves all bases and segments into a subdirectory named after their cluster, and returns it. The
   * newest goes last, so after a kill the archive still ends where it did.
   */
  public Path moveAside(String clusterId) throws IOException {
    Path aside = directory.resolve(clusterId);
    Files.createDirectories(aside, OperatingSystem.privateDirectory());
    for (FileName damaged : namesSetAside()) {
      String name = damaged + DAMAGED;
      Files.move(directory.resolve(name), aside.resolve(name), StandardCopyOption.ATOMIC_MOVE);
    }
    List<FileName> names = FileName.list(directory);
    names.sort(Comparator.comparingLong(FileName::lastIndex));
    for (FileName name : names) {
      Files.move(name.in(directory), name.in(aside), StandardCopyOption.ATOMIC_MOVE);
    }
    OperatingSystem.syncDirectory(aside);
    OperatingSystem.syncDirectory(directory);
    return aside;
  }

  /** Whether the directory has a file that was {@linkplain #setAside set aside}. */
  public boolean hasSetAside() throws IOException {
    return !namesSetAside().isEmpty();
  }

  private List<FileName> namesSetAside() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .map(Path::toString)
          .filter(file -> file.endsWith(DAMAGED))
          .map(file -> FileName.parse(Path.of(file.substring(0, file.length() - DAMAGED.length()))))
          .filter(Objects::nonNull)
          .toList();
    }
  }

  /** Merges runs of {@link #MERGE_FILES}. */
  public void merge(Archive archive) throws IOException {
    merge(archive, MERGE_FILES);
  }

  /**
   * Copies each run of small segments into one, once it is full or ends at a gap. The small ones
   * stay until {@link #prune}.
   *
   * @param files the length of a full run
   * @throws ArchiveException if one of them is damaged
   */
  public void merge(Archive archive, int files) throws IOException {
    List<Segment> run = new ArrayList<>();
    long bytes = 0;
    for (Segment segment : archive.log()) {
      if (!run.isEmpty() && run.getLast().lastIndex() + 1 != segment.firstIndex()) {
        if (run.size() > 1 && segment.startsLog()) {
          mergeRun(run);
        }
        run.clear();
      }
      if (segment.merged() || segment.sizeBytes() >= MERGE_BYTES) {
        run.clear();
        continue;
      }
      bytes = (run.isEmpty() ? 0 : bytes) + segment.sizeBytes();
      run.add(segment);
      if (run.size() >= files || bytes >= MERGE_BYTES) {
        mergeRun(run);
        run.clear();
      }
    }
  }

  private void mergeRun(List<Segment> run) throws IOException {
    write(
        Segment.spanning(run, true),
        file -> {
          for (Segment segment : run) {
            segment.read(file);
          }
        });
  }

  /**
   * Deletes the chains before the newest {@code keep}, and segments that a merged one contains.
   * Files of other clusters and unknown files stay.
   *
   * @param isSettled whether a file is so old that what it replaces may be deleted. A copy that
   *     listed the directory before the file appeared still needs the others
   * @return the bases that were deleted
   * @throws ArchiveException if a replacement is damaged; what it replaces stays
   */
  public List<Base> prune(Archive archive, int keep, Predicate<Path> isSettled) throws IOException {
    List<Base> settled =
        archive.chains().stream().map(Chain::base).filter(b -> isSettled.test(b.path())).toList();
    List<Base> deleted = new ArrayList<>();
    if (!settled.isEmpty()) {
      Base oldestKept = settled.get(Math.max(0, settled.size() - keep));
      archive.chains().stream()
          .map(Chain::base)
          .takeWhile(base -> base.index() < oldestKept.index())
          .forEach(deleted::add);
      if (!deleted.isEmpty()) {
        oldestKept.verify(bytes -> {});
      }
      for (Base base : deleted) {
        Files.deleteIfExists(base.path());
      }
      if (settled.size() >= keep) {
        deleteBefore(archive, oldestKept.index());
      }
    }
    List<Segment> small = archive.allSegments().stream().filter(each -> !each.merged()).toList();
    for (Segment segment : archive.log()) {
      if (segment.merged() && isSettled.test(segment.path())) {
        deleteParts(small, segment);
      }
    }
    return deleted;
  }

  /**
   * Deletes a chain that lies between two gaps, with all the log between those. The newest file
   * goes first, so that a kill leaves a shorter chain.
   */
  public void delete(Archive archive, Chain chain) throws IOException {
    long previousEnd = archive.chains().get(archive.chains().indexOf(chain) - 1).lastIndex();
    List<Segment> segments = archive.allSegments();
    for (int i = segments.size() - 1; i >= 0; i--) {
      Segment segment = segments.get(i);
      if (segment.firstIndex() > previousEnd && segment.lastIndex() <= chain.lastIndex()) {
        Files.deleteIfExists(segment.path());
      }
    }
    Files.deleteIfExists(chain.base().path());
  }

  private void deleteBefore(Archive archive, long baseIndex) throws IOException {
    List<FileName> names = new ArrayList<>(archive.unusableFiles());
    archive.allSegments().forEach(segment -> names.add(segment.name()));
    for (FileName name : names) {
      if (name.lastIndex() < baseIndex) {
        Files.deleteIfExists(name.in(directory));
      }
    }
    for (FileName name : namesSetAside()) {
      if (name.lastIndex() < baseIndex) {
        Files.deleteIfExists(directory.resolve(name + DAMAGED));
      }
    }
  }

  private static void deleteParts(List<Segment> small, Segment merged) throws IOException {
    List<Segment> parts =
        small.stream()
            .filter(part -> part.firstIndex() >= merged.firstIndex())
            .filter(part -> part.lastIndex() <= merged.lastIndex())
            .toList();
    if (!parts.isEmpty() && Files.exists(merged.path())) {
      merged.lastMark();
      for (Segment part : parts) {
        Files.deleteIfExists(part.path());
      }
    }
  }

  private Segment write(Segment segment, Contents contents) throws IOException {
    // Java gives such a file the mode 0600.
    Path unfinished = Files.createTempFile(directory, "log-", FileName.UNFINISHED);
    try {
      try (FileChannel file = FileChannel.open(unfinished, StandardOpenOption.WRITE)) {
        write(file, segment.encodeHeader());
        contents.writeTo(block -> write(file, Segment.encode(block)));
        file.force(true);
      }
      Files.move(unfinished, segment.path(), StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(unfinished);
    }
    OperatingSystem.syncDirectory(directory);
    return segment;
  }

  private static void write(FileChannel file, ByteBuffer bytes) throws IOException {
    long start = file.position();
    int length = bytes.limit();
    while (bytes.position() < length) {
      file.write(bytes.limit(Math.min(length, bytes.position() + FileBytes.STEP_BYTES)));
    }
    if ((start + length) / SYNC_BYTES > start / SYNC_BYTES) {
      file.force(false);
    }
  }

  /** Releases the lock. */
  @Override
  public void close() throws IOException {
    lock.close();
  }
}
