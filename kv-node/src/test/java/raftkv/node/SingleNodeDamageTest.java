package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static raftkv.node.ValueCluster.key;
import static raftkv.node.ValueCluster.keys;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import raftkv.boot.Platform.Job;
import raftkv.errors.ExitCode;
import raftkv.errors.Refusal;
import raftkv.errors.StorageFailure;
import raftkv.node.recovery.LogRestoration;
import raftkv.ports.SnapshotSource;
import raftkv.state.model.Compact;
import raftkv.state.model.Delete;
import raftkv.values.ValueHandle;
import raftkv.values.ValueLocation;

/** Damage on a node without peers costs only the data that has no other copy. */
final class SingleNodeDamageTest extends MemberCluster {
  private static final String[] KEYS = keys(8);

  private KvNode node;

  @BeforeEach
  void storeLargeValues() {
    tuning = config -> config.withLog(config.log().withRetainedBytes(0));
    form(1);
    node = node(1);
    until(node::isAtNewestLevel);
    Arrays.stream(KEYS).forEach(key -> write(node, ValueCluster.put(key)));
    pass(200);
  }

  @Test
  void startsIfASnapshotCoversTheDamagedEntry() {
    node.checkpoint();
    write(node, put("after the snapshot"));
    node.corrupt("k7");

    restart();
    restart();

    assertIntactExcept("k7");
    assertThat(node.machine.get(key("after the snapshot"))).isNotNull();
    assertThat(node.probe.repairs).singleElement().isInstanceOf(LogRestoration.Result.Healed.class);
  }

  @Test
  void refusesToStartIfAnEntryAfterTheSnapshotIsLost() {
    node.checkpoint();
    write(node, ValueCluster.put("after the snapshot"));
    pass(200);
    node.corrupt("after the snapshot");

    StorageFailure failure = catchThrowableOfType(StorageFailure.class, node::restart);

    assertThat(failure.exitCode()).isEqualTo(ExitCode.DAMAGED);
  }

  @Test
  void startsAfterTheLostValueWasOverwrittenAndCompacted() {
    node.read(node.corrupt("k7"));
    write(node, ValueCluster.put("k7"));
    write(node, put("one more"));
    write(node, new Compact(null, node.machine.revision()));
    eventually(() -> node.status().values().damaged() == 0);
    node.checkpoint();

    restart();

    assertIntactExcept();
    assertThat(node.backsUp()).isTrue();
  }

  @Test
  void readOfADamagedValueInTheLogLeadsToACheckpoint() {
    assertThat(node.read(node.corrupt("k7"))).isNull();
    pass(300);

    restart();

    assertIntactExcept("k7");
  }

  @Test
  void damageThatIsFoundWhileAnOlderStateIsWrittenGetsItsOwnCheckpoint() {
    node.hang(Job.SNAPSHOT);
    node.snapshot(5_000);
    write(node, ValueCluster.put("newer"));
    pass(200);
    node.read(node.corrupt("newer"));
    pass(300);
    node.unhang(Job.SNAPSHOT);
    pass(300);

    restart();

    assertIntactExcept();
  }

  @Test
  void scrubSparesTheFirstMinuteButReachesANodeThatRestartsOften() {
    for (int start = 0; start < 3; start++) {
      restart();

      pass(55_000);
      assertThat(node.status().values().scrubbedBytes()).isZero();
      pass(10_000);
      assertThat(node.status().values().scrubs()).isEqualTo(1);
    }
  }

  @Test
  void scrubFindsADamagedEntryWithoutALargeValue() {
    write(node, put("small"));
    pass(200);
    node.corruptEntry(node.machine.get(key("small")).modIndex());
    pass(65_000);

    restart();

    assertThat(node.machine.get(key("small"))).isNotNull();
  }

  @Test
  void scrubFindsAValueThatIsIntactOnlyInThePageCacheAndStoresItAgain() {
    checkpointAndDropLog();
    ValueHandle value = node.handle("k0");
    long location = value.location();
    node.disk.flipOnDevice(node.fileOf(value), ValueLocation.offset(location));

    pass(65_000);

    assertThat(node.status().values().repaired()).isEqualTo(1);
    assertThat(node.status().values().damaged()).isZero();
    assertThat(value.location()).isNotIn(location, ValueLocation.NONE);
    restart();
    assertIntactExcept();
  }

  @Test
  void scrubFindsASnapshotThatIsIntactOnlyInThePageCache() {
    checkpointAndDropLog();
    String name = snapshots().get(0);
    node.disk.flipOnDevice(name, node.disk.contents(name).length / 2);

    pass(65_000);

    assertThat(node.status().snapshots().damaged()).isEqualTo(1);
  }

