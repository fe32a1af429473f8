package raftkv.storage.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static raftkv.storage.wal.WalFixture.entries;
import static raftkv.storage.wal.WalFixture.entry;
import static raftkv.storage.wal.WalFixture.term;
import static raftkv.storage.wal.WalFixture.vote;
import static raftkv.storage.wal.WalFixture.write;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.errors.StorageFailure;
import raftkv.raft.DurableState;
import raftkv.raft.LogEntry;
import raftkv.storage.MemoryDisk;
import raftkv.storage.PowerCutOutcome;

/**
 * After a failed force, the page cache holds data that the disk does not have (safety rule 6.10).
 */
final class FailedForceTest {
  private static final WalConfig CONFIG = WalFixture.MEDIUM;

  private MemoryDisk disk = new MemoryDisk();

  /**
   * Safety rule 6.10: a run ends at a failed force, and the next one reads data from the page cache
   * that is not on the disk. The node acknowledges what it has read, so no later power cut may lose
   * it, whenever the cache drops it.
   */
  @Tag("long")
  @Test
  void writesAgainWhatAFailedForceLeftInThePageCache() {
    for (int readsToEviction = 0; readsToEviction < 8; readsToEviction++) {
      int forces = 0;
      while (endsByFailedForce(forces)) {
        disk = disk.afterKill();
        disk.guard(evictAfter(readsToEviction));
        DurableState spokenFor =
            new WalFixture(disk, CONFIG).recovered.startingFrom(null).inMemory();

        assertThat(afterPowerCut().startingFrom(null).inMemory()).isEqualTo(spokenFor);
        forces++;
      }
      assertThat(forces).isGreaterThan(40);
    }
  }

  /**
   * A run in which one force fails, after that many successful ones. Returns whether it had that
   * many.
   */
  private boolean endsByFailedForce(int forces) {
    disk = new MemoryDisk();
    WalFixture node = new WalFixture(disk, WalFixture.SMALL);
    node.run();
    disk.guard(failForceAfter(forces));
    for (int i = 1; i <= 30; i++) {
      node.appendAndRun(write(i, vote(i, 2), entries(i, 1, i, 1500), 0));
      node.pass(i % 5 == 0 ? WalFixture.SMALL.idleNanos() : 0);
    }
    return !node.failures.isEmpty();
  }

  /**
   * A force of the start itself fails, after a torn group. The zeroed bytes may then come back.
   * They must not continue the new log, although its first record equals the old one.
   */
  @Test
  void bytesThatAFailedForceDidNotZeroStayDead() {
    for (int forces = 0; forces < 6; forces++) {
      disk = new MemoryDisk();
      WalFixture node = new WalFixture(disk, CONFIG);
      node.run();
      node.appendAndRun(write(1, term(1), entries(1, 1, 1, 50), 0));
      node.pass(CONFIG.idleNanos());
      node.wal.append(write(2, term(1), entries(2, 1, 1, 300), 0));
      node.wal.append(WalFixture.cut(3, term(2), 2, entries(2, 1, 2, 300), 0));
      disk.guard(MemoryDisk.Guard.cutPowerBefore("force"));
      assertThat(catchThrowableOfType(MemoryDisk.PowerCut.class, node::run)).isNotNull();
      disk = disk.crash(PowerCutOutcome.sectorsOfLastWrite(0b10)); // the second batch alone
      disk.guard(failForceAfter(forces));
      StorageFailure failed =
          catchThrowableOfType(StorageFailure.class, () -> new WalFixture(disk, CONFIG));
      assertThat(failed == null).as("this start has five forces").isEqualTo(forces == 5);
      disk = disk.afterKill();

      WalFixture next = new WalFixture(disk, CONFIG);
      next.run();
      next.appendAndRun(write(1, term(1), entries(2, 1, 1, 300), 0));

      assertThat(afterPowerCut().entries().toList().get(1)).isEqualTo(entry(2, 1, 300));
    }
  }

  /** Old bytes would show through the next torn write, and make it look damaged. */
  @Test
  void aTornWriteAfterAFailedZeroingIsNotDamage() {
    for (int forces = 0; forces < 5; forces++) {
      for (long sectors : new long[] {0b1, 0b11, 0b101, 0x7FFF_FFFFL}) {
        disk = new MemoryDisk();
        tear(new WalFixture(disk, CONFIG), entry(1, 1, 30_000), ~0b10L);
        disk.guard(failForceAfter(forces));
        assertThatThrownBy(() -> new WalFixture(disk, CONFIG)).isInstanceOf(StorageFailure.class);
        disk = disk.afterKill();

        tear(new WalFixture(disk, CONFIG), entry(1, 2, 16_000), sectors);

        assertThat(afterPowerCut().entries().toList()).isEmpty();
      }
    }
  }

  /** Cuts the power during the write of an entry, of which those sectors survive. */
  private void tear(WalFixture node, LogEntry entry, long sectors) {
    node.run();
    node.wal.append(write(1, term(entry.term()), List.of(entry), 0));
    disk.guard(MemoryDisk.Guard.cutPowerBefore("force"));
    assertThatThrownBy(node::run).isInstanceOf(MemoryDisk.PowerCut.class);
    disk = disk.crash(PowerCutOutcome.sectorsOfLastWrite(sectors));
  }

  private RecoveredLog afterPowerCut() {
    disk = disk.crash(PowerCutOutcome.none());
    return new WalFixture(disk, CONFIG).recovered;
  }

  private static MemoryDisk.Guard failForceAfter(int forces) {
    AtomicInteger left = new AtomicInteger(forces);
    return call -> {
      if (call.startsWith("force segment") && left.getAndDecrement() == 0) {
        throw new IOException("Input/output error");
      }
    };
  }

  private MemoryDisk.Guard evictAfter(int reads) {
    AtomicInteger left = new AtomicInteger(reads);
    return call -> {
      if (call.startsWith("read segment") && left.getAndDecrement() == 0) {
        disk.evict();
      }
    };
  }
}
