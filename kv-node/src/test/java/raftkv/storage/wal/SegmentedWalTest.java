package raftkv.storage.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.storage.wal.WalFixture.cut;
import static raftkv.storage.wal.WalFixture.entries;
import static raftkv.storage.wal.WalFixture.entry;
import static raftkv.storage.wal.WalFixture.term;
import static raftkv.storage.wal.WalFixture.vote;
import static raftkv.storage.wal.WalFixture.write;

import java.io.IOException;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import raftkv.errors.ExitCode;
import raftkv.errors.Shortage;
import raftkv.ports.LogCapacity;
import raftkv.raft.Check;
import raftkv.raft.LogEntry;
import raftkv.storage.MemoryDisk;
import raftkv.storage.PowerCutOutcome;

final class SegmentedWalTest {
  private static final WalConfig CONFIG = WalFixture.MEDIUM;
  private static final long IDLE = CONFIG.idleNanos();

  private final MemoryDisk disk = new MemoryDisk();
  private WalFixture node = new WalFixture(disk, CONFIG);
  private int told;

  @BeforeEach
  void prepareAhead() {
    node.run();
    told = disk.trace().size();
  }

  @Test
  void makesOneBatchAndOneForceOfAllQueuedWrites() {
    for (int ticket = 1; ticket <= 5; ticket++) {
      node.wal.append(write(ticket, term(1), entries(ticket, 1, 1, 10), 0));
    }
    node.run();

    assertThat(calls())
        .containsExactly(
            "write segment-0000000001.wal 8704+512",
            "force segment-0000000001.wal",
            "-> persisted 5");
  }

  @Test
  void keepsVoteAndEntriesInOneStream() {
    node.wal.append(write(1, term(4), entries(1, 2, 4, 10), 1));
    node.wal.append(write(2, vote(5, 3), List.of(), 2));
    node.run();

    assertThat(calls()).filteredOn(call -> call.startsWith("force")).hasSize(1);
    RecoveredLog found = restarted().recovered;
    assertThat(found.hardState()).isEqualTo(vote(5, 3));
    assertThat(found.entries().toList()).isEqualTo(entries(1, 2, 4, 10));
    assertThat(found.commitIndex()).isEqualTo(2);
  }

  @Test
  void reportsNothingBeforeTheForce() {
    disk.guard(call -> {
      if (call.startsWith("force")) {
        assertThat(node.persisted).isEmpty();
      }
    });

    node.appendAndRun(write(1, term(1), entries(1, 1, 1, 10), 0));

    assertThat(node.persisted).containsExactly(1L);
  }

  @Test
  void countsBytesUntilTheyAreForced() {
    List<LogEntry> entries = entries(1, 2, 1, 100);
    node.wal.append(write(1, term(1), entries, 0));
    assertThat(node.wal.unwrittenBytes()).isEqualTo(128 + 2 * 125);

    node.run();

    assertThat(node.wal.unwrittenBytes()).isZero();
  }

  @Test
  void limitsABatchButTakesOneEntryOfAnySize() {
    node.appendAndRun(write(1, term(1), entries(1, 4, 1, 2500), 0)); // a batch has 4 KiB

    assertThat(calls())
        .containsExactly(
            "write segment-0000000001.wal 8704+6144",
            "force segment-0000000001.wal",
            "write segment-0000000001.wal 14848+6144",
            "force segment-0000000001.wal",
            "-> persisted 1");
    node.appendAndRun(write(2, term(1), List.of(entry(5, 1, 12_000)), 0));

    assertThat(node.persisted).containsExactly(1L, 2L);
    assertThat(restarted().recovered.entries().toList()).hasSize(5);
  }

  @Test
  void spreadsAWriteOverSegments() {
    node.appendAndRun(write(1, term(1), entries(1, 100, 1, 3000), 0));

    assertThat(node.persisted).containsExactly(1L);
    RecoveredLog found = restarted().recovered;
    assertThat(found.entries().toList()).isEqualTo(entries(1, 100, 1, 3000));
    assertThat(found.facts().segments()).isGreaterThan(4);
  }

  @Test
  void refusesAnEntryThatIsTooLarge() {
    LogEntry large = entry(1, 1, CONFIG.segmentSizeBytes());

    assertThatThrownBy(() -> node.wal.append(write(1, term(1), List.of(large), 0)))
        .isInstanceOf(Check.InvariantBroken.class);
  }

