package raftkv.admin.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.errors.ExitCode.CLEAN;
import static raftkv.errors.ExitCode.DAMAGED;
import static raftkv.errors.ExitCode.UNAVAILABLE;
import static raftkv.errors.ExitCode.USAGE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import raftkv.archive.FileName;
import raftkv.raft.ClusterId;

/** {@code verify --replay}. */
final class RestoreDrillTest extends ArchiveFixture {
  @BeforeEach
  void archiveOneWrite() throws IOException {
    old.archiveBase(archive);
    old.put("a", "large".repeat(200));
    old.archiveLog(archive);
  }

  private ToolRun drill(Path scratch) {
    return ToolRun.of("verify", "--replay", "--scratch-dir", scratch, archive);
  }

  @Test
  void reportsTheNewestStateAndLeavesNoFile() throws IOException {
    Path scratch = Files.createDirectory(temporary.resolve("scratch"));
    String[] files = archive.toFile().list();

    assertThat(drill(scratch).expect(CLEAN).out())
        .contains(
            ("replayed base=2 lastIndex=3 confirmedIndex=3 keys=1 hash=" + old.machine.hash())
                + " restoreSeconds=1\n");
    assertThat(scratch).isEmptyDirectory();
    assertThat(archive.toFile().list()).containsExactlyInAnyOrder(files);
    drill(temporary.resolve("absent")).expect(UNAVAILABLE);
  }

  @Test
  void findsAWrongHashThatTheChecksumsDoNot() throws IOException {
    old.put("b", "2");
    Path wrong = old.archiveLog(archive, "ab".repeat(16));

    ToolRun.of("verify", archive).expect(CLEAN);
    assertThat(drill(temporary).expect(DAMAGED).out())
        .contains(wrong + ": state hash mismatch at index 4", "not intact");
  }

  @Test
  void anUnknownHashConfirmsNothing() throws IOException {
    old.put("b", "2");
    old.archiveLog(archive, "");

    assertThat(drill(temporary).expect(CLEAN).out()).contains("lastIndex=4 confirmedIndex=3 ");
  }

  @Test
  void replaysEachClusterOfACopy() throws IOException {
    old.continueAsRestored(new ClusterId(1, 1), GAP);
    old.archiveBase(archive);

    assertThat(drill(temporary).expect(CLEAN).out())
        .contains("replayed base=2 ", "replayed base=1000000003 ");
  }

  @Test
  void failsIfTheNewestWriteIsTooOldOrTheWholeLogIsLost() throws IOException {
    long written = old.now.toEpochMilli();
    Object[] drill = {"verify", "--replay", "--max-age=1h", "--scratch-dir", temporary, archive};

    ToolRun.at(written + 3_600_000, file -> null, drill).expect(CLEAN);
    assertThat(ToolRun.at(written + 3_600_001, file -> null, drill).expect(DAMAGED).out())
        .contains("the newest write is from " + old.now, "not intact");

    Files.delete(archive.resolve(FileName.ofSegment(3, 3).toString()));
    assertThat(ToolRun.at(written, file -> null, drill).expect(DAMAGED).out())
        .contains("no write with a time follows the base");
    assertThat(ToolRun.of("verify", "--max-age=soon", archive).expect(USAGE).err())
        .contains("--max-age: ");
  }

  @Test
  void theAgeOfSeveralClustersNeedsAChoice() throws IOException {
    String dead = String.valueOf(old.machine.clusterId());
    ClusterId rehearsal = new ClusterId(1, 1);
    old.now = old.now.plusSeconds(7_200);
    old.continueAsRestored(rehearsal, GAP);
    old.archiveBase(archive);
    old.put("b", "2");
    old.archiveLog(archive);

    assertThat(checkAge().expect(USAGE).err()).contains("--from-cluster", dead, "" + rehearsal);
    assertThat(checkAge("--from-cluster=" + dead).expect(DAMAGED).out())
        .contains("the archiver has stopped");
    checkAge("--from-cluster=" + rehearsal).expect(CLEAN);
    assertThat(checkAge("--from-cluster=other").expect(USAGE).err()).contains("no cluster other");
  }

  private ToolRun checkAge(Object... options) {
    Stream<Object> words = Stream.of("verify", "--max-age=1h", archive);
    return ToolRun.at(
        old.now.toEpochMilli(), file -> null, Stream.concat(words, Stream.of(options)).toArray());
  }

  @Test
  void needsAnArchive() throws IOException {
    archive = old.backUpTo(temporary.resolve("backup"));

    assertThat(drill(temporary).expect(USAGE).err()).contains("--replay needs an archive");
  }
}
