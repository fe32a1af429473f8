package raftkv.admin.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.admin.restore.MemoryBucket.URL;
import static raftkv.errors.ExitCode.CLEAN;
import static raftkv.errors.ExitCode.UNAVAILABLE;
import static raftkv.errors.ExitCode.USAGE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.archive.FileName;
import raftkv.bucket.BucketUrl;
import raftkv.command.Surroundings;
import raftkv.raft.ClusterId;

/** What the tools read from a bucket with five chains, and what they refuse before reading. */
@Tag("long")
final class BucketRestoreTest extends ArchiveFixture {
  private final MemoryBucket bucket = new MemoryBucket();
  private final List<Long> bases = new ArrayList<>();

  /** For each chain, the time of its second write of three. */
  private final List<Instant> times = new ArrayList<>();

  @BeforeEach
  void copyFiveChains() throws IOException {
    directory = temporary.resolve("node");
    for (int chain = 0; chain < 5; chain++) {
      old.archiveBase(archive);
      bases.add(old.index());
      times.add(old.now.plusSeconds(2));
      for (int i = 0; i < 3; i++) {
        old.put("key" + chain + i, "x");
        old.archiveLog(archive);
      }
    }
    upload();
  }

  private void upload() throws IOException {
    bucket.uploadTime = old.now;
    bucket.copy(archive, old.machine.clusterId());
  }

  private boolean isBefore(String object, int chain) {
    FileName name = FileName.parse(object);
    return name != null && name.firstIndex() + (name.isBase() ? 1 : 0) <= bases.get(chain);
  }

  private ToolRun run(Object... words) {
    long now = old.now.plus(Duration.ofHours(3)).toEpochMilli();
    ToolRun run = ToolRun.in(new Surroundings(() -> bucket, file -> null), now, words);
    assertThat(run.out() + run.err()).as("no download is named").doesNotContain(".kv-server-");
    return run;
  }

  private ToolRun restoreInto(Path node, Object... options) {
    Stream<Object> words = Stream.of("restore", URL, "--id=1", "--data-dir", node);
    return run(Stream.concat(words, Stream.of(options)).toArray());
  }

  private ToolRun verify(Object... options) {
    Stream<Object> words = Stream.of("verify", URL, "--scratch-dir", temporary);
    return run(Stream.concat(words, Stream.of(options)).toArray());
  }

  @Test
  void aRestoreAndTheDrillReadOnlyTheNewestChain() {
    assertThat(restoreInto(directory).expect(CLEAN).err())
        .contains("is from between " + old.now.minusSeconds(1) + " and " + old.now + ", 3 h ago");
    assertThat(verify("--replay", "--max-age=4h").expect(CLEAN).out())
        .contains("lastTime=" + old.now);

    assertThat(bucket.downloads).isNotEmpty().noneMatch(name -> isBefore(name, 4));
  }

  @ParameterizedTest
  @ValueSource(strings = {"base", "segment", "gap", "all bases", "backup", "empty", "gzip"})
  void aFaultNamesTheObject(String fault) throws IOException {
    BucketUrl cluster = URL.child(old.machine.clusterId());
    BucketUrl named = cluster.child(FileName.ofSegment(old.index() - 1, old.index() - 1));
    switch (fault) {
      case "base" -> named = damage(cluster.child(FileName.ofBase(bases.get(4))));
      case "segment" -> damage(named);
      case "gap" -> bucket.delete(named);
      case "all bases" -> {
        bases.forEach(index -> damage(cluster.child(FileName.ofBase(index))));
        named = cluster.child(FileName.ofBase(bases.get(0)));
      }
      default -> {
        bucket.objects.clear();
        named = cluster.child(FileName.datedBackup(old.now));
        bucket.put(named, old.backUpTo(temporary.resolve("backup")));
        damage(named);
        if (!fault.equals("backup")) {
          bucket.put(named, fault.equals("gzip") ? new byte[] {0x1f, (byte) 0x8b} : new byte[0]);
        }
      }
    }

    for (ToolRun run :
        List.of(
            restoreInto(directory),
            verify(),
            run("extract", URL, "--prefix=", "--scratch-dir", temporary),
            run("export-etcd", URL, "--output", temporary.resolve("db")))) {
      assertThat(run.out() + run.err()).contains(named.toString());
    }
  }

  private BucketUrl damage(BucketUrl object) {
    byte[] bytes = Objects.requireNonNull(bucket.objects.get(object.key()));
    bytes[bytes.length - 1] ^= 1;
    return object;
  }

  @Test
  void aTimeIsSearchedFromTheNewestChain() {
    assertThat(restoreInto(directory, "--until", times.get(4)).expect(CLEAN).err())
        .contains(" and " + times.get(4) + ", 3 h ago")
        .doesNotContain("warning");

    assertThat(bucket.downloads).noneMatch(name -> isBefore(name, 3));
  }

