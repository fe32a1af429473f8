package raftkv.cli.backup;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.archive.Archive;
import raftkv.archive.ArchiveException;
import raftkv.archive.ArchiveWriter;
import raftkv.archive.Base;
import raftkv.archive.Chain;
import raftkv.archive.FileName;
import raftkv.archive.Problem;
import raftkv.cli.common.FileError;
import raftkv.client.KvException;
import raftkv.proto.kv.v1.BackupResponse;

/**
 * Takes base backups, rechecks, merges and prunes, on a thread of its own so that the log never
 * waits for it. Each pass decides from the directory alone, so it also repairs what a kill or a
 * deleted file has left.
 */
public final class ArchiveUpkeep implements Runnable {
  private static final Duration INTERVAL = Duration.ofSeconds(30);

  /** How long a replaced file stays, for copies and restores that have already listed it. */
  static final Duration GRACE = Duration.ofMinutes(5);

  /** Each attempt may cost a node a snapshot, so the pause doubles up to this. */
  private static final Duration MAX_BASE_PAUSE = Duration.ofMinutes(5);

  private static final Duration MIN_BASE_PAUSE = Duration.ofSeconds(1);
  private static final Duration SPACE_INTERVAL = Duration.ofSeconds(5);

  /** After this, the next base may be smaller than the one that did not fit. */
  private static final Duration MAX_SPACE_WAIT = Duration.ofHours(1);

  private static final Duration POLL = Duration.ofMillis(50);

  private static final String BASE = "base";
  private static final String FILES = "files";

  private final ArchiveWriter writer;
  private final Archiver.Settings settings;
  private final ArchiverLog log;
  private final LongSupplier durableIndex;
  private final Supplier<Archiver.Source> source;
  private final ArchiverClock clock;
  private final Retention retention;
  private final Recheck recheck;

  /** Files that every scan reads whole, and so leaves out while that fails. */
  private final Set<String> suspects = ConcurrentHashMap.newKeySet();

  private Consumer<Set<FileName>> pruned = files -> {};
  private List<Problem> reported = List.of();
  private Duration basePause = Duration.ZERO;
  private long baseDueNanos;
  private @Nullable Long passDueNanos;
  private volatile boolean woken;
  private volatile long baseBytes;
  private volatile long baseAfterIndex;
  private volatile Coverage coverage = Coverage.NONE;
  private volatile boolean needsSpace;

  ArchiveUpkeep(
      ArchiveWriter writer,
      Archiver.Settings settings,
      ArchiverLog log,
      ArchiverClock clock,
      LongSupplier durableIndex,
      Supplier<Archiver.Source> source) {
    this.writer = writer;
    this.settings = settings;
    this.log = log;
    this.clock = clock;
    this.durableIndex = durableIndex;
    this.source = source;
    this.retention = new Retention(settings.keep(), settings.baseEvery(), clock::modifiedMillis);
    this.recheck = new Recheck(clock);
    this.baseDueNanos = clock.nanos();
  }

  /** Sets who learns which files a pass has pruned. Precedes the first pass. */
  void onPruned(Consumer<Set<FileName>> listener) {
    pruned = listener;
  }

  /** The bases, and the segments that no other contains. */
  static Set<FileName> filesOf(Archive archive) {
    Set<FileName> names = new HashSet<>();
    archive.chains().forEach(chain -> names.add(FileName.ofBase(chain.base().index())));
    archive.log().forEach(segment -> names.add(segment.name()));
    return names;
  }

  /** What the last pass found. */
  Coverage coverage() {
    return coverage;
  }

  /** Whether the bases reach as far back as {@code --keep} promises. */
  boolean coversPeriod(Archive archive) {
    return retention.chainsToKeep(archive.chains()) <= archive.chains().size();
  }

  /** The first pass waits for this. */
  void wake() {
    woken = true;
  }

  /** Has a base taken as soon as the log is beyond an index, unless the archive has such a base. */
  void requestBaseAfter(long index) {
    baseAfterIndex = index;
  }

  /** Has the next pass delete replaced files without the usual delay. */
  void freeSpace() {
    if (!needsSpace) {
      needsSpace = true;
      wake();
    }
  }

  /**
   * Renames a damaged file. Then a restart does not forget the damage, and a copy tool does not
   * replace a good file with it.
   */
  void onDamaged(ArchiveException damage) {
    suspects.add(damage.fileName());
    try {
      if (damage.problem().kind() == Problem.Kind.DAMAGED) {
        Path renamed = writer.setAside(damage.fileName());
        log.warn(damage.getMessage() + "; renamed it to " + renamed.getFileName());
      }
    } catch (IOException failed) {
      log.warn(FILES, damage.getMessage() + "; cannot rename it in " + describe(failed));
    }
  }

