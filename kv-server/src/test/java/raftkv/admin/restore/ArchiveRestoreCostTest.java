package raftkv.admin.restore;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.errors.ExitCode.CLEAN;
import static raftkv.errors.ExitCode.DAMAGED;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.state.model.KvEntry;

/** Which files of an archive a restore reads, and how much it keeps in memory. */
@Tag("long")
final class ArchiveRestoreCostTest extends ArchiveFixture {
  @Test
  void onlyTheChainsThatAreNeededAreRead() throws IOException {
    Path oldLog = threeSegments().get(1);
    Path oldBase = old.archiveBase(archive);
    for (int day = 0; day < 2; day++) {
      old.put("key", "day " + day);
      old.archiveLog(archive);
      old.archiveBase(archive);
    }
    old.put("key", "today");
    old.archiveLog(archive);
    flipABit(oldLog);
    flipABit(oldBase);

    assertThat(restore().expect(CLEAN).err()).doesNotContain("warning");
    assertThat(restore("--until", old.now).expect(CLEAN).err()).doesNotContain("warning");
    ToolRun.of("verify", archive).expect(DAMAGED);
  }

  @Test
  void thePartsOfAMergedSegmentAreOpenedOnlyIfItIsDamaged() throws IOException {
    List<Path> parts = threeSegments();
    Path merged = old.archiveAgainAsOne(archive);
    byte[] intact = Files.readAllBytes(parts.get(1));
    Files.write(parts.get(1), new byte[0]);
    assertThat(restore().expect(CLEAN).err()).doesNotContain("warning");

    Files.write(parts.get(1), intact);
    flipABit(merged);

    assertThat(restore().expect(CLEAN).err()).contains(merged + " is damaged");
    assertThat(entriesOf(restored())).isEqualTo(entriesOf(old.machine));
    assertThat(restore("--without-users", "--until=2026-12-26T14:00:02.5Z").expect(CLEAN).out())
        .contains("at index 6:");
  }

  @Test
  void anEarlierIndexNeedsTheHeapOfOnlyOneState() throws Exception {
    old.put("large", LARGE);
    overwriteAll("a");
    old.archiveBase(archive);
    long target = old.put("large too", LARGE + 2);
    List<KvEntry> expected = entriesOf(old.machine);
    overwriteAll("b");
    directory = temporary.resolve("node");

    // One state takes about 40 MB.
    Process restore =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx68m",
                "-XX:+UseG1GC",
                "-XX:TieredStopAtLevel=1",
                "--class-path=" + System.getProperty("java.class.path"),
                "raftkv.server.Main",
                "restore",
                archive.toString(),
                "--until=" + target,
                "--id=1",
                "--members=1",
                "--cluster=new",
                "--data-dir=" + directory)
            .redirectErrorStream(true)
            .start();

    String output = new String(restore.getInputStream().readAllBytes(), UTF_8);
    assertThat(restore.waitFor()).as(output).isZero();
    assertThat(entriesOf(restored())).isEqualTo(expected);
  }

  private void overwriteAll(String letter) throws IOException {
    for (int key = 1; key <= 64_000; key++) {
      old.put("key" + key, letter.repeat(500));
      if (key % 1_000 == 0 && Files.exists(archive)) {
        old.archiveLog(archive);
      }
    }
  }
}
