package raftkv.e2e.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.archive.Archive;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.Program;
import raftkv.e2e.cluster.Waiting;

/** Runs the manual's blocks for an off-site copy with rclone. Only their paths are replaced. */
@Tag("long")
class OffSiteCopyIT {
  @TempDir Path directory;
  private Path archive;
  private Path copy;
  private List<String> blocks = List.of();

  @BeforeEach
  void installTheScript() throws IOException {
    archive = directory.resolve("kv-archive");
    copy = directory.resolve("remote/kv-archive");
    assumeTrue(shell("command -v rclone").exitCode() == 0, "needs rclone");
    String page = Files.readString(Installation.home().resolve("docs/backup.md"));
    blocks =
        Pattern.compile("(?s)```sh\n(.*?)```")
            .matcher(page.substring(page.indexOf("## Off-site copies")))
            .results()
            .map(block -> block.group(1).replaceAll("/var/backups|/usr/local/bin", "" + directory))
            .toList();
    Path script = Files.writeString(directory.resolve("copy-kv-archive"), blocks.get(0));
    assertThat(script.toFile().setExecutable(true)).isTrue();
  }

  private Program shell(String command) {
    Map<String, String> environment =
        Map.of(
            "RCLONE_CONFIG",
            "/dev/null",
            "RCLONE_CONFIG_OFFSITE_TYPE",
            "alias",
            "RCLONE_CONFIG_OFFSITE_REMOTE",
            directory.resolve("remote").toString(),
            "PATH",
            (directory + ":" + Installation.launcher("kv-server").getParent())
                + (":" + System.getenv("PATH")));
    return Program.run(directory, environment, Waiting.PATIENCE, List.of("sh", "-c", command));
  }

  private void cron() {
    Program job = shell(blocks.get(1).lines().findFirst().orElseThrow().replace("* ", ""));
    assertThat(job.exitCode()).as(job.err()).isZero();
  }

  private static List<Path> names(Path directory) throws IOException {
    return ModelCopier.filesOf(directory).stream().map(Path::getFileName).toList();
  }

  private void setAge(Duration age) throws IOException {
    FileTime time = FileTime.from(Instant.now().minus(age));
    for (Path each : List.of(archive, copy)) {
      for (Path file : ModelCopier.filesOf(each)) {
        Files.setLastModifiedTime(file, time);
      }
    }
  }

  @Test
  void dropsMergedFilesRepairsAKilledUploadAndSurvivesTheLossOfTheArchive() throws IOException {
    long end;
    try (Site site = new Site(archive, 7, 5)) {
      site.startArchiver();
      site.run(14_000, 1);
      site.run(2_000, 0);
      cron();
      List<Path> small = names(copy);
      assertThat(small).hasSizeGreaterThan(10).isEqualTo(names(archive));
      for (int pass = 0; pass < 3; pass++) {
        site.run(6 * Site.MINUTE, 0);
      }
      assertThat(names(archive)).hasSizeLessThan(small.size());
      end = site.cluster.lastIndex();
    }
    setAge(Duration.ofMinutes(11));
    Path merged = ModelCopier.filesOf(archive).get(1);
    byte[] bytes = Files.readAllBytes(merged);
    Files.write(copy.resolve(merged.getFileName()), Arrays.copyOf(bytes, bytes.length / 2));

    cron();
    assertThat(names(copy)).isEqualTo(names(archive));
    assertThat(copy.resolve("replaced").resolve(merged.getFileName())).hasSize(bytes.length / 2);

    Files.move(archive, directory.resolve("lost"));
    Files.createDirectory(archive);
    cron();
    assertThat(Archive.verify(copy, read -> {}).endIndex()).isEqualTo(end);
  }

  /** As a number, 010 is 8 to this awk, and so comes before 09. */
  @Test
  void deletesOnlyMergedFilesWithTheAwkOfBusyBox() throws IOException {
    assumeTrue(shell("b=$(command -v busybox) && ln -s $b awk").exitCode() == 0, "needs busybox");
    Files.createDirectories(archive);
    Files.createDirectories(copy);
    String name = "log-%019d-%019d.seg";
    Files.createFile(archive.resolve(name.formatted(8, 9)));
    Files.createFile(archive.resolve(name.formatted(10, 10)));
    Files.createFile(copy.resolve(name.formatted(9, 9)));
    setAge(Duration.ofMinutes(11));

    cron();
    assertThat(names(copy)).isEqualTo(names(archive));
  }

  @Test
  void onlyTheDailyJobSendsAFileThatWasReplacedWithOneOfTheSameSize() throws IOException {
    try (Site site = new Site(archive, 7, 5)) {
      site.startArchiver();
      site.run(5_000, 1);
    }
    cron();
    setAge(Duration.ofMinutes(1));
    Path base = ModelCopier.filesOf(archive).get(0);
    byte[] damaged = new byte[(int) Files.size(base)];
    Path copied = Files.write(copy.resolve(base.getFileName()), damaged);

    cron();
    assertThat(copied).hasBinaryContent(damaged);
    Program job = shell(blocks.get(2));
    assertThat(job.exitCode()).as(job.out() + job.err()).isZero();
    assertThat(copied).hasSameBinaryContentAs(base);
  }

  @Test
  void deletesByAgeOnlyWhileTheArchiveIsAlive() throws IOException {
    try (Site site = new Site(archive, 7, 5)) {
      site.startArchiver();
      site.run(5_000, 1);
    }
    cron();
    Path pruned = Files.createFile(copy.resolve("base-%019d.snap".formatted(1)));
    setAge(Duration.ofDays(11));

    assertThat(shell(blocks.get(2)).exitCode()).isNotZero();
    assertThat(pruned).exists();

    for (Path file : ModelCopier.filesOf(archive)) {
      Files.setLastModifiedTime(file, FileTime.from(Instant.now()));
    }
    Program job = shell(blocks.get(2));
    assertThat(job.exitCode()).as(job.out() + job.err()).isZero();
    assertThat(names(copy)).isEqualTo(names(archive));
  }
}
