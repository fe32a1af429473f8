package raftkv.storage.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.LogFragments;
import raftkv.ports.MemoryFragments;
import raftkv.raft.ClusterId;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.Membership;
import raftkv.raft.SnapshotMeta;
import raftkv.storage.DataDirectory;
import raftkv.storage.MemoryDisk;
import raftkv.storage.PowerCutOutcome;
import raftkv.storage.PowerCutOutcomes;

/**
 * Damages a log in every way and every place. What is considered intact must be what was written;
 * with the lost entries put back, the log must be the one that was acknowledged (safety rules 6.1
 * to 6.3).
 */
final class HealedLogTest {
  private static final int SECTOR = 512;
  private static final int PAGE = 4096;

  private final WalScript script = new WalScript(WalScript.Life.WITHOUT_RESET);
  private final Map<String, byte[]> intact = new TreeMap<>();
  private PromisedStates.State truth;
  private int healed;
  private int anew;

  @BeforeEach
  void writeTheLog() throws IOException {
    MemoryDisk disk = new MemoryDisk();
    script.run(disk);
    truth = script.states.last();
    for (String name : disk.crash(PowerCutOutcome.none()).list()) {
      intact.put(name, disk.contents(name));
    }
  }

  @Tag("long")
  @Test
  void healsEveryFlippedByte() {
    for (String name : segments()) {
      byte[] file = intact(name);
      for (int at = 0; at < file.length; at++) {
        if (file[at] != 0) {
          byte[] flipped = file.clone();
          flipped[at] ^= (byte) (1 << at % 8);
          heal("flip in " + name + " at " + at, name, flipped);
        }
      }
    }
    assertThat(healed).isGreaterThan(1000);
    assertThat(anew).isZero();
  }

  @Test
  void healsEveryLostSectorAndPage() {
    for (int size : new int[] {SECTOR, PAGE, 2 * PAGE}) {
      for (String name : segments()) {
        for (int at = 0; at < intact(name).length; at += size) {
          byte[] holed = intact(name).clone();
          Arrays.fill(holed, at, at + size, (byte) 0x5a);
          heal("hole of " + size + " in " + name + " at " + at, name, holed);
        }
      }
    }
    assertThat(healed).isGreaterThan(50);
  }

  /** Damages two places of one log. */
  @Test
  void healsTwoLostSectors() {
    for (String name : segments()) {
      for (int first = 0; first < intact(name).length; first += SECTOR) {
        for (int second = first + SECTOR; second < intact(name).length; second += SECTOR) {
          byte[] holed = intact(name).clone();
          if (holed[first] != 0 && holed[second] != 0) {
            Arrays.fill(holed, first, first + SECTOR, (byte) 0);
            Arrays.fill(holed, second, second + SECTOR, (byte) 0x77);
            heal("holes in " + name + " at " + first + " and " + second, name, holed);
          }
        }
      }
    }
    assertThat(healed).isGreaterThan(300);
  }

  /** Safety rule 6.1: an unreadable page is damage, wherever it is. */
  @Test
  void treatsAReadErrorAsDamageAndReadsTheRest() throws IOException {
    for (String name : segments()) {
      for (int at = 0; at < intact(name).length; at += PAGE) {
        MemoryDisk disk = disk();
        String page = "read " + name + " " + at + "+" + PAGE;
        String whole = "read " + name + " 0+" + intact(name).length;
        disk.guard(call -> {
          if (call.equals(page) || call.equals(whole)) {
            throw new IOException("Input/output error");
          }
        });
        heal("unreadable page in " + name + " at " + at, disk);
      }
    }
    assertThat(healed).isGreaterThan(5);
    assertThat(anew).as("the last page of a log may have held a promise").isPositive();
  }

  /**
   * All segments except the first: without that one the log looks compacted, and the snapshot is
   * missing.
   */
  @Test
  void healsAMissingSegment() {
    for (String missing : segments().subList(1, segments().size())) {
      MemoryDisk disk = new MemoryDisk();
      intact.keySet().stream()
          .filter(name -> !name.equals(missing))
          .forEach(name -> disk.damage(name, intact(name)));
      heal("without " + missing, disk);
    }
    assertThat(healed).isPositive();
  }

