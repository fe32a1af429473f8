package raftkv.e2e.archive;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.e2e.archive.ModelBucket.URL;
import static raftkv.e2e.archive.Site.DAY;
import static raftkv.e2e.archive.Site.MINUTE;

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
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.archive.ArchiveWriter;
import raftkv.archive.FileName;
import raftkv.bucket.BucketUrl;

/** What {@link Weeks} does not provoke: damage in the bucket, and what the tools fetch from it. */
class OffSiteCopyTest {
  private static final int KEEP = 3;

  @TempDir(factory = ArchiveWeeksTest.InMemory.class)
  Path directory;

  private Site site;
  private Oracle oracle;

  @BeforeEach
  void start() throws IOException {
    site = new Site(directory.resolve("archive"), KEEP, 15);
    oracle = new Oracle(site, new Random(1), KEEP);
    site.startArchiver();
    site.run(5_000, 0);
  }

  @AfterEach
  void stop() throws IOException {
    site.close();
  }

  private void idle(long millis) {
    site.run(millis, 0);
    for (int i = 0; i < 4; i++) {
      site.run(6 * MINUTE, 0);
    }
  }

  private void days(int count) {
    for (int day = 0; day < count; day++) {
      site.run(20_000, 1);
      idle(DAY);
    }
  }

  private List<FileName> objects() {
    return site.bucket.filesOf(site.cluster.id());
  }

  private String keyOf(FileName name) {
    return URL.child(site.cluster.id()).child(name).key();
  }

  private void damage(FileName name) {
    byte[] bytes = site.bucket.objects.get(keyOf(name));
    bytes[bytes.length - 60] ^= 1;
  }

  private String run(String tool, String... options) {
    oracle.run(tool, URL, options);
    return oracle.lastOutput();
  }

  private String extract(String until) {
    return run("extract", "--prefix=", "--scratch-dir=" + directory, "--until=" + until);
  }

  @Test
  void theCopyIsPrunedLikeTheArchiveAndAToolFetchesOneChain() throws IOException {
    days(5);
    List<FileName> bases = objects().stream().filter(FileName::isBase).toList();
    assertThat(bases).hasSize(KEEP);
    assertThat(objects()).hasSizeLessThan(KEEP + 8);

    long index = bases.get(1).firstIndex() + 2;
    assertThat(extract("" + index)).contains("as of index " + index).doesNotContain("warning");
    assertThat(site.bucket.downloads).contains(bases.get(1).toString()).hasSizeLessThan(5);
    assertThat(extract("" + Instant.ofEpochMilli(site.cluster.millisAt(index) + 500)))
        .contains("as of index " + index);
    assertThat(site.bucket.downloads).doesNotContain("" + bases.get(0), "" + bases.get(2));
    assertThat(directory.toFile().list()).containsExactly("archive");
  }

  @Test
  void aDamagedObjectIsNamedAndAnOlderBaseTakesItsPlace() {
    days(2);
    site.run(5_000, 1);
    idle(MINUTE);
    FileName newest = FileName.ofBase(site.cluster.lastIndex() - 5);
    damage(newest);
    String url = URL.child(site.cluster.id()).child(newest).toString();

    assertThat(run("verify", "--replay", "--scratch-dir=" + directory))
        .startsWith("DAMAGED")
        .contains(url + " is damaged");
    assertThat(extract("" + site.cluster.lastIndex())).startsWith("CLEAN").contains(url);

    damage(objects().get(objects().size() - 1));
    assertThat(run("extract", "--prefix=", "--scratch-dir=" + directory))
        .startsWith("DAMAGED")
        .contains("accept the loss with --until");
  }

  @Test
  void anObjectFromBeforeARestartIsComparedBeforeItReplacesOthers() throws IOException {
    site.bucket.allowsDeletion = false;
    site.run(20_000, 1);
    idle(MINUTE);
    List<FileName> all = objects();
    long first = site.cluster.firstIndex() + 1;
    damage(FileName.ofSegment(first, first + 14));
    site.close();
    site.bucket.allowsDeletion = true;
    site.startArchiver();

    idle(MINUTE);

    assertThat(objects()).hasSizeLessThan(all.size());
    assertThat(run("verify", "--replay", "--scratch-dir=" + directory)).startsWith("CLEAN");
  }