  /** Reads the headers of a cluster's files. Without an id, takes the one with the last index. */
  Archive scan(String clusterId) throws IOException {
    Archive all = Archive.scan(writer.directory(), suspects);
    List<String> ids = all.clusterIds();
    if (ids.isEmpty() || (ids.size() == 1 && ids.contains(clusterId))) {
      return all;
    }
    return all.of(clusterId.isEmpty() ? ids.getLast() : clusterId);
  }

  private Archive scan() throws IOException {
    return scan(source.get().clusterId());
  }

  @Override
  public void run() {
    try {
      while (true) {
        if (isDue()) {
          check();
        } else {
          clock.sleep(POLL);
        }
      }
    } catch (InterruptedException stopped) {
      // The archiver ends.
    }
  }

  public boolean isDue() {
    return woken || (passDueNanos != null && clock.nanos() - passDueNanos >= 0);
  }

  /** One pass. */
  public void check() throws InterruptedException {
    woken = false;
    try {
      Archive archive = survey();
      if (recheck(archive)) {
        archive = survey();
      }
      if (needsBase(archive) && mayTryBase()) {
        takeBase();
        archive = survey();
      }
      tidy(archive);
      log.clear(FILES);
    } catch (ArchiveException damage) {
      if (!suspects.contains(damage.fileName())) {
        wake();
      }
      onDamaged(damage);
    } catch (IOException | UncheckedIOException failed) {
      throwIfStopped();
      needsSpace = true;
      log.warn(FILES, "cannot merge or prune in " + describe(failed));
    }
    long pauseNanos = INTERVAL.toNanos();
    if (!basePause.isZero()) {
      long left = baseDueNanos - clock.nanos();
      pauseNanos = Math.min(pauseNanos, left > 0 ? left : SPACE_INTERVAL.toNanos());
    }
    passDueNanos = clock.nanos() + pauseNanos;
  }

  /** Scans the directory, and publishes what can be restored. */
  private Archive survey() throws IOException, InterruptedException {
    long index = durableIndex.getAsLong();
    try {
      Archive archive = scan();
      // After an interrupt, every read fails.
      throwIfStopped();
      boolean hasBadFile = archive.problems().stream().anyMatch(ArchiveUpkeep::isBadFile);
      if (!hasBadFile) {
        suspects.clear();
      }
      coverage = Coverage.of(archive, index, hasBadFile || writer.hasSetAside(), clock);
      if (!archive.chains().isEmpty()) {
        report(archive.problems());
      }
      return archive;
    } catch (IOException | UncheckedIOException unreadable) {
      // On an idle cluster, no failed write would show that the directory is gone.
      coverage = Coverage.NONE;
      throw unreadable;
    }
  }

  private static boolean isBadFile(Problem problem) {
    return problem.kind() == Problem.Kind.DAMAGED || problem.kind() == Problem.Kind.UNREADABLE;
  }

  /** Reads the files that are due, and returns whether any has failed. */
  private boolean recheck(Archive archive) throws InterruptedException {
    boolean failed = false;
    for (String name : recheck.next(archive)) {
      try {
        writer.verify(name);
      } catch (NoSuchFileException pruned) {
        // It was deleted since the round began.
      } catch (ArchiveException damage) {
        onDamaged(damage);
        failed = true;
      } catch (IOException unreadable) {
        throwIfStopped();
        suspects.add(name);
        failed = true;
      }
    }
    return failed;
  }

  private boolean needsBase(Archive archive) {
    List<Chain> chains = archive.chains();
    if (!coverage.reachesLog()) {
      return true;
    }
    Base newest = chains.getLast().base();
    long index = durableIndex.getAsLong();
    long after = baseAfterIndex;
    boolean needed =
        (index > newest.index() && isOlder(newest.path(), settings.baseEvery()))
            || (index > after && newest.index() <= after);
    if (!needed) {
      basePause = Duration.ZERO;
    }
    return needed;
  }

  /** While the last attempt's base would still not fit, no node is asked for a snapshot. */
  private boolean mayTryBase() {
    long overdueNanos = clock.nanos() - baseDueNanos;
    return overdueNanos >= 0
        && (writer.directory().toFile().getUsableSpace() >= baseBytes
            || overdueNanos >= MAX_SPACE_WAIT.toNanos());
  }

  private void report(List<Problem> problems) {
    problems.stream()
        .filter(problem -> problem.kind() != Problem.Kind.NOTE && !reported.contains(problem))
        .forEach(problem -> log.warn(problem.message()));
    reported = problems;
  }

