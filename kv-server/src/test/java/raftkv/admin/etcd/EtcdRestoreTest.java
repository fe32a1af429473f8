package raftkv.admin.etcd;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.admin.etcd.SnapshotFiles.DIGEST_BYTES;
import static raftkv.admin.etcd.SnapshotFiles.saved;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.admin.Tools;
import raftkv.command.Surroundings;
import raftkv.errors.ExitCode;

/** {@code kv-server restore} with a snapshot of etcd. */
final class EtcdRestoreTest {
  @TempDir Path temporary;

  private long nanosPerRead;

  private record Run(ExitCode code, String output) {}

  @Test
  void membersGetTheSameFiles() throws IOException {
    for (int id = 1; id <= 2; id++) {
      Run run = restore(saved("history"), id);
      assertThat(run.code).as(run.output).isEqualTo(ExitCode.CLEAN);
      assertThat(run.output)
          .contains("at index 251: 77 keys", "users: 2, roles: 2, authentication: disabled");
      assertThat(run(List.of("verify", directory(id).toString())).output)
          .contains("applied=1000000251 keys=77", "faults=0 intact");
    }
    assertThat(checkpoint(1)).hasSameBinaryContentAs(checkpoint(2));
  }

  @Test
  void otherDataAtTheSameRevisionMakesAnotherCluster() throws IOException {
    List<DatabaseBuilder> databases =
        List.of(
            new DatabaseBuilder().put("a", 1, 0),
            new DatabaseBuilder().put("b", 1, 0),
            new DatabaseBuilder().put("a", 1, 0).lease(1, 5));
    List<String> clusters = new ArrayList<>();
    for (DatabaseBuilder database : databases) {
      String output = restore(database.build(), clusters.size() + 1, "--no-checksum").output;
      assertThat(output).contains(" of cluster ");
      clusters.add(output.substring(output.indexOf(" of cluster ")));
    }
    assertThat(clusters).doesNotHaveDuplicates();
  }

  @Test
  void keepLeasesDropsOnlyTheLocks() throws IOException {
    DatabaseBuilder etcd = new DatabaseBuilder().lease(0xab, 5).lease(0xcd, 5);
    byte[] file = etcd.put("event", 600, 0xab).put("lock/cd", 600, 0xcd).build();

    assertThat(restore(file, 1, "--no-checksum").output).contains(": 2 keys");
    assertThat(restore(file, 2, "--no-checksum", "--keep-leases").output)
        .contains("dropping 1:\n  lock/cd\n", ": 1 keys");
    assertThat(run(List.of("snapshot-dump", checkpoint(2).toString())).output)
        .contains("entry key=event")
        .doesNotContain("entry key=lock");
  }

  @Test
  void emptyEtcdIsRestored() throws IOException {
    assertThat(restore(saved("empty"), 1).output).contains("at index 1: 0 keys");
  }

  @Test
  void slowImportReportsEachPhase() throws IOException {
    nanosPerRead = 5_000_000_000L;
    assertThat(restore(saved("history"), 1).output)
        .containsSubsequence(
            "verifying the checksum", "scanning the history", "reading keys", "copying values");
  }

  @Test
  void usersAreKeptUnlessTheOperatorDropsThem() throws IOException {
    assertThat(restore(saved("auth"), 1).output)
        .contains("users: 2, roles: 2, authentication: enabled", "--cluster-secret-file");
    assertThat(run(List.of("snapshot-dump", checkpoint(1).toString())).output)
        .contains("auth enabled=true tokenKeyIndex=0", "user name=root hasPassword=true roles=root")
        .doesNotContain("$2a$");

    assertThat(restore(saved("auth"), 2, "--without-users").output)
        .contains("at index 252: 6 keys", "every client can read and write all keys");
    assertThat(run(List.of("snapshot-dump", checkpoint(2).toString())).output)
        .contains("entry key=")
        .doesNotContain("auth enabled", "user name");
  }

  @Test
  void missingChecksumNeedsConsent() throws IOException {
    byte[] saved = saved("history");
    byte[] database = Arrays.copyOf(saved, saved.length - DIGEST_BYTES);
    assertRejected(database, ExitCode.DAMAGED, "add --no-checksum");

    assertThat(restore(database, 1, "--no-checksum").code).isEqualTo(ExitCode.CLEAN);
  }

  @Tag("long")
  @Test
  void damagedOrTruncatedFileLeavesNothing() throws IOException {
    byte[] intact = saved("history");
    for (int at = intact.length - 1; at >= 0; at -= 997) {
      byte[] flipped = intact.clone();
      flipped[at] ^= 1;
      assertRejected(flipped, ExitCode.DAMAGED, "checksum does not match", "--no-checksum");
      assertRejected(Arrays.copyOf(intact, at), ExitCode.DAMAGED, "checksum");
    }
  }

  @Test
  void exceededLimitLeavesNothing() throws IOException {
    byte[] file = new DatabaseBuilder().put("a", 600, 0).put("large", 2 << 20, 0).build();
    assertRejected(file, ExitCode.USAGE, "(1): large", "--no-checksum");
  }

  @Test
  void optionsMustFitTheSource() throws IOException {
    assertRejected(new byte[100], ExitCode.USAGE, "written by etcd", "--no-checksum");
    assertRejected(saved("empty"), ExitCode.USAGE, "needs a data directory", "--skip-damaged");
  }

  private void assertRejected(byte[] file, ExitCode code, String text, String... options)
      throws IOException {
    Run run = restore(file, 1, options);
    assertThat(run.output).contains(text);
    assertThat(run.code).isEqualTo(code);
    assertThat(directory(1)).doesNotExist();
  }

  private Run restore(byte[] contents, int id, String... options) throws IOException {
    Path file = Files.write(temporary.resolve("snapshot.db"), contents);
    List<String> words = new ArrayList<>(List.of("restore", file.toString(), "--id=" + id));
    words.addAll(List.of("--members=1,2,3", "--cluster=new", "--data-dir=" + directory(id)));
    words.addAll(List.of(options));
    return run(words);
  }

  private Run run(List<String> words) {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream both = new PrintStream(output, true, UTF_8);
    AtomicLong now = new AtomicLong();
    ExitCode code =
        Tools.run(
            words.toArray(String[]::new),
            both,
            both,
            () -> now.addAndGet(nanosPerRead),
            0,
            t -> {},
            Surroundings.NONE);
    return new Run(code, output.toString(UTF_8));
  }

  private Path directory(int id) {
    return temporary.resolve("node" + id);
  }

  private Path checkpoint(int id) throws IOException {
    try (Stream<Path> files = Files.list(directory(id))) {
      return files
          .filter(file -> file.getFileName().toString().contains("snap"))
          .findFirst()
          .orElseThrow();
    }
  }
}
