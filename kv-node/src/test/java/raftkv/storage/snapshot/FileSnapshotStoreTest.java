package raftkv.storage.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.errors.ExitCode;
import raftkv.errors.Shortage;
import raftkv.ports.DiskBudget;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotSource;
import raftkv.ports.SnapshotStore.Saved;
import raftkv.ports.StateCapture;
import raftkv.ports.StateHash;
import raftkv.ports.ValueIndex;
import raftkv.raft.Bytes;
import raftkv.raft.Membership;
import raftkv.state.KvStateMachine;
import raftkv.storage.MemoryDisk;
import raftkv.storage.MemoryDisk.Guard;
import raftkv.storage.PowerCutOutcome;
import raftkv.values.ValueHandle;

final class FileSnapshotStoreTest {
  private final MemoryDisk disk = new MemoryDisk();
  private final SnapshotFixture node = new SnapshotFixture(disk);

  /** A capture whose hash is not that of the state it writes. */
  private record Lying(StateCapture capture, StateHash hash) implements StateCapture {
    @Override
    public long index() {
      return capture.index();
    }

    @Override
    public Membership membership() {
      return capture.membership();
    }

    @Override
    public Iterator<Bytes> pieces() {
      return capture.pieces();
    }

    @Override
    public Iterator<List<ValueHandle>> valueHandles() {
      return capture.valueHandles();
    }

    @Override
    public ValueIndex valueIndex() {
      return capture.valueIndex();
    }

    @Override
    public long currentValueBytes() {
      return capture.currentValueBytes();
    }
  }

  @Test
  void aSavedSnapshotIsFoundAtTheNextStartWithItsState() {
    StoredStates state = StoredStates.at(500);
    Saved saved = node.save(state.machine.captureState());

    SnapshotFixture again = new SnapshotFixture(disk.crash(survivingNothing()));

    SnapshotFile file = ((Saved.Durable) saved).file();
    assertThat(again.found.newest()).isEqualTo(file).isEqualTo(node.store.newest());
    assertThat(file.meta().lastIncluded().index()).isEqualTo(500);
    assertThat(file.meta().lastIncluded().term()).isEqualTo(StoredStates.TERM);
    assertThat(file.meta().membership()).isEqualTo(state.machine.membership());
    KvStateMachine restored = KvStateMachine.empty();
    restored.restore(Objects.requireNonNull(again.found.image()));
    assertThat(restored.hash()).isEqualTo(state.machine.hash()).isEqualTo(file.hash());
  }

  /** Each MiB takes one step to write and one to read back. */
  @Test
  void pausesBetweenStepsUntilHurried() {
    StoredStates state = StoredStates.at(1).upTo(8, 1 << 20);
    node.save(state.machine.captureState());
    assertThat(node.pauses).isBetween(12, 18);
    int before = node.pauses;

    List<Saved> outcome = new ArrayList<>();
    StateCapture next = state.upTo(9, 20).machine.captureState();
    node.store.save(next, StoredStates.TERM, outcome::add);
    node.store.hurry();
    node.run();

    assertThat(outcome).hasSize(1).first().isInstanceOf(Saved.Durable.class);
    assertThat(node.pauses).isEqualTo(before);
  }

  /** The steps include the first, one of the writing and one of the reading back. */
  @ParameterizedTest
  @ValueSource(ints = {0, 3, 9})
  void anAbandonedSaveLeavesNothingBehind(int steps) {
    SnapshotFile before = node.saved(1);
    StateCapture capture = StoredStates.at(1).upTo(5, 1 << 20).machine.captureState();
    List<String> files = names();
    DiskBudget budget = node.directory.values().space().measure();
    List<Saved> outcome = new ArrayList<>();
    node.store.save(capture, StoredStates.TERM, outcome::add);
    for (int i = 0; i < steps; i++) {
      node.runOne();
    }

    node.store.abandon();
    assertThat(outcome).isEmpty();
    node.run();

    assertThat(outcome).containsExactly(new Saved.Abandoned());
    assertThat(names()).isEqualTo(files);
    assertThat(node.directory.values().space().measure()).isEqualTo(budget);
    assertThat(node.store.newest()).isEqualTo(before);
    assertThat(node.save(capture)).isInstanceOf(Saved.Durable.class);
  }

  /** Replicas with the same state write the same bytes, so comparing files compares states. */
  @Test
  void equalStatesGiveEqualFiles() {
    MemoryDisk other = new MemoryDisk();
    SnapshotFixture elsewhere = new SnapshotFixture(other);

    String name = name(node.saved(300));
    elsewhere.saved(300);

    assertThat(disk.contents(name)).isEqualTo(other.contents(name));
  }

  /** Safety rule 8.1: forces the contents, then renames and forces the directory, then reports. */
  @Test
  void callsTheDiskInAnOrderThatSurvivesPowerCuts() {
    int before = disk.trace().size();

    String name = name(node.saved(20));

    List<String> calls =
        disk.trace().subList(before, disk.trace().size()).stream()
            .map(call -> call.replaceAll(" [0-9]+\\+[0-9]+", ""))
            .distinct()
            .toList();
    String unfinished = name + ".saved.tmp";
    assertThat(calls)
        .containsExactly(
            "create " + unfinished,
            "write " + unfinished,
            "force " + unfinished,
            "rename " + unfinished + " " + name,
            "force directory");
  }

