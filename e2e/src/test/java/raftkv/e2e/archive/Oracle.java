package raftkv.e2e.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import raftkv.admin.Tools;
import raftkv.archive.Archive;
import raftkv.command.Surroundings;
import raftkv.errors.ExitCode;
import raftkv.proto.kv.v1.ArchiveFault;
import raftkv.proto.kv.v1.ArchiveRange;
import raftkv.raft.ClusterId;

/**
 * Checks five rules, each named in its failures.
 *
 * <ul>
 *   <li>invariant: whatever the status last promised, a restore from the bucket alone returns at
 *       least that, of the live history, or the status corrects itself within a minute.
 *   <li>state: a restore gives the model's state at that point, or is refused.
 *   <li>promise: everything within the period and outside a reported gap can be restored.
 *   <li>status: the archiver's report claims no more than that, and hides no fault.
 *   <li>copy: the bucket catches up, and keeps each index that it has restored for the period.
 * </ul>
 */
final class Oracle {
  /** The tolerance of the clocks; an earlier state may also lack the time between two marks. */
  private static final long LATE_MILLIS = 2_000;

  private static final long EARLY_MILLIS = LATE_MILLIS + 5_000;
  private static final Pattern INDEX = Pattern.compile("(?:as of|the state at) index (\\d+)");
  private static final Pattern KEY = Pattern.compile("(?m)^(k\\d+)\t\"?(\\w+)");
  private static final Set<ExitCode> REFUSALS = Set.of(ExitCode.USAGE, ExitCode.DAMAGED);
  private static final long REFUSED = -1;

  private final Site site;
  private final Random random;
  private final long periodMillis;
  private final List<Promise> promises = new ArrayList<>();
  private final List<Copied> copied = new ArrayList<>();
  private long reportedIndex;

  /** Until then, a range that starts after the last reported index follows a gap, not pruning. */
  private long reportedUntilMillis;

  /** Whether something else than the archiver has changed what the bucket restores. */
  private boolean areBucketPromisesSuspended;

  private @Nullable ModelBucket otherBucket;
  private String lastOutput = "";

  /**
   * An index that a report has covered.
   *
   * @param firstIndex of the reported range if that followed a gap, and so may be thinned; else 0
   */
  private record Promise(long index, long firstIndex, long untilMillis) {}

  /** An index that the bucket has restored. A later cluster or an empty directory ends nothing. */
  private record Copied(ModelCluster cluster, long index, long untilMillis) {}

  Oracle(Site site, Random random, int keep) {
    this.site = site;
    this.random = random;
    this.periodMillis = (keep - 1) * Site.DAY;
  }

  void checkInvariant() {
    checkInvariant(() -> liveEndOf(urlOf(site.cluster)));
  }

  /** The same for another kind of restore, which returns its index. */
  void checkInvariant(LongSupplier restore) {
    if (!keepsPromise(restore)) {
      site.idle(Site.MINUTE);
      require(
          keepsPromise(restore),
          "invariant: the status promises index "
              + site.status.promisedIndex()
              + ": "
              + lastOutput);
    }
  }

  private boolean keepsPromise(LongSupplier restore) {
    long promised = site.status.promisedIndex();
    return promised == 0 || site.bucket.withoutFaults(restore::getAsLong) >= promised;
  }

  /** The index that the bucket restores, unless that is refused, or not the cluster's state. */
  long liveEndOf(Object url) {
    ModelCluster live = site.cluster;
    call("extract", url, "--prefix=", "--scratch-dir=" + site.archive.getParent());
    long index = index();
    boolean isLive =
        live.firstIndex() <= index
            && index <= live.lastIndex()
            && keysIn(lastOutput).equals(live.keysAt(index));
    return isLive ? index : REFUSED;
  }

  /** The same for a copy of the bucket. */
  long liveEndIn(ModelBucket copy) {
    otherBucket = copy;
    try {
      return liveEndOf(urlOf(site.cluster));
    } finally {
      otherBucket = null;
    }
  }

  /** Repeats the manual's command on a machine whose node is never started. */
  long rehearse(Path node) {
    call("restore", urlOf(site.cluster), "--id=1", "--data-dir=" + node, "--replace", "--again");
    return index();
  }

  /** Until the next {@link #checkBucket}. The invariant still applies. */
  void suspendBucketPromises() {
    areBucketPromisesSuspended = true;
    copied.clear();
  }

