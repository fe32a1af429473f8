package raftkv.storage.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static raftkv.storage.wal.WalFixture.entries;
import static raftkv.storage.wal.WalFixture.entry;
import static raftkv.storage.wal.WalFixture.reset;
import static raftkv.storage.wal.WalFixture.term;
import static raftkv.storage.wal.WalFixture.vote;
import static raftkv.storage.wal.WalFixture.write;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.boot.DirectoryRecovery;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.raft.ClusterId;
import raftkv.raft.DurableState;
import raftkv.raft.HardState;
import raftkv.raft.LogPosition;
import raftkv.raft.Write;
import raftkv.state.KvStateMachine;
import raftkv.storage.DataDirectory;
import raftkv.storage.MemoryDisk;
import raftkv.storage.PowerCutOutcome;

final class LogRecoveryTest {
  private static final WalConfig CONFIG = WalFixture.MEDIUM;
  private static final String FIRST = "segment-0000000001.wal";
  private static final String SECOND = "segment-0000000002.wal";
  private static final ClusterId CLUSTER = new ClusterId(0x1234, 0x5679);

  private MemoryDisk disk = new MemoryDisk();

  @Test
  void startsEmptyInAnEmptyDirectory() {
    RecoveredLog log = new WalFixture(disk, CONFIG).recovered;

    assertThat(log.startingFrom(null).inMemory()).isEqualTo(DurableState.BLANK);
    assertThat(log.facts()).isEqualTo(new RecoveredLog.Facts(1, 0, 0, null));
  }

  /** A full disk is not broken: the node can start once there is space. */
  @Test
  void aStartOnAFullDiskAsksForSpace() {
    disk.guard(MemoryDisk.Guard.fail("write segment", "No space left on device"));

    StorageFailure full =
        catchThrowableOfType(StorageFailure.class, () -> new WalFixture(disk, CONFIG));

    assertThat(full.exitCode()).isEqualTo(ExitCode.UNAVAILABLE);
    assertThat(full)
        .hasMessage(
            "cannot open the WAL disk/segment-*: "
                + "the disk is full; free some space and try again");
  }

  @Test
  void aStartOnAFailingDiskSaysSo() {
    disk.guard(MemoryDisk.Guard.fail("force segment", "Input/output error"));

    StorageFailure failed =
        catchThrowableOfType(StorageFailure.class, () -> new WalFixture(disk, CONFIG));

    assertThat(failed.exitCode()).isEqualTo(ExitCode.WRITE_FAILED);
    assertThat(failed).hasMessageContaining("Input/output error");
  }

  @Test
  void findsWhatWasPersisted() {
    promised(write(1, vote(3, 2), entries(1, 4, 3, 50), 3));

    RecoveredLog log = restarted().recovered;

    assertThat(log.startingFrom(null).inMemory())
        .isEqualTo(new DurableState(vote(3, 2), null, entries(1, 4, 3, 50), 3));
    assertThat(log.facts()).isEqualTo(new RecoveredLog.Facts(1, 4, 4 * 75, null));
  }

  @Test
  void keepsTheCommitHintInsideTheLog() {
    promised(write(1, term(3), entries(1, 2, 3, 50), 2));
    WalFixture node = restarted();
    node.appendAndRun(WalFixture.cut(1, term(4), 2, List.of(), 2));

    assertThat(restarted().recovered.commitIndex()).isEqualTo(1);
  }

  @Test
  void cutsATornTailWithAWarningAndOnlyOnce() {
    WalFixture node = promised(write(1, term(1), entries(1, 1, 1, 50), 0));
    node.wal.append(write(2, vote(2, 3), entries(2, 1, 2, 900), 0));
    tearTheWriteUnderWay(node);

    WalFixture first = restarted();
    assertThat(first.recovered.entries().toList()).isEqualTo(entries(1, 1, 1, 50));
    WalFixture second = restarted();

    assertThat(first.recovered.hardState()).isEqualTo(term(1));
    assertThat(first.recovered.facts().tornTail())
        .isEqualTo(new RecoveredLog.TornTail("disk/" + FIRST, 9216, 1000));
    assertThat(first.warnings)
        .containsExactly(
            "disk/"
                + FIRST
                + ": torn tail cut at offset 9216: 1000 bytes that were never acknowledged");
    assertThat(second.warnings).isEmpty();
    assertThat(second.recovered.facts().tornTail()).isNull();
  }

