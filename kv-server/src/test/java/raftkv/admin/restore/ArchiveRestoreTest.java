package raftkv.admin.restore;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.admin.restore.OldCluster.bytes;
import static raftkv.errors.ExitCode.CLEAN;
import static raftkv.errors.ExitCode.DAMAGED;
import static raftkv.errors.ExitCode.UNAVAILABLE;
import static raftkv.errors.ExitCode.USAGE;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import raftkv.admin.Tools;
import raftkv.command.Progress;
import raftkv.command.Surroundings;
import raftkv.raft.ClusterId;
import raftkv.state.model.CompareAndSet;
import raftkv.state.model.Condition;
import raftkv.state.model.Delete;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvValue;
import raftkv.state.model.RaiseLevel;
import raftkv.values.ValueHandle;

/** {@code restore} and {@code verify} of an archive: keys, indexes, times and bad files. */
@Tag("long")
final class ArchiveRestoreTest extends ArchiveFixture {
  @Test
  void everyIndexGivesTheKeysOfThenAndIndexesAboveTheEnd() throws IOException {
    Map<Long, List<KvEntry>> states = new TreeMap<>();
    old.put("in the base", LARGE);
    old.put("deleted", LARGE + 1);
    old.archiveBase(archive);
    states.put(old.index(), entriesOf(old.machine));
    states.put(old.put("in the log", LARGE + 2), entriesOf(old.machine));
    states.put(swap("in the base", LARGE, LARGE + 3), entriesOf(old.machine));
    states.put(swap("in the log", LARGE + 2, "small"), entriesOf(old.machine));
    old.archiveLog(archive);
    old.archiveBase(archive);
    states.put(old.apply(new Delete(null, bytes("deleted"), Delete.ANY)), entriesOf(old.machine));
    old.archiveLog(archive);

    AtomicLong start = new AtomicLong(old.index());
    states.forEach((index, entries) -> {
      assertThat(restore("--until", index).expect(CLEAN).out())
          .contains("restored the state at index " + index + ":");
      assertThat(entriesOf(restored())).isEqualTo(entries);
      assertThat(restored().appliedIndex()).isEqualTo(start.addAndGet(GAP));
    });
    assertThat(restore().out()).contains("restored the state at index " + old.index() + ":");
  }

  @Test
  void theLogMayRaiseTheLevelOfTheBase() throws IOException {
    old = new OldCluster(new ClusterId(7, 9), 2);
    long before = old.put("in memory", LARGE);
    old.archiveBase(archive);
    old.apply(RaiseLevel.withDefaults(3, 1 << 20));
    old.put("on disk", LARGE);
    old.archiveLog(archive);

    restore().expect(CLEAN);
    assertThat(entriesOf(restored())).isEqualTo(entriesOf(old.machine));
    restore("--until", before).expect(CLEAN);
    assertThat(restored().level()).isEqualTo(2);
  }

  @Test
  void aTimeSelectsTheLastMarkAtOrBeforeIt() throws IOException {
    threeSegments();

    assertThat(restore("--until=2026-12-26T14:00:02.999Z").expect(CLEAN).err())
        .contains(
            "chose index 6 (last mark: index 6 at 2026-12-26T14:00:02Z; next mark: index 8 at"
                + " 2026-12-26T14:00:03Z)\n",
            "restore the other members with --until 6 --end 8\n");
    assertThat(restore("--until=2026-12-26T15:00:03+01:00").out()).contains("at index 8:");
    assertThat(restore("--until=5").err())
        .contains("chose index 5 (last mark: index 4 at 2026-12-26T14:00:01Z; next mark: index 6");
    old.archiveBase(archive);
    assertThat(restore().err())
        .contains("chose index 8 (last mark: index 8 at 2026-12-26T14:00:03Z; next mark: none)");
  }

  @Test
  void aPointThatTheArchiveDoesNotCoverIsRefused() throws IOException {
    threeSegments();
    old.now = old.now.plusSeconds(3_600);
    old.put("during an outage of the archiver", "x");
    old.archiveLog(archive);

    assertRefused("--until=2026-12-26T13:00:00Z", "last mark: none; next mark: index 4 at");
    assertRefused("--until=2026-12-26T14:30:00Z", "index 8 at", "next mark: index 9 at");
    assertRefused("--until=2026-12-26T16:00:00Z", "index 9 at", "next mark: none", "omit --until");
    assertRefused("--until=1", "index 1 cannot be restored; the restorable indexes are 2 to 9");
    assertRefused("--until=10", "index 10 cannot be restored");
    assertRefused("--until=2026-12-26T14:00:02", "--until: invalid timestamp");
    assertRefused("--end=1", "index 1 cannot be restored");
    assertRefused("--end=0", "--end: '0' is not an index");
    assertRefused("--skip-damaged", "needs a data directory");
    archive = old.backUpTo(temporary.resolve("backup"));
    assertRefused("--until=9", "--until needs an archive");
  }