  /** Checks the last report of an archiver that has had time to catch up. */
  void checkStatus() {
    long last = site.members.lastReport.getArchiveIndex();
    ArchiveRange range = site.members.lastReport.getArchiveRange();
    long first = range.getFirstIndex();
    boolean warns = range.getFault() != ArchiveFault.ARCHIVE_FAULT_UNSPECIFIED;
    boolean isPromised = site.now <= reportedUntilMillis;
    require(last == site.cluster.lastIndex(), "promise: the archive ends at " + last);
    require(
        warns || !isPromised || first <= reportedIndex + 1,
        "status: no warning of the gap before " + first);
    requireIndex("status", first + random.nextLong(last - first + 1));
    for (long index = Math.max(first, reportedIndex + 1); index <= last; index++) {
      promises.add(
          new Promise(index, warns ? first : 0, site.cluster.millisAt(index) + periodMillis));
    }
    reportedIndex = last;
    reportedUntilMillis = site.cluster.millisAt(last) + periodMillis;
  }

  /** Checks every promised index and the reported range by checksums, and restores one. */
  void checkPromises() throws IOException {
    String log = site.log.toString(UTF_8);
    Set<Long> thinned = new HashSet<>();
    Matcher deleted = Pattern.compile("base-(\\d+).snap, between two gaps").matcher(log);
    deleted.results().forEach(base -> thinned.add(Long.parseLong(base.group(1))));
    promises.removeIf(each -> each.untilMillis() < site.now || thinned.contains(each.firstIndex()));
    Archive archive = Archive.verify(site.archive, bytes -> {});
    long first = site.members.lastReport.getArchiveRange().getFirstIndex();
    for (long index = first; index <= site.members.lastReport.getArchiveIndex(); index++) {
      require(archive.chainFor(index) != null, "status: it claims index " + index);
    }
    for (Promise promise : promises) {
      require(archive.chainFor(promise.index()) != null, "promise: lost " + promise);
    }
    if (!promises.isEmpty()) {
      requireIndex("promise", promises.get(random.nextInt(promises.size())).index());
    }
  }

  /** Checks a bucket that has had time to catch up, and restores its end and one older index. */
  void checkBucket() {
    ModelCluster cluster = site.cluster;
    long end = cluster.lastIndex();
    long reported = site.members.lastReport.getCopyIndex();
    require(reported == end, "copy: it ends at " + reported);
    require(site.status.lag().isZero(), "status: the copy lags by " + site.status.lag());
    areBucketPromisesSuspended = false;
    checkBucketKeepsPromises();
    require(extract(cluster, urlOf(cluster)) == end, "copy: its end is refused: " + lastOutput);
    if (!copied.isEmpty()) {
      Copied old = copied.get(random.nextInt(copied.size()));
      long index = extract(old.cluster(), urlOf(old.cluster()), "--until=" + old.index());
      require(index == old.index(), "copy: index " + old.index() + " is refused: " + lastOutput);
    }
    copied.add(new Copied(cluster, end, cluster.millisAt(end) + periodMillis));
  }

  /** Goes by the names of the objects, so that it can run after every deletion. */
  void checkBucketKeepsPromises() {
    copied.removeIf(each -> each.untilMillis() < site.now);
    for (Copied each : copied) {
      require(
          site.bucket.restores(each.cluster().id(), each.index()),
          "copy: lost index " + each.index());
    }
    long reported = site.members.lastReport.getCopyIndex();
    require(
        areBucketPromisesSuspended
            || reported < site.cluster.firstIndex()
            || site.bucket.endOf(site.cluster.id()) >= reported,
        "copy: lost its end, index " + reported);
  }

  /** Returns the new cluster's first index. */
  long restoreFromBucket(Path node, long until) {
    String[] options = {"--id=1", "--data-dir=" + node, "--until=" + until};
    site.bucket.withoutFaults(() -> call("restore", urlOf(site.cluster), options));
    Matcher start = Pattern.compile("goes on at index (\\d+)").matcher(lastOutput);
    require(index() == until && start.find(), "copy: restore failed: " + lastOutput);
    return Long.parseLong(start.group(1));
  }

  /** The id of the cluster that the last restore has created. */
  ClusterId restoredId() {
    Matcher id = Pattern.compile("of cluster (\\w{16})(\\w{16}) goes on").matcher(lastOutput);
    require(id.find(), "copy: restore failed: " + lastOutput);
    return new ClusterId(
        Long.parseUnsignedLong(id.group(1), 16), Long.parseUnsignedLong(id.group(2), 16));
  }

  private Object urlOf(ModelCluster cluster) {
    return site.bucket.url.child(cluster.id());
  }