  @Test
  void takesTheLargestEntryThatFits() {
    int body = CONFIG.maxEntryBytes() - 25;

    node.appendAndRun(write(1, term(1), List.of(entry(1, 1, body)), 0));

    assertThat(node.persisted).containsExactly(1L);
    assertThat(restarted().recovered.entries().toList()).containsExactly(entry(1, 1, body));
  }

  @Test
  void truncatesOnlyWithTheWriteThatSaysSo() {
    node.wal.append(write(1, term(1), entries(1, 5, 1, 10), 0));
    node.wal.append(cut(2, term(2), 3, entries(3, 1, 2, 10), 0));
    node.wal.append(write(3, term(2), entries(4, 1, 2, 10), 0));
    node.wal.append(cut(4, term(3), 4, List.of(), 0));
    node.run();

    assertThat(node.persisted).containsExactly(4L);
    assertThat(restarted().recovered.entries().toList())
        .containsExactly(entry(1, 1, 10), entry(2, 1, 10), entry(3, 2, 10));
  }

  @Test
  void marksAnIdleLogOnceAndNotBeforeItsTime() {
    node.appendAndRun(write(1, term(1), entries(1, 1, 1, 10), 0));
    node.pass(IDLE - 1);
    node.appendAndRun(write(2, term(1), entries(2, 1, 1, 10), 0));
    calls();

    node.pass(1);
    node.pass(IDLE - 2);
    assertThat(calls()).isEmpty();
    node.pass(1);
    assertThat(calls())
        .containsExactly(
            "write segment-0000000001.wal 12288+512",
            "write segment-0000000001.wal 16384+512",
            "force segment-0000000001.wal");
    node.pass(10 * IDLE);
    assertThat(calls()).isEmpty();
  }

  @Test
  void waitsForTheNextSegment() {
    while (node.fileWorker.runOne() || node.diskWorker.runOne()) {
      // two segments are ahead
    }
    node.wal.append(write(1, term(1), entries(1, 65, 1, 3000), 0));
    while (node.diskWorker.runOne()) {
      // without the file worker, only the two prepared segments can be used
    }
    assertThat(node.persisted).isEmpty();
    assertThat(node.wal.unwrittenBytes()).isPositive();

    node.run();

    assertThat(node.persisted).containsExactly(1L);
  }

  @Test
  void waitsOutAFullDisk() {
    disk.freeSpace(1000);
    node.appendAndRun(write(1, term(1), entries(1, 65, 1, 3000), 0));
    assertThat(node.persisted).isEmpty();
    assertThat(node.failures).isEmpty();
    assertThat(node.warnings)
        .containsExactly(
            "disk/segment-0000000004.wal cannot be prepared: the disk is full; retrying");

    disk.freeSpace(1 << 30);
    node.pass(CONFIG.retryNanos());

    assertThat(node.persisted).containsExactly(1L);
  }

  /**
   * The disk becomes full while a segment is written. The unfinished file takes the space that the
   * next attempt needs, so it is deleted first.
   */
  @Test
  void treatsAnErrorOnAFullDiskAsAShortageAndFreesTheSpace() {
    String unfinished = "segment-0000000004.wal.tmp";
    disk.guard(call -> {
      if (call.startsWith("write " + unfinished)) {
        disk.freeSpace(1000);
        throw new IOException("No space left on device");
      }
    });
    node.appendAndRun(write(1, term(1), entries(1, 65, 1, 3000), 0));
    assertThat(node.persisted).isEmpty();
    assertThat(node.warnings)
        .containsExactly(
            "disk/segment-0000000004.wal cannot be prepared: "
                + "No space left on device (IOException); retrying");
    disk.guard(call -> {
      if (call.equals("delete " + unfinished)) {
        disk.freeSpace(1 << 30);
      }
    });

    node.pass(CONFIG.retryNanos());

    assertThat(node.failures).isEmpty();
    assertThat(node.persisted).containsExactly(1L);
  }

  /** A quota, or a full directory: the free space does not show it. */
  @Test
  void recognizesAShortageByTheSystemsMessage() {
    disk.freeSpace(1 << 30);
    disk.guard(MemoryDisk.Guard.fail("create segment-0000000004.wal.tmp", "Disk quota exceeded"));
    node.appendAndRun(write(1, term(1), entries(1, 65, 1, 3000), 0));
    assertThat(node.persisted).isEmpty();
    disk.guard(call -> {});
    node.pass(CONFIG.retryNanos());

    assertThat(node.failures).isEmpty();
    assertThat(node.persisted).containsExactly(1L);
  }

