package raftkv.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.ports.LogCapacity;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotSource;
import raftkv.ports.SnapshotStore;
import raftkv.ports.ValueStore;
import raftkv.raft.Bytes;
import raftkv.state.KvStateMachine;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvValue;
import raftkv.storage.snapshot.SnapshotDump;
import raftkv.storage.values.FileReferences;
import raftkv.storage.wal.DamagedLog;
import raftkv.values.ValueHandle;
import raftkv.values.ValueLocation;
import raftkv.values.ValueUnavailable;
import raftkv.values.ValuesNotLoaded;

/** Where large values are stored, how they travel, and when their space comes back. */
final class ValueStorageTest {
  private static final int VALUE_BYTES = 1_800;

  private final MemoryDisk disk = new MemoryDisk();
  private final ValueNode node = ValueNode.formed(disk, 3);

  private static void fill(ValueNode target, int keys) {
    for (int key = 0; key < keys; key++) {
      target.put(key, VALUE_BYTES);
    }
  }

  private void overwriteAndReclaim(int keys) {
    fill(node, keys);
    node.dropHistory();
    node.checkpoint();
    node.checkpoint();
  }

  /** Leaves one live value in each of several adopted segments. */
  private void fragment() {
    for (int i = 0; i < 40; i++) {
      node.put(i % 7 == 0 ? i : 0, VALUE_BYTES);
    }
    node.dropHistory();
    node.checkpoint();
  }

  @Test
  void onlyValuesFromTheThresholdOnLeaveMemory() {
    node.put(1, ValueHandle.MIN_BYTES - 1);
    node.put(2, ValueHandle.MIN_BYTES);

    assertThat(node.machine.get(ValueNode.key(1)).value()).isEqualTo(ValueNode.value(3, 511));
    KvEntry large = node.machine.get(ValueNode.key(2));
    assertThatThrownBy(large::value).isInstanceOf(ValuesNotLoaded.class);
    assertThat(KvValue.bytes(node.files.read(large.handle()))).isEqualTo(ValueNode.value(4, 512));
  }

  @Test
  void aCheckpointDoesNotWriteLiveValuesAgain() {
    fill(node, 100);
    node.checkpoint();

    assertThat(disk.trace()).noneMatch(call -> call.startsWith("write values-"));
    assertThat(node.node.snapshots.newestStoredBytes()).isLessThan(100 * VALUE_BYTES / 10);
    assertThat(new ValueNode(disk.afterKill()).readAll()).isEqualTo(node.machine.hash());
  }

  @Test
  void levelTwoWritesOnlyReleasedFormats() throws IOException {
    MemoryDisk other = new MemoryDisk();
    ValueNode old = ValueNode.formed(other, 2);
    fill(old, 30);
    old.values.pin();
    old.checkpoint();

    assertThat(other.list()).noneMatch(name -> name.startsWith("values-"));
    assertThat(old.stream()).isEqualTo(other.contents(SnapshotDump.names(other).get(0)));
  }

  @Test
  void spaceAndCopyingStayBoundedUnderRandomUpdates() {
    fill(node, 400);
    Random random = new Random(1);
    for (int round = 0; round < 60; round++) {
      random.ints(40, 0, 400).forEach(key -> node.put(key, VALUE_BYTES));
      node.dropHistory();
      node.checkpoint();
      assertThat(node.files.totalBytes()).isLessThan(2 * 400 * VALUE_BYTES);
    }

    long copied =
        disk.trace().stream()
            .filter(call -> call.startsWith("write values-"))
            .mapToLong(call -> Long.parseLong(call.substring(call.indexOf('+') + 1)))
            .sum();
    assertThat(copied).isBetween(1L, 60L * 40 * VALUE_BYTES);
    assertThat(node.readAll()).isEqualTo(node.machine.hash());
  }

