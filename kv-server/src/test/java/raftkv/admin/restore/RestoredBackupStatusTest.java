package raftkv.admin.restore;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import raftkv.command.Surroundings;
import raftkv.errors.ExitCode;
import raftkv.monitoring.health.BackupStatus;
import raftkv.monitoring.health.BackupStatusFile;

class RestoredBackupStatusTest extends ArchiveFixture {
  private static BackupStatus statusIn(Path directory) {
    return new BackupStatusFile(directory, Assertions::fail).read();
  }

  @Test
  void aNodeFromAnArchiveExpectsAnArchiverAndOneFromABackupTheNextBackup() throws IOException {
    old.put("a", "1");
    Path base = old.archiveBase(archive);
    Path fromBackup = temporary.resolve("from-backup");

    restore().expect(ExitCode.CLEAN);
    Object[] command = {
      "restore", base, "--id=1", "--members=1,2,3", "--cluster=new", "--data-dir", fromBackup
    };
    ToolRun.at(1_000, Surroundings.NONE.configuration(), command).expect(ExitCode.CLEAN);

    assertThat(statusIn(directory)).isEqualTo(BackupStatus.restored(old.index(), 0));
    assertThat(statusIn(fromBackup)).isEqualTo(BackupStatus.backedUp(1_000));
  }

  @Test
  void aNodeFromASurvivorExpectsAnArchiverIfTheSurvivorDid() throws IOException {
    old.put("a", "1");
    Path neverArchived = temporary.resolve("never-archived");
    ToolRun.restore(old.archiveBase(archive), neverArchived).expect(ExitCode.CLEAN);
    restore().expect(ExitCode.CLEAN);
    Path first = temporary.resolve("first");
    Path second = temporary.resolve("second");

    ToolRun.restore(directory, first).expect(ExitCode.CLEAN);
    ToolRun.restore(neverArchived, second).expect(ExitCode.CLEAN);

    assertThat(statusIn(first))
        .isEqualTo(BackupStatus.restored(old.index() + RestoreRequest.DEFAULT_GAP, 0));
    assertThat(statusIn(second)).isEqualTo(BackupStatus.NONE);
  }
}
