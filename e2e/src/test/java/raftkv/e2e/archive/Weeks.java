package raftkv.e2e.archive;

import static java.nio.charset.StandardCharsets.UTF_8;
import static raftkv.e2e.archive.Site.DAY;
import static raftkv.e2e.archive.Site.HOUR;
import static raftkv.e2e.archive.Site.MINUTE;
import static raftkv.e2e.archive.Site.SECOND;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.bucket.ObjectStore;
import raftkv.cli.backup.Archiver;
import raftkv.proto.kv.v1.ArchiveFault;

/** One seed: three weeks of incidents, with the {@link Oracle}'s checks after each. */
public final class Weeks {
  private static final long LENGTH = 21 * DAY;
  private static final long[] SKEWS = {HOUR, -HOUR, 30 * SECOND, -30 * SECOND, 9 * DAY, -9 * DAY};

  private final Path directory;
  private final Random random;
  private final Site site;
  private final Oracle oracle;
  private final BucketIncidents bucketIncidents;
  private ModelCopier copier;
  private final int keep;
  private final StringBuilder incidents = new StringBuilder();

  private enum Incident {
    WRITES,
    FLOOD,
    ARCHIVER_DOWN,
    MEMBER_DOWN,
    MEMBER_CLOCK,
    ARCHIVER_CLOCK,
    DAMAGE,
    DIRECTORY_GONE,
    DIRECTORY_EMPTIED,
    BUCKET_DOWN,
    BUCKET_FLAKY,
    KILLED_WHILE_COPYING,
    TWIN,
    REHEARSED,
    LIFECYCLE_RULE,
    COPY_TO_LOST,
    SINGLE_BACKUPS,
    ROLLED_BACK,
    RESTORED,
    RESTORED_WHILE_UPLOADS_FAIL
  }

  private Weeks(long seed, Path directory) throws IOException {
    this.directory = directory;
    this.random = new Random(new Random(seed).nextLong());
    this.keep = 2 + random.nextInt(6);
    this.site = new Site(directory.resolve("archive"), keep, 3 + random.nextInt(6));
    this.oracle = new Oracle(site, random, keep);
    this.bucketIncidents = new BucketIncidents(site, oracle, random, directory);
    this.copier = new ModelCopier(site, directory.resolve("copy"));
    site.bucket.allowsDeletion = random.nextInt(5) > 0;
    site.bucket.afterDeletion = oracle::checkBucketKeepsPromises;
  }

  /**
   * Runs a seed in an empty directory.
   *
   * @throws AssertionError whose message starts with the rule that was broken
   */
  public static void run(long seed, Path directory) throws IOException {
    Weeks weeks = new Weeks(seed, directory);
    long end = weeks.site.now + LENGTH;
    Incident[] all = Incident.values();
    run(seed, weeks, () -> weeks.site.now < end ? all[weeks.random.nextInt(all.length)] : null);
  }

  /**
   * Runs each incident once, on a real server, and returns their order. The restores come last,
   * since they leave the cluster's directory behind.
   */
  static String runEachIncident(long seed, Path directory, ModelCluster cluster, ObjectStore server)
      throws IOException {
    Weeks weeks = new Weeks(seed, directory);
    weeks.site.cluster = cluster;
    weeks.site.bucket.server = server;
    weeks.site.bucket.allowsDeletion = true;
    List<Incident> all = new ArrayList<>(List.of(Incident.values()));
    Collections.shuffle(all.subList(0, all.indexOf(Incident.ROLLED_BACK)), weeks.random);
    Iterator<Incident> next = all.iterator();
    run(seed, weeks, () -> next.hasNext() ? next.next() : null);
    return weeks.incidents.toString();
  }

  private static void run(long seed, Weeks weeks, Supplier<@Nullable Incident> incidents)
      throws IOException {
    try (Site site = weeks.site) {
      site.startArchiver();
      weeks.run(incidents);
    } catch (AssertionError | RuntimeException failure) {
      List<String> log = weeks.site.log.toString(UTF_8).lines().toList();
      throw new AssertionError(
          (failure.getMessage() + "\nseed " + seed + ":" + weeks.incidents + "\n")
              + String.join("\n", log.subList(Math.max(0, log.size() - 15), log.size())),
          failure);
    }
  }

