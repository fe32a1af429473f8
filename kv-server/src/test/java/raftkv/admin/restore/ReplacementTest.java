package raftkv.admin.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.errors.ExitCode.CLEAN;
import static raftkv.errors.ExitCode.DAMAGED;
import static raftkv.errors.ExitCode.IDENTITY;
import static raftkv.errors.ExitCode.UNAVAILABLE;
import static raftkv.errors.ExitCode.USAGE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.archive.ArchiveWriter;
import raftkv.command.Surroundings;
import raftkv.raft.ClusterId;
import raftkv.raft.NodeId;
import raftkv.storage.DataDirectory;
import raftkv.storage.FileDisk;

/** {@code restore --config}: the node's own directory, its old data, and repeated commands. */
@Tag("long")
final class ReplacementTest extends ArchiveFixture {
  private static final List<String> OLD_FILES = List.of("identity", "notes", "segment-1.wal");

  private boolean joins = true;
  private boolean hasPeers = true;
  private long now;
  private Path base;

  @BeforeEach
  void archiveTwoWrites() throws IOException {
    directory = Files.createDirectory(temporary.resolve("node"));
    base = old.archiveBase(archive);
    old.put("a", "1");
    old.put("b", "2");
    old.archiveLog(archive);
  }

  private void writeOldData() throws IOException {
    for (String name : OLD_FILES) {
      Files.writeString(directory.resolve(name), "old");
    }
  }

  private ToolRun run(Object... options) {
    Stream<Object> words = Stream.concat(Stream.of("restore", "--config=conf"), Stream.of(options));
    return ToolRun.at(
        now += 1_000,
        file -> new Surroundings.ConfiguredNode(2, directory, joins, hasPeers),
        words.toArray());
  }

  private static List<Path> filesIn(Path parent) throws IOException {
    try (Stream<Path> files = Files.list(parent)) {
      return files.sorted().toList();
    }
  }

  private List<Path> setAside() throws IOException {
    return filesIn(directory).stream().filter(Files::isDirectory).toList();
  }

  private void assertOldDataIsIn(Path place) {
    OLD_FILES.forEach(name -> assertThat(place.resolve(name)).hasContent("old"));
  }

  @Test
  void oldDataMovesOnlyIfAskedAndOnlyAfterASuccess() throws IOException {
    writeOldData();
    assertThat(run(archive).expect(USAGE).err()).contains("add --replace");
    byte[] intact = Files.readAllBytes(base);
    flipABit(base);
    run(archive, "--replace").expect(DAMAGED);
    assertOldDataIsIn(directory);
    assertThat(setAside()).isEmpty();

    Files.write(base, intact);
    assertThat(run(archive, "--replace").expect(CLEAN).out()).contains("2 keys", "node 2 of");

    assertThat(setAside()).singleElement().satisfies(this::assertOldDataIsIn);
    assertThat(entriesOf(ToolRun.stateOf(directory))).isEqualTo(entriesOf(old.machine));
  }

  @Test
  void aRepetitionChangesNothingUnlessAskedTo() throws IOException {
    String first = run(archive, "--replace").cluster();
    assertThat(run(archive, "--replace").cluster()).isEqualTo(first);
    assertThat(setAside()).isEmpty();

    try (DataDirectory running =
        DataDirectory.open(FileDisk.open(directory), new NodeId(2), line -> {})) {
      assertThat(run(archive, "--replace").expect(IDENTITY).err()).contains("in use");
      run("--join").expect(IDENTITY);
      assertThat(running.clusterId()).hasToString(first);
    }
    Files.setLastModifiedTime(directory.resolve("identity"), FileTime.fromMillis(0));

    assertThat(run(archive, "--replace").expect(USAGE).err()).contains("add --again");
    assertThat(setAside()).isEmpty();

    String second = run(archive, "--replace", "--again").cluster();
    assertThat(second).isNotEqualTo(first);
    assertThat(run(archive, "--replace", "--again").cluster()).isEqualTo(second);
    assertThat(run(archive, "--replace").cluster()).isEqualTo(second);
    assertThat(setAside()).hasSize(1);
  }

  @Test
  void aRehearsalIsReplacedByNewerDataAndSurvivesALostSource() throws IOException {
    String rehearsal = run(archive).cluster();
    old.put("c", "3");
    old.archiveLog(archive);

    String real = run(archive, "--again").cluster();

    assertThat(real).isNotEqualTo(rehearsal);
    assertThat(entriesOf(ToolRun.stateOf(directory))).isEqualTo(entriesOf(old.machine));

    Path away = Files.move(archive, temporary.resolve("away"));
    assertThat(run(archive).expect(UNAVAILABLE).err()).contains("does not exist");
    Files.move(away, archive);
    assertThat(run(archive).cluster()).isEqualTo(real);
    assertThat(setAside()).hasSize(1);
  }