  @Test
  void aTimeThatAWrongClockHasShownTooIsRefusedWithBothIndexes() throws IOException {
    old.archiveBase(archive);
    Instant start = old.now;
    for (int second : new int[] {0, 1, 3_602, 3_603, 4, 3_601, 3_602, 3_603, 3_604, 3_605}) {
      old.now = start.plusSeconds(second - 1);
      old.put("key", "value");
      old.archiveLog(archive);
    }

    assertRefused(
        "--until=2026-12-26T15:00:02.5Z",
        "more than once (first: index 5 at 2026-12-26T15:00:02Z; last: index 9 at");
    ToolRun.of("extract", archive, "--prefix=", "--until=2026-12-26T15:00:02.5Z").expect(USAGE);
    assertThat(restore("--until=2026-12-26T14:00:01.5Z").out()).contains("at index 4:");
    assertThat(restore("--until=2026-12-26T15:00:04.5Z").out()).contains("at index 11:");
  }

  @Test
  void membersAgreeOnlyOnTheSameTargetEndAndLeasePolicy() throws IOException {
    threeSegments();
    String first = restore("--until=2026-12-26T14:00:02Z").cluster();
    assertRefused("--end=9", "this copy of the archive ends at index 8, before --end 9");
    old.put("only in a later copy", "x");
    old.archiveLog(archive);

    ToolRun later = restore("--until=6", "--end=8");

    assertThat(later.cluster()).isEqualTo(first);
    assertThat(later.err()).contains("ignored entries 9 to 9 after --end");
    assertThat(restored().appliedIndex()).isEqualTo(8 + GAP);
    for (String other :
        List.of("--until=6", "--until=5 --end=8", "--until=6 --end=8 --keep-leases")) {
      forgetRestores();
      assertThat(restore((Object[]) other.split(" ")).cluster()).isNotEqualTo(first);
    }
    assertThat(restore("--until=9", "--end=8").expect(USAGE).err()).contains("is after --end 8");
  }

  enum Fault {
    MISSING,
    TRUNCATED,
    FLIPPED
  }

  @ParameterizedTest
  @EnumSource
  void aBadFileIsNamedAndTheEarlierRangeStaysRestorable(Fault fault) throws IOException {
    Path bad = threeSegments().get(1);
    damage(bad, fault);

    assertThat(ToolRun.of("verify", archive).expect(DAMAGED).out())
        .containsPattern("DAMAGE .*" + bad.getFileName())
        .contains("restorable firstIndex=2 lastIndex=4 ", "not intact");
    assertThat(restore().expect(DAMAGED).err())
        .contains(bad.toString(), "end, index 8, cannot be restored", "the loss with --until 4\n");
    restore("--until=7").expect(DAMAGED);
    assertThat(directory).doesNotExist();

    assertThat(restore("--until=4").expect(CLEAN).err())
        .contains(bad.toString(), "entries 5 to 8 cannot be replayed", "--until 4 --end 8");
    assertThat(restored().keyCount()).isEqualTo(2);
    assertThat(restored().appliedIndex()).isEqualTo(8 + GAP);
  }

  private void damage(Path file, Fault fault) throws IOException {
    switch (fault) {
      case MISSING -> Files.delete(file);
      case TRUNCATED -> Files.write(file, Arrays.copyOf(Files.readAllBytes(file), 100));
      case FLIPPED -> flipABit(file);
    }
  }

  @Test
  void aCopyWithTheFilesOfTwoClustersNeedsAChoice() throws IOException {
    threeSegments();
    String first = old.machine.clusterId().toString();
    old.continueAsRestored(new ClusterId(1, 1), GAP);
    String second = old.machine.clusterId().toString();
    old.archiveBase(archive);
    old.put("after the restore", "x");
    old.archiveLog(archive);

    assertThat(restore().expect(USAGE).err())
        .contains(
            "--from-cluster "
                + first
                + "  indexes 2 to 8, newest write at 2026-12-26T14:00:03Z or earlier\n",
            "--from-cluster " + second + "  indexes 1000000008 to 1000000009, newest write at");
    assertThat(directory).doesNotExist();
    ToolRun.of("extract", archive, "--prefix=").expect(USAGE);
    assertThat(restore("--from-cluster=ab").expect(USAGE).err()).contains("no cluster ab", second);
    assertThat(ToolRun.of("verify", archive).expect(CLEAN).out())
        .containsSubsequence(
            first, "lastIndex=8 ", second, "lastIndex=1000000009", "--from-cluster");

    restore("--from-cluster", second).expect(CLEAN);
    assertThat(entriesOf(restored())).isEqualTo(entriesOf(old.machine));
    forgetRestores();
    restore("--from-cluster", first).expect(CLEAN);
    assertThat(restored().appliedIndex()).isEqualTo(8 + 3 * GAP);
    assertThat(restored().keyCount()).isEqualTo(6);
  }

  @Test
  void aSegmentOfAnotherClusterIsNamedAndFillsNoGap() throws IOException {
    Path replaced = threeSegments().get(1);
    String own = "--from-cluster=" + old.machine.clusterId();
    Path ownArchive = archive;
    old = new OldCluster(new ClusterId(1, 1), 3);
    archive = temporary.resolve("other");
    Files.write(replaced, Files.readAllBytes(threeSegments().get(1)));
    archive = ownArchive;

    assertThat(ToolRun.of("verify", archive).expect(DAMAGED).out())
        .contains("for " + replaced + " of cluster " + old.machine.clusterId());
    assertThat(restore().expect(USAGE).err()).contains("has no base, only log such as " + replaced);
    assertThat(restore(own).expect(DAMAGED).err()).contains("the loss with --until 4\n");
    restore(own, "--until=4").expect(CLEAN);
  }