  /**
   * With copy on write, writing to a prepared segment needs space too, and opening it needs a
   * descriptor. Whichever call meets the shortage, it is repeated, with the steps after it.
   */
  @Test
  void waitsOutAShortageThatAnyCallMeets() {
    int stalls = 0;
    for (int calls = 0; calls < 40; calls++) {
      MemoryDisk scarce = new MemoryDisk();
      WalFixture wal = new WalFixture(scarce, CONFIG);
      wal.run();
      int[] left = {calls};
      scarce.guard(call -> {
        if (call.matches("(write|open|create|rename|delete) .*") && left[0]-- <= 0) {
          throw new IOException("Too many open files");
        }
      });
      LongStream.rangeClosed(1, 12)
          .forEach(i -> wal.appendAndRun(write(i, term(i), entries(i, 1, i, 12_000), 0)));
      wal.pass(IDLE);
      wal.pass(CONFIG.retryNanos());
      if (wal.wal.unwrittenBytes() > 0) {
        assertThat(wal.wal.shortage()).as("call %d", calls).isEqualTo(Shortage.DESCRIPTORS);
        assertThat(wal.wal.room(0)).as("call %d", calls).isEqualTo(LogCapacity.NONE);
        stalls++;
      }

      scarce.guard(call -> {});
      wal.pass(CONFIG.retryNanos());

      assertThat(wal.failures).as("call %d", calls).isEmpty();
      assertThat(wal.persisted).as("call %d", calls).endsWith(12L);
      assertThat(wal.wal.shortage()).as("call %d", calls).isNull();
      assertThat(wal.wal.room(0)).as("call %d", calls).isEqualTo(LogCapacity.FREE);
      WalFixture again = new WalFixture(scarce.crash(PowerCutOutcome.none()), CONFIG);
      assertThat(again.recovered.entries().toList()).as("call %d", calls).hasSize(12);
    }
    assertThat(stalls).isGreaterThan(10);
  }

  /** Safety rule 6.10: a failed force is not repeated, even if the cause was a shortage. */
  @Test
  void aForceThatFailsForLackOfSpaceEndsTheNode() {
    disk.guard(MemoryDisk.Guard.fail("force segment", "No space left on device"));

    node.appendAndRun(write(1, term(1), entries(1, 1, 1, 10), 0));

    assertFailedOnce(
        "fsync of disk/segment-0000000001.wal at offset 9216 failed:"
            + " No space left on device (IOException);"
            + " the cause may be a shortage (disk full) rather than a disk fault:"
            + " resolve it and restart");
  }

  /** Compaction frees space, so it must not wait for space. */
  @Test
  void compactsWhileItWaitsForSpace() {
    node.appendAndRun(write(1, term(1), entries(1, 65, 1, 3000), 65));
    disk.guard(MemoryDisk.Guard.fail("write segment", "No space left on device"));
    node.appendAndRun(write(2, term(1), entries(66, 1, 1, 10), 65));
    assertThat(node.persisted).containsExactly(1L);

    node.wal.compact(65);
    node.run();

    assertThat(disk.trace()).contains("delete segment-0000000001.wal");
    disk.guard(call -> {});
    node.pass(CONFIG.retryNanos());
    assertThat(node.persisted).containsExactly(1L, 2L);
  }

  @Test
  void deletesSegmentsThatASnapshotCoveredBeforeTheyWereWritten() throws IOException {
    node.wal.compact(65);
    node.appendAndRun(write(1, term(1), entries(1, 65, 1, 3000), 65));

    assertThat(node.wal.files().bytes()).isEqualTo(CONFIG.segmentSizeBytes());
    assertThat(disk.list()).doesNotContain("segment-0000000001.wal");
    assertThat(restarted().recovered.hardState()).isEqualTo(term(1));
  }

  @Test
  void keepsTheSegmentsThatAWaitingWriteTruncates() {
    node.appendAndRun(write(1, term(1), entries(1, 65, 1, 3000), 0));
    node.wal.compact(65);
    node.appendAndRun(cut(2, term(2), 2, entries(2, 64, 2, 10), 65));

    assertThat(restarted().recovered.entries().toList()).endsWith(WalFixture.entry(65, 2, 10));
  }