  @Test
  void oneOfSeveralMembersDoesNotTakeNewerDataAlone() throws IOException {
    Object[] command = {archive, "--members=1,2,3", "--cluster=first"};
    String first = run(command).cluster();
    assertThat(run(command).cluster()).isEqualTo(first);
    old.put("c", "3");
    old.archiveLog(archive);

    assertThat(run(command).expect(USAGE).err()).contains("another --cluster and --replace");
    assertThat(ToolRun.stateOf(directory).keyCount()).isEqualTo(2);

    run(archive, "--members=1,2,3", "--cluster=second", "--replace").expect(CLEAN);
    assertThat(ToolRun.stateOf(directory).keyCount()).isEqualTo(3);
  }

  @Test
  void anotherHistoryWithTheSameIndexesIsNotTakenForTheSameData() throws IOException {
    run(archive).expect(CLEAN);
    Replacement.deleteTree(archive);
    old = new OldCluster();
    old.archiveBase(archive);
    old.put("a", "other");
    old.put("b", "other");
    old.archiveLog(archive);

    run(archive).expect(CLEAN);

    assertThat(entriesOf(ToolRun.stateOf(directory))).isEqualTo(entriesOf(old.machine));
  }

  @Test
  void aSourceThatHasLostWritesDoesNotReplaceThem() throws IOException {
    old.put("c", "3");
    Path newest = old.archiveLog(archive);
    run(archive).expect(CLEAN);
    Files.delete(newest);

    assertThat(run(archive, "--again").expect(USAGE).err()).contains("now ends at index 4, but");
    assertThat(ToolRun.stateOf(directory).keyCount()).isEqualTo(3);

    Files.delete(directory.resolve(Replacement.RECEIPT));
    run(archive, "--replace").expect(CLEAN);
    assertThat(ToolRun.stateOf(directory).keyCount()).isEqualTo(2);
  }

  @Test
  void aResultThatALaterRestoreHasOvertakenGetsHigherIndexes() {
    run(archive).expect(CLEAN);
    ToolRun.restore(archive, temporary.resolve("elsewhere")).expect(CLEAN);

    assertThat(run(archive).expect(CLEAN).out()).contains("goes on at index " + (4 + 3 * GAP));
    assertThat(run(archive).expect(CLEAN).err()).contains("changes nothing");
  }

  @Test
  void aReceiptWithoutItsSourceIsNotTakenForTheNewestData() throws IOException {
    String first = run(archive).cluster();
    Path receipt = directory.resolve("restored");
    Files.write(receipt, Files.readAllLines(receipt).subList(0, 3));

    assertThat(run(archive).cluster()).isNotEqualTo(first);
  }

  @Test
  void aSourceThatWasMovedAsideIsNotReadAgain() throws IOException {
    Path backup = old.backUpTo(directory.resolve("copy.snap"));
    String first = run(backup, "--replace").cluster();

    assertThat(run(backup, "--replace").cluster()).isEqualTo(first);
  }