  @Test
  void aColdChainHindersOnlyWhatNeedsIt() {
    bucket.isCold = name -> isBefore(name, 1);

    ToolRun next = restoreInto(directory, "--until", times.get(1)).expect(CLEAN);
    assertThat(next.out()).contains("at index " + (bases.get(1) + 2) + ":");
    assertThat(next.err()).containsOnlyOnce("is in cold storage");
    restoreInto(temporary.resolve("base"), "--until", bases.get(1)).expect(CLEAN);
    assertThat(verify().expect(CLEAN).err()).contains("warning: continuing without");

    assertThat(
            restoreInto(temporary.resolve("cold"), "--until", times.get(0))
                .expect(UNAVAILABLE)
                .err())
        .contains("is in cold storage");
  }

  @Test
  void aGapInAColdChainAndAnOldSingleBackupHinderNothing() throws IOException {
    long lost = bases.get(0) + 2;
    bucket.delete(URL.child(old.machine.clusterId()).child(FileName.ofSegment(lost, lost)));
    String single = FileName.datedBackup(times.get(0));
    bucket.uploadTime = times.get(0);
    bucket.put(URL.child(old.machine.clusterId()).child(single), new byte[1]);
    bucket.isCold = name -> isBefore(name, 1) || name.equals(single);

    restoreInto(directory).expect(CLEAN);

    assertThat(entriesOf(restored())).isEqualTo(entriesOf(old.machine));
  }

  @Test
  void aLaterBackupOfARolledBackClusterIsNotPassedOver() throws IOException {
    Path early = FileName.ofBase(bases.get(1)).in(archive);
    String later = FileName.datedBackup(old.now.plusSeconds(60));
    bucket.uploadTime = old.now.plusSeconds(61);
    bucket.put(URL.child(old.machine.clusterId()).child(later), early);

    for (ToolRun run : List.of(restoreInto(directory), verify("--replay"))) {
      assertThat(run.expect(USAGE).err())
          .contains("a single backup is newer than the archive", later);
    }
  }

  @Test
  void anArchiveWithoutLogIsAsNewAsTheUploadOfItsBase() throws IOException {
    bucket.objects.clear();
    BucketUrl base = URL.child(old.machine.clusterId()).child(FileName.ofBase(old.index()));
    Path file = old.archiveBase(archive);
    bucket.put(base, file);
    Instant later = old.now.plusSeconds(60);
    putBackup(1, later, later);
    assertThat(restoreInto(directory).expect(USAGE).err()).contains("a single backup is newer");

    bucket.uploadTime = later.plusSeconds(60);
    bucket.put(base, file);
    restoreInto(directory).expect(CLEAN);
    assertThat(entriesOf(restored())).isEqualTo(entriesOf(old.machine));
  }

  /** Uploads the base of a chain as a single backup, with the client's time and the server's. */
  private BucketUrl putBackup(int chain, Instant named, Instant stored) throws IOException {
    BucketUrl object = URL.child(old.machine.clusterId()).child(FileName.datedBackup(named));
    bucket.uploadTime = stored;
    bucket.put(object, FileName.ofBase(bases.get(chain)).in(archive));
    return object;
  }

  @ParameterizedTest
  @ValueSource(ints = {365, -365})
  void aWrongClockDoesNotChooseTheSingleBackup(int days) throws IOException {
    bucket.objects.clear();
    for (int night = 0; night < 4; night++) {
      Instant time = old.now.plus(Duration.ofDays(night));
      boolean isWrong = night == (days > 0 ? 0 : 3);
      putBackup(night, time.plus(Duration.ofDays(isWrong ? days : 0)), time);
    }

    assertThat(restoreInto(directory).expect(CLEAN).out()).contains("at index " + bases.get(3));
  }

  @Test
  void aLaterSingleBackupWithALowerIndexNeedsAChoiceUnlessItsTransferOverlapped()
      throws IOException {
    bucket.objects.clear();
    BucketUrl higher = putBackup(3, old.now, old.now);
    putBackup(2, old.now.minusSeconds(60), old.now.plusSeconds(60));
    assertThat(restoreInto(directory).expect(CLEAN).out()).contains("at index " + bases.get(3));

    BucketUrl lower = putBackup(1, old.now.minusSeconds(1), old.now.plus(Duration.ofDays(1)));

    Path node = temporary.resolve("second");
    ToolRun refusal = restoreInto(node);
    assertThat(refusal.err()).contains("rollback", "" + lower, "" + higher);
    assertThat(choose(refusal, 0).out()).contains("at index " + bases.get(1));
  }