  @Test
  void aReaderKeepsAValueThatNoCheckpointHasSeen() {
    node.put(0, VALUE_BYTES);
    ValueHandle first = node.machine.get(ValueNode.key(0)).handle();
    ValueStore.Pin pin = node.values.pin();
    fill(node, 20);
    overwriteAndReclaim(20);
    assertThat(KvValue.bytes(node.files.read(first))).isEqualTo(ValueNode.value(3, VALUE_BYTES));

    pin.release();
    node.checkpoint();
    assertThatThrownBy(() -> node.files.read(first))
        .isInstanceOfSatisfying(
            ValueUnavailable.class, gone -> assertThat(gone.isDamaged()).isFalse());
  }

  @Test
  void aReaderKeepsTheOnlyLargeValueThatEverExisted() {
    node.values.enable();
    node.put(0, VALUE_BYTES);
    ValueHandle only = node.machine.get(ValueNode.key(0)).handle();
    node.values.pin();
    for (int i = 0; i < 60; i++) {
      node.put(0, 500);
    }
    node.dropHistory();
    node.checkpoint();
    assertThat(KvValue.bytes(node.files.read(only))).isEqualTo(ValueNode.value(3, VALUE_BYTES));
  }

  @Test
  void aReaderKeepsASegmentThatAnEarlierReaderHasReleased() throws IOException {
    fill(node, 20);
    FileReferences references = node.files.references();
    references.replaceLive(Set.of(ValueLocation.fileOfSegment(1)));
    ValueStore.Pin earlier = node.values.pin();
    references.replaceLive(Set.of());
    node.values.pin();
    references.replaceLive(Set.of());
    earlier.release();
    assertThat(node.files.adopt(1)).isTrue();
  }

  @Test
  void aReaderKeepsItsSegmentsWhileASnapshotIsLoaded() throws IOException {
    ValueNode leader = ValueNode.formed(new MemoryDisk(), 3);
    leader.put(1, 900);
    leader.checkpoint();
    fill(node, 20);
    node.values.pin();
    SnapshotFile offered = leader.node.snapshots.newest();
    SnapshotStore.Incoming incoming = node.node.snapshots.receive(offered, null);
    incoming.take(Bytes.wrap(leader.stream()), () -> {});
    incoming.finish(received -> {});
    node.node.run();
    node.node.snapshots.load(offered, image -> {}, node.node::failed);
    assertThat(node.files.adopt(1)).as("the log is dropped before the load ends").isTrue();
  }

  @Test
  void aDamagedCheckpointThatCannotBeRenamedAtOnceReleasesItsFilesLater() throws IOException {
    fill(node, 60);
    node.checkpoint();
    String file =
        node.files.nameOf(
            ValueLocation.file(node.machine.get(ValueNode.key(0)).handle().location()));
    disk.damage(SnapshotDump.names(disk).get(0), new byte[100]);
    disk.guard(MemoryDisk.Guard.fail("rename snapshot-", "No space left on device"));
    node.stream();
    disk.guard(any -> {});
    overwriteAndReclaim(60);
    assertThat(disk.list()).doesNotContain(file);
  }

  @Test
  void aTransferKeepsItsValuesWhileTheyAreOverwritten() {
    fill(node, 60);
    node.checkpoint();
    SnapshotFile offered = node.node.snapshots.newest();
    SnapshotSource source = node.node.snapshots.open(offered);
    overwriteAndReclaim(60);

    ValueNode follower = ValueNode.formed(new MemoryDisk(), 3);
    follower.install(offered, node.drain(source));
    assertThat(follower.readAll()).isEqualTo(offered.hash());
  }

  @Test
  void aLaggingFollowerStoresOnlyTheValuesThatItLacks() {
    ValueNode leader = ValueNode.formed(new MemoryDisk(), 3);
    fill(leader, 50);
    fill(node, 50);
    leader.put(7, 900);
    leader.checkpoint();

    node.install(leader.node.snapshots.newest(), leader.stream());

    assertThat(disk.trace())
        .filteredOn(call -> call.startsWith("write values-"))
        .singleElement()
        .asString()
        .endsWith("0+900");
    assertThat(new ValueNode(disk.afterKill()).readAll()).isEqualTo(leader.machine.hash());
  }