  @Test
  void theLogIsUploadedLessOftenWhileDeletionsAreRefused() {
    site.bucket.allowsDeletion = false;
    site.run(20_000, 1);
    idle(MINUTE);
    site.bucket.allowsDeletion = true;
    long whileRefused = uploadsInFiveMinutes();
    idle(Site.HOUR);

    assertThat(uploadsInFiveMinutes() - whileRefused).isEqualTo(300 / 10 - 300 / 12);
  }

  @Test
  @Tag("long")
  void oneWriteASecondTakesAtMost30000RequestsADay() {
    site.mergeFiles = ArchiveWriter.MERGE_FILES;
    site.restart();
    site.run(10 * MINUTE, 1);
    long before = site.bucket.requests;

    site.run(30 * MINUTE, 1);

    assertThat((site.bucket.requests - before) * 48).isBetween(10_000L, 30_000L);
  }

  private long uploadsInFiveMinutes() {
    long before = site.bucket.uploads;
    site.run(5 * MINUTE, 1);
    return site.bucket.uploads - before;
  }

  @Test
  void anObjectThatSomeoneDeletesIsUploadedAgain() {
    days(1);
    FileName base = objects().get(0);
    site.bucket.objects.remove(keyOf(base));

    idle(Site.HOUR);

    assertThat(objects()).contains(base);
  }

  private String log() {
    return site.log.toString(UTF_8);
  }

  private void loseTheDirectory() throws IOException {
    site.close();
    Files.move(site.archive, directory.resolve("lost"));
  }

  private void requireCurrentCopy() {
    site.idle(2 * MINUTE);
    assertThat(site.status.promisedIndex()).as(this::log).isEqualTo(site.cluster.lastIndex());
    assertThat(drill()).startsWith("CLEAN").contains("lastIndex=" + site.cluster.lastIndex());
  }

  @Test
  void aNewDirectoryContinuesTheCopyOfTheSameHistory() throws IOException {
    days(2);
    site.run(5_000, 1);
    site.idle(MINUTE);
    loseTheDirectory();
    site.run(10_000, 1);

    site.startArchiver();

    requireCurrentCopy();
    assertThat(log()).doesNotContain("WARN");
  }

  @Test
  void aColdSegmentThatEndsAtTheNewestBaseIsNotExamined() throws IOException {
    days(2);
    assertThat(objects()).contains(FileName.ofBase(site.cluster.lastIndex()));
    objects().stream()
        .filter(name -> !name.isBase())
        .map(this::keyOf)
        .forEach(site.bucket.cold::add);
    loseTheDirectory();

    site.startArchiver();
    site.run(10_000, 1);

    requireCurrentCopy();
  }

  @Test
  void anEndThatNobodyCanConfirmIsNotPromisedUntilALaterBaseIsCopied() throws IOException {
    days(1);
    loseTheDirectory();
    site.run(2 * MINUTE, 1);
    site.bucket.allowsWrites = false;
    site.startArchiver();
    site.idle(5 * MINUTE);
    assertThat(site.status.promisedIndex()).isZero();
    assertThat(site.bucket.downloads).as("once, and not by every pass").hasSize(2);

    site.restart();
    site.bucket.allowsWrites = true;

    requireCurrentCopy();
    assertThat(log()).contains("could not be compared with the cluster's history");
  }

  @Test
  void logAfterAHoleEndsThePromiseBecauseARestoreRefusesIt() {
    site.mergeFiles = 300;
    site.restart();
    site.run(40_000, 1);
    site.idle(MINUTE);
    site.bucket.allowsWrites = false;

    site.bucket.expire(keyOf(objects().get(2)));
    site.idle(MINUTE);

    assertThat(site.status.promisedIndex()).isZero();
    site.bucket.allowsWrites = true;
    requireCurrentCopy();
  }

  @Test
  void aDamagedEndIsUploadedAgainAfterARestart() {
    site.run(5_000, 1);
    site.idle(MINUTE);
    damage(objects().get(objects().size() - 1));

    site.restart();

    requireCurrentCopy();
    assertThat(log()).contains("is damaged, and counts as missing");
  }