  /** Each start writes a marker, so restarts alone use up the last segment. */
  @Test
  void startsOnAFullDiskWithoutRoomForAMarker() {
    node.appendAndRun(write(1, term(1), entries(1, 3, 1, 3000), 3));
    disk.capacity(disk.usedBytes());
    MemoryDisk full = disk;
    for (int start = 0; start < 30; start++) {
      full = full.crash(PowerCutOutcome.none());
      node = new WalFixture(full, CONFIG);
      node.run();
    }
    node.appendAndRun(write(1, term(2), entries(4, 5, 2, 3000), 3));
    assertThat(node.persisted).isEmpty();

    full.capacity(Long.MAX_VALUE);
    node.pass(CONFIG.retryNanos());

    assertThat(node.persisted).containsExactly(1L);
    node = new WalFixture(full.crash(PowerCutOutcome.none()), CONFIG);
    assertThat(node.recovered.entries().toList())
        .hasSize(8)
        .startsWith(WalFixture.entry(1, 1, 3000));
  }

  @Test
  void closesWhileItWaitsForSpace() {
    disk.guard(MemoryDisk.Guard.fail("write", "No space left on device"));
    node.appendAndRun(write(1, term(1), entries(1, 1, 1, 10), 0));

    node.close();

    assertThat(node.persisted).isEmpty();
    assertThat(node.failures).isEmpty();
    assertThat(disk.trace()).endsWith("unlock lock");
  }

  @Test
  void failsIfASegmentCannotBePreparedAlthoughThereIsSpace() {
    failing("force segment-0000000004.wal.tmp", 1 << 30);

    node.appendAndRun(write(1, term(1), entries(1, 65, 1, 3000), 0));

    assertFailedOnce(
        "preallocation of disk/segment-0000000004.wal at offset 0 failed: no luck (IOException)");
  }

  /** Two segments are kept for a full disk, the last of them for hard state only. */
  @Test
  void reportsTheSpaceThatIsLeft() {
    node.run();
    assertThat(node.wal.room(0)).isEqualTo(LogCapacity.FREE);
    disk.freeSpace(1000);

    node.appendAndRun(write(1, term(1), entries(1, 21, 1, 3000), 0)); // enters the second
    assertThat(node.wal.room(0)).isEqualTo(LogCapacity.RESERVE);
    assertThat(node.wal.room(3L * CONFIG.segmentSizeBytes())).isEqualTo(LogCapacity.NONE);
    node.appendAndRun(write(2, term(1), entries(22, 21, 1, 3000), 0)); // enters the third
    assertThat(node.wal.room(0)).isEqualTo(LogCapacity.NONE);
    assertThat(node.persisted).containsExactly(1L, 2L);

    disk.freeSpace(1 << 30);
    node.pass(CONFIG.retryNanos());
    assertThat(node.wal.room(0)).isEqualTo(LogCapacity.FREE);
  }

  @Test
  void aBriefLackOfSpaceDoesNotRejectWritesForever() {
    node.run();
    disk.guard(call -> {
      if (call.startsWith("force segment-0000000004")) {
        disk.freeSpace(0);
      }
    });
    node.appendAndRun(write(1, term(1), entries(1, 21, 1, 3000), 0));
    assertThat(node.wal.room(0)).isEqualTo(LogCapacity.RESERVE);
    disk.guard(call -> {});
    disk.freeSpace(1 << 30);
    node.pass(CONFIG.retryNanos());

    for (int i = 0; i < 8; i++) {
      assertThat(node.wal.room(12_000)).isEqualTo(LogCapacity.FREE);
      node.appendAndRun(write(2 + i, term(1), entries(22 + i, 1, 1, 12_000), 0));
    }
  }

  @Test
  void anIdleLogNoticesThatOtherFilesHaveFilledTheDisk() {
    node.run();
    disk.freeSpace(0);

    node.pass(CONFIG.retryNanos());

    assertThat(node.wal.room(0)).isEqualTo(LogCapacity.RESERVE);
  }

