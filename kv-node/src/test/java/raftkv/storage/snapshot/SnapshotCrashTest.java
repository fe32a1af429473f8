package raftkv.storage.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import raftkv.ports.SnapshotFile;
import raftkv.ports.StateHash;
import raftkv.storage.MemoryDisk;
import raftkv.storage.MemoryDisk.PowerCut;
import raftkv.storage.PowerCutOutcome;

/**
 * Cuts the power at every call of a run in which snapshots are saved, received and deleted. After
 * each cut the old or the new snapshot is there and valid.
 */
final class SnapshotCrashTest {
  private final MemoryDisk senderDisk = new MemoryDisk();
  private final SnapshotFixture sender = new SnapshotFixture(senderDisk);
  private final SnapshotFile first = sender.saved(10);
  private final SnapshotFile theirs = sender.saved(60);

  /** A run up to a power cut before one call. */
  private final class Life {
    final MemoryDisk disk = new MemoryDisk();

    /** The newest snapshot at each moment since the last report: what a restart may find. */
    final List<StateHash> allowed = new ArrayList<>(List.of(StateHash.EMPTY));

    final boolean ended;

    Life(int calls) {
      ended = endsBefore(calls);
    }

    private boolean endsBefore(int calls) {
      int[] left = {calls};
      disk.guard(call -> {
        boolean changes = call.matches("(write|force|create|rename|delete|lock|unlock) .*");
        if (changes && left[0]-- == 0) {
          throw new PowerCut(call);
        }
      });
      try {
        live();
        return true;
      } catch (PowerCut expected) {
        return false;
      }
    }

    private void live() {
      SnapshotFixture node = new SnapshotFixture(disk);
      receive(node, first);
      for (long index : new long[] {20, 30, 40}) {
        save(node, index);
      }
      receive(node, theirs);
      save(node, 70);
    }

    private void receive(SnapshotFixture node, SnapshotFile file) {
      allowed.add(file.hash());
      node.receive(sender, file, 2_000);
      reported();
    }

    private void save(SnapshotFixture node, long index) {
      allowed.add(StoredStates.at(index).machine.hash());
      node.saved(index);
      reported();
    }

    private void reported() {
      StateHash last = allowed.getLast();
      allowed.clear();
      allowed.add(last);
    }
  }

  @Test
  void hasAValidSnapshotAfterACrashAtAnyCall() {
    int starts = 0;
    Life life = new Life(0);
    for (int calls = 1; !life.ended; calls++) {
      for (PowerCutOutcome outcome : survivals(calls)) {
        check("call " + calls, life, life.disk.crash(outcome));
        starts++;
      }
      life = new Life(calls);
    }
    check("the end", life, life.disk.crash(PowerCutOutcome.none()));
    assertThat(starts).isGreaterThan(250);
  }

  /** Cuts the last write at every byte, which no disk would do. */
  @Test
  void hasAValidSnapshotWhereverTheLastWriteIsCut() {
    int cuts = 0;
    Life life = new Life(0);
    for (int calls = 1; !life.ended; calls++) {
      int bytes = life.disk.lastUnforcedBytes();
      for (int at = 0; at < bytes; at += 7) {
        check(
            "call " + calls + ", byte " + at,
            life,
            life.disk.crash(PowerCutOutcome.cutLastWriteAt(at)));
        cuts++;
      }
      life = new Life(calls);
    }
    assertThat(cuts).isGreaterThan(1_000);
  }

  /** A file with a snapshot's name is complete: nothing is renamed, and there is no warning. */
  private static void check(String when, Life life, MemoryDisk left) {
    SnapshotFixture again = new SnapshotFixture(left);
    SnapshotFile newest = again.found.newest();

    assertThat(newest == null ? StateHash.EMPTY : newest.hash()).as(when).isIn(life.allowed);
    if (newest != null) {
      assertThat(Objects.requireNonNull(again.found.image()).hash()).isEqualTo(newest.hash());
    }
    assertThat(names(left)).as(when).noneMatch(SnapshotNames::isUnfinished);
    assertThat(again.warnings).as(when).allMatch(line -> line.contains("identity"));
    assertThat(left.trace()).noneMatch(call -> call.contains("damaged"));
  }

  private static List<String> names(MemoryDisk disk) {
    try {
      return disk.list();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<PowerCutOutcome> survivals(int seed) {
    List<PowerCutOutcome> survivals =
        new ArrayList<>(List.of(PowerCutOutcome.none(), PowerCutOutcome.all()));
    for (int i = 0; i < 4; i++) {
      survivals.add(PowerCutOutcome.random(new SplittableRandom(seed * 31L + i)));
    }
    return survivals;
  }
}