  /** Runs one of the commands that a refusal has printed. */
  private ToolRun choose(ToolRun refusal, int choice) {
    List<String> commands =
        refusal
            .expect(USAGE)
            .err()
            .lines()
            .filter(line -> line.startsWith("    kv-server "))
            .toList();
    return run(Stream.of(commands.get(choice).strip().split(" ", -1)).skip(1).toArray())
        .expect(CLEAN);
  }

  @Test
  void logWithoutItsBaseIsNotPassedOverForAnOlderBackup() throws IOException {
    putBackup(1, times.get(1), times.get(1));
    bucket.objects.keySet().removeIf(key -> key.contains("/base-"));

    ToolRun refusal = restoreInto(directory);

    assertThat(refusal.err()).contains(FileName.ofSegment(old.index(), old.index()) + " is newer");
    assertThat(choose(refusal, 0).out()).contains("at index " + bases.get(1));
    choose(verify("--replay"), 0);
  }

  @ParameterizedTest
  @ValueSource(ints = {110, 1_000})
  void aCopyOfTheOlderBackupsHidesNoNewerOne(int nights) throws IOException {
    bucket.objects.clear();
    for (int age = 0; age < nights; age++) {
      Instant named = old.now.minus(Duration.ofDays(age + 1));
      putBackup(age == 0 ? 4 : age < 7 ? 3 : 1, named, age < 7 ? named : old.now.plusSeconds(age));
    }

    assertThat(restoreInto(directory).expect(CLEAN).out()).contains("at index " + bases.get(4));
  }

  @Test
  void aRollbackIsSeenAfterAnyNumberOfBackupsFromAClockThatIsBehind() throws IOException {
    bucket.objects.clear();
    putBackup(3, old.now, old.now);
    for (int i = 1; i <= 150; i++) {
      Instant stored = old.now.plus(Duration.ofMinutes(10L * i));
      putBackup(1, stored.minus(Duration.ofDays(30)), stored);
    }

    assertThat(choose(restoreInto(directory), 1).out()).contains("at index " + bases.get(3));
  }