  /**
   * Safety rule 6.7: an old record after the cut would fit exactly after the one that is written
   * again.
   */
  @Test
  void oldRecordsAfterATornTailDoNotComeBack() {
    WalFixture node = promised(write(1, term(1), entries(1, 1, 1, 50), 0));
    node.wal.append(write(2, term(1), entries(2, 1, 1, 300), 0));
    node.wal.append(WalFixture.cut(3, term(2), 2, entries(2, 1, 2, 300), 0));
    disk.guard(MemoryDisk.Guard.cutPowerBefore("force"));
    assertThat(catchThrowableOfType(MemoryDisk.PowerCut.class, node::run)).isNotNull();
    disk = disk.crash(PowerCutOutcome.sectorsOfLastWrite(0b10)); // the second batch alone

    WalFixture first = restarted();
    assertThat(first.recovered.entries().toList()).isEqualTo(entries(1, 1, 1, 50));
    first.appendAndRun(write(1, term(1), entries(2, 1, 1, 300), 0)); // the first batch again

    assertThat(restarted().recovered.entries().toList())
        .containsExactly(entry(1, 1, 50), entry(2, 1, 300));
  }

  /** Number, place and checksum are right, but the record was written after another one. */
  @Test
  void refusesRecordsThatDoNotContinueTheChain() {
    WalFixture other = promised(write(1, term(1), entries(1, 1, 1, 50), 0));
    other.appendAndRun(write(2, term(1), entries(2, 1, 1, 50), 0));
    byte[] stale = disk.contents(FIRST);
    disk = new MemoryDisk();
    promised(write(1, term(1), entries(1, 1, 1, 60), 0));
    byte[] file = disk.contents(FIRST);
    System.arraycopy(stale, 9216, file, 9216, 512);
    disk.damage(FIRST, file);

    assertThat(failure(ExitCode.DAMAGED)).hasMessageContaining("at offset 9216: corrupt data");
  }

  @Test
  void refusesDamagedForcedDataWithFileAndOffset() {
    promised(write(1, term(1), entries(1, 1, 1, 50), 0));
    promised(write(2, term(1), entries(2, 1, 1, 50), 0));
    flip(FIRST, 8704 + 200);

    // each start writes a marker, which proves that the first batch was forced
    refused(
        ExitCode.DAMAGED,
        "the log is damaged: disk/"
            + FIRST
            + " at offset 8704: corrupt data, not a torn write: the record at offset 12288"
            + " shows that it was fsynced; nothing was changed");
  }

  @Test
  void refusesAMissingSegment() throws IOException {
    promised(write(1, term(1), entries(1, 40, 1, 3000), 0));
    disk.delete(SECOND);
    disk.forceDirectory();

    refused(
        ExitCode.DAMAGED,
        "the log is damaged: disk/"
            + SECOND
            + " at offset 0: the file is missing; nothing was changed");
  }

  @Test
  void refusesAMissingSuccessor() throws IOException {
    promised(write(1, term(1), entries(1, 22, 1, 3000), 0));
    List<String> names = disk.list();
    for (String name : names.subList(names.indexOf(SECOND), names.size())) {
      disk.delete(name);
    }
    disk.forceDirectory();

    refused(
        ExitCode.DAMAGED,
        "the log is damaged: disk/"
            + SECOND
            + " at offset 0: the file is missing, but the WAL continues in it; nothing was changed");
  }

  @Test
  void refusesAMembersDirectoryWithoutLog() throws IOException {
    WalFixture node = promised(write(1, term(1), List.of(), 0));
    node.directory.writeClusterId(CLUSTER);
    for (String name : disk.list()) {
      if (name.startsWith("segment-")) {
        disk.delete(name);
      }
    }
    disk.forceDirectory();

    StorageFailure failure = failure(ExitCode.DAMAGED);

    assertThat(failure).hasMessageContaining("though this node is a member of cluster " + CLUSTER);
  }

  @Test
  void treatsAReadErrorAsDamage() {
    promised(write(1, term(1), entries(1, 1, 1, 50), 0));
    disk = disk.crash(PowerCutOutcome.none());
    disk.guard(MemoryDisk.Guard.fail("read " + FIRST, "Input/output error"));

    StorageFailure failure =
        catchThrowableOfType(StorageFailure.class, () -> new WalFixture(disk, CONFIG));

    assertThat(failure.exitCode()).isEqualTo(ExitCode.DAMAGED);
    assertThat(failure)
        .hasMessage("read of disk/" + FIRST + " failed: Input/output error (IOException)");
  }

  @Test
  void changesNothingWhenItRefuses() {
    promised(write(1, term(1), entries(1, 40, 1, 3000), 0));
    flip(FIRST, 9000);

    failure(ExitCode.DAMAGED);

    assertThat(disk.trace()).containsExactly("lock lock", "force directory", "unlock lock");
  }

  @Test
  void keepsTheBaseOfAReset() {
    LogPosition base = new LogPosition(100, 7);
    WalFixture node = promised(write(1, term(7), entries(1, 3, 1, 50), 3));
    node.appendAndRun(reset(2, term(7), base, entries(101, 2, 7, 50), 100));
    node.appendAndRun(WalFixture.cut(3, term(8), 102, List.of(), 101));

    RecoveredLog log = restarted().recovered;

    assertThat(log.base()).isEqualTo(base);
    assertThat(log.entries().toList()).isEqualTo(entries(101, 1, 7, 50));
    assertThat(log.commitIndex()).isEqualTo(101);
    assertThat(log.hardState()).isEqualTo(term(8));
  }