  private void run(Supplier<@Nullable Incident> next) throws IOException {
    site.run(5 * SECOND, 0);
    for (Incident incident = next.get(); incident != null; incident = next.get()) {
      incidents.append(' ').append(incident);
      site.run(3 * SECOND, 1);
      long from = site.now;
      happen(incident);
      site.run(3 * SECOND, 1);
      long time = from + random.nextLong(site.now - from - SECOND);
      oracle.checkInvariant();
      settle();
      oracle.checkTime(time, incident == Incident.WRITES || incident == Incident.MEMBER_DOWN);
      oracle.checkStatus();
      oracle.checkBucket();
      copy();
      site.run(random.nextLong(HOUR, 3 * DAY), 0);
      site.run(2 * SECOND, 0);
      oracle.checkPromises();
    }
    oracle.checkRestore(directory.resolve("node"));
  }

  /** Long enough to catch up, to take a base, and to read the files again. */
  private void settle() {
    site.run(SECOND, 0);
    site.run(MINUTE, 0);
    site.run(HOUR, 0);
    site.run(SECOND, 0);
    site.run(SECOND, 0);
  }

  private void happen(Incident incident) throws IOException {
    switch (incident) {
      case WRITES -> site.run(seconds(12), 1 + random.nextInt(4));
      case FLOOD -> flood();
      case ARCHIVER_DOWN -> archiverDown();
      case MEMBER_DOWN -> {
        site.members.down = site.members.followed;
        site.run(seconds(8), 2);
        site.members.down = -1;
      }
      case MEMBER_CLOCK -> memberClock();
      case ARCHIVER_CLOCK -> archiverClock();
      case DAMAGE -> damage();
      case DIRECTORY_GONE -> directoryGone();
      case DIRECTORY_EMPTIED -> directoryEmptied();
      case BUCKET_DOWN -> bucketDown();
      case BUCKET_FLAKY -> writeWhile(() -> ModelBucket.Fault.values()[random.nextInt(3)]);
      case KILLED_WHILE_COPYING ->
          writeWhile(
              () -> random.nextInt(3) == 0 ? ModelBucket.Fault.KILL : ModelBucket.Fault.NONE);
      case TWIN -> twin();
      case RESTORED -> restored();
      case REHEARSED -> bucketIncidents.rehearse();
      case LIFECYCLE_RULE -> bucketIncidents.applyLifecycleRule();
      case COPY_TO_LOST -> bucketIncidents.loseCopyTo();
      case SINGLE_BACKUPS -> bucketIncidents.takeSingleBackups();
      case ROLLED_BACK -> {
        bucketIncidents.rollBack();
        copier = new ModelCopier(site, directory.resolve("copy-" + site.now));
      }
      case RESTORED_WHILE_UPLOADS_FAIL -> {
        bucketIncidents.restoreWhileUploadsFail();
        copier.copy();
      }
    }
  }

  private void archiverDown() throws IOException {
    site.close();
    site.run(seconds(20), random.nextInt(5));
    site.run(random.nextBoolean() ? 0 : random.nextLong(DAY), 0);
    site.startArchiver();
  }

  private long seconds(int max) {
    return (1 + random.nextInt(max)) * SECOND;
  }

  /** A runaway job, which the link cannot follow. */
  private void flood() throws IOException {
    site.run(seconds(40), 25);
    settle();
    long bases =
        ModelCopier.filesOf(site.archive).stream()
            .filter(file -> file.toString().endsWith(".snap"))
            .count();
    Oracle.require(bases <= 3L * keep + 2, "promise: " + bases + " bases fill the disk");
  }

  /** A member's clock is wrong, perhaps since before the archiver connects to it. */
  private void memberClock() throws IOException {
    boolean fromStart = random.nextBoolean();
    int member = fromStart ? 0 : site.members.followed;
    long skew = SKEWS[random.nextInt(SKEWS.length)];
    site.members.setClock(member, skew);
    if (fromStart) {
      site.close();
      site.run(MINUTE, 0);
      site.startArchiver();
    }
    long from = site.now;
    site.run(seconds(14), 1);
    oracle.checkTime(from + skew + SECOND, false);
    site.members.setClock(member, 0);
    site.run(2 * SECOND, 1);
    oracle.checkTime(from + skew + SECOND, false);
  }

  private void archiverClock() {
    site.skewMillis = SKEWS[random.nextInt(SKEWS.length)];
    oracle.onClockJump(site.skewMillis);
    site.run(15 * SECOND, 1);
    Oracle.require(
        fault() != ArchiveFault.ARCHIVE_FAULT_UNSPECIFIED, "status: no warning of the clock");
    site.skewMillis = 0;
  }

