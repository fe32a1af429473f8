package raftkv.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.ports.SnapshotStore.Received;
import raftkv.ports.SnapshotStore.Saved;

/** The sizes from which the disk's budget is computed are those that the files really take. */
final class SpaceForCheckpointsTest {
  private final MemoryDisk disk = new MemoryDisk();
  private final ValueNode node = ValueNode.formed(disk, 3);

  @ParameterizedTest
  @ValueSource(ints = {0, 511, 512})
  void aCheckpointIsNoLargerThanItsEstimate(int valueBytes) {
    for (int i = 0; i < 600; i++) {
      node.put(i % 500, valueBytes);
    }

    node.checkpoint();

    long stored = node.node.snapshots.newestStoredBytes();
    assertThat(node.machine.checkpointBytes()).isBetween(stored, stored * 3 / 2);
  }

  private void writeMostlyDeadFiles() {
    for (int i = 0; i < 100; i++) {
      node.put(i % 4 == 0 ? i : 0, 1_800);
    }
    node.dropHistory();
    node.checkpoint();
    node.values.reserve(node.machine.checkpointBytes(), 0, node.machine.maxSessionBytes());
  }

  /** Two threads take space at once, and the segment has not taken its share yet. */
  @Test
  void copiesLeaveTheSpaceOfASegmentThatIsBeingPrepared() {
    writeMostlyDeadFiles();
    long needed = node.machine.checkpointBytes() + NodeFiles.SMALL.segmentSizeBytes();
    List<Long> freeAfterCopies = new ArrayList<>();
    disk.guard(call -> {
      if (call.startsWith("create segment-")) {
        disk.guard(any -> {});
        node.node.snapshots.save(node.machine.captureState(), 1, saved -> {});
        node.node.snapshotWorker.runOne();
        long capacity = disk.usedBytes() + needed + 6_000;
        disk.capacity(capacity);
        node.node.snapshotWorker.runOne();
        freeAfterCopies.add(capacity - disk.usedBytes());
      }
    });

    for (int i = 0; i < 20 && freeAfterCopies.isEmpty(); i++) {
      node.put(0, 1_800);
    }

    assertThat(freeAfterCopies).hasSize(1);
    assertThat(freeAfterCopies.get(0)).isBetween(needed - 2_000, needed + 5_000);
  }

  @Test
  void copiesStopBeforeTheyTakeTheSpaceForTheCheckpoint() {
    writeMostlyDeadFiles();
    List<Saved> saved = new ArrayList<>();
    node.node.snapshots.save(node.machine.captureState(), 1, saved::add);
    // The first step chooses the files to copy. Then the log takes nearly all free space.
    node.node.snapshotWorker.runOne();
    disk.capacity(disk.usedBytes() + node.machine.checkpointBytes() + 4_000);
    node.node.run();

    assertThat(saved).singleElement().isInstanceOf(Saved.Durable.class);
    assertThat(disk.trace()).anyMatch(call -> call.startsWith("write values-"));
    assertThat(new ValueNode(disk.afterKill()).readAll()).isEqualTo(node.machine.hash());
  }

  @Test
  void garbageDoesNotCountAsSpaceForASnapshot() {
    ValueNode leader = ValueNode.formed(new MemoryDisk(), 3);
    for (int i = 0; i < 40; i++) {
      leader.put(i, 1_000);
      node.put(i % 7 == 0 ? i : 0, 1_800);
    }
    leader.checkpoint();
    node.checkpoint();
    disk.capacity(disk.usedBytes() + 20_000);

    Received received = node.install(leader.node.snapshots.newest(), leader.stream());

    assertThat(received).isInstanceOf(Received.Refused.class);
    assertThat(disk.trace()).noneMatch(call -> call.startsWith("create values-"));
  }
}
