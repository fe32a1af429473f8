package raftkv.admin.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.storage.ValueDirectory.KEYS;
import static raftkv.storage.ValueDirectory.VALUE_BYTES;
import static raftkv.storage.ValueDirectory.key;
import static raftkv.storage.ValueDirectory.value;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.admin.Tools;
import raftkv.command.Progress;
import raftkv.command.Surroundings;
import raftkv.errors.ExitCode;
import raftkv.os.LineFeeds;
import raftkv.ports.Disk;
import raftkv.raft.Bytes;
import raftkv.state.model.Compare;
import raftkv.state.model.CompareAndSet;
import raftkv.state.model.Condition;
import raftkv.state.model.Delete;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;
import raftkv.storage.FileDisk;
import raftkv.storage.MemoryDisk;
import raftkv.storage.ReadOnlyDisk;
import raftkv.storage.ValueDirectory;
import raftkv.storage.snapshot.SnapshotDump;
import raftkv.storage.values.ValueNames;
import raftkv.values.ValueHandle;
import raftkv.values.ValueScope;

/** The tools on directories whose values are on disk, intact or damaged. */
final class LargeValueToolsTest {
  private static final String SKIP = RestoreRequest.SKIP_DAMAGED;

  private final ValueDirectory source = new ValueDirectory();
  private final ByteArrayOutputStream output = new ByteArrayOutputStream();
  private final PrintStream printer = new LineFeeds(output);
  private final Progress quiet = new Progress(line -> {}, () -> 0);
  private Function<Path, Disk> disks = FileDisk::open;
  private int names;
  private Path target;

  @TempDir Path temporary;

  @Test
  void backupAndDirectoryGiveTheSameClusterWithEachCurrentValueOnce() throws IOException {
    String fromBackup = restore(ExitCode.CLEAN, Files.write(fresh(), source.backup()));
    assertThat(target.resolve(ValueNames.of(1))).hasSize((long) KEYS * VALUE_BYTES);
    assertThat(verify(ExitCode.CLEAN, target)).contains("checked=20 bytes=36000 damaged=0");
    assertThat(restored()).isEqualTo(initial());

    assertThat(restore(ExitCode.CLEAN, source.copyTo(fresh()), SKIP))
        .endsWith(fromBackup.substring(fromBackup.indexOf("restored the state")));
    assertThat(restored()).isEqualTo(initial());
  }

  @Test
  void sourcesKeepNoLargeValueInMemory() throws IOException {
    Path backup = Files.write(fresh(), source.backup());
    source.commit(new CompareAndSet(null, key(0), new Condition.ValueIs(value(0)), value(50)));

    for (RestoreSource read :
        List.of(BackupSource.read(backup, quiet), open(source.copyTo(fresh())))) {
      assertThat(read.machine().captureState().valueHandles().next())
          .hasSizeGreaterThan(KEYS)
          .allMatch(handle -> handle.cached() == null);
      read.close();
    }
  }

  @Test
  void verifyNamesEachDamagedKeyOnceWithItsFile() throws IOException {
    String report =
        verify(ExitCode.DAMAGED, source.copyTo(fresh(), source.handle(1), source.handle(2)));

    assertThat(report)
        .containsPattern(
            source.fileOf(source.handle(1)) + ":\\d+ DAMAGE key=key1 modIndex=4 use=current")
        .contains("key=key2 ", "checked=21", "faults=2");
  }

  @Test
  void aMissingFileLosesOnlyItsKeys() throws IOException {
    Path directory = source.copyTo(fresh());
    String missing = source.fileOf(source.handle(0));
    Files.delete(directory.resolve(missing));
    Map<Bytes, KvValue> expected = initial();
    IntStream.range(0, KEYS)
        .filter(key -> source.fileOf(source.handle(key)).equals(missing))
        .forEach(key -> expected.remove(key(key)));

    assertThat(verify(ExitCode.DAMAGED, directory)).contains("key=key0 ", "the file is missing");
    assertThat(restore(ExitCode.CLEAN, directory, SKIP)).contains("lost key: key0\n");
    assertThat(restored()).isNotEmpty().isEqualTo(expected);
  }

  @Test
  void damageFailsARestoreAndLeavesBothSidesAsTheyWere() throws IOException {
    Path directory = source.copyTo(fresh(), source.handle(2));

    assertThat(restore(ExitCode.DAMAGED, directory)).contains("key key2: ", SKIP).hasLineCount(1);

    assertThat(target).doesNotExist();
    Path before = source.copyTo(fresh(), source.handle(2));
    assertThat(new ReadOnlyDisk(directory).list())
        .isEqualTo(new ReadOnlyDisk(before).list())
        .allSatisfy(name ->
            assertThat(directory.resolve(name)).hasSameBinaryContentAs(before.resolve(name)));
  }

