package raftkv.cli.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.archive.Archive;
import raftkv.archive.ArchiveException;
import raftkv.archive.ArchiveWriter;
import raftkv.archive.Chain;
import raftkv.archive.FileName;
import raftkv.archive.Segment;
import raftkv.bucket.BucketUrl;
import raftkv.bucket.Holdings;
import raftkv.bucket.ObjectStore;
import raftkv.cli.common.FileError;

/**
 * Keeps a copy of one cluster's archive in a bucket (ADR 123). The archiver never waits for it.
 *
 * <p>It has two threads, so that a base does not hold up the log. One joins the segments of the
 * last ten seconds into an object. The other compares the directory with what the bucket is known
 * to hold, uploads what is missing, and deletes. It keeps nothing on disk, so a kill needs no
 * repair.
 *
 * <p>An object is deleted for one of two reasons, and never because a local file is missing:
 *
 * <ul>
 *   <li>Each of its entries is in a <i>longer</i> segment. The longest segment with an entry thus
 *       always stays, even if two archivers share the bucket.
 *   <li>It is older than the oldest local base, and the local bases cover the whole period of
 *       {@code --keep}. A directory that was emptied takes that long to cover it again.
 * </ul>
 *
 * In both cases, the bucket has confirmed the checksum of the replacement five minutes earlier.
 */
public final class OffSiteCopy {
  /** Costs 8,640 uploads a day, and as many deletions. */
  private static final Duration LOG_INTERVAL = Duration.ofSeconds(10);

  private static final Duration FILES_INTERVAL = Duration.ofSeconds(30);
  private static final Duration FIRST_BASE_INTERVAL = Duration.ofSeconds(1);

  /** A listing finds what others have deleted. A refused deletion is also retried then. */
  private static final Duration LIST_INTERVAL = Duration.ofHours(1);

  private static final Duration POLL = Duration.ofMillis(100);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

  /** Segments are joined in memory. */
  private static final long JOIN_BYTES = 4 << 20;

  /** Beyond this, the oldest new segment is left to the other thread. */
  private static final int MAX_NEW_SEGMENTS = 300;

  /** Per pass, so that a backlog of deletions does not delay a base. */
  private static final int MAX_DELETIONS = 1_000;

  private final ArchiveWriter writer;
  private final CopyTarget target;
  private final ObjectStore store;
  private final ArchiveUpkeep upkeep;
  private final ArchiverLog log;
  private final ArchiverClock clock;
  private final Supplier<String> clusterIds;
  private final Lane logLane = new Lane("log", this::copyNewLog);
  private final Lane filesLane = new Lane("files", this::copyFiles);

  /** Written, and not uploaded yet. Guarded by itself. */
  private final Deque<Segment> newLog = new ArrayDeque<>();

  /** When the bucket was found to hold each local file. */
  private final Map<FileName, Long> confirmedNanos = new ConcurrentHashMap<>();

  private volatile Holdings holdings = new Holdings();

  /** What a listing in progress has found. It must not miss what is uploaded meanwhile. */
  private volatile Holdings listing = holdings;

  private volatile boolean isStopped;
  private String clusterId = "";
  private @Nullable Long listedNanos;
  private boolean mayDelete;
  private int deletions;
  private long prunedIndex;

  /** Returns the pause before the next pass. */
  private interface Pass {
    Duration run() throws IOException;
  }

  /** A base, or consecutive segments that become one object. */
  private record Upload(FileName name, List<Segment> run) {}

  OffSiteCopy(
      ArchiveWriter writer,
      CopyTarget target,
      ArchiveUpkeep upkeep,
      ArchiverLog log,
      ArchiverClock clock,
      Supplier<String> clusterIds) {
    this.writer = writer;
    this.target = target;
    this.store = target.store();
    this.upkeep = upkeep;
    this.log = log;
    this.clock = clock;
    this.clusterIds = clusterIds;
  }

  /** The last index that the bucket restores; 0 while that is unknown. */
  long endIndex() {
    return holdings.endIndex();
  }

  void onWritten(Segment segment) {
    synchronized (newLog) {
      newLog.add(segment);
      if (newLog.size() > MAX_NEW_SEGMENTS) {
        newLog.remove();
      }
    }
  }

  void start() {
    logLane.thread.start();
    filesLane.thread.start();
  }

  /** Gives the newest log a few seconds. What is left follows after the next start. */
  void stop() {
    isStopped = true;
    filesLane.thread.interrupt();
    try {
      logLane.thread.join(STOP_TIMEOUT.toMillis());
    } catch (InterruptedException again) {
      // The threads are daemons.
    }
    logLane.thread.interrupt();
  }

  /** Runs the passes that are due, for a caller that does not {@link #start} the threads. */
  public void step() {
    logLane.runIfDue();
    filesLane.runIfDue();
  }