  /** Only the last batch is damaged: no later record proves that it was forced. */
  @Test
  void keepsTheOnlyRecordOfASegmentWithoutHeader() {
    String name = lastEntered();
    byte[] file = intact(name).clone();
    int second = nextRecord(file, SECTOR);
    Arrays.fill(file, second, file.length, (byte) 0);
    MemoryDisk cut = disk();
    cut.damage(name, file.clone());
    LogPosition last = lastOf(new WalFixture(cut).recovered.entries().toList());
    file[40] ^= 1;
    MemoryDisk disk = disk();
    disk.damage(name, file);
    DataDirectory directory = DataDirectory.open(disk, WalFixture.NODE, warning -> {});

    LogFragments fragments = DamagedLog.examine(directory, WalFixture.SMALL, null).fragments();

    assertThat(fragments.last()).isEqualTo(last);
  }

  /** Safety rule 6.3: this is not an empty log, for the header may have held a vote. */
  @Test
  void losesTheHardStateWithTheHeaderOfAnOnlySegmentWithoutRecords() {
    MemoryDisk written = new MemoryDisk();
    new WalFixture(written);
    String name = "segment-0000000001.wal";
    byte[] file = written.contents(name);
    Arrays.fill(file, (byte) 0);
    MemoryDisk disk = written.crash(PowerCutOutcome.none());
    disk.damage(name, file);

    assertThat(examine(disk, null).fragments().hardStateLost()).isTrue();
  }

  private static LogPosition lastOf(List<LogEntry> entries) {
    return entries.getLast().position();
  }

  private static int nextRecord(byte[] file, int behind) {
    int at = behind + SECTOR;
    while (file[at] != 'R' || file[at + 3] != 'B') {
      at += SECTOR;
    }
    return at;
  }

  /** Safety rule 6.3: if the marker is damaged too, the last acknowledged state is unknown. */
  @Test
  void losesTheHardStateWithTheLastBatchAndItsMarker() {
    String name = lastEntered();
    byte[] file = intact(name).clone();
    int marker = lastMarker(file);
    int batch = lastBatch(file, marker);
    file[batch + 40] ^= 1;
    file[marker + 90] ^= 1;
    file[marker + PAGE + 90] ^= 1;

    heal("batch and marker", name, file);

    assertThat(anew).isEqualTo(1);
  }

  /**
   * Safety rule 6.3: the last acknowledged batch is lost, and only a batch that a crash has torn
   * proves that it was there.
   */
  @Test
  void losesTheHardStateIfOnlyATornBatchFollowsTheLostOne() {
    MemoryDisk written = new MemoryDisk();
    WalFixture log = new WalFixture(written);
    for (int i = 1; i <= 3; i++) {
      log.appendAndRun(
          WalFixture.write(i, WalFixture.term(1), WalFixture.entries(i, 1, 1, 500), 0));
    }
    String name = "segment-0000000001.wal";
    byte[] file = written.contents(name);
    int torn = lastBatch(file, file.length);
    int lost = lastBatch(file, torn);
    Arrays.fill(file, lost, torn, (byte) 0);
    Arrays.fill(file, torn + Layout.SECTOR, file.length, (byte) 0);
    MemoryDisk disk = written.crash(PowerCutOutcome.none());
    disk.damage(name, file);

    LogFragments found = examine(disk, null).fragments();

    assertThat(found.last().index()).isEqualTo(1);
    assertThat(found.hardStateLost()).isTrue();
  }

  /** After a crash, either the damaged or the healed log is there. */
  @Test
  void replacesTheLogInOneStep() {
    String first = segments().get(0);
    byte[] file = intact(first).clone();
    int batch = lastBatch(file, file.length);
    Arrays.fill(file, batch, batch + SECTOR, (byte) 0);
    MemoryDisk disk = disk();
    disk.damage(first, file);
    DataDirectory directory = DataDirectory.open(disk, WalFixture.NODE, warning -> {});
    DamagedLog damaged = DamagedLog.examine(directory, WalFixture.SMALL, null);
    int[] found = new int[2];
    disk.guard(call -> {
      if (call.matches("(write|force|create|rename|delete) .*")) {
        for (PowerCutOutcome outcome : PowerCutOutcomes.of(disk, 6)) {
          boolean whole = isWhole(call + ", " + outcome, disk.afterPowerCut(outcome));
          found[whole ? 1 : 0]++;
        }
      }
    });

    damaged.replaceBy(filled(damaged.fragments()), warning -> {});

    assertThat(found[0]).as("found damaged").isPositive();
    assertThat(found[1]).as("found healed").isPositive();
  }