  @Test
  void aPeerCannotSendHandles() throws IOException {
    fill(node, 3);
    node.checkpoint();
    byte[] checkpoint = disk.contents(SnapshotDump.names(disk).get(0));

    assertThat(
            ValueNode.formed(new MemoryDisk(), 3).install(node.node.snapshots.newest(), checkpoint))
        .asString()
        .contains("refers to values");
  }

  @Test
  void aFlipInAnyByteOfAValueIsReportedAndNeverServedOrSent() {
    fragment();
    node.checkpoint();
    ValueHandle handle = node.machine.get(ValueNode.key(7)).handle();
    String name = node.files.nameOf(ValueLocation.file(handle.location()));
    byte[] intact = disk.contents(name);
    List<ValueHandle> reported = new ArrayList<>();
    node.values.onDamage(reported::add);

    for (int i = 0; i < VALUE_BYTES; i++) {
      byte[] flipped = intact.clone();
      flipped[(int) ValueLocation.offset(handle.location()) + i] ^= (byte) (1 << (i % 8));
      disk.damage(name, flipped);
      assertThatThrownBy(() -> node.files.read(handle)).isInstanceOf(ValueUnavailable.class);
    }

    assertThat(reported).hasSize(VALUE_BYTES);
    assertThat((long) node.stream().length).isLessThan(node.node.snapshots.newest().sizeBytes());
  }

  @Test
  void aFlipInAnyByteOfACheckpointIsDetected() throws IOException {
    fill(node, 2);
    node.checkpoint();
    String name = SnapshotDump.names(disk).get(0);

    for (int i = 0; i < disk.contents(name).length; i++) {
      MemoryDisk copy = disk.afterKill();
      byte[] flipped = disk.contents(name).clone();
      flipped[i] ^= (byte) (1 << (i % 8));
      copy.damage(name, flipped);
      assertThatThrownBy(() -> new ValueNode(copy))
          .as("byte %d", i)
          .hasMessageContaining("damaged");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "create values-",
        "write values-",
        "force values-",
        "write snapshot-",
        "force snapshot-",
        "rename snapshot-"
      })
  void aFullDiskDuringReclamationLosesNothing(String call) {
    fragment();
    long before = node.files.totalBytes();
    disk.guard(MemoryDisk.Guard.fail(call, "No space left on device"));
    assertThat(node.checkpoint()).isInstanceOf(SnapshotStore.Saved.RanOut.class);
    disk.guard(any -> {});
    disk.evict();
    assertThat(node.readAll()).isEqualTo(node.machine.hash());

    node.checkpoint();
    assertThat(node.files.totalBytes()).isLessThan(before / 2);
    assertThat(new ValueNode(disk.crash(PowerCutOutcome.none())).readAll())
        .isEqualTo(node.machine.hash());
  }

  @ParameterizedTest
  @ValueSource(strings = {"create values-", "write values-", "force values-"})
  void aFullDiskDuringATransferKeepsTheOldStateAndNoNewFile(String call) throws IOException {
    ValueNode leader = ValueNode.formed(new MemoryDisk(), 3);
    fill(leader, 30);
    leader.checkpoint();
    fill(node, 10);
    node.checkpoint();
    List<String> before = disk.list();
    disk.guard(MemoryDisk.Guard.fail(call, "No space left on device"));

    assertThat(node.install(leader.node.snapshots.newest(), leader.stream()))
        .isInstanceOf(SnapshotStore.Received.Refused.class);

    disk.guard(any -> {});
    assertThat(disk.list()).containsExactlyInAnyOrderElementsOf(before);
    assertThat(node.readAll()).isEqualTo(node.machine.hash());
    node.install(leader.node.snapshots.newest(), leader.stream());
    assertThat(new ValueNode(disk.crash(PowerCutOutcome.none())).readAll())
        .isEqualTo(leader.machine.hash());
  }

