package raftkv.admin.restore;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import raftkv.admin.Tools;
import raftkv.command.Progress;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.DiskFile;
import raftkv.ports.LogFragments;
import raftkv.ports.MemoryFragments;
import raftkv.raft.DurableState;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.state.KvStateMachine;
import raftkv.storage.DataDirectory;
import raftkv.storage.FileDisk;
import raftkv.storage.FileFenceStore;
import raftkv.storage.NodeFiles;
import raftkv.storage.OverlayDisk;
import raftkv.storage.ReadOnlyDisk;
import raftkv.storage.snapshot.BackupFile;
import raftkv.storage.wal.DamagedLog;
import raftkv.storage.wal.LogRecovery;
import raftkv.storage.wal.RecoveredLog;
import raftkv.storage.wal.WalConfig;

/** A new cluster from a backup, or from the data directory of a survivor. */
final class RestoreToolTest {
  private static final boolean EXHAUSTIVE = Boolean.getBoolean("exhaustive");
  private static final long FIRST = RestoreRequest.DEFAULT_GAP + 33;
  private static final String ONLY_THE_USUAL_NOTES =
      """
      kv-server restore: new client ids need .* 'kv-cli forget-client-ids'.*
      kv-server restore: the last restored write is from .*
      """;

  @TempDir Path temporary;

  private Path survivor;
  private Path backup;

  private record Run(ExitCode code, String out, String err) {}

  @BeforeEach
  void writeTheBackup() throws IOException {
    survivor = temporary.resolve("survivor");
    backup = temporary.resolve("backup");
    NodeFiles.write(FileDisk.open(survivor), NodeFiles.Shape.TINY);
    Files.copy(newestSnapshot(survivor), backup);
  }

  @Test
  void eachMemberHasTheSameStateAndCounts() throws IOException {
    for (int id = 1; id <= 3; id++) {
      Run run = restore(backup, id, "word");
      assertThat(run.err).matches(ONLY_THE_USUAL_NOTES);
      assertThat(run.code).isEqualTo(ExitCode.CLEAN);
      assertThat(run.out).contains("restored the state at index 33: 7 keys").contains("" + FIRST);
    }

    for (int id = 1; id <= 3; id++) {
      Path directory = directory(id);
      assertThat(newestSnapshot(directory)).hasSameBinaryContentAs(newestSnapshot(directory(1)));
      DurableState start = start(id);
      Membership members = start.snapshot().membership();
      assertThat(start.commitIndex()).isEqualTo(FIRST);
      assertThat(start.hardState().votedFor()).isNull();
      assertThat(members.counts(new NodeId(id), start.hardState().identity())).isTrue();
      assertThat(members.clusterId()).isNotEqualTo(NodeFiles.CLUSTER);
      assertThat(run("verify", directory.toString()).out)
          .contains("state applied=" + FIRST + " keys=7 sessions=0")
          .contains("faults=0 intact");
    }
  }

  @Test
  void filesThatSystemsLeaveBehindDoNotCount() throws IOException {
    Path directory = Files.createDirectories(directory(1));
    Files.createDirectory(directory.resolve("lost+found"));
    Files.writeString(directory.resolve(".DS_Store"), "Finder");
    Files.writeString(directory.resolve("desktop.ini"), "Explorer");

    assertThat(restore(backup, 1, "word").err).matches(ONLY_THE_USUAL_NOTES);

    assertThat(start(1).commitIndex()).isEqualTo(FIRST);
    assertThat(directory.resolve(".DS_Store")).hasContent("Finder");
  }

  /** Only its owner could change the mode, and that may be root. */
  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows has no file modes")
  void existingDirectoryKeepsItsMode() throws IOException {
    Path directory = Files.createDirectories(directory(1));
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwx---"));

    assertThat(restore(backup, 1, "word").err).matches(ONLY_THE_USUAL_NOTES);

    assertThat(Files.getPosixFilePermissions(directory))
        .isEqualTo(PosixFilePermissions.fromString("rwxrwx---"));
  }

  @Test
  void anotherWordMakesAnotherCluster() throws IOException {
    restore(backup, 1, "word");
    restore(backup, 2, "words");

    assertThat(start(1).snapshot().membership().clusterId())
        .isNotEqualTo(start(2).snapshot().membership().clusterId());
  }

