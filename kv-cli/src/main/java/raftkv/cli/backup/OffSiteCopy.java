package raftkv.cli.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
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
import raftkv.cli.backup.HistoryCheck.Verdict;

/**
 * Keeps a copy of one cluster's archive in a bucket (ADR 123). The archiver never waits for it.
 *
 * <p>It has three threads, so that a base holds up neither the log nor the status. The first runs
 * the {@link BucketSurvey}, without whose consent the others do nothing. The second joins the
 * segments of the last few seconds into an object. The third compares the directory with what the
 * bucket holds, uploads what is missing, and deletes. No progress is kept on disk, so a kill needs
 * no repair.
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

  /** If the bucket refuses deletions, each small object is also listed for up to a day. */
  private static final Duration KEPT_LOG_INTERVAL = Duration.ofSeconds(12);

  private static final Duration FILES_INTERVAL = Duration.ofSeconds(30);

  /** A bucket may forbid deletions for good, so a refused one is retried only this often. */
  private static final Duration DELETE_PAUSE = Duration.ofHours(1);

  /** How long a restored cluster waits for the bucket to take another object or part. */
  private static final Duration FINISH_TIMEOUT = Duration.ofMinutes(1);

  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

  /** Segments are joined in memory. */
  private static final long JOIN_BYTES = 4 << 20;

  /** Beyond this, the oldest new segment is left to the other thread. */
  private static final int MAX_NEW_SEGMENTS = 300;

  /** Per pass, so that a backlog of deletions does not delay a base. */
  private static final int MAX_DELETIONS = 1_000;

  private static final String RETRIES = "copy-retries";

  private final ArchiveWriter writer;
  private final CopyTarget target;
  private final ObjectStore store;
  private final ArchiveUpkeep upkeep;
  private final ArchiverLog log;
  private final ArchiverClock clock;
  private final Supplier<String> clusterIds;
  private final BucketHistory history;
  private final BucketSurvey survey;
  private final CopyLane surveyLane;
  private final CopyLane logLane;
  private final CopyLane filesLane;

  /** Written, and not uploaded yet. Guarded by itself. */
  private final Deque<Segment> newLog = new ArrayDeque<>();

  /** When the bucket was found to hold each local file. */
  private final Map<FileName, Long> confirmedNanos = new ConcurrentHashMap<>();

  private volatile boolean isFinishing;
  private volatile boolean isFinished;

  /** While it is finishing: the most bytes that any attempt has sent of each object. */
  private final Map<FileName, Long> furthestBytes = new ConcurrentHashMap<>();

  /** When one of those last grew. */
  private volatile long progressNanos;

  private long verdictNanos;
  private volatile long deleteDueNanos;
  private int deletions;

  /** A base, or consecutive segments that become one object. */
  private record Upload(FileName name, List<Segment> run) {}

  OffSiteCopy(
      ArchiveWriter writer,
      CopyTarget target,
      ArchiveUpkeep upkeep,
      ArchiverLog log,
      ArchiverClock clock,
      Supplier<String> clusterIds,
      Supplier<Archiver.@Nullable Source> members) {
    this.writer = writer;
    this.target = target;
    this.store = target.store();
    this.upkeep = upkeep;
    this.log = log;
    this.clock = clock;
    this.clusterIds = clusterIds;
    this.history = new BucketHistory(writer, target, upkeep, members);
    this.survey = new BucketSurvey(store, history, log, clock);
    this.surveyLane =
        new CopyLane("survey", this::surveyBucket, "listing " + target.url(), log, clock);
    this.logLane = new CopyLane("log", this::copyNewLog, "copying to " + target.url(), log, clock);
    this.filesLane =
        new CopyLane("files", this::copyFiles, "copying to " + target.url(), log, clock);
    this.verdictNanos = clock.nanos();
    this.deleteDueNanos = clock.nanos();
    store.reportRetries(note -> log.warn(RETRIES, "the off-site copy is behind: " + note));
    upkeep.onPruned(files -> warnOfMissing(files, "the archive has just pruned"));
  }

  /** The last index that the bucket restores; 0 while that is unknown. */
  long endIndex() {
    return survey.endIndex();
  }

  long id() {
    return target.id();
  }

  /** A member has continued the archive, which the survey may have been waiting for. */
  void onFirstMember() {
    surveyLane.wake();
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
    surveyLane.start();
    logLane.start();
    filesLane.start();
  }

  /** Gives the newest log a few seconds. What is left follows after the next start. */
  void stop() {
    filesLane.stop();
    logLane.stopAfterPass(STOP_TIMEOUT);
    surveyLane.stop();
  }

  /** Runs the passes that are due, for a caller that does not {@link #start} the threads. */
  public void step() throws InterruptedException {
    surveyLane.runIfDue();
    logLane.runIfDue();
    filesLane.runIfDue();
  }

  /** The cluster has been replaced, and the archive is complete: uploads all that is missing. */
  void finish() {
    history.onClusterGone();
    synchronized (newLog) {
      newLog.clear();
    }
    progressNanos = clock.nanos();
    isFinishing = true;
    surveyLane.wake();
    filesLane.wake();
  }

  /** After {@link #finish}: returns false once that is done, or has stalled for a minute. */
  boolean pollFinishing() {
    return !isFinished && clock.nanos() - progressNanos < FINISH_TIMEOUT.toNanos();
  }

  /** Parts that are sent again are no progress, or an upload that always fails would never end. */
  private void onSent(FileName name, long totalBytes) {
    if (isFinishing && totalBytes > furthestBytes.getOrDefault(name, 0L)) {
      furthestBytes.put(name, totalBytes);
      progressNanos = clock.nanos();
    }
  }

  /**
   * Warns if the bucket is not known to have all of these files.
   *
   * @param clause completes the sentence "indexes 5 to 9, which ..."
   */
  void warnOfMissing(Collection<FileName> files, String clause) {
    Holdings held = survey.contents().held();
    Set<FileName> objects = held.sizes().keySet();
    long first = Long.MAX_VALUE;
    long last = 0;
    for (FileName file : files) {
      long next = file.isBase() ? file.firstIndex() : held.endOfLogAfter(file.firstIndex() - 1) + 1;
      if (!objects.contains(file) && next <= file.lastIndex()) {
        first = Math.min(first, next);
        last = Math.max(last, file.lastIndex());
      }
    }
    if (last != 0) {
      log.warn(
          (directory() + " is not known to have indexes " + first + " to " + last)
              + (", which " + clause));
    }
  }

  private @Nullable Duration surveyBucket() throws IOException, InterruptedException {
    return clusterIds.get().isEmpty() ? null : survey.run(directory(), this::scan);
  }

  private Archive scan() throws IOException {
    return upkeep.scan(clusterIds.get());
  }

  private @Nullable Duration copyNewLog() throws IOException {
    if (survey.verdict() != Verdict.SAME) {
      return null;
    }
    List<Segment> segments;
    synchronized (newLog) {
      segments = List.copyOf(newLog);
    }
    for (Upload upload : joined(segments)) {
      send(upload);
      synchronized (newLog) {
        newLog.removeAll(upload.run());
      }
    }
    return isDeletionPaused() ? KEPT_LOG_INTERVAL : LOG_INTERVAL;
  }

  private @Nullable Duration copyFiles() throws IOException {
    boolean isLastPass = isFinishing;
    Verdict verdict = survey.verdict();
    if (verdict != null) {
      verdictNanos = clock.nanos();
    } else if (clock.nanos() - verdictNanos > FILES_INTERVAL.multipliedBy(2).toNanos()) {
      log.warn("copy-waits", "nothing is copied until " + target.url() + " is listed and checked");
    }
    if (verdict == null || verdict == Verdict.DIFFERENT) {
      return null;
    }
    Archive archive = scan();
    if (archive.chains().isEmpty() && !isLastPass) {
      return null;
    }
    if (survey.verdict() != Verdict.SAME) {
      startNewChain(archive);
      return null;
    }
    boolean isComplete = true;
    for (Upload upload : missing(archive)) {
      isComplete &= send(upload);
    }
    if (isLastPass) {
      isFinished = true;
      return FILES_INTERVAL;
    }
    confirmedNanos.keySet().retainAll(ArchiveUpkeep.filesOf(archive));
    confirmedNanos.keySet().retainAll(survey.contents().held().sizes().keySet());
    deletions = 0;
    deleteReplaced(archive);
    if (isComplete && upkeep.coversPeriod(archive)) {
      deleteBefore(nameOf(archive.chains().get(0)));
    }
    return FILES_INTERVAL;
  }

  /** Nothing shows whose history the bucket's end is, so no log may continue it. */
  private void startNewChain(Archive archive) throws IOException {
    List<Chain> chains = archive.chains();
    FileName base = chains.isEmpty() ? null : nameOf(chains.getLast());
    if (base == null || !survey.mayAdd(base)) {
      if (!isFinishing) {
        upkeep.requestBaseAfter(survey.examinedIndex());
      }
      throw new IOException(
          ("neither the archive nor the cluster can confirm the end of " + directory())
              + (", so the copy continues with a base backup after index "
                  + survey.examinedIndex()));
    }
    if (!survey.hasUploaded(base) && send(new Upload(base, List.of()))) {
      log.warn(
          ("the older objects in " + directory() + " could not be compared with the cluster's")
              + (" history: the copy continues from " + base));
      surveyLane.wake();
    }
  }

  private BucketUrl directory() {
    return target.directoryOf(clusterIds.get());
  }

  private static FileName nameOf(Chain chain) {
    return FileName.ofBase(chain.base().index());
  }

  /** The newest first, because a restore needs those. */
  private List<Upload> missing(Archive archive) {
    Holdings holdings = survey.contents().held();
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
  private boolean send(Upload upload) throws IOException {
    FileName name = upload.name();
    BucketUrl directory = directory();
    if (!survey.mayAdd(name)) {
      throw new IOException("the history in " + directory + " is no longer confirmed");
    }
    long size;
    try {
      if (upload.run().size() > 1) {
        byte[] bytes = Segment.join(upload.run());
        store.put(directory.child(name), bytes);
        size = bytes.length;
      } else {
        writer.verify(name.toString());
        size = Files.size(name.in(writer.directory()));
        AtomicLong sent = new AtomicLong();
        store.put(
            directory.child(name),
            name.in(writer.directory()),
            bytes -> onSent(name, sent.addAndGet(bytes)));
        confirmedNanos.put(name, clock.nanos());
      }
    } catch (NoSuchFileException mergedOrPruned) {
      return false;
    } catch (ArchiveException damage) {
      upkeep.onDamaged(damage);
      upkeep.wake();
      return false;
    }
    survey.onUploaded(name, size);
    onSent(name, size);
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
        send(new Upload(name, List.of()));
      }
    } catch (NoSuchFileException | ArchiveException unusable) {
      // It replaces nothing.
    }
    return false;
  }

  private void deleteReplaced(Archive archive) throws IOException {
    NavigableMap<Long, FileName> local = new TreeMap<>();
    archive.log().forEach(segment -> local.put(segment.firstIndex(), segment.name()));
    for (FileName object : survey.contents().held().segments()) {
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

  private void deleteBefore(FileName base) throws IOException {
    for (FileName object : survey.contents().filesBefore(base.firstIndex())) {
      if (!canDelete() || !isSettled(base)) {
        return;
      }
      delete(object);
    }
  }

  private boolean canDelete() {
    return survey.verdict() == Verdict.SAME && !isDeletionPaused() && deletions < MAX_DELETIONS;
  }

  private boolean isDeletionPaused() {
    return clock.nanos() - deleteDueNanos < 0;
  }

  /** A bucket may forbid this on purpose, so a failure is no fault of the copy. */
  private void delete(FileName object) {
    try {
      deletions++;
      store.delete(directory().child(object));
      survey.contents().remove(object);
    } catch (IOException refused) {
      deleteDueNanos = clock.nanos() + DELETE_PAUSE.toNanos();
      log.info("replaced objects stay in the bucket for now: " + refused.getMessage());
    }
  }
}