  @Test
  void scrubFindsALogEntryThatIsIntactOnlyInThePageCache() {
    write(node, put("small"));
    pass(200);
    for (String name : node.files(".wal")) {
      int at = new String(node.disk.contents(name), StandardCharsets.ISO_8859_1).indexOf("small");
      node.disk.flipOnDevice(name, at);
    }
    int taken = node.probe.taken;

    pass(65_000);

    assertThat(node.probe.taken).isEqualTo(taken + 1);
  }

  @Test
  void scrubWarnsOnceIfItCannotBypassThePageCache() {
    node.disk.directIoProblem("Invalid argument");

    assertThat(warningsDuring(() -> pass(135_000)))
        .singleElement()
        .asString()
        .startsWith("direct I/O is not available (Invalid argument)");
  }

  @Test
  void commandThatReadAValueBeforeItWasDamagedIsNotReplayed() {
    checkpointAndDropLog();
    ValueHandle deleted = node.handle("k0");
    write(node, new Delete(null, key("k0")));

    node.read(node.corrupt(deleted));
    pass(300);
    restart();

    assertIntactExcept("k0");
  }

  @Test
  void deleteOfALostValueIsRefusedAfterEachRestartUntilTheKeyIsOverwritten() {
    checkpointAndDropLog();
    node.corrupt("k0");

    for (int starts = 0; starts < 2; starts++) {
      restart();
      assertThat(await(node.submit(new Delete(null, key("k0")))).refusal())
          .isEqualTo(Refusal.valueDamaged("k0"));
    }
    write(node, put("k0"));
    write(node, new Delete(null, key("k0")));
    restart();

    assertIntactExcept("k0");
  }

  @Test
  void damagedSnapshotThatABackupFindsIsReplaced() {
    checkpointAndDropLog();
    corruptSnapshot();

    assertThat(node.backsUp()).isFalse();
    pass(100);
    restart();

    assertIntactExcept();
    assertThat(node.backsUp()).isTrue();
  }

  @Test
  void deletedSnapshotThatABackupMissesIsReplaced() throws IOException {
    checkpointAndDropLog();
    node.disk.delete(snapshots().get(0));
    node.disk.forceDirectory();

    assertThat(node.backsUp()).isFalse();
    pass(100);
    restart();

    assertIntactExcept();
  }

  @Test
  void scrubReplacesADamagedSnapshotEachTime() {
    checkpointAndDropLog();

    for (int round = 0; round < 2; round++) {
      corruptSnapshot();
      pass(65_000);
      assertThat(node.probe.taken).isEqualTo(2 + round);
      assertThat(node.status().snapshots().damaged()).isEqualTo(1 + round);
    }
    restart();

    assertIntactExcept();
  }

  @Test
  void replacementOfADamagedSnapshotWaitsForDiskSpace() {
    checkpointAndDropLog();
    corruptSnapshot();
    node.rejectSnapshots();
    assertThat(node.backsUp()).isFalse();
    pass(3_000);
    assertThat(snapshots()).isEmpty();

    node.acceptSnapshots();
    until(() -> !snapshots().isEmpty());
    restart();

    assertIntactExcept();
  }

  @Test
  void readerThatFindsTheDamageLateLeavesTheReplacementAlone() {
    node.checkpoint();
    corruptSnapshot();
    SnapshotSource late = node.probe.snapshots.open(node.probe.snapshots.newest());
    late.read(0, 1, header -> {});
    assertThat(node.backsUp()).isFalse();
    until(() -> node.probe.taken == 2);

    Answer<Boolean> failed = new Answer<>();
    late.read(1, Integer.MAX_VALUE, piece -> failed.accept(piece == null));

    assertThat(await(failed)).isTrue();
    assertThat(snapshots()).hasSize(1);
  }

  private void checkpointAndDropLog() {
    node.checkpoint();
    until(() -> !node.files(".wal").contains("segment-0000000002.wal"));
  }

  private List<String> snapshots() {
    return node.files(".snap").stream().filter(name -> !name.startsWith("damaged-")).toList();
  }

  private void corruptSnapshot() {
    assertThat(snapshots()).hasSize(1);
    byte[] contents = node.disk.contents(snapshots().get(0));
    contents[contents.length / 2] ^= 1;
    node.disk.damage(snapshots().get(0), contents);
  }

  private void restart() {
    node.restart();
    eventually(() -> leads(node));
    assertServes(node);
  }

  private void assertIntactExcept(String... lost) {
    for (String key : KEYS) {
      byte[] value = node.machine.get(key(key)) == null ? null : node.read(node.handle(key));
      assertThat(value)
          .as(key)
          .isEqualTo(List.of(lost).contains(key) ? null : ValueCluster.valueOf(key));
    }
  }
}
