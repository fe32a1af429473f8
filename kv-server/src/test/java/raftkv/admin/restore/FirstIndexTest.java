package raftkv.admin.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.admin.restore.RestoreRequest.DEFAULT_GAP;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.command.Surroundings;
import raftkv.errors.ExitCode;
import raftkv.raft.ClusterId;

/** The index at which a restored cluster begins (safety rule 5.10). */
final class FirstIndexTest {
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
    assertThat(restore(backup, "first").err()).doesNotContain("clock");
    nowMillis += 1_000;
    restore(backup, "second", "--members=1", "--cluster=word");

    assertThat(firstIndex("first")).isEqualTo(1_800_000_000_000_000L);
    assertThat(firstIndex("second")).isEqualTo(1_800_000_001_000_000L);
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
  void theGapStaysIfTheSourceIsCloseToTheClock() throws IOException {
    old.continueAsRestored(new ClusterId(8, 9), nowMillis * 1_000 - old.index());
    nowMillis += 60_000;

    ToolRun run = restore(old.backUpTo(backup), "new");

    assertThat(firstIndex("new")).isEqualTo(old.index() + DEFAULT_GAP);
    assertThat(run.err()).contains("ahead of the clock until 2027-01-15T08:16:41Z");
  }

  @Test
  void aClockThatWouldMakeIndexesInexactInJsonIsRefused() {
    nowMillis = Instant.parse("2327-01-15T08:00:00Z").toEpochMilli();

    assertThat(run(archive, "new").expect(ExitCode.USAGE).err()).contains("check the clock");
    assertThat(archive.resolve("restores")).doesNotExist();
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