  /**
   * Safety rules 6.2 and 6.6: a peer's snapshot covers the lost entries. The intact entries after
   * it stay, unless they conflict with it; the hard state stays. This holds after any power cut.
   */
  @Tag("long")
  @Test
  void continuesAfterASnapshotThatCoversTheLostEntries() {
    String first = segments().get(0);
    byte[] file = intact(first).clone();
    int batch = lastBatch(file, file.length);
    Arrays.fill(file, batch, batch + SECTOR, (byte) 0);
    MemoryDisk damagedDisk = disk();
    damagedDisk.damage(first, file);
    LogFragments found = examine(damagedDisk, null).fragments();
    long lastMissing = truth.entries().size();
    while (contains(found, lastMissing)) {
      lastMissing--;
    }
    assertThat(lastMissing).isPositive();

    for (long index = lastMissing + 1; index <= truth.entries().size(); index++) {
      LogEntry end = truth.entries().get((int) index - 1);
      List<LogEntry> behind = truth.entries().subList((int) index, truth.entries().size());
      continueBehind(first, file, end.position(), behind);
      continueBehind(first, file, new LogPosition(index, end.term() + 9), List.of());
    }
    long beyond = truth.entries().size() + 5L;
    continueBehind(first, file, new LogPosition(beyond, 99), List.of());
  }

  private void continueBehind(
      String name, byte[] contents, LogPosition covered, List<LogEntry> behind) {
    SnapshotMeta snapshot =
        new SnapshotMeta(covered, new Membership(new ClusterId(1, 1), List.of()));
    MemoryDisk disk = disk();
    disk.damage(name, contents.clone());
    DamagedLog damaged = examine(disk, snapshot);
    LogFragments fragments = damaged.fragments();
    assertThat(fragments.entries()).as("behind %s", covered).containsExactlyElementsOf(behind);
    disk.guard(call -> {
      if (call.matches("(write|force|create|rename|delete) .*")) {
        for (PowerCutOutcome outcome : PowerCutOutcomes.of(disk, 4)) {
          checkBehind(call + ", " + outcome, disk.afterPowerCut(outcome), snapshot, behind);
        }
      }
    });

    damaged.replaceBy(fragments, warning -> {});

    disk.guard(call -> {});
    checkBehind("in the end", disk.crash(PowerCutOutcome.none()), snapshot, behind);
  }

  private void checkBehind(
      String what, MemoryDisk left, SnapshotMeta snapshot, List<LogEntry> behind) {
    DataDirectory directory = DataDirectory.open(left, WalFixture.NODE, warning -> {});
    RecoveredLog recovered;
    try {
      recovered = LogRecovery.recover(directory, WalFixture.SMALL, warning -> {});
    } catch (StorageFailure failure) {
      assertThat(failure.exitCode()).as(what).isEqualTo(ExitCode.DAMAGED);
      DamagedLog again = DamagedLog.examine(directory, WalFixture.SMALL, snapshot);
      recovered = again.replaceBy(again.fragments(), warning -> {});
    }
    assertThat(recovered.base()).as(what).isEqualTo(snapshot.lastIncluded());
    assertThat(recovered.entries().toList()).as(what).isEqualTo(behind);
    assertThat(recovered.hardState()).as(what).isEqualTo(truth.hardState());
  }

  private static DamagedLog examine(MemoryDisk disk, @Nullable SnapshotMeta snapshot) {
    DataDirectory directory = DataDirectory.open(disk, WalFixture.NODE, warning -> {});
    return DamagedLog.examine(directory, WalFixture.SMALL, snapshot);
  }

  private static boolean contains(LogFragments fragments, long index) {
    return MemoryFragments.positions(fragments.intact()).stream()
        .anyMatch(entry -> entry.index() == index);
  }

  /** Healing needs space for one more segment; the damaged log stays until then. */
  @Test
  void needsSpaceToHeal() {
    String first = segments().get(0);
    byte[] file = intact(first).clone();
    int batch = lastBatch(file, file.length);
    Arrays.fill(file, batch, batch + SECTOR, (byte) 0);
    MemoryDisk disk = disk();
    disk.damage(first, file);
    DataDirectory directory = DataDirectory.open(disk, WalFixture.NODE, warning -> {});
    DamagedLog damaged = DamagedLog.examine(directory, WalFixture.SMALL, null);
    disk.guard(MemoryDisk.Guard.fail("write", "No space left on device"));

    assertThatThrownBy(() -> damaged.replaceBy(filled(damaged.fragments()), warning -> {}))
        .isInstanceOfSatisfying(
            StorageFailure.class,
            failure -> assertThat(failure.exitCode()).isEqualTo(ExitCode.UNAVAILABLE))
        .hasMessage(
            "cannot write the repaired WAL: the disk is full; free some space and try again");
    disk.guard(call -> {});
    assertThat(isWhole("after a full disk", disk.crash(PowerCutOutcome.all()))).isFalse();
  }