  @Test
  void theNewestAndTheOneBeforeAreKept() {
    node.saved(100);
    SnapshotFile before = node.saved(200);
    SnapshotFile newest = node.saved(300);

    assertThat(snapshots()).containsExactly(name(before), name(newest));
    assertThat(new SnapshotFixture(disk.crash(survivingNothing())).found.stored())
        .map(StoredSnapshot::file)
        .containsExactly(newest, before);
  }

  @Test
  void aSnapshotThatIsBeingSentStaysUntilItsSourceIsClosed() {
    SnapshotFile sent = node.saved(100);
    SnapshotSource source = node.store.open(sent);
    node.saved(200);
    SnapshotFile newest = node.saved(300);

    assertThat(node.read(source, 0, 10)).isNotNull();
    assertThat(snapshots()).contains(name(sent));
    source.close();
    source.close();
    node.run();

    assertThat(snapshots()).hasSize(2).doesNotContain(name(sent)).contains(name(newest));
  }

  @Test
  void theSameStateIsNotWrittenTwice() {
    SnapshotFile first = node.saved(100);
    int before = disk.trace().size();

    assertThat(node.saved(100)).isEqualTo(first);
    assertThat(disk.trace()).hasSize(before);
  }

  /** Safety rule 6.9: the hash of the file's state differs from the state machine's. */
  @Test
  void reportsAStateWithAnotherHashThanItsFile() {
    StateCapture capture = StoredStates.at(100).machine.captureState();
    StateHash wrong = capture.hash().plus(new StateHash(0, 1));

    Saved saved = node.save(new Lying(capture, wrong));

    assertThat(saved).isEqualTo(new Saved.Differs(wrong, capture.hash()));
    assertThat(names()).noneMatch(name -> name.contains("snapshot"));
    assertThat(node.store.newest()).isNull();
  }

  /** A full disk is not an error, whichever call meets it. */
  @Test
  void aFullDiskLeavesNothingBehind() {
    SnapshotFile before = node.saved(100);
    for (String call : List.of("create", "write", "force snap", "rename")) {
      disk.guard(Guard.fail(call, "No space left on device"));

      Saved saved = node.save(StoredStates.at(200).machine.captureState());

      disk.guard(ignored -> {});
      assertThat(saved).as(call).isEqualTo(new Saved.RanOut(Shortage.ROOM));
      assertThat(names()).as(call).noneMatch(name -> name.endsWith(".tmp"));
      assertThat(node.store.newest()).isEqualTo(before);
    }
    assertThat(node.saved(200)).isEqualTo(node.store.newest());
  }

  @Test
  void deletesTheOlderSnapshotWhenTheDiskIsFull() {
    node.saved(100);
    SnapshotFile newest = node.saved(200);
    disk.freeSpace(newest.sizeBytes() - 1);

    Saved saved = node.save(StoredStates.at(300).machine.captureState());

    assertThat(saved).isEqualTo(new Saved.RanOut(Shortage.ROOM));
    assertThat(snapshots()).containsExactly(name(newest));
  }

  @Test
  void anyOtherErrorEndsTheNode() {
    for (String call : List.of("create", "write", "force snap", "read", "rename", "force dir")) {
      disk.guard(Guard.fail(call, "Input/output error"));

      Saved saved = node.save(StoredStates.at(200).machine.captureState());

      disk.guard(ignored -> {});
      assertThat(saved).as(call).isInstanceOf(Saved.Failed.class);
      Saved.Failed failed = (Saved.Failed) saved;
      assertThat(failed.failure().exitCode()).isEqualTo(ExitCode.WRITE_FAILED);
      assertThat(failed.failure()).hasMessageContaining("disk/snapshot-");
    }
  }

  /** Reading a snapshot for a peer waits for one step of a save, not for all of it. */
  @Test
  void readsRunBetweenTheStepsOfASave() {
    SnapshotFile file = node.saved(20);
    StateCapture large = StoredStates.at(100).upTo(140, 1 << 20).machine.captureState();
    boolean[] saved = new boolean[1];
    boolean[] read = new boolean[1];
    node.store.save(large, StoredStates.TERM, outcome -> saved[0] = true);
    node.runOne();
    node.store.open(file).read(0, 100, piece -> read[0] = true);

    node.runOne();
    node.runOne();

    assertThat(read[0]).isTrue();
    assertThat(saved[0]).isFalse();
    node.run();
    assertThat(saved[0]).isTrue();
  }

  private List<String> names() {
    try {
      return disk.list();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private List<String> snapshots() {
    return names().stream().filter(name -> SnapshotNames.position(name) != null).toList();
  }

  static String name(SnapshotFile file) {
    return SnapshotNames.of(file.meta().lastIncluded());
  }

  private static PowerCutOutcome survivingNothing() {
    return PowerCutOutcome.none();
  }
}
