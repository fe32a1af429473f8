package raftkv.e2e.archive;

import static java.nio.charset.StandardCharsets.UTF_8;
import static raftkv.e2e.archive.Oracle.require;
import static raftkv.e2e.archive.Site.DAY;
import static raftkv.e2e.archive.Site.MINUTE;
import static raftkv.e2e.archive.Site.SECOND;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import raftkv.archive.Base;
import raftkv.archive.FileName;
import raftkv.bucket.BucketUrl;
import raftkv.bucket.SingleBackup;
import raftkv.cli.backup.Archiver;
import raftkv.cli.backup.DatedBackups;

/** What operators and lifecycle rules do to an off-site copy, for {@link Weeks}. */
final class BucketIncidents {
  private final Site site;
  private final Oracle oracle;
  private final Random random;
  private final Path directory;

  BucketIncidents(Site site, Oracle oracle, Random random, Path directory) {
    this.site = site;
    this.oracle = oracle;
    this.random = random;
    this.directory = directory;
  }

  /** The same command restores onto a standby machine again and again. No node runs there. */
  void rehearse() {
    for (int i = 1 + random.nextInt(2); i >= 0; i--) {
      site.run(random.nextInt(25) * SECOND, 1);
      oracle.checkInvariant(() -> oracle.rehearse(directory.resolve("standby")));
    }
  }

  /** The archiver restarts without {@code --copy-to}, as after a lost Helm value. */
  void loseCopyTo() {
    site.idle(MINUTE);
    site.hasCopyTo = false;
    site.restart();
    site.run(random.nextInt(20) * SECOND, 1);
    site.idle(2 * MINUTE);
    if (random.nextBoolean()) {
      site.status.restart();
    }
    require(site.status.lag().toMillis() > MINUTE, "status: the copy has ended in silence");
    site.hasCopyTo = true;
    site.restart();
  }

  /**
   * Machines with wrong clocks run {@code backup --keep 2 --copy-to}, to the archive's prefix or to
   * one of their own.
   */
  void takeSingleBackups() throws IOException {
    BucketUrl prefix =
        random.nextBoolean() ? site.bucket.url : ModelBucket.URL.parent().child("nightly");
    BucketUrl cluster = prefix.child(site.cluster.id());
    List<String> names = new ArrayList<>();
    byte[] early = site.cluster.backup();
    for (int i = 0; i < 4; i++) {
      site.run(2 * SECOND, 1);
      long skew = List.of(0, 0, 1, -1).get(random.nextInt(4)) * DAY * 365 * 40;
      String name = FileName.datedBackup(Instant.ofEpochMilli(site.now + skew));
      names.add(name);
      site.bucket.put(cluster.child(name), site.cluster.backup());
      List<SingleBackup> all =
          SingleBackup.list(site.bucket, cluster, Integer.MAX_VALUE, List.of());
      DatedBackups.expired(all, name, 2, note -> {})
          .forEach(old -> site.bucket.expire(cluster.child(old).key()));
    }
    for (String name : names.subList(2, 4)) {
      require(site.bucket.objects.containsKey(cluster.child(name).key()), "copy: lost " + name);
    }
    oracle.checkInvariant();
    if (!prefix.equals(site.bucket.url)) {
      long index = oracle.liveEndOf(cluster);
      // Seconds apart, a clock that went back cannot be told from a cluster that did.
      boolean isRefused =
          names.get(3).compareTo(names.get(2)) < 0 && oracle.lastOutput().contains("rollback");
      require(
          index == site.cluster.lastIndex() || isRefused,
          "invariant: the last backup restores " + index);
      names.forEach(name -> site.bucket.expire(cluster.child(name).key()));
    }
    hideBases(early);
    shuffleUploadTimes(early);
  }

  /** A copy of the bucket lists the log and an earlier single backup, but no base. */
  private void hideBases(byte[] early) {
    BucketUrl cluster = site.bucket.url.child(site.cluster.id());
    Instant now = Instant.ofEpochMilli(site.now);
    ModelBucket copy = new ModelBucket(() -> site.now);
    copy.plant(cluster.child(FileName.datedBackup(now)), early, now);
    long newest = Base.indexIn(early);
    for (FileName file : site.bucket.filesOf(site.cluster.id())) {
      if (!file.isBase()) {
        copy.plant(cluster.child(file), site.bucket.objects.get(cluster.child(file).key()), now);
        newest = Math.max(newest, file.lastIndex());
      }
    }
    requireNewestOrChoice(copy, newest);
  }

  /** Gives 300 nightly backups random upload times. Only the last night has the newest data. */
  private void shuffleUploadTimes(byte[] early) {
    BucketUrl cluster = site.bucket.url.child(site.cluster.id());
    Random times = new Random(site.now);
    long spreadMillis = times.nextBoolean() ? DAY : 300 * DAY;
    ModelBucket copy = new ModelBucket(() -> site.now);
    for (int age = 0; age < 300; age++) {
      copy.plant(
          cluster.child(FileName.datedBackup(Instant.ofEpochMilli(site.now - age * DAY))),
          age == 0 ? site.cluster.backup() : early,
          Instant.ofEpochMilli(site.now + times.nextLong(spreadMillis)));
    }
    requireNewestOrChoice(copy, site.cluster.lastIndex());
  }

  private void requireNewestOrChoice(ModelBucket copy, long newest) {
    require(
        oracle.liveEndIn(copy) == newest || oracle.lastOutput().startsWith("USAGE"),
        "state: a copy passes over index " + newest + ": " + oracle.lastOutput());
  }

