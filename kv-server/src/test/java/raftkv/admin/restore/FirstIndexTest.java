package raftkv.admin.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.admin.restore.RestoreRequest.DEFAULT_GAP;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.archive.FileName;
import raftkv.command.Surroundings;
import raftkv.errors.ExitCode;
import raftkv.raft.ClusterId;

/** The index at which a restored cluster begins (safety rule 5.10). */
final class FirstIndexTest {
  /** The clock at the start of each test. */
  private static final long TICKS = 3_277_440_000_000L;

  /** Where release 1.8.0 would have begun at that time. */
  private static final long SIXTEEN_DIGITS = 1_800_000_000_000_000L;

  private static final String LUA_WARNING =
      "more than 14 digits, so Lua clients such as APISIX round it and miss watch events; the cause is ";

  private final OldCluster old = new OldCluster();
  private long nowMillis = Instant.parse("2027-01-15T08:00:00Z").toEpochMilli();
  private Path backup;
  private Path archive;

  @TempDir Path temporary;

  @BeforeEach
  void backUp() throws IOException {
    old.put("key", "value");
    backup = old.backUpTo(temporary.resolve("backup"));
    archive = Files.createDirectory(temporary.resolve("archive"));
    old.archiveBase(archive);
  }

  @Test
  void oneFileThatIsRestoredTwiceFollowsTheClock() {
    assertThat(restore(backup, "first").err()).doesNotContain("warning");
    nowMillis += 1_000;
    restore(backup, "second", "--members=1", "--cluster=word");

    assertThat(firstIndex("first")).isEqualTo(TICKS);
    assertThat(firstIndex("second")).isEqualTo(TICKS + 100_000);
  }

  @Test
  void aGivenGapAndSeveralMembersIgnoreTheClock() {
    restore(backup, "gap", "--index-gap=" + DEFAULT_GAP);
    restore(backup, "several", "--members=1,2,3", "--cluster=word");

    assertThat(firstIndex("gap")).isEqualTo(old.index() + DEFAULT_GAP);
    assertThat(firstIndex("several")).isEqualTo(old.index() + DEFAULT_GAP);
  }

  @Test
  void aRepeatedCommandRecognizesItsResultAtALaterTime() {
    for (Path source : new Path[] {backup, archive}) {
      String directory = "from-" + source.getFileName();
      ToolRun first = restore(source, directory);
      nowMillis += 3_600_000;

      ToolRun repeated = restore(source, directory);

      assertThat(repeated.out()).isEqualTo(first.out());
      assertThat(repeated.err()).contains("changes nothing");
    }
  }

  @Test
  void theRecordsProtectAgainstAClockThatIsBehind() {
    restore(archive, "first");
    nowMillis -= 86_400_000;
    restore(archive, "second");

    assertThat(firstIndex("second")).isGreaterThanOrEqualTo(firstIndex("first") + DEFAULT_GAP);
  }

  @Test
  void severalMembersCanGoAboveARestoreThatFollowedTheClock() {
    restore(archive, "single");
    ToolRun first = restore(archive, "first", "--members=1,2,3", "--cluster=word");
    String gap = first.err().replaceAll("(?s).*other members with .* --index-gap (\\d+).*", "$1");

    ToolRun other =
        restore(archive, "other", "--members=1,2,3", "--cluster=word", "--index-gap=" + gap);

    assertThat(firstIndex("first")).isGreaterThan(firstIndex("single"));
    assertThat(other.cluster()).isEqualTo(first.cluster());
  }

  @Test
  void twoRestoresOfARecentlyRestoredClusterBeginDifferently() throws IOException {
    backUpAt(TICKS);
    nowMillis += 60_000;
    assertThat(restore(backup, "first").err()).doesNotContain("warning");
    nowMillis += 60_000;
    restore(backup, "second");

    assertThat(firstIndex("first")).isEqualTo(TICKS + 6_000_000);
    assertThat(firstIndex("second")).isEqualTo(TICKS + 12_000_000);
  }

  @Test
  void twoRestoresOfASourceWithSixteenDigitsBeginDifferently() throws IOException {
    backUpAt(SIXTEEN_DIGITS);
    nowMillis += 60_000;
    restore(backup, "first");
    nowMillis += 60_000;
    restore(backup, "second");

    assertThat(firstIndex("first")).isEqualTo(SIXTEEN_DIGITS + 60_000_000);
    assertThat(firstIndex("second")).isEqualTo(SIXTEEN_DIGITS + 120_000_000);
  }

  @Test
  void theGapStaysIfTheSourceIsNotBelowTheClock() throws IOException {
    backUpAt(TICKS);

    ToolRun run = restore(backup, "new");

    assertThat(firstIndex("new")).isEqualTo(TICKS + DEFAULT_GAP);
    assertThat(run.err()).contains("ahead of the clock until 2027-01-15T10:46:41Z");
  }