  @Test
  void aDamagedLastFileStillCountsForTheIndexGap() throws IOException {
    Files.write(threeSegments().get(2), new byte[0]);

    restore("--until=6").expect(CLEAN);

    assertThat(restored().appliedIndex()).isEqualTo(8 + GAP);
  }

  @Test
  void anOlderBaseReplacesADamagedOne() throws IOException {
    Path first = old.archiveBase(archive);
    old.put("a", LARGE);
    old.archiveLog(archive);
    Path second = old.archiveBase(archive);
    flipABit(second);

    assertThat(restore().expect(CLEAN).err()).contains("warning: " + second + " is damaged");
    assertThat(entriesOf(restored())).isEqualTo(entriesOf(old.machine));
    flipABit(first);
    assertThat(restore().expect(DAMAGED).err()).contains(first.toString(), "nothing in");
  }

  @Test
  void theMarkAfterTheTargetMustConfirmTheHash() throws IOException {
    threeSegments();
    long target = old.put("a", "1");
    old.put("b", "2");
    Path wrong = old.archiveLog(archive, "ab".repeat(16));

    assertThat(restore("--until", target, "--without-users").expect(DAMAGED).err())
        .contains(wrong + ": state hash mismatch at index 10; the log is verified up to index 8");
    assertThat(directory).doesNotExist();
    Files.delete(wrong);
    assertThat(restore().expect(CLEAN).err()).doesNotContain("warning");
  }

  @Test
  void entriesWithoutALaterHashAreRestoredWithAWarning() throws IOException {
    threeSegments();
    old.put("a", "1");
    old.archiveLog(archive, "");

    assertThat(restore().expect(CLEAN).err()).contains("no state hash after index 8");
  }

  @Test
  void verifyPrintsEachRangeWithItsTimes() throws IOException {
    threeSegments();
    assertThat(ToolRun.of("verify", archive).expect(CLEAN).out().lines())
        .containsExactly(
            ".:0 archive cluster=" + old.machine.clusterId() + " bases=1 segments=3 end=8",
            ".:0 restorable firstIndex=2 lastIndex=8 firstTime=2026-12-26T14:00:01Z"
                + " lastTime=2026-12-26T14:00:03Z",
            ".:0 result faults=0 intact");

    old.put("never archived", "x");
    old.archiveBase(archive);

    assertThat(ToolRun.of("verify", "--json", archive).out())
        .contains("\"type\":\"restorable\",\"firstIndex\":2,\"lastIndex\":8,\"firstTime\":\"2026")
        .contains("\"type\":\"restorable\",\"firstIndex\":9,\"lastIndex\":9}");
  }

  @Test
  void theScratchFileHasNoNameAndItsSpaceIsCheckedFirst() throws IOException {
    byte[] value = LARGE.getBytes(UTF_8);
    try (ScratchFile scratch = new ScratchFile(temporary, 1)) {
      long location = scratch.appendValue(value);
      assertThat(temporary).isEmptyDirectory();
      int checksum = ValueHandle.checksumOf(bytes(LARGE));
      assertThat(scratch.read(new ValueHandle(location, value.length, checksum))).isEqualTo(value);
    }
    assertThatThrownBy(() -> new ScratchFile(temporary, Long.MAX_VALUE))
        .hasMessageContainingAll("not enough scratch space", "--scratch-dir");

    threeSegments();
    assertThat(restore("--scratch-dir", temporary.resolve("absent")).expect(UNAVAILABLE).err())
        .contains("cannot use a scratch file in");
  }

  @Test
  void aSlowRunReportsEachPhase() throws IOException {
    threeSegments();
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream both = new PrintStream(output, true, UTF_8);
    AtomicLong nanos = new AtomicLong();
    String[] words = {
      "restore",
      archive.toString(),
      "--until=2s",
      "--id=1",
      "--members=1",
      "--cluster=new",
      "--data-dir=" + temporary.resolve("node")
    };

    long now = old.now.toEpochMilli();
    Tools.run(
        words,
        both,
        both,
        () -> nanos.addAndGet(Progress.INTERVAL_NANOS),
        now,
        task -> {},
        Surroundings.NONE);

    assertThat(output.toString(UTF_8))
        .containsSubsequence(
            "checking the archive", "loading base-", "replaying the log", "copying values")
        .contains("restored the state at index 4:");
  }

  private long swap(String key, String expected, String value) {
    Condition same = new Condition.ValueIs(KvValue.text(expected));
    return old.apply(new CompareAndSet(null, bytes(key), same, KvValue.text(value)));
  }

  private void assertRefused(String option, String... texts) {
    assertThat(restore(option).expect(USAGE).err()).contains(texts).hasLineCount(1);
    assertThat(directory).doesNotExist();
  }
}