  private void tidy(Archive before) throws IOException, InterruptedException {
    boolean urgent = needsSpace;
    needsSpace = false;
    Predicate<Path> isSettled = file -> urgent || isOlder(file, GRACE);
    List<Chain> settled =
        before.chains().stream().filter(chain -> isSettled.test(chain.base().path())).toList();
    for (Base base : writer.prune(before, retention.chainsToKeep(settled), isSettled)) {
      log.info("deleted the chain of " + base.path().getFileName());
    }
    // A base that the log has not reached yet would look as if it followed a gap.
    long index = durableIndex.getAsLong();
    Archive archive = survey();
    for (Chain chain; (chain = retention.surplus(upTo(index, archive))) != null; ) {
      writer.delete(archive, chain);
      log.warn("deleted the chain of " + chain.base().path().getFileName() + ", between two gaps");
      archive = survey();
    }
    Set<FileName> gone = filesOf(before);
    gone.removeAll(filesOf(archive));
    pruned.accept(gone);
    writer.merge(archive, settings.mergeFiles());
  }

  private static List<Chain> upTo(long index, Archive archive) {
    return archive.chains().stream().filter(chain -> chain.base().index() <= index).toList();
  }

  /** A file from the future counts too, or a clock that was set back would stop all upkeep. */
  private boolean isOlder(Path file, Duration age) {
    return Math.abs(clock.wallMillis() - clock.modifiedMillis(file)) >= age.toMillis();
  }

  /** Starts with the member that the log comes from, which is known to be current. */
  private void takeBase() throws InterruptedException {
    Archiver.Source from = source.get();
    int endpoints = from.cluster().endpoints().size();
    String failure = "";
    for (int i = 0; i < endpoints; i++) {
      int endpoint = (from.endpoint() + i) % endpoints;
      try {
        receiveBase(from.cluster(), endpoint, from.clusterId());
        basePause = Duration.ZERO;
        baseBytes = 0;
        log.clear(BASE);
        return;
      } catch (KvException | Archiver.WrongCluster refused) {
        failure =
            i > 0
                ? failure
                : from.cluster().endpoints().get(endpoint) + ": " + refused.getMessage();
      } catch (IOException failed) {
        throwIfStopped();
        needsSpace = true;
        failure = describe(failed);
        break;
      }
    }
    basePause = basePause.isZero() ? MIN_BASE_PAUSE : basePause.multipliedBy(2);
    basePause = basePause.compareTo(MAX_BASE_PAUSE) > 0 ? MAX_BASE_PAUSE : basePause;
    baseDueNanos = clock.nanos() + basePause.toNanos();
    log.warn(BASE, "cannot take a base backup, will retry: " + failure);
  }

  private void receiveBase(Members cluster, int endpoint, String clusterId)
      throws IOException, InterruptedException {
    AtomicReference<BackupResponse> first = new AtomicReference<>();
    try (BackupFile file = BackupFile.beside(writer.basePath(0))) {
      BackupResponse last =
          cluster
              .base(
                  endpoint,
                  settings.baseTimeout(),
                  message ->
                      onMessage(message, first.compareAndSet(null, message), file, clusterId))
              .get();
      Path path = writer.basePath(Objects.requireNonNull(first.get()).getIndex());
      long keys = file.finish(path, last.getSha256(), true);
      log.info(
          "wrote " + path.getFileName() + ": " + keys + " keys, " + file.sizeBytes() + " bytes");
    } catch (ExecutionException failed) {
      if (failed.getCause() instanceof UncheckedIOException unwritten) {
        throw unwritten.getCause();
      }
      throw failed.getCause() instanceof RuntimeException cause
          ? cause
          : new IllegalStateException(failed);
    }
  }

  /** Runs on the client's thread. */
  private void onMessage(
      BackupResponse message, boolean isFirst, BackupFile file, String clusterId) {
    try {
      if (isFirst) {
        Archiver.requireCluster(clusterId, message.getHeader());
        baseBytes = message.getSizeBytes();
        file.requireSpace(baseBytes);
      }
      for (ByteBuffer part : message.getData().asReadOnlyByteBufferList()) {
        file.write(part);
      }
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /** Names the directory and its free space, since a full disk is the usual cause. */
  String describe(Exception failure) {
    File directory = writer.directory().toFile();
    return directory
        + (": " + FileError.describe(failure))
        + (" (" + (directory.getUsableSpace() >> 20) + " MiB free)");
  }

  private static void throwIfStopped() throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
  }
}
