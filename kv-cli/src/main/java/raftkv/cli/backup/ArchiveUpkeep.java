package raftkv.cli.backup;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import raftkv.archive.Archive;
import raftkv.archive.ArchiveException;
import raftkv.archive.ArchiveWriter;
import raftkv.archive.Base;
import raftkv.archive.Chain;
import raftkv.archive.Problem;
import raftkv.cli.common.FileError;
import raftkv.client.ClusterCalls;
import raftkv.client.KvException;
import raftkv.proto.kv.v1.BackupRequest;
import raftkv.proto.kv.v1.BackupResponse;

/**
 * Takes base backups, merges and prunes, on a thread of its own so that the log never waits for it.
 * Each pass decides from the directory alone, so it also repairs what a kill or a deleted file has
 * left.
 */
public final class ArchiveUpkeep implements Runnable {
  private static final Duration INTERVAL = Duration.ofSeconds(30);

  /** How long a replaced file stays, for copies and restores that have already listed it. */
  private static final Duration GRACE = Duration.ofMinutes(5);

  /** Each attempt may cost a node a snapshot, so the pause doubles up to this. */
  private static final Duration MAX_BASE_PAUSE = Duration.ofMinutes(5);

  private static final Duration MIN_BASE_PAUSE = Duration.ofSeconds(1);
  private static final Duration SPACE_INTERVAL = Duration.ofSeconds(5);

  /** After this, the next base may be smaller than the one that did not fit. */
  private static final Duration MAX_SPACE_WAIT = Duration.ofHours(1);

  private static final String BASE = "base";
  private static final String FILES = "files";

  private final ArchiveWriter writer;
  private final Archiver.Settings settings;
  private final ArchiverLog log;
  private final LongSupplier durableIndex;
  private final Supplier<Archiver.Source> source;
  private final Semaphore wakeups = new Semaphore(0);
  private final Set<String> damagedFiles = ConcurrentHashMap.newKeySet();
  private List<Problem> reported = List.of();
  private Duration basePause = Duration.ZERO;
  private long baseDueNanos = System.nanoTime();
  private volatile String clusterId = "";
  private volatile long baseBytes;
  private volatile long restorableIndex;
  private volatile boolean needsSpace;

  public ArchiveUpkeep(
      ArchiveWriter writer,
      Archiver.Settings settings,
      ArchiverLog log,
      LongSupplier durableIndex,
      Supplier<Archiver.Source> source) {
    this.writer = writer;
    this.settings = settings;
    this.log = log;
    this.durableIndex = durableIndex;
    this.source = source;
  }

  /** The end of the newest chain at the last pass; 0 if it did not reach the end of the log. */
  public long restorableIndex() {
    return restorableIndex;
  }

  void wake() {
    wakeups.release();
  }

  /** Has the next pass delete replaced files without the usual delay. */
  void freeSpace() {
    if (!needsSpace) {
      needsSpace = true;
      wake();
    }
  }

  /** Has later scans check this file whole, and so leave it out. */
  void onDamaged(ArchiveException damage) {
    damagedFiles.add(damage.fileName());
  }

  /** Of several clusters, takes the one with the highest index, which the members must confirm. */
  Archive scan() throws IOException {
    Archive archive = Archive.scan(writer.directory(), damagedFiles);
    List<String> ids = archive.clusterIds();
    if (clusterId.isEmpty() && !ids.isEmpty()) {
      clusterId = ids.get(ids.size() - 1);
    }
    return ids.size() < 2 ? archive : archive.of(clusterId);
  }

  @Override
  public void run() {
    try {
      wakeups.acquire();
      while (true) {
        wakeups.drainPermits();
        long pauseNanos = INTERVAL.toNanos();
        check();
        if (!basePause.isZero()) {
          long left = baseDueNanos - System.nanoTime();
          pauseNanos = Math.min(pauseNanos, left > 0 ? left : SPACE_INTERVAL.toNanos());
        }
        var unused = wakeups.tryAcquire(pauseNanos, TimeUnit.NANOSECONDS);
      }
    } catch (InterruptedException stopped) {
      // The archiver ends.
    }
  }

  /** One pass. */
  public void check() throws InterruptedException {
    try {
      if (needsBase() && mayTryBase()) {
        takeBase();
        var unused = needsBase();
      }
      tidy();
      log.clear(FILES);
    } catch (ArchiveException damage) {
      if (damagedFiles.add(damage.fileName())) {
        wake();
      }
      log.warn(FILES, String.valueOf(damage.getMessage()));
    } catch (IOException | UncheckedIOException failed) {
      throwIfStopped();
      needsSpace = true;
      log.warn(FILES, "cannot merge or prune in " + describe(failed));
    }
  }

  private boolean needsBase() throws IOException {
    long index = durableIndex.getAsLong();
    Archive archive;
    try {
      archive = scan();
    } catch (IOException | UncheckedIOException unreadable) {
      // On an idle cluster, no failed write would show that the directory is gone.
      restorableIndex = 0;
      throw unreadable;
    }
    List<Chain> chains = archive.chains();
    restorableIndex = archive.endIndex() < index ? 0 : archive.endIndex();
    if (chains.isEmpty()) {
      return true;
    }
    report(archive.problems());
    Base newest = chains.get(chains.size() - 1).base();
    boolean needed =
        restorableIndex == 0
            || (index > newest.index() && isOlder(newest.path(), settings.baseEvery()));
    if (!needed) {
      basePause = Duration.ZERO;
    }
    return needed;
  }

  /** While the last attempt's base would still not fit, no node is asked for a snapshot. */
  private boolean mayTryBase() {
    long overdueNanos = System.nanoTime() - baseDueNanos;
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

  private void tidy() throws IOException {
    boolean urgent = needsSpace;
    needsSpace = false;
    Predicate<Path> isSettled = file -> urgent || isOlder(file, GRACE);
    Retention retention =
        new Retention(settings.keep(), settings.baseEvery(), file -> file.toFile().lastModified());
    Archive archive = scan();
    int keep = retention.chainsToKeep(settled(archive, isSettled));
    for (Base base : writer.prune(archive, keep, isSettled)) {
      log.info("deleted the chain of " + base.path().getFileName());
    }
    archive = scan();
    for (Chain chain; (chain = retention.surplus(archive.chains())) != null; ) {
      writer.delete(archive, chain);
      log.warn("deleted the chain of " + chain.base().path().getFileName() + ", between two gaps");
      archive = scan();
    }
    writer.merge(archive);
  }

  private static List<Chain> settled(Archive archive, Predicate<Path> isSettled) {
    return archive.chains().stream().filter(chain -> isSettled.test(chain.base().path())).toList();
  }

  /** A file from the future counts too, or a clock that was set back would stop all upkeep. */
  private static boolean isOlder(Path file, Duration age) {
    return Math.abs(System.currentTimeMillis() - file.toFile().lastModified()) >= age.toMillis();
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
    baseDueNanos = System.nanoTime() + basePause.toNanos();
    log.warn(BASE, "cannot take a base backup, will retry: " + failure);
  }

  private void receiveBase(ClusterCalls cluster, int endpoint, String clusterId)
      throws IOException, InterruptedException {
    AtomicReference<BackupResponse> first = new AtomicReference<>();
    try (BackupFile file = BackupFile.beside(writer.basePath(0))) {
      BackupResponse last =
          cluster
              .backup(
                  endpoint,
                  // A base alone must not count as the cluster's last backup.
                  BackupRequest.newBuilder().setClientReports(true).build(),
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