  /**
   * Safety rule 6.6: a log that begins after a missing snapshot is refused, and nothing is dropped.
   */
  @Test
  void refusesALogWhoseSnapshotIsMissing() {
    promised(reset(1, term(7), new LogPosition(100, 7), List.of(), 100));
    RecoveredLog log = restarted().recovered;

    StorageFailure failure =
        catchThrowableOfType(StorageFailure.class, () -> log.startingFrom(null));

    assertThat(failure.exitCode()).isEqualTo(ExitCode.DAMAGED);
    assertThat(failure)
        .hasMessage(
            "the WAL disk/segment-* starts after 100@7,"
                + " but no snapshot covers the entries up to there");
  }

  /** An open segment would keep its disk space for as long as the repaired node runs. */
  @Test
  void closesALogWhoseSnapshotIsMissing() {
    promised(reset(1, term(7), new LogPosition(100, 7), List.of(), 100));
    disk = disk.crash(PowerCutOutcome.none());

    try (DataDirectory directory = DataDirectory.open(disk, WalFixture.NODE, warning -> {})) {
      DirectoryRecovery found =
          DirectoryRecovery.read(directory, CONFIG, KvStateMachine.empty(), warning -> {});

      assertThat(found).isInstanceOf(DirectoryRecovery.Damaged.class);
      assertThat(disk.openFiles()).isZero();
    }
  }

  /**
   * Safety rule 6.8: without the first segments, the next header still has the base and the hard
   * state.
   */
  @Test
  void findsHardStateAndBaseInASegmentThatBecameTheFirst() throws IOException {
    WalFixture node = promised(write(1, vote(4, 2), entries(1, 13, 4, 3000), 2));
    node.appendAndRun(write(2, vote(4, 2), entries(14, 13, 4, 3000), 3));
    disk.delete(FIRST);
    disk.forceDirectory();

    RecoveredLog log = restarted().recovered;

    assertThat(log.hardState()).isEqualTo(vote(4, 2));
    assertThat(log.base().term()).isEqualTo(4);
    assertThat(log.base().index()).isPositive();
    assertThat(log.base().index() + log.entries().size()).isEqualTo(26);
  }

  @Test
  void readsSegmentsOfAnotherSizeThanNewOnes() {
    promised(write(1, term(1), entries(1, 40, 1, 3000), 0));
    disk = disk.crash(PowerCutOutcome.none());
    WalConfig larger = new WalConfig(128 << 10, 4 << 10, 20_000_000L, 1_000_000_000L);

    WalFixture node = new WalFixture(disk, larger);
    node.run();
    node.appendAndRun(write(1, term(2), entries(41, 60, 2, 3000), 0));

    assertThat(node.persisted).containsExactly(1L);
    assertThat(restarted().recovered.entries().toList()).hasSize(100);
  }

  @Test
  void ignoresTheHardStateOfATornBatch() {
    WalFixture node = promised(write(1, vote(1, 1), List.of(), 0));
    node.wal.append(write(2, vote(2, 2), List.of(), 0));
    tearTheWriteUnderWay(node);

    assertThat(restarted().recovered.hardState())
        .isEqualTo(new HardState(1, vote(1, 1).votedFor(), WalFixture.INCARNATION, false));
  }

  /** Starts, writes, and ends with a crash after everything was forced. */
  private WalFixture promised(Write write) {
    WalFixture node = restarted();
    node.run();
    node.appendAndRun(write);
    assertThat(node.persisted).containsExactly(write.ticket());
    return node;
  }

  private WalFixture restarted() {
    disk = disk.crash(PowerCutOutcome.none());
    return new WalFixture(disk, CONFIG);
  }

  private void tearTheWriteUnderWay(WalFixture node) {
    disk.guard(MemoryDisk.Guard.cutPowerBefore("force"));
    assertThat(catchThrowableOfType(MemoryDisk.PowerCut.class, node::run)).isNotNull();
    int bytes = Math.min(1000, disk.lastUnforcedBytes() - 490);
    disk = disk.crash(PowerCutOutcome.cutLastWriteAt(bytes));
  }

  private void flip(String name, int at) {
    byte[] file = disk.contents(name);
    file[at] ^= 1;
    disk.damage(name, file);
  }

  private void refused(ExitCode exitCode, String sentence) {
    assertThat(failure(exitCode)).hasMessage(sentence);
  }

  private StorageFailure failure(ExitCode exitCode) {
    StorageFailure failure = catchThrowableOfType(StorageFailure.class, this::restarted);
    assertThat(failure).isNotNull();
    assertThat(failure.exitCode()).isEqualTo(exitCode);
    return failure;
  }
}