  private Duration copyNewLog() throws IOException {
    List<Segment> segments;
    synchronized (newLog) {
      segments = List.copyOf(newLog);
    }
    for (Upload upload : joined(segments)) {
      send(upload, target.directoryOf(upload.run().get(0).clusterId()));
      synchronized (newLog) {
        newLog.removeAll(upload.run());
      }
    }
    return LOG_INTERVAL;
  }

  private Duration copyFiles() throws IOException {
    clusterId = clusterId.isEmpty() ? clusterIds.get() : clusterId;
    if (clusterId.isEmpty()) {
      return FIRST_BASE_INTERVAL;
    }
    Archive archive = upkeep.scan(clusterId);
    if (archive.chains().isEmpty()) {
      return FIRST_BASE_INTERVAL;
    }
    if (listedNanos == null || clock.nanos() - listedNanos >= LIST_INTERVAL.toNanos()) {
      list(archive);
    }
    boolean isComplete = true;
    for (Upload upload : missing(archive)) {
      isComplete &= send(upload, directory());
    }
    Set<FileName> local = new HashSet<>();
    archive.chains().forEach(chain -> local.add(nameOf(chain)));
    archive.log().forEach(segment -> local.add(segment.name()));
    confirmedNanos.keySet().retainAll(local);
    deletions = 0;
    deleteReplaced(archive);
    if (isComplete && upkeep.coversPeriod(archive)) {
      deleteBefore(nameOf(archive.chains().get(0)));
    }
    return FILES_INTERVAL;
  }

  private BucketUrl directory() {
    return target.directoryOf(clusterId);
  }

  private static FileName nameOf(Chain chain) {
    return FileName.ofBase(chain.base().index());
  }

  /** Starts at the local archive's first index, so the copy's age does not add requests. */
  private void list(Archive archive) throws IOException {
    long first = archive.chains().get(0).base().index();
    first = archive.log().isEmpty() ? first : Math.min(first, archive.log().get(0).firstIndex());
    Holdings found = new Holdings();
    listing = found;
    ObjectStore.Visitor visitor =
        item -> {
          FileName name = FileName.parse(item.name());
          if (name != null) {
            found.add(name, item.sizeBytes());
          }
          return true;
        };
    store.list(directory(), "base-", FileName.ofBase(first - 1).toString(), visitor);
    store.list(directory(), "log-", FileName.ofSegment(first, 0).toString(), visitor);
    holdings = found;
    confirmedNanos.keySet().retainAll(found.sizes().keySet());
    listedNanos = clock.nanos();
    mayDelete = true;
  }

  /** The newest first, because a restore needs those. */
  private List<Upload> missing(Archive archive) {
    long leftToOtherLane;
    synchronized (newLog) {
      leftToOtherLane = newLog.isEmpty() ? Long.MAX_VALUE : newLog.element().firstIndex();
    }
    List<Upload> uploads =
        joined(
            archive.log().stream()
                .filter(segment -> segment.merged() || segment.firstIndex() < leftToOtherLane)
                .filter(segment -> !holdings.has(segment.name(), segment.sizeBytes()))
                .toList());
    archive.chains().stream()
        .filter(chain -> !holdings.has(nameOf(chain), chain.base().sizeBytes()))
        .forEach(chain -> uploads.add(new Upload(nameOf(chain), List.of())));
    uploads.sort(Comparator.comparingLong(upload -> -upload.name().lastIndex()));
    return uploads;
  }

  /** A merged segment stays as it is, so that the bucket can later confirm that file. */
  private static List<Upload> joined(List<Segment> segments) {
    List<Upload> uploads = new ArrayList<>();
    for (int start = 0, end; start < segments.size(); start = end) {
      Segment last = segments.get(start);
      long bytes = last.sizeBytes();
      for (end = start + 1; end < segments.size(); end++) {
        Segment next = segments.get(end);
        bytes += next.sizeBytes();
        boolean follows = next.firstIndex() == last.lastIndex() + 1 && !next.startsLog();
        if (!follows || last.merged() || next.merged() || bytes > JOIN_BYTES) {
          break;
        }
        last = next;
      }
      FileName name = FileName.ofSegment(segments.get(start).firstIndex(), last.lastIndex());
      uploads.add(new Upload(name, segments.subList(start, end)));
    }
    return uploads;
  }

  /** Checks the local bytes, and uploads them. Returns false if they are damaged or gone. */
  private boolean send(Upload upload, BucketUrl directory) throws IOException {
    FileName name = upload.name();
    long size;
    try {
      if (upload.run().size() > 1) {
        byte[] bytes = Segment.join(upload.run());
        store.put(directory.child(name), bytes);
        size = bytes.length;
      } else {
        writer.verify(name.toString());
        size = Files.size(name.in(writer.directory()));
        store.put(directory.child(name), name.in(writer.directory()));
        confirmedNanos.put(name, clock.nanos());
      }
    } catch (NoSuchFileException mergedOrPruned) {
      return false;
    } catch (ArchiveException damage) {
      upkeep.onDamaged(damage);
      upkeep.wake();
      return false;
    }
    listing.add(name, size);
    holdings.add(name, size);
    if (name.isBase()) {
      log.info("copied " + name + " to " + directory);
    }
    return true;
  }