  @Test
  void anAbandonedDirectoryDoesNotBeginANewPrefix() {
    site.run(5_000, 1);
    site.idle(MINUTE);
    site.cluster = site.cluster.twinUntil(site.cluster.lastIndex() - 3);
    site.bucket.objects.clear();
    site.restart();

    assertThatThrownBy(() -> site.run(5_000, 0)).hasMessageContaining("a new prefix");

    assertThat(site.bucket.objects).isEmpty();
  }

  @Test
  void objectsOfAClonedClusterEndThePromiseUntilTheyAreRemoved() throws IOException {
    site.run(5_000, 1);
    site.idle(MINUTE);
    Set<String> own = Set.copyOf(site.bucket.objects.keySet());
    try (Site clone = new Site(directory.resolve("clone"), KEEP, 15)) {
      clone.cluster = site.cluster.twinUntil(site.cluster.lastIndex());
      clone.startArchiver();
      clone.run(5_000, 0);
      clone.run(20_000, 1);
      clone.idle(MINUTE);
      clone.bucket.objects.forEach(site.bucket.objects::putIfAbsent);
    }

    site.idle(MINUTE);
    assertThat(site.status.promisedIndex()).isZero();
    assertThat(log()).contains("has another history");

    site.bucket.objects.keySet().retainAll(own);
    requireCurrentCopy();
  }

  /** The cluster forgets its last writes, and gets a new archive. Returns the bucket's objects. */
  private Map<String, byte[]> rollBack(int writes) throws IOException {
    loseTheDirectory();
    site.cluster = site.cluster.twinUntil(site.cluster.lastIndex() - writes);
    site.status.restart();
    return new TreeMap<>(site.bucket.objects);
  }

  private void moveToColdStorage(String prefix) {
    site.bucket.objects.keySet().stream()
        .filter(key -> key.contains("/" + prefix))
        .forEach(site.bucket.cold::add);
  }

  @Test
  void anotherHistoryStaysRefusedAfterARestartWhenNobodyHasItsIndexesAnyMore() throws IOException {
    site.run(10_000, 1);
    site.idle(MINUTE);
    Map<String, byte[]> abandoned = rollBack(3);
    site.run(10_000, 1);
    site.startArchiver();
    site.run(2L * ModelMembers.HISTORY * 1_000, 1);
    assertThat(log()).contains("has another history");
    site.log.reset();

    site.restart();
    site.idle(2 * MINUTE);

    assertThat(site.bucket.objects).isEqualTo(abandoned);
    assertThat(log()).contains("has another history");

    site.bucket.objects.clear();
    requireCurrentCopy();
    site.restart();
    site.run(5_000, 1);
    requireCurrentCopy();
    assertThat(site.archive).isDirectoryNotContaining("glob:**/refused-*");
  }

