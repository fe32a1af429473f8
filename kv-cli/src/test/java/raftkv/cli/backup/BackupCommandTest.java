package raftkv.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.cli.CallFixture;
import raftkv.cli.CallFixture.Call;
import raftkv.cli.common.output.Progress;
import raftkv.client.KvValue;
import raftkv.client.fake.FakeCluster.BackupFlaw;
import raftkv.proto.kv.v1.ReportBackupRequest;

/** A backup is there as a whole, or not at all. */
class BackupCommandTest {
  private final CallFixture fixture = new CallFixture();

  @TempDir Path directory;

  @AfterEach
  void close() {
    fixture.close();
  }

  private String file() {
    return directory.resolve("backup").toString();
  }

  private List<String> names() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }

  @Test
  void theFileIsItsOwnersAloneAndTheLastLineSaysWhatItHas() throws IOException {
    fixture.store("a", KvValue.of("1"));
    fixture.cluster().node(1).stop();

    Call text = fixture.watched("backup", file());
    Call json = fixture.call("backup", "--force", file(), "-o", "json");

    assertThat(text.code()).isZero();
    assertThat(text.out())
        .startsWith(file() + " has the state at index 1: 1 keys, 1106 bytes, hash 0000")
        .hasLineCount(1);
    assertThat(text.err()).contains("100%");
    assertThat(json.out()).contains("\"index\":1,\"keys\":1,\"bytes\":1106,\"state_hash\":\"");
    assertThat(names()).containsExactly("backup");
    if (!OS.WINDOWS.isCurrentOs()) {
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(Path.of(file()))))
          .isEqualTo("rw-------");
    }
  }

  @Test
  void anExistingFileIsReplacedOnlyIfAsked() throws IOException {
    Files.writeString(Path.of(file()), "mine");

    Call refused = fixture.call("backup", file());
    Call intoDirectory = fixture.call("backup", "--force", directory.toString());

    assertThat(refused.code()).isEqualTo(2);
    assertThat(refused.err()).contains("exists: use --force");
    assertThat(intoDirectory.code()).isEqualTo(2);
    assertThat(Path.of(file())).hasContent("mine");
    assertThat(fixture.call("backup", "--force", file()).code()).isZero();
    assertThat(Path.of(file())).hasSize(1_106);
  }

  @Test
  void whatIsNotWholeOrDiffersLeavesNoFile() throws IOException {
    Files.writeString(Path.of(file()), "the last good one");

    for (BackupFlaw flaw : List.of(BackupFlaw.NO_END, BackupFlaw.OTHER_BYTES)) {
      fixture.cluster().sendBackups(flaw);
      Call failed = fixture.call("backup", "--force", file());

      assertThat(failed.code()).as("%s", flaw).isEqualTo(3);
      assertThat(failed.err()).startsWith("kv-cli: backup: ");
      assertThat(names()).containsExactly("backup");
      assertThat(Path.of(file())).hasContent("the last good one");
    }
    assertThat(fixture.cluster().backupReports).isEmpty();
  }

  @Test
  void savedBackupIsReportedAndStaysGoodIfThatFails() {
    assertThat(fixture.call("backup", file()).err()).doesNotContain("warning");
    assertThat(fixture.cluster().backupReports)
        .singleElement()
        .matches(ReportBackupRequest::getBackupSaved);

    fixture.cluster().backupReportStatus = Status.UNAVAILABLE;
    Call unreported = fixture.call("backup", "--force", file());
    assertThat(unreported.code()).isZero();
    assertThat(unreported.err()).contains("the cluster does not know of it");
  }

  @Test
  void alertsAreSetOnAnyNodeThatIsUp() {
    fixture.cluster().node(1).stop();

    assertThat(fixture.call("backup-alerts", "--max-age", "2h").out()).contains("older than 2h");
    assertThat(fixture.call("backup-alerts", "--max-age", "off").code()).isZero();
    assertThat(fixture.call("backup-alerts", "--retire-archiver").code()).isZero();
    assertThat(fixture.call("backup-alerts").code()).isEqualTo(2);
    assertThat(fixture.call("backup-alerts", "--max-age", "soon").code()).isEqualTo(2);

    assertThat(fixture.cluster().backupReports)
        .containsExactly(
            ReportBackupRequest.newBuilder().setMaxAgeMs(7_200_000).build(),
            ReportBackupRequest.newBuilder().setMaxAgeMs(0).build(),
            ReportBackupRequest.newBuilder().setArchiveIndex(0).build());
  }

  @Test
  void aDirectoryThatCannotBeWrittenIsNamed() {
    Call failed = fixture.call("backup", directory.resolve("absent/backup").toString());

    assertThat(failed.code()).isEqualTo(3);
    assertThat(failed.err()).contains("not written to ", "absent").hasLineCount(1);
  }

  @Test
  void theNewestOnesAreKeptAndForeignFilesStay() throws IOException {
    String oldest = "kv-backup-20010101T000000.000Z.snap";
    String old = "kv-backup-20020101T000000.000Z.snap";
    String future = "kv-backup-29990101T000000.000Z.snap";
    for (String name : List.of(oldest, old, future, "kv-backup-mine.snap", "notes")) {
      Files.writeString(directory.resolve(name), "x");
    }
    fixture.cluster().sendBackups(BackupFlaw.OTHER_BYTES);
    assertThat(fixture.call("backup", "--keep", "1", directory.toString()).code()).isEqualTo(3);
    assertThat(names()).hasSize(5);
    fixture.cluster().sendBackups(BackupFlaw.NONE);

    assertThat(fixture.call("backup", "--keep", "3", directory.toString()).code()).isZero();
    assertThat(names()).hasSize(5).contains(old, future, "notes").doesNotContain(oldest);
    assertThat(fixture.call("backup", "--keep", "1", directory.toString()).code()).isZero();

    assertThat(names()).hasSize(3).contains("kv-backup-mine.snap", "notes");
    assertThat(names()).doesNotContain(old, future);
    assertThat(fixture.call("backup", "--keep", "0", directory.toString()).code()).isEqualTo(2);
  }

  @Test
  void keepCreatesMissingParentDirectories() {
    Path nested = directory.resolve("missing/kv");

    assertThat(fixture.call("backup", "--keep", "2", nested.toString()).code()).isZero();
    assertThat(nested).isNotEmptyDirectory();
  }

  @ParameterizedTest
  @ValueSource(strings = {"backup", "diagnose"})
  void missingDirectoryIsOneSentence(String command) {
    assertThat(fixture.call(command, directory.resolve("missing/kv").toString()).err())
        .contains("no such file or directory")
        .doesNotContain("Exception");
  }

  @Test
  void aBackupLargerThanTheDiskIsRefused() throws IOException {
    try (BackupFile file = BackupFile.beside(Path.of(file()))) {
      assertThatThrownBy(() -> file.requireSpace(Long.MAX_VALUE))
          .hasMessageContaining("not enough disk space");
    }
    assertThat(names()).isEmpty();
  }

  @Test
  void aLongRunWithoutATerminalLogsItsProgress() {
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    try (Progress progress =
        new Progress(
            new PrintStream(err, true, StandardCharsets.UTF_8), false, 15_000_000_000L, 0)) {
      progress.logWhenHidden("received");
      for (long second = 0; second < 15; second++) {
        progress.show(second * 1_000_000_000, second * 1_000_000_000);
      }
    }
    assertThat(err.toString(StandardCharsets.UTF_8))
        .isEqualTo("received: 10,000,000,000 of 15,000,000,000\n");
  }
}