  @Test
  void membersThatLostDifferentKeysDoNotFormOneCluster() throws IOException {
    List<String> clusters = new ArrayList<>();
    for (int key : List.of(1, 1, 2)) {
      String report = restore(ExitCode.CLEAN, source.copyTo(fresh(), source.handle(key)), SKIP);
      clusters.add(report.substring(report.lastIndexOf("of cluster")));
    }
    assertThat(clusters.get(0)).isEqualTo(clusters.get(1)).isNotEqualTo(clusters.get(2));
  }

  @Test
  void commandsOnLostValuesKeepTheirEffect() throws IOException {
    ValueHandle[] lost = IntStream.range(0, 5).mapToObj(source::handle).toArray(ValueHandle[]::new);
    source.commit(new Delete(RequestIdentity.of("client", 1), key(0)));
    source.commit(new CompareAndSet(null, key(1), new Condition.ValueIs(value(1)), value(51)));
    source.commit(when(2, Compare.Relation.EQUAL, KvValue.bytes(new byte[VALUE_BYTES]), store(52)));
    source.commit(when(3, Compare.Relation.NOT_EQUAL, value(99), store(53)));
    source.commit(
        when(
            9,
            Compare.Relation.EQUAL,
            value(9),
            new TxnStep.Store(
                key(4), KvValue.bytes(new byte[0]), true, TxnStep.LeaseChange.KEEP, 0, true)));
    Path directory = source.copyTo(fresh(), lost);
    Map<Bytes, KvValue> expected = initial();
    List.of(0, 2, 3, 4).forEach(key -> expected.remove(key(key)));
    expected.putAll(Map.of(key(1), value(51), key(53), value(53)));

    assertThat(restore(ExitCode.DAMAGED, directory)).contains("entry 24 needs a damaged value");
    assertThat(restore(ExitCode.CLEAN, directory, SKIP))
        .contains("damaged values: 3")
        .doesNotContain("left out");
    assertThat(restored()).isEqualTo(expected);
  }

  @Test
  void salvageSkipsACommandThatItCannotDecideAndNamesItsKeys() throws IOException {
    source.commit(new Put(null, key(50), value(50)));
    source.commit(when(0, Compare.Relation.GREATER, value(99), store(51)));
    source.commit(new Put(null, key(52), value(52)));

    assertThat(restore(ExitCode.CLEAN, source.copyTo(fresh(), source.handle(0)), SKIP))
        .contains("left out: entries 25 to 25", "uncertain key: key51\n")
        .containsOnlyOnce("uncertain");
    assertThat(restored())
        .containsEntry(key(50), value(50))
        .containsEntry(key(52), value(52))
        .doesNotContainKey(key(51));
  }

  @Test
  void aDamagedValueInTheLogCostsOnlyItsKey() throws IOException {
    for (int key = 50; key < 54; key++) {
      source.commit(new Put(null, key(key), value(key)));
    }
    Path directory = source.copyTo(fresh(), source.handle(KEYS - 1), source.handle(51));
    Map<Bytes, KvValue> expected = initial();
    expected.remove(key(KEYS - 1));
    List.of(50, 52, 53).forEach(key -> expected.put(key(key), value(key)));

    assertThat(verify(ExitCode.DAMAGED, directory)).contains("key=key19 ", "start opens=false");
    assertThat(restore(ExitCode.DAMAGED, directory)).contains(SKIP);
    assertThat(restore(ExitCode.CLEAN, directory, SKIP))
        .contains("lost key: key19", "lost key: key51")
        .doesNotContain("left out", "uncertain");
    assertThat(restored()).isEqualTo(expected);
  }

  @Test
  void damageInTheLogThatACheckpointCoversIsNoObstacle() throws IOException {
    source.commit(new Put(null, key(50), value(50)));
    ValueHandle replaced = source.handle(50);
    source.commit(new Put(null, key(50), value(51)));
    source.checkpoint();
    source.commit(new Put(null, key(52), value(52)));
    Path directory = source.copyTo(fresh(), replaced);

    assertThat(verify(ExitCode.DAMAGED, directory))
        .contains("segment-*:0 DAMAGE", "lastIndex=26", "start opens=true");
    assertThat(restore(ExitCode.CLEAN, directory)).contains("no needed entry is lost");
    assertThat(restored()).hasSize(KEYS + 2).containsEntry(key(50), value(51));
  }

