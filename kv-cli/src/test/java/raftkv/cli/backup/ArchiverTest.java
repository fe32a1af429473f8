package raftkv.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.archive.Archive;
import raftkv.archive.ArchiveWriter;
import raftkv.archive.FileName;
import raftkv.archive.Mark;
import raftkv.archive.Problem;
import raftkv.cli.CallFixture;
import raftkv.cli.CallFixture.Call;
import raftkv.client.KvClient;
import raftkv.proto.kv.v1.ArchiveFault;

/** {@code backup --follow} against members whose logs the test sets. */
@Timeout(120)
class ArchiverTest {
  private final CallFixture fixture = new CallFixture();
  private final List<ScriptedMember> members = new ArrayList<>();
  @TempDir Path directory;

  private ScriptedMember add(long index) throws IOException {
    ScriptedMember member = new ScriptedMember(index);
    members.add(member);
    return member;
  }

  @AfterEach
  void close() {
    members.forEach(member -> member.server.shutdownNow());
    fixture.close();
  }

  private Call follow(String... options) {
    List<String> endpoints = members.stream().map(m -> "127.0.0.1:" + m.port).toList();
    List<String> args = new ArrayList<>(List.of("backup", "--follow", directory.toString()));
    args.addAll(List.of(options));
    return fixture.call(
        Map.of("KV_ENDPOINTS", String.join(",", endpoints)), args.toArray(String[]::new));
  }

  /** Runs an archiver until a condition holds, and returns its log. */
  private String followUntil(Callable<Boolean> condition, String... options) throws Exception {
    FutureTask<Call> call = new FutureTask<>(() -> follow(options));
    Thread thread = new Thread(call);
    thread.start();
    try {
      Awaitility.await()
          .pollInterval(Duration.ofMillis(10))
          .atMost(Duration.ofMinutes(1))
          .until(() -> call.isDone() || condition.call());
    } finally {
      thread.interrupt();
      thread.join();
    }
    assertThat(call.get().code()).as(call.get().err()).isZero();
    return call.get().err();
  }

  private String followUntil(String ranges, String... options) throws Exception {
    return followUntil(() -> ranges().equals(ranges), options);
  }

  @Test
  void reportsItsDurableIndexButNotItsBaseAsABackup() throws Exception {
    ScriptedMember member = add(7);

    followUntil(() -> !member.reports.isEmpty());

    assertThat(member.reports)
        .allMatch(report -> report.getArchiveIndex() == 7)
        .allMatch(report -> report.getArchiveRange().getFirstIndex() == 7);
  }

  private Archive archive() throws IOException {
    return Archive.verify(directory, bytes -> {});
  }

  private String ranges() throws IOException {
    return String.join(
        " ", archive().ranges().stream().map(r -> r.firstIndex() + "-" + r.lastIndex()).toList());
  }

  private ScriptedMember archivedFrom10To20() throws Exception {
    ScriptedMember member = add(10);
    followUntil("10-10");
    member.index = 20;
    followUntil("10-20");
    return member;
  }

  @Test
  void triesTheOtherMembersBeforeItLeavesAGap() throws Exception {
    ScriptedMember first = archivedFrom10To20();
    ScriptedMember second = add(30);
    first.index = 30;
    first.compactedIndex = 25;
    second.refusesOnce = true;
    assertThat(followUntil("10-30")).doesNotContain("gap");
    assertThat(archive().chains()).hasSize(1);

    for (ScriptedMember member : List.of(first, second)) {
      member.index = 50;
      member.compactedIndex = 40;
    }
    assertThat(followUntil("10-30 50-50"))
        .contains("log after index 30: the archive will have a gap");

    members.forEach(member -> member.index = 60);
    followUntil("10-30 50-60");
    assertThat(archive().problems()).allMatch(problem -> problem.kind() == Problem.Kind.NOTE);
  }

  @Test
  @Tag("long")
  void leavesAGapIfTheOnlyMemberThatMayHaveTheLogStaysDown() throws Exception {
    ScriptedMember first = archivedFrom10To20();
    first.index = 30;
    first.compactedIndex = 25;
    add(30).server.shutdownNow().awaitTermination();

    followUntil("10-20 30-30");
  }

  @Test
  @Tag("long")
  void leavesAMemberThatHangs() throws Exception {
    archivedFrom10To20().hangs = true;
    add(20).index = 30;

    followUntil("10-30");
  }

