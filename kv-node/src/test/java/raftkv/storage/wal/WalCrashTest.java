package raftkv.storage.wal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.storage.MemoryDisk;
import raftkv.storage.MemoryDisk.PowerCut;
import raftkv.storage.PowerCutOutcome;

/**
 * Cuts the power at every call of a log's run, with every kind of outcome. After each cut the log
 * must start, with everything that was persisted and nothing that was never written.
 */
final class WalCrashTest {
  /** A log's run up to a power cut before one call, and what was persisted by then. */
  private record Life(MemoryDisk disk, WalScript script, boolean ended) {
    /**
     * @param calls number of changing calls before the cut
     */
    static Life until(int calls) {
      MemoryDisk disk = new MemoryDisk();
      WalScript script = new WalScript(WalScript.Life.WITH_RESET);
      return new Life(disk, script, endsBefore(disk, calls, () -> script.run(disk)));
    }

    List<PromisedStates.State> allowed() {
      return script.states.allowed();
    }
  }

  @Test
  void startsWithEverythingPersistedAfterACrashAtAnyCall() {
    int starts = 0;
    Life life = Life.until(0);
    for (int calls = 1; !life.ended; calls++) {
      for (PowerCutOutcome outcome : survivals(calls)) {
        WalFixture node = new WalFixture(life.disk.crash(outcome));

        assertThat(PromisedStates.State.of(node.recovered))
            .as("at call %d", calls)
            .isIn(life.allowed());
        starts++;
      }
      life = Life.until(calls);
    }
    assertThat(starts).isGreaterThan(400);
  }

  /** Cuts the last write at every byte. Inside a sector, that may count as damage. */
  @Tag("long")
  @Test
  void startsWithEverythingPersistedWhereverTheLastWriteIsCut() {
    int cuts = 0;
    Life life = Life.until(0);
    for (int calls = 1; !life.ended; calls++) {
      int bytes = life.disk.lastUnforcedBytes();
      int step =
          bytes == WalFixture.SMALL.segmentSizeBytes() ? 997 : 1; // zeros at the end of the file
      for (int at = 0; at < bytes; at += step) {
        MemoryDisk left = life.disk.crash(PowerCutOutcome.cutLastWriteAt(at));
        try {
          assertThat(PromisedStates.State.of(new WalFixture(left).recovered))
              .as("at call %d, byte %d", calls, at)
              .isIn(life.allowed());
          cuts++;
        } catch (StorageFailure refused) {
          assertThat(refused.exitCode()).isEqualTo(ExitCode.DAMAGED);
          assertThat(at % Layout.SECTOR).as("at call %d, byte %d", calls, at).isNotZero();
        }
      }
      life = Life.until(calls);
    }
    assertThat(cuts).isGreaterThan(10_000);
  }

  /**
   * Safety rules 6.7 and 6.8: the second recovery must find the log as the first has repaired it.
   */
  @Tag("long")
  @Test
  void survivesASecondCrashInTheMiddleOfTheRecovery() {
    SplittableRandom random = new SplittableRandom(7);
    Life life = Life.until(0);
    for (int calls = 1; !life.ended; calls++) {
      boolean ended = false;
      for (int second = 0; !ended; second++) {
        MemoryDisk disk = life.disk.crash(PowerCutOutcome.random(random));
        List<PromisedStates.State> found = new ArrayList<>();
        ended =
            endsBefore(
                disk,
                second,
                () -> found.add(PromisedStates.State.of(new WalFixture(disk).recovered)));
        WalFixture node = new WalFixture(disk.crash(PowerCutOutcome.random(random)));

        assertThat(PromisedStates.State.of(node.recovered))
            .as("at calls %d and %d", calls, second)
            .isIn(found.isEmpty() ? life.allowed() : found);
      }
      life = Life.until(calls);
    }
  }

  /** The next start finds exactly what was appended after a repaired tail. */
  @Test
  void appendsAfterATornTail() {
    SplittableRandom random = new SplittableRandom(8);
    Life life = Life.until(0);
    for (int calls = 1; !life.ended; calls++) {
      MemoryDisk disk = life.disk.crash(PowerCutOutcome.random(random));
      WalFixture node = new WalFixture(disk);
      new WalScript(WalScript.Life.WITH_RESET).appendOne(node);
      PromisedStates.State before = PromisedStates.State.of(node.recovered);

      WalFixture again = new WalFixture(disk.crash(PowerCutOutcome.none()));

      assertThat(node.persisted).as("at call %d", calls).containsExactly(1L);
      assertThat(again.recovered.hardState()).isEqualTo(WalFixture.vote(50, 3));
      assertThat(again.recovered.entries().toList().subList(0, before.entries().size()))
          .isEqualTo(before.entries());
      assertThat(again.recovered.entries().toList()).hasSize(before.entries().size() + 1);
      life = Life.until(calls);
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

  /**
   * Cuts the power before the changing call of that number; returns whether the work ended before
   * that.
   */
  private static boolean endsBefore(MemoryDisk disk, int calls, Runnable work) {
    int[] left = {calls};
    disk.guard(call -> {
      boolean changes = call.matches("(write|force|create|rename|delete|lock|unlock) .*");
      if (changes && left[0]-- == 0) {
        throw new PowerCut(call);
      }
    });
    try {
      work.run();
      return true;
    } catch (PowerCut expected) {
      return false;
    }
  }
}