  @Test
  void aCheckpointIsNotABackup() throws IOException {
    Path directory = source.copyTo(fresh());
    Path checkpoint = directory.resolve(SnapshotDump.names(new ReadOnlyDisk(directory)).get(0));

    assertThat(restore(ExitCode.USAGE, checkpoint))
        .contains("is a checkpoint, not a backup", "whole data directory");
    assertThat(target).doesNotExist();
  }

  @Test
  void spaceIsCheckedBeforeAnyWrite() throws IOException {
    MemoryDisk disk = memoryTarget();
    disk.freeSpace(5_000_000);

    assertThat(restore(ExitCode.UNAVAILABLE, source.copyTo(fresh())))
        .contains("16 MB needed, 5 MB free");
    assertThat(disk.trace()).noneMatch(call -> call.startsWith("write"));
    assertThat(target).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "create values-",
        "force values-",
        "rename snapshot-",
        "write repair-",
        "rename identity"
      })
  void aFullDiskLeavesNoFile(String call) throws IOException {
    MemoryDisk disk = memoryTarget();
    disk.guard(MemoryDisk.Guard.fail(call, "No space left on device"));

    restore(ExitCode.UNAVAILABLE, source.copyTo(fresh()));

    assertThat(disk.list()).isEmpty();
    assertThat(target).doesNotExist();
  }

  @Test
  void progressIsReportedOncePerInterval() {
    List<String> lines = new ArrayList<>();
    AtomicLong now = new AtomicLong();
    Progress progress = new Progress(lines::add, () -> now.getAndAdd(Progress.INTERVAL_NANOS / 2));
    progress.begin("copying", 10_000_000_000L);
    for (int i = 0; i < 5; i++) {
      progress.advance(2_000_000_000L);
    }
    assertThat(lines)
        .containsExactly("copying: 4,000 MB of 10,000 MB", "copying: 8,000 MB of 10,000 MB");
  }

  private MemoryDisk memoryTarget() {
    MemoryDisk disk = new MemoryDisk();
    disks =
        path -> {
          assertThat(path.toFile().mkdir()).isTrue();
          return disk;
        };
    return disk;
  }

  private static Txn when(int key, Compare.Relation relation, KvValue operand, TxnStep step) {
    Compare condition = Compare.value(KeyRange.only(key(key)), relation, operand.bytes());
    return new Txn(null, new TxnBranches(List.of(condition), List.of(step), List.of()));
  }

  private static TxnStep store(int key) {
    return new TxnStep.Store(key(key), value(key), false, TxnStep.LeaseChange.NONE, 0, false);
  }

  private static Map<Bytes, KvValue> initial() {
    Map<Bytes, KvValue> contents = new HashMap<>();
    IntStream.range(0, KEYS).forEach(key -> contents.put(key(key), value(key)));
    return contents;
  }

  private Map<Bytes, KvValue> restored() {
    Map<ValueHandle, byte[]> values = new HashMap<>();
    Map<Bytes, KvValue> contents = new HashMap<>();
    try (RestoreSource read = open(target)) {
      read.copyValues(values::put, quiet);
      ValueScope.run(
          handle -> Bytes.wrap(values.get(handle)),
          () ->
              read.machine().now().scan(entry -> contents.put(entry.key(), entry.value()) == null));
    }
    return contents;
  }

  private RestoreSource open(Path directory) {
    return DirectorySource.read(directory, true, false, quiet, line -> {});
  }

  private Path fresh() {
    return temporary.resolve("path" + names++);
  }

  private String restore(ExitCode expected, Path from, String... flags) {
    target = fresh();
    List<String> words = new ArrayList<>(List.of("restore"));
    words.addAll(List.of(flags));
    words.addAll(List.of(from.toString(), "--uncommitted", "--data-dir=" + target));
    words.addAll(List.of("--id=1", "--members=1,2,3", "--cluster=new"));
    Surroundings surroundings = new Surroundings(Surroundings.NONE.stores(), file -> null, disks);
    String[] arguments = words.toArray(String[]::new);
    return printed(
        expected, Tools.run(arguments, printer, printer, () -> 0, 0, task -> {}, surroundings));
  }

  private String verify(ExitCode expected, Path directory) {
    return printed(
        expected, Tools.run(new String[] {"verify", directory.toString()}, printer, printer));
  }

  private String printed(ExitCode expected, ExitCode actual) {
    String text = output.toString(StandardCharsets.UTF_8);
    output.reset();
    assertThat(actual).as(text).isEqualTo(expected);
    return text;
  }
}
