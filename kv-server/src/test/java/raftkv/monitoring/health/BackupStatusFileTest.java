package raftkv.monitoring.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupStatusFileTest {
  private static final BackupStatus STATUS =
      new BackupStatus(1, new BackupStatus.MaxAge(2, 3), new BackupStatus.Archive(4, 5, 6));

  private final List<String> warnings = new ArrayList<>();

  @TempDir private Path directory;

  private BackupStatusFile open() {
    return new BackupStatusFile(directory, warnings::add);
  }

  @Test
  void fileAppearsWithTheFirstBackup() {
    BackupStatusFile file = open();
    file.write(file.read());
    assertThat(directory).isEmptyDirectory();

    file.write(STATUS);

    assertThat(open().read()).isEqualTo(STATUS);
    assertThat(warnings).isEmpty();
  }

  @Test
  void truncatedOrDamagedFileIsIgnoredAndReplaced() throws IOException {
    Path path = directory.resolve(BackupStatusFile.NAME);
    open().write(STATUS);
    byte[] intact = Files.readAllBytes(path);
    for (int i = 0; i < intact.length; i++) {
      byte[] flipped = intact.clone();
      flipped[i] ^= 1;
      for (byte[] damaged : List.of(flipped, Arrays.copyOf(intact, i))) {
        Files.write(path, damaged);
        BackupStatusFile file = open();
        assertThat(file.read()).isEqualTo(BackupStatus.NONE);
        file.write(STATUS);
        assertThat(path).hasBinaryContent(intact);
      }
    }
    assertThat(warnings).hasSize(2 * intact.length);
  }

  @Test
  void copiesAreDroppedOnceAnEarlierReleaseHasRewrittenTheStart() {
    BackupCopies copies = new BackupCopies(List.of(new BackupCopies.Copy(7, 0, 8, 9)));
    BackupStatus withCopies = new BackupStatus(10, STATUS.maxAge(), STATUS.archive(), copies);
    open().write(withCopies);
    assertThat(open().read()).isEqualTo(withCopies);

    open().write(STATUS);

    assertThat(open().read()).isEqualTo(STATUS);
    assertThat(warnings).isEmpty();
  }

  @Test
  void failedWriteWarnsOnceAndIsRepeated() throws IOException {
    Path obstacle = Files.createDirectory(directory.resolve(BackupStatusFile.NAME));
    BackupStatusFile file = open();
    file.write(STATUS);
    file.write(STATUS);
    Files.delete(obstacle);

    file.write(STATUS);

    assertThat(open().read()).isEqualTo(STATUS);
    assertThat(warnings).singleElement().asString().contains("cannot be written");
  }
}