  private void damage() throws IOException {
    copier.copy();
    List<Path> files = ModelCopier.filesOf(site.archive);
    Path file = files.get(random.nextInt(files.size()));
    FileTime modified = Files.getLastModifiedTime(file);
    byte[] bytes = Files.readAllBytes(file);
    bytes[random.nextInt(bytes.length)] ^= 1;
    Files.delete(file);
    Files.setLastModifiedTime(Files.write(file, bytes), modified);
    oracle.onDamage(ModelCopier.firstIndex(file));
  }

  /** On an idle cluster, no failed write shows that the disk was unmounted. */
  private void directoryGone() throws IOException {
    settle();
    Path away = Files.move(site.archive, directory.resolve("away"));
    site.run(MINUTE, 0);
    site.members.lastReport = site.members.lastReport.getDefaultInstanceForType();
    site.run(MINUTE, 0);
    Oracle.require(
        site.members.lastReport.getArchiveIndex() == 0, "status: it reports without a directory");
    Files.move(away, site.archive);
  }

  /** The archive's disk is replaced. The bucket must keep all that it had. */
  private void directoryEmptied() throws IOException {
    settle();
    copier.copy();
    site.close();
    Files.move(site.archive, directory.resolve("archive-" + site.now));
    oracle.onNewArchive();
    site.startArchiver();
    site.run(5 * SECOND, 0);
    oracle.checkInvariant();
  }

  private void bucketDown() {
    writeWhile(() -> ModelBucket.Fault.REFUSED);
    Oracle.require(
        site.members.lastReport.getArchiveIndex() == site.cluster.lastIndex(),
        "promise: the bucket has held up the archive");
    Oracle.require(
        site.members.lastReport.getCopyIndex() < site.cluster.lastIndex(),
        "status: it claims a copy without a bucket");
  }

  /** The faults last through merges and deletions, and sometimes through the next base. */
  private void writeWhile(Supplier<ModelBucket.Fault> faults) {
    site.bucket.faults = faults;
    site.run(SECOND + seconds(25), 1);
    oracle.checkInvariant();
    site.run(6 * MINUTE, 0);
    site.run(random.nextBoolean() ? MINUTE : DAY, 0);
    site.run(3 * SECOND, 0);
    site.bucket.faults = () -> ModelBucket.Fault.NONE;
  }

  /** The endpoints lead to a cluster with the same id and other writes, for a while. */
  private void twin() throws IOException {
    ModelCluster own = site.cluster;
    site.close();
    site.cluster = own.twinUntil(own.lastIndex() - 3);
    for (int i = 0; i < 10; i++) {
      site.write();
    }
    requireRefusal();
    site.cluster = own;
    site.startArchiver();
  }

  /**
   * The operator restores an earlier index, starts over with the end, and leaves the archiver and
   * the copier as they are.
   */
  private void restored() throws IOException {
    settle();
    copier.copy();
    long end = site.cluster.lastIndex();
    long abandoned = oracle.restoreFromBucket(directory.resolve("a" + site.now), end - 1);
    long start = oracle.restoreFromBucket(directory.resolve("b" + site.now), end);
    Oracle.require(
        abandoned > end && start >= abandoned + 1_000_000_000,
        "copy: indexes repeat: " + List.of(end, abandoned, start));
    site.cluster = site.cluster.restored(start, oracle.restoredId());
    oracle.onNewArchive();
    site.status.restart();
    site.awaitSuccessor(site.succeeded);
    copier.copy();
  }

  private void requireRefusal() throws IOException {
    site.startArchiver();
    try {
      site.run(5 * SECOND, 0);
    } catch (Archiver.WrongCluster refused) {
      site.close();
      return;
    }
    throw new AssertionError("status: the archive continues with another cluster's log");
  }

  /** The copier keeps up, is killed, or does not get to run. */
  private void copy() throws IOException {
    int luck = random.nextInt(4);
    if (luck == 0) {
      copier.copyUntilKilled(random.nextInt(4));
      oracle.checkCopy(copier.directory, false);
    } else if (luck > 1) {
      copier.deleteByAge();
      copier.copy();
      oracle.checkCopy(copier.directory, true);
    }
  }

  private ArchiveFault fault() {
    return site.members.lastReport.getArchiveRange().getFault();
  }
}