  @Test
  void anotherHistoryThatEndsWithABaseIsRefused() throws IOException {
    days(1);
    assertThat(objects()).contains(FileName.ofBase(site.cluster.lastIndex()));
    Map<String, byte[]> abandoned = rollBack(3);
    site.run(10_000, 1);

    site.startArchiver();
    site.idle(MINUTE);

    assertThat(site.bucket.objects).isEqualTo(abandoned);
    assertThat(log()).contains("has another history");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "log-"})
  void anotherHistoryInColdStorageIsRefused(String coldPrefix) throws IOException {
    site.run(10_000, 1);
    site.idle(MINUTE);
    moveToColdStorage(coldPrefix);
    Map<String, byte[]> abandoned = rollBack(10);
    site.run(2_000, 1);

    site.startArchiver();
    site.idle(MINUTE);
    site.run(20_000, 1);
    site.idle(MINUTE);

    assertThat(site.bucket.objects).isEqualTo(abandoned);
    assertThat(site.status.promisedIndex()).isZero();
    assertThat(log()).contains("has another history");
  }

  @Test
  void aColdBaseThatTheDirectoryHasIsUploadedAgainAfterARestart() {
    days(2);
    moveToColdStorage("");

    site.restart();

    requireCurrentCopy();
    assertThat(log()).doesNotContain("WARN");
  }

  @Test
  void aColdEndThatCannotBeComparedIsFollowedByANewBaseAtTheNextWrite() {
    site.run(10_000, 1);
    site.idle(MINUTE);
    moveToColdStorage("");
    site.restart();
    site.idle(MINUTE);
    assertThat(site.bucket.cold).isEqualTo(site.bucket.objects.keySet());

    site.run(2_000, 1);

    requireCurrentCopy();
    assertThat(log()).contains("could not be compared with the cluster's history");
  }

  @Test
  void aColdEndIsNotPromisedUntilItIsUploadedAgain() {
    site.mergeFiles = 300;
    site.restart();
    site.bucket.allowsWrites = false;
    site.run(25_000, 1);
    site.bucket.allowsWrites = true;
    site.idle(MINUTE);
    site.bucket.allowsWrites = false;
    moveToColdStorage("log-");
    site.idle(MINUTE);
    assertThat(site.status.promisedIndex()).isZero();

    site.bucket.allowsWrites = true;

    requireCurrentCopy();
    assertThat(log()).doesNotContain("could not be compared");
  }

  @Test
  void aRestoreReadsTheObjectsThatHaveReplacedALongerColdOne() {
    site.run(25_000, 1);
    site.idle(MINUTE);
    long first = site.cluster.firstIndex() + 1;
    String longer = keyOf(FileName.ofSegment(first, site.cluster.lastIndex()));
    site.bucket.objects.put(longer, new byte[1]);
    site.bucket.cold.add(longer);

    requireCurrentCopy();
  }

  @Test
  void theSameUrlOnAnotherServerDoesNotEndTheWarningOfAFailingCopy() {
    site.bucket.allowsWrites = false;
    site.run(5_000, 1);
    site.idle(2 * MINUTE);

    site.bucket.endpoint = "https://other.test";
    site.bucket.allowsWrites = true;
    site.restart();
    site.idle(2 * MINUTE);
    assertThat(site.status.lag().toMillis()).isGreaterThan(2 * MINUTE);

    site.status.retireArchiver();
    site.status.restart();
    requireCurrentCopy();
  }

  @Test
  void uploadsGoOnWhileListingsAreTooSlowToConfirmThem() {
    site.bucket.listing = () -> site.followFor(21_000);

    site.run(3 * MINUTE, 1);
    site.idle(3 * MINUTE);

    assertThat(site.bucket.endOf(site.cluster.id())).isEqualTo(site.cluster.lastIndex());
    assertThat(log()).contains("took 84 s, too long to confirm the copy");
    assertThat(site.status.promisedIndex()).isZero();
    site.bucket.listing = () -> {};
    requireCurrentCopy();
  }

  @Test
  void aBackupOfAnotherHistoryEndsThePromiseUntilItIsRemoved() throws IOException {
    ModelCluster clone = site.cluster.twinUntil(site.cluster.lastIndex());
    clone.write("other", site.now);
    BucketUrl backup = URL.child(clone.id()).child(FileName.datedBackup(Instant.EPOCH));
    site.bucket.put(backup, clone.backup());

    site.idle(2 * MINUTE);

    assertThat(drill()).startsWith("USAGE").contains(backup.toString());
    assertThat(site.status.promisedIndex()).isZero();
    assertThat(log()).contains("a restore would refuse: " + backup);
    site.bucket.delete(backup);
    requireCurrentCopy();
  }

  @Test
  void chainsThatArePrunedDuringAnOutageAreReportedAsMissing() {
    days(1);
    long copied = site.cluster.lastIndex();
    site.bucket.faults = () -> ModelBucket.Fault.REFUSED;

    days(KEEP + 2);

    assertThat(log())
        .containsPattern(
            "not known to have indexes " + (copied + 1) + " to \\d+, which the archive has just");
  }

  @Test
  @Tag("long")
  void onlyTheFirstListingGrowsWithTheAgeOfACopy() {
    site.bucket.allowsDeletion = false;
    days(KEEP + 2);
    long old = site.cluster.firstIndex() + 2;
    for (int i = 0; i < 20_000; i++) {
      site.bucket.objects.put(keyOf(FileName.ofSegment(old, old)) + i, new byte[0]);
    }
    site.restart();
    site.idle(MINUTE);
    long before = site.bucket.requests;

    site.idle(2 * Site.HOUR);

    assertThat(site.bucket.requests - before).as("four for each half minute").isBetween(960L, 970L);
  }

  @Test
  void anArchiveIsNotTakenForTheNewestStateOnceASingleBackupIsAhead() throws IOException {
    days(1);
    site.close();
    long end = site.cluster.lastIndex();
    copyASingleBackup();
    assertThat(run("extract", "--prefix=", "--scratch-dir=" + directory))
        .as("the cluster was idle")
        .startsWith("CLEAN");

    site.run(5_000, 1);
    BucketUrl backup = copyASingleBackup();

    assertThat(run("restore", "--id=1", "--data-dir=" + directory.resolve("node")))
        .startsWith("USAGE")
        .contains(backup.toString(), "--until " + end);
    assertThat(extract("" + end)).startsWith("CLEAN");
    assertThat(oracle.run("extract", backup, "--prefix=", "--scratch-dir=" + directory))
        .contains("as of index " + site.cluster.lastIndex());
  }

  private BucketUrl copyASingleBackup() throws IOException {
    String name = FileName.datedBackup(Instant.ofEpochMilli(site.now));
    BucketUrl object = URL.child(site.cluster.id()).child(name);
    site.bucket.put(object, site.cluster.backup());
    return object;
  }

  @Test
  void aBucketThatRefusesTheRecordNeedsAnExplicitGap() {
    days(1);
    site.bucket.allowsWrites = false;
    String node = "--data-dir=" + directory.resolve("node");

    assertThat(run("restore", "--id=1", node)).startsWith("UNAVAILABLE").contains("--index-gap");
    assertThat(directory.resolve("node").toFile().list()).containsExactly("lock");
    assertThat(run("restore", "--id=1", node, "--index-gap=1000000000"))
        .startsWith("CLEAN")
        .contains("warning: the restore cannot be recorded");
  }

  /** Replaces the cluster by one that is restored from the bucket. */
  private void restore(String gap) {
    long end = site.cluster.lastIndex();
    run("restore", "--id=1", "--data-dir=" + directory.resolve("first"), "--index-gap=" + gap);
    site.cluster = site.cluster.restored(end + Long.parseLong(gap), oracle.restoredId());
  }

  @Test
  void theArchiverWaitsUntilItCanReadTheRecordOfARestore() {
    days(1);
    restore("1000000000");
    site.bucket.faults = () -> ModelBucket.Fault.REFUSED;
    site.run(20_000, 0);
    assertThat(site.succeeded).isZero();
    assertThat(site.log.toString(UTF_8)).contains("the records of restores cannot be read");

    site.bucket.faults = () -> ModelBucket.Fault.NONE;
    site.run(20_000, 0);

    assertThat(site.succeeded).isOne();
  }

  @Test
  void aRestartDoesNotEndTheWaitForTheOldArchivesCopy() {
    days(1);
    String old = site.cluster.id();
    long end = site.cluster.lastIndex();
    site.bucket.allowsWrites = false;
    site.run(5_000, 1);
    site.run(2_000, 0);
    long start = oracle.restoreFromBucket(directory.resolve("first"), end);
    site.cluster = site.cluster.twinUntil(end).restored(start, oracle.restoredId());
    site.run(40_000, 0);
    site.restart();
    site.run(40_000, 0);
    assertThat(site.succeeded).isZero();

    site.bucket.allowsWrites = true;
    site.awaitSuccessor(0);

    assertThat(site.bucket.endOf(old)).isEqualTo(end + 5);
    assertThat(log())
        .contains("the restored cluster lacks indexes " + (end + 1) + " to " + (end + 5))
        .doesNotContain("not known to have");
  }

  /** Restores a bucket that lacks a minute of writes. Returns after the next failed upload. */
  private void restoreWithABacklog() {
    site.idle(MINUTE);
    long end = site.cluster.lastIndex();
    site.bucket.allowsWrites = false;
    site.run(MINUTE, 1);
    site.idle(MINUTE);
    long start = oracle.restoreFromBucket(directory.resolve("first"), end);
    site.cluster = site.cluster.twinUntil(end).restored(start, oracle.restoredId());
    while (!log().contains("completing the off-site copy")) {
      site.run(1, 0);
    }
  }

  /** Gives each upload a number of parts that take 25 seconds. The last part is not reported. */
  private void slowDownUploads(int parts) {
    site.bucket.transfer =
        progress -> {
          for (int part = 1; part <= parts && site.succeeded == 0; part++) {
            site.followFor(25_000);
            if (part < parts) {
              progress.accept(1);
            }
          }
        };
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4})
  void aBacklogThatUploadsSlowlyIsCompletedAfterARestore(int parts) {
    ModelCluster old = site.cluster;
    restoreWithABacklog();
    site.bucket.allowsWrites = true;
    slowDownUploads(parts);

    site.run(20 * MINUTE, 0);

    assertThat(site.succeeded).isOne();
    assertThat(site.bucket.endOf(old.id())).isEqualTo(old.lastIndex());
  }

  @Test
  void partsThatAreSentAgainAndAgainDoNotHoldUpARestoredCluster() {
    restoreWithABacklog();
    site.bucket.transfer = progress -> progress.accept(1);

    site.idle(2 * MINUTE);

    assertThat(site.succeeded).isOne();
  }

  @Test
  void anUploadThatIsBeingRetriedHoldsUpARestoredClusterForOnlyAMinute() {
    site.run(5_000, 1);
    site.idle(MINUTE);
    String segment = keyOf(objects().get(1));
    restore("1000000000");
    site.bucket.expire(segment);
    List<Integer> successors = new ArrayList<>();
    site.bucket.transfer =
        progress -> {
          site.bucket.transfer = next -> {};
          site.followFor(65_000);
          successors.add(site.succeeded);
        };

    site.idle(MINUTE);

    assertThat(successors).as("while the first upload is in flight").containsExactly(1);
  }

  @Test
  void theDrillChecksTheAgeOfTheClusterThatItIsGiven() {
    days(1);
    String old = site.cluster.id();
    restore("1000000000");
    idle(MINUTE);
    site.run(20_000, 1);
    idle(MINUTE);

    assertThat(drill("--max-age=1h")).startsWith("USAGE").contains(URL + "/" + old + "  indexes");
    assertThat(drill("--max-age=1h", "--from-cluster=" + old))
        .startsWith("DAMAGED")
        .contains("the archiver has stopped");
    assertThat(drill("--max-age=1h", "--from-cluster=" + site.cluster.id())).startsWith("CLEAN");
  }

  @Test
  void theDrillSkipsAnOldClusterWhoseBasesHaveExpiredButNotTheNewest() {
    days(1);
    String old = site.cluster.id();
    restore("1000000000");
    idle(MINUTE);

    expireBasesOf(old);
    assertThat(drill())
        .startsWith("CLEAN")
        .contains("warning: skipping " + URL.child(old), "replayed base=");
    assertThat(drill("--max-age=1h")).startsWith("USAGE").contains(old, site.cluster.id());

    site.run(20_000, 1);
    idle(MINUTE);
    expireBasesOf(site.cluster.id());
    // The oracle counts this exit code as a refusal only in a read-only bucket.
    site.bucket.allowsWrites = false;
    assertThat(drill()).startsWith("UNAVAILABLE").contains(site.cluster.id() + " has no backup");
  }

  private String drill(String... options) {
    Stream<String> always = Stream.of("--replay", "--scratch-dir=" + directory);
    return run("verify", Stream.concat(always, Stream.of(options)).toArray(String[]::new));
  }

  private void expireBasesOf(String id) {
    site.bucket.objects.keySet().removeIf(key -> key.contains(id + "/base-"));
  }

  @Test
  void severalClustersNeedAChoiceAndTheOldOneRestoresAboveTheNew() {
    days(1);
    String old = site.cluster.id();
    long end = site.cluster.lastIndex();
    restore("7000000000");
    idle(MINUTE);
    // The new cluster's copy alone must raise the gap.
    site.bucket.objects.keySet().removeIf(key -> key.contains(FileName.RESTORES));
    String node = "--data-dir=" + directory.resolve("node");

    assertThat(run("restore", "--id=1", node))
        .startsWith("USAGE")
        .containsSubsequence(URL + "/" + old + "  indexes", URL + "/" + site.cluster.id());
    assertThat(run("restore", "--id=1", node, "--from-cluster=" + old, "--index-gap=1000000000"))
        .contains("goes on at index " + (end + 8_000_000_000L));
  }
}