  /** Rebuilds the directory as it is after each move, from a restore that has ended. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 3, 4, 5})
  void aKilledReplacementIsFinishedByTheSameCommand(int moves) throws IOException {
    String first = run(archive, "--replace").cluster();
    List<Path> restored = filesIn(directory);
    Path staged = Files.createDirectory(directory.resolve(".restored"));
    for (Path file : restored) {
      if (!file.endsWith("lock")) {
        Files.move(file, staged.resolve(file.getFileName()));
      }
    }
    writeOldData();
    Path leaving = Files.createDirectory(directory.resolve(".replacing"));
    for (String name : OLD_FILES.subList(0, Math.min(moves, OLD_FILES.size()))) {
      Files.move(directory.resolve(name), leaving.resolve(name));
    }
    if (moves > 3) {
      Files.move(leaving, directory.resolve("replaced-earlier"));
    }
    if (moves > 4) {
      Files.move(staged.resolve("restored"), directory.resolve("restored"));
    }

    String second = run(archive, "--replace").cluster();

    assertThat(second.equals(first)).as("it continues once a file has moved").isEqualTo(moves > 0);
    assertThat(setAside()).singleElement().satisfies(this::assertOldDataIsIn);
    assertThat(ToolRun.stateOf(directory).keyCount()).isEqualTo(2);
  }

  @Test
  void aSurvivorIsRestoredInItsOwnDirectory() throws IOException {
    String first = run(archive).cluster();

    String second = run(directory, "--uncommitted", "--replace").cluster();

    assertThat(second).isNotEqualTo(first);
    assertThat(run(directory, "--uncommitted", "--replace").cluster()).isEqualTo(second);
    assertThat(ToolRun.stateOf(directory).keyCount()).isEqualTo(2);
  }

  @Test
  void theOtherNodesOnlySetTheirDataAside() throws IOException {
    writeOldData();
    run(archive, "--join").expect(USAGE);
    joins = false;
    assertThat(run("--join").expect(USAGE).err()).contains("add 'join'");
    hasPeers = false;
    assertThat(run("--join").expect(USAGE).err()).contains("would form a second cluster");
    assertOldDataIsIn(directory);

    joins = true;
    run("--join").expect(CLEAN);
    run("--join").expect(CLEAN);

    assertThat(setAside()).singleElement().satisfies(this::assertOldDataIsIn);
    assertThat(directory.toFile().list()).hasSize(3).contains("lock", "restored");
  }

  @Test
  void aNodeThatHasJoinedKeepsItsDataUnlessAskedAgain() throws IOException {
    run("--join").expect(CLEAN);
    DataDirectory.open(FileDisk.open(directory), new NodeId(2), line -> {}).close();

    assertThat(run("--join").expect(USAGE).err()).contains("add --again");
    assertThat(directory.resolve("identity")).exists();

    run("--join", "--again").expect(CLEAN);
    assertThat(directory.resolve("identity")).doesNotExist();
    assertThat(setAside()).hasSize(1);
    run(archive).expect(CLEAN);
  }

  @Test
  void startingOverNeverRepeatsAnIndex() throws IOException {
    assertThat(run(archive, "--until=3").out()).contains("goes on at index " + (4 + GAP));
    assertThat(run(archive, "--replace").out()).contains("goes on at index " + (4 + 2 * GAP));

    assertThat(run(archive, "--replace", "--index-gap=" + GAP).out())
        .contains("goes on at index " + (4 + 3 * GAP));
    assertThat(ToolRun.of("verify", archive).expect(CLEAN).out()).doesNotContain("warning");
  }

  @Test
  void membersAgreeOnARaisedGapThroughTheRecordsOrThePrintedOptions() throws IOException {
    restore("--until=3").expect(CLEAN);

    ToolRun first = restore();

    assertThat(first.out()).contains("goes on at index " + (4 + 2 * GAP));
    assertThat(first.err()).contains("members with --until 4 --end 4 --index-gap 2000000000\n");
    assertThat(restore().cluster()).isEqualTo(first.cluster());
    forgetRestores();
    assertThat(restore("--index-gap=2000000000").cluster()).isEqualTo(first.cluster());
  }

  @Test
  void theSameWordWithAnotherBackupIsAnotherRestore() throws IOException {
    Path older = old.backUpTo(temporary.resolve("kv-backup-20261226T030000.000Z.snap"));
    old.put("c", "3");
    Path newer = old.backUpTo(temporary.resolve("kv-backup-20261227T030000.000Z.snap"));
    ToolRun.restore(older, temporary.resolve("first")).expect(CLEAN);

    ToolRun second = ToolRun.restore(newer, temporary.resolve("second"));

    assertThat(second.out()).contains("goes on at index " + (5 + 2 * GAP));
    assertThat(second.err()).contains("the other members with --index-gap 2000000000\n");
  }

  @Test
  void anArchiveThatWasMovedAsideKnowsTheClusterThatReplacedIt() throws IOException {
    Path aside;
    try (ArchiveWriter writer = ArchiveWriter.open(archive)) {
      aside = writer.moveAside(old.machine.clusterId().toString());
    }
    old.continueAsRestored(new ClusterId(1, 1), 5 * GAP);
    old.archiveBase(archive);

    assertThat(run(aside).expect(CLEAN).out()).contains("goes on at index " + (4 + 6 * GAP));
  }

  @Test
  void datedBackupsShareTheirRecords() throws IOException {
    Path backup = old.backUpTo(temporary.resolve("kv-backup-20261226T030000.000Z.snap"));

    run(backup).expect(CLEAN);

    assertThat(run(backup, "--replace").out()).contains("goes on at index " + (4 + 2 * GAP));
  }
}