  /** The state already uses the copies, so they stay. The retry frees the originals. */
  @Test
  void aCheckpointThatIsAbandonedAfterCopyingValuesLosesAndLeaksNothing() {
    fragment();
    long before = node.files.totalBytes();
    disk.guard(call -> {
      if (call.startsWith("force values-")) {
        node.node.snapshots.abandon();
      }
    });
    assertThat(node.checkpoint()).isInstanceOf(SnapshotStore.Saved.Abandoned.class);
    disk.guard(any -> {});
    disk.evict();
    assertThat(node.readAll()).isEqualTo(node.machine.hash());

    node.checkpoint();
    assertThat(node.files.totalBytes()).isLessThan(before / 2);
    assertThat(new ValueNode(disk.crash(PowerCutOutcome.none())).readAll())
        .isEqualTo(node.machine.hash());
  }

  @Test
  void aFailedFsyncOfAValueFileIsNotRetried() {
    fragment();
    AtomicBoolean hasFailed = new AtomicBoolean();
    disk.guard(call -> {
      if (call.startsWith("force values-") && !hasFailed.getAndSet(true)) {
        throw new IOException("No space left on device");
      }
    });

    assertThat(node.checkpoint()).isInstanceOf(SnapshotStore.Saved.RanOut.class);
  }

  @Test
  void aRepairOfTheLogKeepsTheSegmentsThatHoldLiveValues() {
    fill(node, 30);
    node.node.snapshots.save(node.machine.captureState(), 1, saved -> {});
    node.node.run();
    MemoryDisk copy = disk.afterKill();
    DataDirectory directory = DataDirectory.open(copy, NodeFiles.NODE, warning -> {});
    var found = NodeFiles.intact(directory, NodeFiles.SMALL, KvStateMachine.empty(), warning -> {});
    directory.closeUnstartedLogs();

    DamagedLog log = DamagedLog.examine(directory, NodeFiles.SMALL, found.snapshot());
    log.replaceBy(log.fragments(), warning -> {});

    assertThat(new ValueNode(copy.afterKill()).readAll()).isEqualTo(node.machine.hash());
  }

  @Test
  void aSegmentThatAFullDiskCannotRenameIsAdoptedLater() throws IOException {
    fill(node, 30);
    disk.guard(MemoryDisk.Guard.fail("rename segment-", "No space left on device"));
    node.checkpoint();

    assertThat(disk.list()).noneMatch(name -> name.startsWith("values-"));
    assertThat(node.readAll()).isEqualTo(node.machine.hash());

    disk.guard(any -> {});
    node.node.idle();

    assertThat(disk.list()).anyMatch(name -> name.startsWith("values-"));
    assertThat(new ValueNode(disk.crash(PowerCutOutcome.none())).readAll())
        .isEqualTo(node.machine.hash());
  }

  @Test
  void theLogLeavesSpaceForACheckpoint() {
    disk.freeSpace(1 << 20);
    fill(node, 10);
    assertThat(node.node.wal.room(0)).isEqualTo(LogCapacity.FREE);

    node.values.reserve(1 << 20, 0, 1 << 20);
    for (int i = 0; i < 20 && node.node.wal.room(0) == LogCapacity.FREE; i++) {
      node.put(i, VALUE_BYTES);
    }
    assertThat(node.node.wal.room(0)).isEqualTo(LogCapacity.RESERVE);
    assertThat(node.checkpoint()).isInstanceOf(SnapshotStore.Saved.Durable.class);
  }

  @Test
  void filesThatAreBeingSentAreNotCopied() {
    fragment();
    SnapshotSource source = node.node.snapshots.open(node.node.snapshots.newest());
    source.read(0, 1, piece -> {});
    node.checkpoint();
    assertThat(disk.trace()).noneMatch(call -> call.startsWith("create values-"));

    source.close();
    node.checkpoint();
    assertThat(disk.trace()).anyMatch(call -> call.startsWith("create values-"));
  }
}