  /**
   * Whether the bucket has held a local file for so long that what it replaces may go. An object
   * that is known only from a listing is compared first, and sent again if it differs.
   */
  private boolean isSettled(FileName name) throws IOException {
    Long since = confirmedNanos.get(name);
    if (since != null) {
      return clock.nanos() - since >= ArchiveUpkeep.GRACE.toNanos();
    }
    try {
      if (store.holds(directory().child(name), name.in(writer.directory()))) {
        writer.verify(name.toString());
        confirmedNanos.put(name, clock.nanos());
      } else {
        send(new Upload(name, List.of()), directory());
      }
    } catch (NoSuchFileException | ArchiveException unusable) {
      // It replaces nothing.
    }
    return false;
  }

  private void deleteReplaced(Archive archive) throws IOException {
    NavigableMap<Long, FileName> local = new TreeMap<>();
    archive.log().forEach(segment -> local.put(segment.firstIndex(), segment.name()));
    for (FileName object : holdings.segments()) {
      if (canDelete() && isReplaced(object, local)) {
        delete(object);
      }
    }
  }

  private boolean isReplaced(FileName object, NavigableMap<Long, FileName> local)
      throws IOException {
    List<FileName> replacements = new ArrayList<>();
    for (long index = object.firstIndex(); index <= object.lastIndex(); ) {
      Map.Entry<Long, FileName> found = local.floorEntry(index);
      FileName file = found == null ? null : found.getValue();
      if (file == null || file.lastIndex() < index || length(file) <= length(object)) {
        return false;
      }
      replacements.add(file);
      index = file.lastIndex() + 1;
    }
    for (FileName file : replacements) {
      if (!isSettled(file)) {
        return false;
      }
    }
    return true;
  }

  private static long length(FileName segment) {
    return segment.lastIndex() - segment.firstIndex();
  }

  /** The bases go first, since log without a base is what pruning leaves anyway. */
  private void deleteBefore(FileName base) throws IOException {
    if (base.firstIndex() <= prunedIndex || !canDelete() || !isSettled(base)) {
      return;
    }
    ObjectStore.Visitor visitor =
        item -> {
          FileName name = FileName.parse(item.name());
          if (name != null && name.lastIndex() < base.firstIndex() && canDelete()) {
            delete(name);
          }
          return canDelete() && (name == null || name.firstIndex() < base.firstIndex());
        };
    store.list(directory(), "base-", "", visitor);
    store.list(directory(), "log-", "", visitor);
    prunedIndex = canDelete() ? base.firstIndex() : prunedIndex;
  }

  private boolean canDelete() {
    return mayDelete && deletions < MAX_DELETIONS;
  }

  /** A bucket may forbid this on purpose, so a failure is no fault of the copy. */
  private void delete(FileName object) {
    try {
      deletions++;
      store.delete(directory().child(object));
      holdings.remove(object);
    } catch (IOException refused) {
      mayDelete = false;
      log.info("replaced objects stay in the bucket for now: " + refused.getMessage());
    }
  }

  /** A thread that repeats a pass. */
  private final class Lane {
    final Thread thread;
    private final String name;
    private final Pass pass;
    private @Nullable Long dueNanos;

    Lane(String name, Pass pass) {
      this.name = "copy-" + name;
      this.pass = pass;
      this.thread = new Thread(this::repeat, "kv-cli-" + this.name);
      thread.setDaemon(true);
    }

    /** Ends with one more pass, unless it is interrupted. */
    private void repeat() {
      try {
        while (!isStopped) {
          runIfDue();
          clock.sleep(POLL);
        }
        if (this == logLane) {
          run();
        }
      } catch (InterruptedException stopped) {
        // The archiver ends.
      }
    }

    void runIfDue() {
      if (dueNanos == null || clock.nanos() - dueNanos >= 0) {
        run();
      }
    }

    /** No fault of the bucket or its client may end the archiver. */
    private void run() {
      long startNanos = clock.nanos();
      Duration pause = LOG_INTERVAL;
      try {
        pause = pass.run();
        if (log.clear(name)) {
          log.info("copying to " + target.url() + " works again");
        }
      } catch (IOException | RuntimeException failed) {
        if (!thread.isInterrupted()) {
          log.warn(name, "the off-site copy is behind, will retry: " + FileError.describe(failed));
        }
      }
      dueNanos = startNanos + pause.toNanos();
    }
  }
}