  @Test
  void refusesAnotherClusterAndAnotherHistory() throws Exception {
    ScriptedMember member = archivedFrom10To20();
    member.history = 2;
    Call rewritten = follow();
    member.index = 15;
    Call shorter = follow();
    member.index = 30;
    member.cluster = "b2".repeat(16);
    Call foreign = follow();

    assertThat(List.of(rewritten, shorter, foreign))
        .allMatch(call -> call.code() == 5 && call.err().contains("a new directory"));
    assertThat(rewritten.err()).contains("history differs from the archive's at index 20");
    assertThat(foreign.err()).contains("belongs to cluster " + member.cluster);
    assertThat(ranges()).isEqualTo("10-20");
  }

  private void recordRestoreOf(String cluster) throws IOException {
    String name = FileName.restoreRecord(1_000_000_015, 2_000_000_014, cluster, "0".repeat(16));
    Files.createFile(Files.createDirectories(directory.resolve(FileName.RESTORES)).resolve(name));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void movesTheArchiveAsideOnlyForARecordedOrAcceptedRestore(boolean isRecorded) throws Exception {
    ScriptedMember member = archivedFrom10To20();
    Path aside = directory.resolve(member.cluster);
    member.cluster = "b2".repeat(16);
    member.compactedIndex = 1_000_000_015;
    member.index = member.compactedIndex;

    recordRestoreOf("c3".repeat(16));
    Call unrelated = follow();
    assertThat(unrelated.code()).isEqualTo(5);
    assertThat(unrelated.err()).contains("Check --endpoints", "--accept-restored");
    assertThat(ranges()).isEqualTo("10-20");

    if (isRecorded) {
      recordRestoreOf(member.cluster);
    }
    String log =
        followUntil(
            () -> Files.exists(directory.resolve("base-0000000001000000015.snap")),
            isRecorded ? new String[0] : new String[] {"--accept-restored"});

    assertThat(log).contains("the cluster was restored");
    assertThat(archive().clusterIds()).containsExactly(member.cluster);
    assertThat(archive().problems()).isEmpty();
    assertThat(Archive.verify(aside, bytes -> {}).endIndex()).isEqualTo(20);
  }

  /** Two restores of one file, a minute apart. */
  @Test
  void followsARestoredClusterThatIsOnlySlightlyAhead() throws Exception {
    ScriptedMember member = archivedFrom10To20();
    for (long index : new long[] {3_277_440_000_000L, 3_277_446_000_000L}) {
      member.cluster = "%032x".formatted(index);
      member.compactedIndex = index;
      member.index = index;
      Path base = directory.resolve("base-%019d.snap".formatted(index));

      followUntil(() -> Files.exists(base), "--accept-restored");

      assertThat(archive().clusterIds()).containsExactly(member.cluster);
    }
  }

  @Test
  void continuesTheArchiveOfARelease() throws Exception {
    Path sample = Path.of("../kv-server/src/test/resources/released/archive-format-1.zip");
    try (FileSystem zip = FileSystems.newFileSystem(sample);
        Stream<Path> files = Files.walk(zip.getPath("/"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Files.copy(file, directory.resolve(file.getFileName().toString()));
      }
    }
    Archive old = archive();
    Mark end = old.log().getLast().lastMark();
    ScriptedMember member = add(end.index() + 5);
    member.cluster = old.clusterId();
    member.hashes = Map.of(end.index(), end.stateHash());

    followUntil(() -> !member.reports.isEmpty() && archive().endIndex() == member.index);

    assertThat(archive().chains()).hasSameSizeAs(old.chains());
    assertThat(archive().log()).containsAll(old.log());
    assertThat(archive().problems()).isEqualTo(old.problems());
  }

  @Test
  void comparesEntriesWithAMemberThatNoLongerKnowsTheHash() throws Exception {
    ScriptedMember member = archivedFrom10To20();
    member.knowsOldHashes = false;
    member.index = 30;
    followUntil("10-30");
    assertThat(archive().chains()).hasSize(1);

    member.index = 40;
    member.history = 2;
    Call twin = follow();

    assertThat(twin.code()).isEqualTo(5);
    assertThat(twin.err()).contains("history differs from the archive's at index 30");
    assertThat(ranges()).isEqualTo("10-30");
  }

  @Test
  void leavesAGapIfNeitherAHashNorAnEntryCanBeCompared() throws Exception {
    ScriptedMember member = add(10);
    followUntil("10-10");
    member.knowsOldHashes = false;
    member.index = 20;

    followUntil("10-10 20-20");
  }

  @Test
  void findsAFlippedBitTakesABaseAndReportsIt() throws Exception {
    ScriptedMember member = archivedFrom10To20();
    member.index = 30;
    followUntil("10-30");
    Path segment = archive().log().get(0).path();
    byte[] bytes = Files.readAllBytes(segment);
    bytes[100] ^= 1;
    Files.write(segment, bytes);
    member.reports.clear();

    followUntil(
        () -> member.reports.stream().anyMatch(r -> r.getArchiveRange().getFirstIndex() == 30));

    assertThat(ranges()).isEqualTo("10-10 30-30");
    assertThat(Path.of(segment + ".damaged")).exists();
    assertThat(member.reports.getLast().getArchiveRange().getFault())
        .isEqualTo(ArchiveFault.ARCHIVE_FAULT_DAMAGE);
  }

  @Test
  void fetchesADamagedLastSegmentAgainAndTakesABaseAfterAHole() throws Exception {
    ScriptedMember member = archivedFrom10To20();
    Path segment = archive().log().get(0).path();
    byte[] bytes = Files.readAllBytes(segment);
    bytes[100] ^= 1;
    Files.write(segment, bytes);
    followUntil("10-20");
    member.index = 30;
    followUntil("10-30");
    assertThat(archive().chains()).hasSize(1);

    Files.delete(segment);

    followUntil("10-10 30-30");
  }

  @Test
  void takesABaseWhenTheNewestIsOldAndKeepsTheGivenNumber() throws Exception {
    archivedFrom10To20();
    Files.setLastModifiedTime(archive().chains().get(0).base().path(), FileTime.fromMillis(0));
    followUntil(() -> archive().chains().size() == 2, "--keep", "1");
    assertThat(ranges()).as("a copy may still need the old chain").isEqualTo("10-20");

    Files.setLastModifiedTime(archive().chains().get(1).base().path(), FileTime.fromMillis(0));

    followUntil("20-20", "--keep", "1");
  }

  @Test
  void basesAfterGapsAreThinnedAndLeaveTheStateFromBeforeThem() throws Exception {
    ScriptedMember member = archivedFrom10To20();
    for (long index = 30; index <= 70; index += 10) {
      long base = index;
      member.index = base;
      member.compactedIndex = base;
      followUntil(() -> archive().endIndex() == base);
      member.index = base + 1;
      followUntil(() -> archive().endIndex() == base + 1);
    }
    long millis = System.currentTimeMillis() - Duration.ofHours(5).toMillis();
    int[] minutes = {0, 10, 40, 45, 65, 66};
    for (int i = 0; i < minutes.length; i++) {
      Path base = archive().chains().get(i).base().path();
      Files.setLastModifiedTime(base, FileTime.fromMillis(millis + minutes[i] * 60_000L));
    }

    followUntil(() -> archive().chains().size() <= 4, "--keep", "2");

    assertThat(ranges()).isEqualTo("10-20 30-31 50-51 70-71");
    assertThat(archive().problems()).allMatch(problem -> problem.kind() == Problem.Kind.NOTE);
  }

  @Test
  void aStopDuringAScanDoesNotMakeFilesUnreadable() throws Exception {
    String clusterId = archivedFrom10To20().cluster;
    try (ArchiveWriter writer = ArchiveWriter.open(directory);
        KvClient client = KvClient.connect(fixture.cluster().config())) {
      ArchiveUpkeep upkeep =
          new ArchiveUpkeep(
              writer,
              new Archiver.Settings(7, Duration.ofDays(1), Duration.ofMinutes(1), 300, null, false),
              new ArchiverLog(System.err, ArchiverClock.SYSTEM),
              ArchiverClock.SYSTEM,
              () -> 20,
              () -> new Archiver.Source(new Members.Remote(client.cluster()), 0, clusterId));
      upkeep.check();

      Thread.currentThread().interrupt();

      assertThatThrownBy(upkeep::check).isInstanceOf(InterruptedException.class);
      assertThat(upkeep.coverage().lastIndex()).isEqualTo(20);
    }
  }

  @Test
  void rejectsOptionsThatDoNotFit() throws IOException {
    String file = Files.createFile(directory.resolve("file")).toString();

    assertThat(fixture.call("backup", "--follow", file).err()).contains("is not a directory");
    assertThat(fixture.call("backup", "--follow", "--force", file).code()).isEqualTo(2);
    assertThat(fixture.call("backup", "--base-every", "1h", file).err()).contains("needs --follow");
    assertThat(fixture.call("backup", "s3://bucket/file").code()).isEqualTo(2);
    Call password = fixture.call("backup", "--copy-to", "s3://key:secret@bucket/kv", file);
    assertThat(password.code()).isEqualTo(2);
    assertThat(password.err()).contains("expected s3://BUCKET/PREFIX").doesNotContain("secret@");
  }
}
