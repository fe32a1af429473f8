package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class AuditFileTest {
  @TempDir private Path directory;
  private final List<String> warnings = new ArrayList<>();

  @Test
  void keepsTheNewestLinesInFiveFilesThatOnlyTheOwnerReads() throws IOException {
    AuditFile file = new AuditFile(directory, 16, warnings::add);

    for (int i = 10; i < 30; i++) {
      file.append("line " + i);
    }

    assertThat(directory.toFile().list()).hasSize(1 + AuditFile.OLD_FILES);
    assertThat(directory.resolve("audit.log")).hasContent("line 28\nline 29\n");
    assertThat(directory.resolve("audit.log.4")).hasContent("line 20\nline 21\n");
    if (!OS.WINDOWS.isCurrentOs()) {
      assertThat(Files.getPosixFilePermissions(directory.resolve("audit.log")))
          .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }
    assertThat(warnings).isEmpty();
  }

  @Test
  void lineThatCannotBeWrittenGoesToTheNodesLog() {
    new AuditFile(directory.resolve("missing"), 16, warnings::add).append("the line");

    assertThat(warnings).singleElement().asString().endsWith("the line");
  }
}