  @Test
  void largerGapMakesAnotherClusterWithHigherIndexes() {
    restore(backup, 1, "word");
    restore(backup, 2, "word", "--index-gap", "2000000000");

    assertThat(start(2).commitIndex()).isEqualTo(2_000_000_033L);
    assertThat(start(1).snapshot().membership().clusterId())
        .isNotEqualTo(start(2).snapshot().membership().clusterId());
  }

  @Test
  void gapIsLimited() {
    for (String gap : List.of("", "x", "-1", "999999999", "8000000000000001", "9".repeat(30))) {
      Run run = restore(backup, 1, "word", "--index-gap=" + gap);
      assertThat(run.code).isEqualTo(ExitCode.USAGE);
      assertThat(run.err).contains("is not a number from 1000000000 to 8000000000000000");
    }
    assertThat(restore(backup, 1, "word", "--index-gap=1800000000000000").code)
        .isEqualTo(ExitCode.CLEAN);
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows has no file modes")
  void onlyTheOwnerMayReadTheRestoredFiles() throws IOException {
    restore(backup, 1, "word");

    assertThat(Files.getPosixFilePermissions(directory(1)))
        .isEqualTo(PosixFilePermissions.fromString("rwx------"));
    try (Stream<Path> files = Files.list(directory(1))) {
      assertThat(files)
          .isNotEmpty()
          .allSatisfy(file ->
              assertThat(Files.getPosixFilePermissions(file))
                  .isEqualTo(PosixFilePermissions.fromString("rw-------")));
    }
  }

  @Test
  void flippedBytesAreRefused() throws Exception {
    flipAndTruncate(97);
  }

  @Test
  @Tag("long")
  void everyFlippedByteIsRefused() throws Exception {
    flipAndTruncate(1);
  }

  private void flipAndTruncate(int flipStep) throws Exception {
    Path padded = savedByEtcdctl();
    // etcdctl's file repeats the backup, so only its footer and trailer are new cases.
    long repeatedBytes = EXHAUSTIVE ? 0 : Files.size(backup) - 128;
    for (Path file : List.of(backup, padded)) {
      byte[] intact = Files.readAllBytes(file);
      BackupSource.read(file, new Progress(line -> {}, () -> 0));
      for (int at = 0; at < intact.length; at += flipStep) {
        if (!file.equals(padded) || at >= repeatedBytes || at % 97 == 0) {
          assertRefused(flipped(intact, at), at);
        }
      }
      for (int length = 0; length < intact.length; length += 97) {
        assertRefused(Arrays.copyOf(intact, length), length);
      }
    }
  }

  @Test
  @Tag("long")
  void flippedBytesOfALargeBackupAreRefused() throws IOException {
    Path large = temporary.resolve("large");
    NodeFiles.write(FileDisk.open(large), NodeFiles.Shape.FULL);
    byte[] intact = Files.readAllBytes(newestSnapshot(large));
    Random random = new Random(7);
    int flips = EXHAUSTIVE ? 1_000 : 200;
    for (int i = 0; i < flips; i++) {
      int at = random.nextInt(intact.length);
      assertRefused(flipped(intact, at), at);
    }
  }

  @Test
  void theFileOfEtcdctlIsTheSameBackup() throws Exception {
    assertThat(run("snapshot-dump", savedByEtcdctl().toString()).code).isEqualTo(ExitCode.CLEAN);
    restore(savedByEtcdctl(), 1, "word");
    restore(backup, 2, "word");

    assertThat(newestSnapshot(directory(1))).hasSameBinaryContentAs(newestSnapshot(directory(2)));
  }

  @Test
  void verifyPrintsTheIndexKeysSizeAndHashOfABackup() throws Exception {
    String hash = BackupSource.read(backup, new Progress(line -> {}, () -> 0)).hash().toString();

    for (Path file : List.of(backup, savedByEtcdctl())) {
      Run run = run("verify", file.toString());
      assertThat(run.code).isEqualTo(ExitCode.CLEAN);
      assertThat(run.err).isEmpty();
      assertThat(run.out.lines())
          .containsExactly(
              (file.getFileName() + ":0 backup index=33 keys=7 bytes=" + Files.size(file))
                  + (" hash=" + hash + " cluster=" + NodeFiles.CLUSTER),
              ".:0 result faults=0 intact");
    }
    assertThat(run("verify", "--json", backup.toString()).out)
        .contains("\"type\":\"backup\",\"index\":33,\"keys\":7,");
  }

  @Test
  void verifyFindsDamageInABackup() throws Exception {
    byte[] intact = Files.readAllBytes(savedByEtcdctl());
    List<byte[]> damaged =
        List.of(
            flipped(intact, 0),
            flipped(intact, 400),
            flipped(intact, intact.length - 1),
            Arrays.copyOf(intact, 400),
            new byte[0]);

    for (byte[] contents : damaged) {
      Run run = run("verify", Files.write(backup, contents).toString());
      assertThat(run.code).isEqualTo(ExitCode.DAMAGED);
      assertThat(run.out).startsWith("backup:0 DAMAGE ").contains("faults=1 not intact");
    }
  }

  @Test
  void aSurvivorGivesItsWholeLog() throws IOException {
    forgetCommitsBehind(40);

    Run run = restore(survivor, 1, "word");

    assertThat(run.out).contains("restored the state at index 50: 7 keys");
    assertThat(run.err)
        .contains("members at index 50: voters 1, 2, 3\n")
        .contains("entries not known to be committed: 10, kept: 10")
        .doesNotContain("left out");
    restore(survivor, 2, "word", "--uncommitted");
    assertThat(start(2).snapshot().membership()).isEqualTo(start(1).snapshot().membership());
  }

  @Test
  void aSurvivorGivesOnlyItsCommittedEntriesOnRequest() throws IOException {
    forgetCommitsBehind(40);

    Run run = restore(survivor, 1, "word", "--uncommitted=false");

    assertThat(run.code).isEqualTo(ExitCode.CLEAN);
    assertThat(run.out).contains("restored the state at index 40: 7 keys");
    assertThat(run.err)
        .contains("left out: entries 41 to 50, which are not known to be committed")
        .contains("may include acknowledged writes")
        .contains("last entry: term 3, index 50; entries not known to be committed: 10, kept: 0");
    assertThat(start(1).commitIndex()).isEqualTo(RestoreRequest.DEFAULT_GAP + 40);
  }

  @Test
  void aSurvivorThatWasStillCatchingUpIsRestoredWithAWarning() throws IOException {
    Files.createFile(survivor.resolve(FileFenceStore.PARTIAL));

    Run run = restore(survivor, 1, "word");

    assertThat(run.code).isEqualTo(ExitCode.CLEAN);
    assertThat(run.err).contains("had not finished catching up");
    assertThat(directory(1).resolve(FileFenceStore.PARTIAL)).doesNotExist();
  }

  @Test
  void refusalsAreOneSentenceAndChangeNothing() throws IOException {
    Path full = Files.createDirectory(temporary.resolve("full"));
    Files.writeString(full.resolve("notes"), "mine");
    String[] rest = {"--members", "1,2,3", "--cluster", "word", "--data-dir"};
    String absent = temporary.resolve("absent").toString();

    assertRefused(ExitCode.USAGE, "FILE|URL is required", "restore");
    assertRefused(ExitCode.USAGE, "--id is required", with(rest, absent));
    assertRefused(ExitCode.USAGE, "not a node id from 1 to 255", with(rest, absent, "--id", "0"));
    assertRefused(ExitCode.USAGE, "does not contain --id 4", with(rest, absent, "--id", "4"));
    assertRefused(ExitCode.USAGE, "--id is given twice", with(rest, absent, "--id=1", "--id=1"));
    assertRefused(ExitCode.USAGE, "unknown option '--force'", with(rest, absent, "--force"));
    assertRefused(ExitCode.USAGE, "is not empty", with(rest, full.toString(), "--id", "1"));
    Files.delete(backup);
    assertRefused(ExitCode.UNAVAILABLE, "does not exist", with(rest, absent, "--id", "1"));
    Files.writeString(backup, "key1 value1\n".repeat(20));
    assertRefused(ExitCode.DAMAGED, "invalid snapshot header", with(rest, absent, "--id", "1"));

    assertThat(full.resolve("notes")).hasContent("mine");
    assertThat(Path.of(absent)).doesNotExist();
  }

  /** A restoration that was interrupted leaves no directory from which a node would start. */
  @Test
  void aDirectoryWithoutItsLastFileDoesNotStart() throws IOException {
    restore(backup, 1, "word");
    Files.delete(directory(1).resolve(DataDirectory.IDENTITY));

    assertThat(run("verify", directory(1).toString()).code).isEqualTo(ExitCode.IDENTITY);
  }

  private String[] with(String[] rest, String... more) {
    List<String> words = new ArrayList<>(List.of("restore", backup.toString()));
    words.addAll(List.of(rest));
    words.addAll(List.of(more));
    return words.toArray(String[]::new);
  }

  private void assertRefused(ExitCode code, String sentence, String... arguments) {
    Run run = run(arguments);
    assertThat(run.code).as(sentence).isEqualTo(code);
    assertThat(run.err).startsWith("kv-server restore: ").contains(sentence).hasLineCount(1);
    assertThat(run.out).isEmpty();
  }

  private void assertRefused(byte[] damaged, int at) throws IOException {
    OverlayDisk memory = new OverlayDisk(new ReadOnlyDisk(temporary));
    try (DiskFile file = memory.create("damaged")) {
      file.write(new ByteBuffer[] {ByteBuffer.wrap(damaged)}, 0);
    }
    ExitCode code = ExitCode.CLEAN;
    try {
      BackupFile.read(memory, "damaged", KvStateMachine.empty().reader());
    } catch (StorageFailure refused) {
      code = refused.exitCode();
    }
    assertThat(code).as("offset %s", at).isIn(ExitCode.DAMAGED, ExitCode.NEWER_FORMAT);
  }

  private static byte[] flipped(byte[] intact, int at) {
    byte[] damaged = intact.clone();
    damaged[at] ^= 4;
    return damaged;
  }

  /** Writes the backup as etcd's clients store it. */
  private Path savedByEtcdctl() throws IOException, GeneralSecurityException {
    byte[] bytes = Files.readAllBytes(backup);
    byte[] padded = Arrays.copyOf(bytes, (bytes.length + 511) / 512 * 512);
    byte[] digest = MessageDigest.getInstance("SHA-256").digest(padded);
    Path file = temporary.resolve("etcd.db");
    Files.write(
        file, ByteBuffer.allocate(padded.length + digest.length).put(padded).put(digest).array());
    return file;
  }

  /** Writes the survivor's log again, with an older hint about what is committed. */
  private void forgetCommitsBehind(long index) throws IOException {
    Files.delete(newestSnapshot(survivor));
    try (DataDirectory opened =
        DataDirectory.open(FileDisk.open(survivor), NodeFiles.NODE, line -> {})) {
      RecoveredLog log = LogRecovery.recover(opened, NodeFiles.SMALL, line -> {});
      LogFragments same =
          MemoryFragments.of(
              log.base(), log.entries().toList(), List.of(), log.hardState(), false, index);
      DamagedLog.examine(opened, NodeFiles.SMALL, null).replaceBy(same, line -> {});
    }
  }

  private DurableState start(int id) {
    try (DataDirectory opened =
        DataDirectory.open(FileDisk.open(directory(id)), new NodeId(id), line -> {})) {
      return NodeFiles.intact(opened, WalConfig.DEFAULT, KvStateMachine.empty(), line -> {})
          .durable();
    }
  }

  private Path directory(int id) {
    return temporary.resolve("node" + id);
  }

  private Run restore(Path from, int id, String word, String... more) {
    List<String> words = new ArrayList<>(List.of("restore", from.toString()));
    words.addAll(List.of("--id", Integer.toString(id), "--members", "1,2,3", "--cluster", word));
    words.addAll(List.of("--data-dir", directory(id).toString()));
    words.addAll(List.of(more));
    return run(words.toArray(String[]::new));
  }

  private static Run run(String... arguments) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    ExitCode code =
        Tools.run(
            arguments,
            new PrintStream(out, true, StandardCharsets.UTF_8),
            new PrintStream(err, true, StandardCharsets.UTF_8));
    return new Run(
        code, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
  }

  private static Path newestSnapshot(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      List<Path> snapshots =
          files.filter(file -> file.toString().endsWith(".snap")).sorted().toList();
      return snapshots.getLast();
    }
  }
}