  /** A rule expires objects or moves them to cold storage, perhaps while uploads fail. */
  void applyLifecycleRule() {
    site.bucket.allowsWrites = random.nextBoolean();
    String start = site.bucket.url.child(site.cluster.id()).keyPrefix();
    String prefix = start + List.of("", "base-", "log-").get(random.nextInt(3));
    List<String> keys = List.copyOf(site.bucket.objects.subMap(prefix, prefix + "~").keySet());
    int spared = Math.min(keys.size(), random.nextInt(3));
    oracle.suspendBucketPromises();
    if (random.nextInt(3) == 0) {
      site.bucket.cold.addAll(keys.subList(0, keys.size() - spared));
    } else {
      keys.subList(0, keys.size() - spared).forEach(site.bucket::expire);
    }
    if (random.nextInt(4) == 0) {
      site.kill();
      oracle.checkInvariant();
      site.restart();
    }
    oracle.checkInvariant();
    site.run(random.nextInt(40) * SECOND, random.nextInt(2));
    oracle.checkInvariant();
    site.bucket.allowsWrites = true;
  }

  /**
   * All nodes return from volume snapshots, and write other data at the same indexes. The operator
   * starts the archiver with a new directory, and then does what its log says.
   */
  void rollBack() throws IOException {
    site.run((2 + random.nextInt(20)) * SECOND, 1);
    site.idle(MINUTE);
    long abandonedEnd = site.cluster.lastIndex();
    site.kill();
    long shared = Math.max(site.cluster.firstIndex(), abandonedEnd - 1 - random.nextInt(30));
    site.cluster = site.cluster.twinUntil(shared);
    site.status.restart();
    oracle.onNewArchive();
    oracle.suspendBucketPromises();
    oracle.checkInvariant();
    site.run(random.nextInt(random.nextBoolean() ? 10 : 100) * SECOND, 1);
    if (isComparable(abandonedEnd)) {
      requireAdvice();
    }
    Files.move(site.archive, directory.resolve("abandoned-" + site.now));
    boolean mustRefuse = isComparable(abandonedEnd);
    Map<String, byte[]> before = new TreeMap<>(site.bucket.objects);
    int logStart = site.log.size();
    site.startArchiver();
    site.run(5 * SECOND, 0);
    site.run(random.nextInt(45) * SECOND, 1);
    oracle.checkInvariant();
    if (mustRefuse) {
      require(site.bucket.objects.equals(before), "copy: it mixes two histories");
      require(logSince(logStart).contains("a new prefix"), "copy: no advice for another history");
    }
    boolean hasRefused = logSince(logStart).contains("has another history");
    site.run(random.nextInt(2) * SECOND * ModelMembers.HISTORY, 1);
    site.restart();
    site.idle(2 * MINUTE);
    oracle.checkInvariant();
    if (site.bucket.objects.equals(before)) {
      require(site.status.lag().toMillis() > MINUTE, "status: no warning of another history");
      followAdvice();
    } else {
      require(!hasRefused, "copy: it mixes two histories after a restart");
      require(startsAfter(abandonedEnd, before.keySet()), "copy: it continues another history");
    }
  }

  /** Whether the members can still show that their log differs at an index. */
  private boolean isComparable(long index) {
    return site.cluster.lastIndex() < index + ModelMembers.HISTORY / 2;
  }

  /** Whether a gap separates all new objects from an index. */
  private boolean startsAfter(long index, Set<String> oldKeys) {
    return site.bucket.objects.keySet().stream()
        .filter(key -> !oldKeys.contains(key))
        .allMatch(key -> ModelCopier.firstIndex(Path.of(key)) > index + 1);
  }

  private void requireAdvice() throws IOException {
    site.startArchiver();
    try {
      site.run(5 * SECOND, 0);
    } catch (Archiver.WrongCluster refused) {
      require(refused.getMessage().contains("a new prefix"), "status: " + refused.getMessage());
      site.kill();
      return;
    }
    throw new AssertionError("status: the archive continues with another history");
  }

  private void followAdvice() {
    if (random.nextBoolean()) {
      String start = site.bucket.url.child(site.cluster.id()).keyPrefix();
      List.copyOf(site.bucket.objects.subMap(start, start + "~").keySet())
          .forEach(site.bucket::expire);
    } else {
      site.bucket.url = ModelBucket.URL.parent().child("prod-" + site.now);
      site.restart();
      site.status.retireArchiver();
    }
  }

  /**
   * The cluster is lost while uploads fail, and restored from the bucket while the archiver runs.
   * Uploads may work again by then, a little later, or much later.
   */
  void restoreWhileUploadsFail() {
    site.idle(MINUTE);
    site.bucket.allowsWrites = false;
    site.run((1 + random.nextInt(40)) * SECOND, 1);
    site.run(2 * SECOND, 0);
    oracle.checkInvariant();
    ModelCluster old = site.cluster;
    long end = site.bucket.endOf(old.id());
    long start = oracle.restoreFromBucket(directory.resolve("c" + site.now), end);
    site.cluster = old.twinUntil(end).restored(start, oracle.restoredId());
    site.status.restart();
    oracle.onNewArchive();
    int logStart = site.log.size();
    int before = site.succeeded;
    long outageMillis = List.of(0L, 30 * SECOND, 2 * MINUTE).get(random.nextInt(3));
    site.run(outageMillis, 0);
    site.bucket.allowsWrites = true;
    site.awaitSuccessor(before);
    String rest = " indexes " + (end + 1) + " to " + old.lastIndex() + ", ";
    require(logSince(logStart).contains("cluster lacks" + rest), "copy: the loss is not reported");
    require(
        site.bucket.endOf(old.id()) == old.lastIndex()
            || (outageMillis > MINUTE && logSince(logStart).contains("not known to have" + rest)),
        "copy: set aside without an upload or a warning");
  }

  private String logSince(int start) {
    return new String(site.log.toByteArray(), start, site.log.size() - start, UTF_8);
  }
}