  private boolean isWhole(String what, MemoryDisk left) {
    DataDirectory directory = DataDirectory.open(left, WalFixture.NODE, warning -> {});
    try {
      RecoveredLog recovered = LogRecovery.recover(directory, WalFixture.SMALL, warning -> {});
      assertThat(PromisedStates.State.of(recovered)).as(what).isEqualTo(truth);
      return true;
    } catch (StorageFailure failure) {
      assertThat(failure.exitCode()).as(what).isEqualTo(ExitCode.DAMAGED);
      LogFragments again = DamagedLog.examine(directory, WalFixture.SMALL, null).fragments();
      checkTrue(what, again);
      assertThat(again.hardStateLost()).as(what).isFalse();
      return false;
    }
  }

  private void heal(String what, String name, byte[] contents) {
    MemoryDisk disk = disk();
    disk.damage(name, contents);
    heal(what, disk);
  }

  private void heal(String what, MemoryDisk disk) {
    List<String> warnings = new ArrayList<>();
    DataDirectory directory = DataDirectory.open(disk, WalFixture.NODE, warnings::add);
    RecoveredLog found;
    try {
      found = LogRecovery.recover(directory, WalFixture.SMALL, warnings::add);
    } catch (StorageFailure failure) {
      assertThat(failure.exitCode()).as(what).isEqualTo(ExitCode.DAMAGED);
      DamagedLog damaged = DamagedLog.examine(directory, WalFixture.SMALL, null);
      assertThat(damaged.damages()).as(what).isNotEmpty();
      checkTrue(what, damaged.fragments());
      if (damaged.fragments().hardStateLost()) {
        anew++;
        return;
      }
      assertThat(damaged.fragments().hardState()).as(what).isEqualTo(truth.hardState());
      found = damaged.replaceBy(filled(damaged.fragments()), warnings::add);
      healed++;
      assertThat(PromisedStates.State.of(found)).as(what).isEqualTo(truth);
      disk.guard(call -> {});
      MemoryDisk after = disk.crash(PowerCutOutcome.none());
      assertThat(PromisedStates.State.of(new WalFixture(after).recovered))
          .as(what + ", started again")
          .isEqualTo(truth);
      return;
    }
    assertThat(PromisedStates.State.of(found)).as(what).isEqualTo(truth);
  }

  /** Checks that each entry considered intact is the last one written at its index. */
  private void checkTrue(String what, LogFragments fragments) {
    for (LogEntry entry : fragments.entries()) {
      if (!fragments.hardStateLost()) {
        assertThat(entry).as(what).isEqualTo(truth.entries().get((int) entry.index() - 1));
      }
    }
    if (!fragments.hardStateLost()) {
      for (LogPosition position : MemoryFragments.positions(fragments.positions())) {
        LogEntry entry = truth.entries().get((int) position.index() - 1);
        assertThat(position).as(what).isEqualTo(entry.position());
      }
      assertThat(fragments.last().index()).as(what).isEqualTo(truth.entries().size());
    }
  }

  private LogFragments filled(LogFragments fragments) {
    return MemoryFragments.of(
        LogPosition.ZERO,
        truth.entries(),
        List.of(),
        fragments.hardState(),
        false,
        fragments.commitIndex());
  }

  private MemoryDisk disk() {
    MemoryDisk disk = new MemoryDisk();
    intact.forEach((name, contents) -> disk.damage(name, contents.clone()));
    return disk;
  }

  private List<String> segments() {
    return intact.keySet().stream().filter(name -> name.startsWith("segment-")).toList();
  }

  private byte[] intact(String name) {
    return intact.getOrDefault(name, new byte[0]);
  }

  private String lastEntered() {
    String last = "";
    for (String name : segments()) {
      last = intact(name)[0] != 0 ? name : last;
    }
    return last;
  }

  private static int lastMarker(byte[] file) {
    int marker = -1;
    for (int at = 0; at + PAGE < file.length; at += PAGE) {
      marker =
          at > 0 && file[at] == 'R' && file[at + 6] == 2 && file[at + PAGE] == 'R' ? at : marker;
    }
    return marker;
  }

  private static int lastBatch(byte[] file, int before) {
    int batch = -1;
    for (int at = SECTOR; at < before; at += SECTOR) {
      batch = file[at] == 'R' && file[at + 3] == 'B' && file[at + 6] == 1 ? at : batch;
    }
    return batch;
  }
}