  /** Queued writes count as used space. */
  @Test
  void countsQueuedWritesAsUsedSpace() {
    node.run();
    node.directory.values().space().setCheckpointBytes(0, 0, 0);
    long reserve = node.directory.values().space().last().reservedBytes();
    disk.freeSpace(reserve + CONFIG.segmentSizeBytes());
    node.appendAndRun(write(1, term(1), entries(1, 21, 1, 3000), 0));
    disk.freeSpace(reserve);
    node.pass(CONFIG.retryNanos());
    assertThat(node.wal.room(0)).isEqualTo(LogCapacity.FREE);

    node.wal.append(write(2, term(1), entries(22, 45, 1, 3000), 0));

    assertThat(node.wal.room(0)).isNotEqualTo(LogCapacity.FREE);
  }

  /** Safety rule 6.10: after a failed force there is no retry and no further write. */
  @Test
  void stopsForGoodAfterAFailedForce() {
    failing("force segment-0000000001.wal", 1 << 30);
    node.appendAndRun(write(1, term(1), entries(1, 1, 1, 10), 0));
    disk.guard(call -> {});
    calls();

    node.appendAndRun(write(2, term(1), entries(2, 1, 1, 10), 0));
    node.pass(10 * IDLE);
    node.close();

    assertFailedOnce(
        "fsync of disk/segment-0000000001.wal at offset 9216 failed: no luck (IOException)");
    assertThat(calls()).containsExactly("unlock lock");
  }

  @Test
  void stopsForGoodAfterAFailedWrite() {
    failing("write segment-0000000001.wal", 1 << 30);
    node.appendAndRun(write(1, term(1), entries(1, 1, 1, 10), 0));
    disk.guard(call -> {});

    node.appendAndRun(write(2, term(1), entries(2, 1, 1, 10), 0));
    node.close();

    assertFailedOnce(
        "write of disk/segment-0000000001.wal at offset 8704 failed: no luck (IOException)");
    assertThat(calls())
        .containsExactly(
            "-> failed write of disk/segment-0000000001.wal at offset 8704 failed:"
                + " no luck (IOException)",
            "unlock lock");
  }

  /**
   * An error at any changing call ends the node or is reported; the write is never reported as
   * persisted.
   */
  @Test
  void reportsNothingThatAnErrorHasLost() {
    for (int failing = 0; failing < 25; failing++) {
      MemoryDisk broken = new MemoryDisk();
      WalFixture wal = new WalFixture(broken, CONFIG);
      wal.run();
      int[] left = {failing};
      broken.guard(call -> {
        if (call.matches("(write|force|create|rename) .*") && left[0]-- <= 0) {
          throw new IOException("no luck");
        }
      });

      LongStream.rangeClosed(1, 12)
          .forEach(i -> wal.appendAndRun(write(i, term(i), entries(i, 1, i, 12_000), 0)));
      WalFixture again = new WalFixture(broken.crash(PowerCutOutcome.none()), CONFIG);

      assertThat(wal.failures).as("call %d", failing).hasSizeLessThanOrEqualTo(1);
      assertThat(again.recovered.entries().toList())
          .as("call %d", failing)
          .hasSize(wal.persisted.size());
    }
  }

  @Test
  void writesWhatIsQueuedAndTheMarkerBeforeItEnds() {
    node.wal.append(write(1, term(1), entries(1, 1, 1, 10), 0));

    node.close();

    assertThat(calls())
        .containsExactly(
            "write segment-0000000001.wal 8704+512",
            "force segment-0000000001.wal",
            "-> persisted 1",
            "write segment-0000000001.wal 12288+512",
            "write segment-0000000001.wal 16384+512",
            "force segment-0000000001.wal",
            "unlock lock");
  }

  private void assertFailedOnce(String sentence) {
    assertThat(node.failures).hasSize(1);
    assertThat(node.failures.get(0)).hasMessage(sentence);
    assertThat(node.failures.get(0).exitCode()).isEqualTo(ExitCode.WRITE_FAILED);
    assertThat(node.persisted).isEmpty();
  }

  private void failing(String callBegin, long freeSpace) {
    disk.freeSpace(freeSpace);
    disk.guard(call -> {
      if (call.startsWith(callBegin + " ") || call.equals(callBegin)) {
        throw new IOException("no luck");
      }
    });
  }

  private List<String> calls() {
    List<String> trace = disk.trace();
    List<String> news = trace.subList(told, trace.size());
    told = trace.size();
    return news;
  }

  private WalFixture restarted() {
    node = new WalFixture(disk.crash(PowerCutOutcome.none()), CONFIG);
    return node;
  }
}