  /** Damage ends the promises that may depend on the file. */
  void onDamage(long firstIndex) {
    promises.removeIf(promise -> promise.index() >= firstIndex);
  }

  /** A jump of the archiver's clock shortens the period by as much, and by at most a day. */
  void onClockJump(long millis) {
    long lost = Math.min(Site.DAY, Math.abs(millis));
    reportedUntilMillis -= lost;
    promises.replaceAll(p -> new Promise(p.index(), p.firstIndex(), p.untilMillis() - lost));
    copied.replaceAll(c -> new Copied(c.cluster(), c.index(), c.untilMillis() - lost));
  }

  void onNewArchive() {
    promises.clear();
    reportedIndex = 0;
    reportedUntilMillis = 0;
  }

  private void requireIndex(String rule, long index) {
    long restored = extract(site.archive, "--until=" + index);
    require(restored != REFUSED, rule + ": index " + index + " was refused: " + lastOutput);
    require(restored == index, "state: got index " + restored + " for " + index);
  }

  void checkTime(long millis, boolean isPromised) {
    Instant time = Instant.ofEpochMilli(millis);
    long index = extract(site.archive, "--until=" + time);
    if (index == REFUSED) {
      require(!isPromised, "promise: " + time + " was refused: " + lastOutput);
    } else {
      require(
          site.cluster.millisAt(index) <= millis + LATE_MILLIS
              && site.cluster.millisAt(index + 1) >= millis - EARLY_MILLIS,
          "state: got index " + index + " for " + time);
    }
  }

  /**
   * Restores a copy to its end, which must never give the data of an earlier cluster.
   *
   * @param isComplete whether it has just been copied to the end
   */
  void checkCopy(Path copy, boolean isComplete) {
    long index = extract(copy);
    if (index == REFUSED && lastOutput.contains("--from-cluster")) {
      index = extract(copy, "--from-cluster=" + site.cluster.id());
    }
    require(
        !isComplete || index == site.cluster.lastIndex(),
        "promise: the copy does not restore the end: " + lastOutput);
  }

  /** Writes a node's directory, which costs more than extracting the keys. */
  void checkRestore(Path node) {
    run("restore", site.archive, "--id=1", "--members=1", "--cluster=new", "--data-dir=" + node);
    require(index() == site.cluster.lastIndex(), "promise: restore failed: " + lastOutput);
  }

  /** Returns the index that was chosen, after comparing its keys with the model. */
  private long extract(Path source, String... options) {
    return extract(site.cluster, source, options);
  }

  private long extract(ModelCluster cluster, Object source, String... options) {
    List<String> all = new ArrayList<>(List.of(options));
    all.addAll(List.of("--prefix=", "--scratch-dir=" + site.archive.getParent()));
    String out = run("extract", source, all.toArray(String[]::new));
    long index = index();
    if (index != REFUSED) {
      require(index >= cluster.firstIndex(), "state: got an earlier cluster's index " + index);
      require(keysIn(out).equals(cluster.keysAt(index)), "state: at " + index + " got " + out);
    }
    return index;
  }

  private static Map<String, String> keysIn(String output) {
    Map<String, String> keys = new TreeMap<>();
    KEY.matcher(output).results().forEach(line -> keys.put(line.group(1), line.group(2)));
    return keys;
  }

  private long index() {
    Matcher index = INDEX.matcher(lastOutput);
    return lastOutput.startsWith(ExitCode.CLEAN.name()) && index.find()
        ? Long.parseLong(index.group(1))
        : REFUSED;
  }

  String lastOutput() {
    return lastOutput;
  }

  String run(String tool, Object source, String... options) {
    ExitCode code = call(tool, source, options);
    require(
        code == ExitCode.CLEAN || REFUSALS.contains(code) || !site.bucket.allowsWrites,
        "state: " + lastOutput);
    return lastOutput;
  }

  private ExitCode call(String tool, Object source, String... options) {
    List<String> words = new ArrayList<>(List.of(tool, source.toString()));
    words.addAll(List.of(options));
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream print = new PrintStream(output, true, UTF_8);
    Surroundings bucket =
        new Surroundings(() -> Objects.requireNonNullElse(otherBucket, site.bucket), file -> null);
    ExitCode code =
        Tools.run(
            words.toArray(String[]::new), print, print, () -> 0, site.now, task -> {}, bucket);
    lastOutput = code.name() + "\n" + output.toString(UTF_8);
    return code;
  }

  static void require(boolean holds, String failure) {
    if (!holds) {
      throw new AssertionError(failure);
    }
  }
}
