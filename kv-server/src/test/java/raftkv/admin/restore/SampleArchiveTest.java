package raftkv.admin.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.admin.restore.OldCluster.bytes;
import static raftkv.errors.ExitCode.CLEAN;

import java.io.IOException;
import java.nio.file.Files;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import raftkv.state.model.KvEntry;

/**
 * An archive of format 1, written by a real cluster, stays readable. Never regenerate it. Its entry
 * 22 deletes the prefix app/, 23 changes a password, and 24 puts another key.
 */
final class SampleArchiveTest extends ArchiveFixture {
  private static final String BEFORE_THE_DELETION = "--until=2026-12-26T19:15:54.948Z";

  @BeforeEach
  void unpack() throws IOException {
    Files.createDirectory(archive);
    try (ZipInputStream zip =
        new ZipInputStream(getClass().getResourceAsStream("/released/archive-format-1.zip"))) {
      for (ZipEntry file = zip.getNextEntry(); file != null; file = zip.getNextEntry()) {
        Files.copy(zip, archive.resolve(file.getName()));
      }
    }
  }

  @Test
  void isIntactAndRestoresToItsEnd() {
    assertThat(ToolRun.of("verify", archive).expect(CLEAN).out())
        .contains(
            "restorable firstIndex=6 lastIndex=24 firstTime=2026-12-26T19:15:22.199Z"
                + " lastTime=2026-12-26T19:16:07.515Z");

    assertThat(restore().expect(CLEAN).err()).doesNotContain("warning");
    assertThat(entriesOf(restored())).extracting(KvEntry::keyText).containsExactly("after");
  }

  @Test
  void restoresToATimeWithLeasesAndTheLaterPassword() {
    ToolRun run = restore(BEFORE_THE_DELETION, "--keep-leases").expect(CLEAN);

    assertThat(run.err()).contains("user alice: new password");
    assertThat(restored().auth().user("alice").passwordIndex()).isEqualTo(23);
    assertThat(restored().appliedIndex()).isEqualTo(24 + GAP);
    long lease = restored().get(bytes("app/session")).lease();
    assertThat(restored().leases().get(lease).ttlMillis()).isEqualTo(24 * 3_600_000);
    // Members that restore with different releases must form one cluster.
    assertThat(run.cluster()).isEqualTo("a2c6db86c762b7e3d7dfdcade36ade01");
  }

  @Test
  void givesThePrefixThatWasDeleted() {
    assertThat(ToolRun.of("extract", archive, "--prefix=app/", BEFORE_THE_DELETION).out().lines())
        .containsExactly(
            "\\{export}",
            "\\{prefix}app/",
            "app/config\ttwo",
            "app/large\t" + "x".repeat(100_000),
            "\\{leased}app/session",
            "\\{end}");
  }
}