  @ParameterizedTest
  @ValueSource(strings = {"--members=1", "--members=1,2,3"})
  void aRestoreAfterARehearsalNamesTheGapForACopy(String members) {
    assertThat(restore(archive, "rehearsal").err()).doesNotContain("warning");
    nowMillis += 60_000;

    String warning = restore(archive, "real", members, "--cluster=word").err();

    assertThat(warning).contains("ahead of the clock until");
    String gap = warning.replaceAll("(?s).*needs --index-gap (\\d+).*", "$1");
    assertThat(restore(backup, "copy", "--index-gap=" + gap).err()).contains("ahead of the clock");
    assertThat(firstIndex("copy")).isEqualTo(firstIndex("real") + DEFAULT_GAP);
  }

  @Test
  void aClockThatWasNeverSetGivesTheDefaultGap() {
    nowMillis = Instant.parse("1970-01-02T00:00:00Z").toEpochMilli();

    assertThat(restore(backup, "new").err()).contains("ahead of the clock until 2026-01-01T02:46");
    assertThat(firstIndex("new")).isEqualTo(old.index() + DEFAULT_GAP);
  }

  @Test
  void theWarningAboutLuaBeginsAt15Digits() {
    long gap = 100_000_000_000_000L - old.index();

    assertThat(restore(backup, "14", "--index-gap=" + (gap - 1)).err()).doesNotContain("Lua");
    assertThat(restore(backup, "15", "--index-gap=" + gap).err())
        .contains(LUA_WARNING + "--index-gap");
  }

  @Test
  void theWarningNamesTheClock() {
    nowMillis = Instant.parse("2058-01-01T00:00:00Z").toEpochMilli();

    assertThat(restore(backup, "new").err())
        .contains(LUA_WARNING + "this machine's clock, 2058-01-01T00:00:00Z");
  }

  @Test
  void theWarningNamesTheRecord() throws IOException {
    long last = SIXTEEN_DIGITS + DEFAULT_GAP - 1;
    String name = FileName.restoreRecord(SIXTEEN_DIGITS, last, "a".repeat(32), "b".repeat(16));
    Files.createFile(Files.createDirectory(archive.resolve("restores")).resolve(name));

    assertThat(restore(archive, "new").err()).contains(LUA_WARNING + "the record restores/" + name);
    assertThat(firstIndex("new")).isGreaterThan(last);
  }

  @Test
  void theWarningNamesAnotherClustersArchive() throws IOException {
    backUpAt(SIXTEEN_DIGITS);
    old.archiveBase(Files.createDirectory(archive.resolve(old.machine.clusterId().toString())));

    assertThat(restore(archive, "new", "--from-cluster=" + new ClusterId(7, 9)).err())
        .contains(LUA_WARNING + "another cluster beside the source");
  }

  @Test
  void theWarningNamesAHighSourceEvenIfARecordIsHigher() throws IOException {
    backUpAt(SIXTEEN_DIGITS);
    Path high = Files.createDirectory(temporary.resolve("high"));
    old.archiveBase(high);

    for (String directory : List.of("first", "second")) {
      assertThat(restore(high, directory).err())
          .contains(LUA_WARNING + "the source, which ends at index " + SIXTEEN_DIGITS);
    }
    assertThat(firstIndex("second")).isEqualTo(SIXTEEN_DIGITS + 2 * DEFAULT_GAP);
  }

  @Test
  void aClockThatWouldMakeIndexesInexactInJsonIsRefused() {
    nowMillis = Instant.parse("4627-01-15T08:00:00Z").toEpochMilli();

    assertThat(run(archive, "new").expect(ExitCode.USAGE).err())
        .contains("check this machine's clock, 4627-01-15");
    assertThat(archive.resolve("restores")).doesNotExist();
  }

  /** Replaces the backup with one of a cluster that was restored to this index. */
  private void backUpAt(long index) throws IOException {
    old.continueAsRestored(new ClusterId(8, 9), index - old.index());
    old.backUpTo(backup);
  }

  private ToolRun restore(Path source, String directory, Object... options) {
    return run(source, directory, options).expect(ExitCode.CLEAN);
  }

  private ToolRun run(Path source, String directory, Object... options) {
    Stream<Object> required =
        Stream.of("restore", source, "--id=1", "--data-dir", temporary.resolve(directory));
    Object[] words = Stream.concat(required, Stream.of(options)).toArray();
    return ToolRun.at(nowMillis, Surroundings.NONE.configuration(), words);
  }

  private long firstIndex(String directory) {
    return ToolRun.stateOf(temporary.resolve(directory)).appliedIndex();
  }
}