  @Test
  void aColdBackupIsNotPassedOverForAnOlderOneThatWasUploadedAgain() throws IOException {
    bucket.objects.clear();
    BucketUrl last = putBackup(2, old.now, old.now);
    putBackup(1, old.now.minus(Duration.ofDays(1)), old.now.plus(Duration.ofDays(1)));
    bucket.isCold = last.name()::equals;

    assertThat(restoreInto(directory).expect(USAGE).err()).contains("unknown index", "" + last);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void aDownloadedBucketNeedsTheSameChoice(int choice) throws IOException {
    old.put("late", "x");
    old.backUpTo(archive.resolve(FileName.datedBackup(old.now)));

    run("restore", archive, "--id=1", "--data-dir", directory).expect(USAGE);
    Object cluster = old.machine.clusterId();
    ToolRun refusal =
        run("restore", archive, "--from-cluster", cluster, "--id=1", "--data-dir", directory);

    assertThat(choose(refusal, choice).out()).contains("at index " + (old.index() - choice));
  }

  @Test
  void aRollbackIsStillSeenAfterTheBucketWasCopied() throws IOException {
    bucket.objects.clear();
    Instant copied = old.now.plus(Duration.ofDays(3));
    BucketUrl live = putBackup(1, old.now.plus(Duration.ofDays(1)), copied);
    putBackup(3, old.now, copied.plusSeconds(1));

    assertThat(restoreInto(directory).expect(USAGE).err()).contains("rollback", "" + live);
  }

  @Test
  void anUnreadableBackupAfterTheArchivesEndIsNotPassedOver() throws IOException {
    BucketUrl cluster = URL.child(old.machine.clusterId());
    bucket.put(cluster.child(FileName.datedBackup(old.now)), old.backUpTo(temporary.resolve("b")));
    Instant later = old.now.plus(Duration.ofDays(1));
    bucket.isCold = putBackup(1, later, later).name()::equals;

    assertThat(restoreInto(directory).expect(USAGE).err()).contains("a single backup is newer");
  }

  @Test
  void theDrillGoesOnPastAnEarlierClusterWhoseRestoreNeededAChoice() throws IOException {
    putBackup(1, old.now.plusSeconds(60), old.now.plusSeconds(61));
    old.continueAsRestored(new ClusterId(1, 1), GAP);
    archive = temporary.resolve("restored");
    old.archiveBase(archive);
    upload();

    assertThat(verify("--replay").expect(CLEAN).out()).contains("lastIndex=" + old.index());
  }

  @Test
  void aLastBackupThatCannotBeReadIsNotPassedOver() throws IOException {
    bucket.objects.clear();
    putBackup(1, old.now, old.now);
    BucketUrl last = putBackup(2, old.now.minusSeconds(1), old.now.plusSeconds(60));
    bucket.isCold = last.name()::equals;

    assertThat(restoreInto(directory).expect(UNAVAILABLE).err()).contains(last + " is in cold");
  }

  @Test
  void listingsThatEndAtDeleteMarkersLoseNothing() throws IOException {
    for (int i = 0; i < 40; i++) {
      old.put("early" + i, "x");
      if (i == 30) {
        old.archiveLog(archive);
      }
    }
    old.archiveBase(archive);
    old.put("late", "x");
    FileName across = FileName.parse(String.valueOf(old.archiveLog(archive).getFileName()));
    for (int i = 0; i < 3; i++) {
      old.put("last" + i, "x");
      old.archiveLog(archive);
    }
    upload();
    bucket
        .objects
        .keySet()
        .removeIf(
            key -> key.contains("/base-") && !key.contains("0" + (old.index() - 4) + ".snap"));
    bucket
        .objects
        .keySet()
        .removeIf(key ->
            key.contains("/log-") && key.substring(key.indexOf("log-")).compareTo("" + across) < 0);
    bucket.endOfMarkers = FileName.ofSegment(20, 0).toString();
    bucket.maxSegments = 1;

    restoreInto(directory).expect(CLEAN);

    assertThat(entriesOf(restored())).isEqualTo(entriesOf(old.machine));
  }

  @Test
  void aDirectoryWithoutAnyOfOurObjectsIsNoCluster() throws IOException {
    bucket.put(URL.child("1".repeat(32)).child("notes"), new byte[1]);

    restoreInto(directory).expect(CLEAN);
    verify("--replay", "--max-age=4h").expect(CLEAN);
  }

  @Test
  void theListOfClustersHasTheirNewestWritesEvenIfOneIsCold() throws IOException {
    String production = URL.child(old.machine.clusterId()) + "  indexes 2 to 17, newest write at ";
    Instant newest = old.now;
    old.continueAsRestored(new ClusterId(1, 1), GAP);
    archive = temporary.resolve("rehearsal");
    old.archiveBase(archive);
    old.put("test", "x");
    String cold = String.valueOf(old.archiveLog(archive).getFileName());
    upload();

    assertThat(restoreInto(directory).expect(USAGE).err())
        .contains(production + newest, "newest write at " + old.now, "those of a rehearsal");
    bucket.isCold = cold::equals;
    assertThat(verify("--max-age=1h").expect(USAGE).err())
        .contains(production + newest, "is in cold storage");
  }

  @Test
  void readOnlyKeysAreRefusedBeforeAnyDownloadUnlessTheGapIsGiven() {
    bucket.isReadOnly = true;

    assertThat(restoreInto(directory).expect(UNAVAILABLE).err())
        .contains("cannot be recorded: access denied", "--index-gap");
    assertThat(bucket.downloads).isEmpty();
    restoreInto(directory, "--index-gap", GAP).expect(CLEAN);
  }

  @ParameterizedTest
  @ValueSource(strings = {"--until=5", "--end=5", "--skip-damaged", "--no-checksum", "--replay"})
  void anOptionThatASingleBackupCannotTakeIsRefusedBeforeItsDownload(String option)
      throws IOException {
    bucket.objects.clear();
    Path backup = old.backUpTo(temporary.resolve("backup"));
    bucket.put(URL.child(old.machine.clusterId()).child(FileName.datedBackup(old.now)), backup);

    ToolRun run = option.equals("--replay") ? verify(option) : restoreInto(directory, option);

    assertThat(run.expect(USAGE).err()).contains(option.replaceFirst("=.*", "") + " needs");
    assertThat(bucket.downloads).isEmpty();
  }

  @Test
  void aRepeatedRestoreFollowsTheBucket() throws IOException {
    String rehearsal = restoreInto(directory).cluster();
    List<String> objects = List.copyOf(bucket.objects.keySet());
    ToolRun same = restoreInto(directory, "--again");
    assertThat(same.cluster()).isEqualTo(rehearsal);
    assertThat(same.err()).contains("changes nothing", " and " + old.now);
    assertThat(bucket.objects.keySet()).containsExactlyElementsOf(objects);

    bucket.isDown = true;
    String receipt = Files.readString(directory.resolve(Replacement.RECEIPT));
    restoreInto(directory, "--again").expect(UNAVAILABLE);
    assertThat(directory.resolve(Replacement.RECEIPT)).hasContent(receipt);
    assertThat(entriesOf(restored())).isEqualTo(entriesOf(old.machine));

    bucket.isDown = false;
    old.put("newer", "x");
    old.archiveLog(archive);
    upload();
    assertThat(restoreInto(directory, "--again").cluster()).isNotEqualTo(rehearsal);
    assertThat(entriesOf(restored())).isEqualTo(entriesOf(old.machine));
  }
}
