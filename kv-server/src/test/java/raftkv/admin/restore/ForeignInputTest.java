package raftkv.admin.restore;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.admin.Tools;
import raftkv.errors.ExitCode;
import raftkv.storage.FileDisk;
import raftkv.storage.NodeFiles;

/** Files and directories that operators mistake for a backup or a data directory. */
final class ForeignInputTest {
  @TempDir Path temporary;

  /** The bytes are the start of what each program wrote. */
  @ParameterizedTest
  @CsvSource({
    "0,   1f8b0800000000000003, gzip -d",
    "0,   28b52ffd0458,         zstd -d",
    "0,   fd377a585a000004,     xz -d",
    "0,   425a683931415926,     bzip2 -d",
    "0,   04224d186440,         lz4 -d",
    "0,   504b03041400,         unzip",
    "257, 7573746172202000,     tar -xf",
    "0,   5c7b6578706f72747d0a, kv-cli load"
  })
  void aKnownKindOfFileIsNamedWithItsRemedy(int offset, String hex, String remedy)
      throws IOException {
    byte[] contents = HexFormat.of().parseHex("00".repeat(offset) + hex);
    String file = Files.write(temporary.resolve("file"), contents).toString();

    assertRefused(ExitCode.IDENTITY, remedy, restore(file));
    assertRefused(ExitCode.IDENTITY, remedy, restore(file, "--no-checksum"));
    assertRefused(ExitCode.IDENTITY, remedy, "verify", file);
    assertRefused(ExitCode.IDENTITY, remedy, "snapshot-dump", file);
  }

  @Test
  void anEmptyOrUnknownFileMayBeADamagedBackup() throws IOException {
    Path file = Files.createFile(temporary.resolve("file"));
    assertRefused(ExitCode.DAMAGED, "is empty", restore(file.toString()));

    Files.writeString(file, "<html>403 Forbidden</html>");
    assertRefused(
        ExitCode.DAMAGED, "neither a backup nor an etcd snapshot", restore(file.toString()));
  }

  @Test
  void onlyRestoreReadsAnEtcdSnapshot() throws IOException {
    String file = etcdSnapshot(temporary.resolve("etcd.db")).toString();

    assertRefused(ExitCode.IDENTITY, "etcdutl snapshot status", "verify", file);
    assertRefused(ExitCode.IDENTITY, "etcdutl snapshot status", "snapshot-dump", file);
  }

  @Test
  void etcdsDataDirectoryIsNamedWithItsDatabase() throws IOException {
    Path database = etcdSnapshot(temporary.resolve("etcd/member/snap/db"));
    String remedy = "restore " + database + " with --no-checksum";

    for (String name : List.of("etcd", "etcd/member", "etcd/member/snap")) {
      String directory = temporary.resolve(name).toString();
      assertRefused(ExitCode.IDENTITY, remedy, restore(directory));
      assertRefused(ExitCode.IDENTITY, remedy, restore(directory, "--no-checksum"));
      assertRefused(ExitCode.IDENTITY, remedy, "verify", directory);
      assertRefused(ExitCode.IDENTITY, remedy, "wal-dump", directory);
    }
  }

  @Test
  void aNodesDirectoryMayContainEtcdsOldFiles() throws IOException {
    Path directory = temporary.resolve("node");
    NodeFiles.write(FileDisk.open(directory), NodeFiles.Shape.TINY);
    etcdSnapshot(directory.resolve("member/snap/db"));
    PrintStream ignored = new PrintStream(new ByteArrayOutputStream(), true, UTF_8);

    assertThat(Tools.run(restore(directory.toString()), ignored, ignored))
        .isEqualTo(ExitCode.CLEAN);
  }

  private Path etcdSnapshot(Path file) throws IOException {
    Files.createDirectories(file.getParent());
    try (InputStream in =
        new GZIPInputStream(getClass().getResourceAsStream("/etcd-snapshots/empty.db.gz"))) {
      Files.copy(in, file);
    }
    return file;
  }

  private String[] restore(String... words) {
    List<String> target =
        List.of("restore", "--id=1", "--members=1", "--cluster=new", "--data-dir=" + target());
    return Stream.concat(target.stream(), Stream.of(words)).toArray(String[]::new);
  }

  private Path target() {
    return temporary.resolve("restored");
  }

  private void assertRefused(ExitCode code, String text, String... arguments) {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream both = new PrintStream(output, true, UTF_8);

    ExitCode actual = Tools.run(arguments, both, both);

    assertThat(output.toString(UTF_8)).contains(text).hasLineCount(1);
    assertThat(actual).isEqualTo(code);
    assertThat(target()).doesNotExist();
  }
}
