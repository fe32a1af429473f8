package raftkv.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.Fence;
import raftkv.ports.StateHash;

/** Safety rule 7.1: the fence is reported only once it is durable. */
class FileFenceStoreTest {
  private static final Fence FENCE =
      new Fence(1_024, new StateHash(1, -2), new StateHash(3, Long.MIN_VALUE));

  private final MemoryDisk disk = new MemoryDisk();
  private final List<String> told = new ArrayList<>();
  private final List<Runnable> later = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();

  private void note(@Nullable StorageFailure failure) {
    told.add(failure == null ? "forced" : failure.exitCode() + " " + failure.getMessage());
  }

  private FileFenceStore open(MemoryDisk of) {
    return FileFenceStore.open(of, Runnable::run, later::add, warnings::add);
  }

  private static @Nullable Fence found(MemoryDisk disk) {
    return FileFenceStore.find(disk);
  }

  @Test
  void emptyDirectoryIsNotFenced() {
    assertThat(found(disk)).isNull();
  }

  @Test
  void raisedFenceIsFoundAgainAfterPowerCut() {
    open(disk).raise(FENCE, this::note);

    assertThat(told).containsExactly("forced");
    MemoryDisk left = disk.crash(PowerCutOutcome.none());
    assertThat(found(left)).isEqualTo(FENCE);
    assertThat(open(left).raised()).isEqualTo(FENCE);
  }

  @Test
  void markerOfAPartialStateSurvivesAPowerCutUntilItIsCleared() {
    open(disk).markPartial();
    MemoryDisk marked = disk.crash(PowerCutOutcome.none());
    FileFenceStore store = open(marked);
    assertThat(store.isPartial()).isTrue();
    assertThat(store.raised()).isNull();

    store.markPartial();
    store.clearPartial(this::note);

    assertThat(told).containsExactly("forced");
    assertThat(open(marked.crash(PowerCutOutcome.none())).isPartial()).isFalse();
  }

  /** After a crash at any call, the fence is there and intact if it was reported. */
  @Test
  void crashAtAnyCallLeavesNoFenceOrAnIntactOne() {
    for (int calls = 0; calls < 12; calls++) {
      for (PowerCutOutcome outcome : List.of(PowerCutOutcome.none(), PowerCutOutcome.all())) {
        MemoryDisk crashing = new MemoryDisk();
        FileFenceStore store = open(crashing);
        int[] left = {calls};
        crashing.guard(call -> {
          if (left[0]-- == 0) {
            throw new MemoryDisk.PowerCut(call);
          }
        });
        told.clear();
        try {
          store.raise(FENCE, this::note);
        } catch (MemoryDisk.PowerCut expected) {
          assertThat(told).isEmpty();
        }
        Fence after = found(crashing.crash(outcome));
        assertThat(after).isEqualTo(after == null && told.isEmpty() ? null : FENCE);
      }
    }
  }

  /** The fence is reported as lifted only once that is durable (safety rule 7.1). */
  @Test
  void loweredFenceIsGoneAfterPowerCut() {
    for (int calls = 0; calls < 6; calls++) {
      MemoryDisk crashing = new MemoryDisk();
      FileFenceStore store = open(crashing);
      store.raise(FENCE, this::note);
      int[] left = {calls};
      crashing.guard(call -> {
        if (left[0]-- == 0) {
          throw new MemoryDisk.PowerCut(call);
        }
      });
      told.clear();
      try {
        store.lower(this::note);
      } catch (MemoryDisk.PowerCut expected) {
        assertThat(told).isEmpty();
      }

      Fence after = found(crashing.crash(PowerCutOutcome.none()));

      assertThat(after).as("at call %d", calls).isEqualTo(told.isEmpty() ? FENCE : null);
    }
  }

  @Test
  void unfinishedFileOfAnEarlierAttemptIsIgnored() {
    disk.damage("fence.tmp", new byte[] {1, 2, 3});
    assertThat(found(disk)).isNull();

    open(disk).raise(FENCE, this::note);

    assertThat(found(disk)).isEqualTo(FENCE);
  }

  @Test
  void failedForceIsReportedWithItsExitCode() {
    FileFenceStore store = open(disk);
    disk.guard(call -> {
      if (call.startsWith("force")) {
        throw new IOException("no space");
      }
    });

    store.raise(FENCE, this::note);

    assertThat(told).hasSize(1);
    assertThat(told.get(0)).startsWith(ExitCode.WRITE_FAILED.toString()).contains("no space");
  }

  /** On a full disk the store keeps trying; it reports neither success nor failure. */
  @Test
  void triesAgainUntilThereIsSpace() {
    FileFenceStore store = open(disk);
    disk.guard(MemoryDisk.Guard.fail("write", "No space left on device"));

    store.raise(FENCE, this::note);
    later.remove(0).run();
    assertThat(told).isEmpty();
    assertThat(warnings)
        .containsExactly(
            "disk/fence cannot be written: No space left on device (IOException); retrying");
    disk.guard(call -> {});
    later.remove(0).run();

    assertThat(told).containsExactly("forced");
    assertThat(later).isEmpty();
    assertThat(found(disk.crash(PowerCutOutcome.none()))).isEqualTo(FENCE);
  }

  /** A fence holds until its file is deleted. */
  @Test
  void triesToLowerAgainDuringAShortage() {
    FileFenceStore store = open(disk);
    store.raise(FENCE, this::note);
    told.clear();
    disk.guard(MemoryDisk.Guard.fail("delete", "No space left on device"));

    store.lower(this::note);
    assertThat(told).isEmpty();
    assertThat(found(disk)).isEqualTo(FENCE);
    disk.guard(call -> {});
    later.remove(0).run();

    assertThat(told).containsExactly("forced");
    assertThat(found(disk.crash(PowerCutOutcome.none()))).isNull();
  }

  @Test
  void refusesEveryDamagedByte() {
    open(disk).raise(FENCE, this::note);
    byte[] whole = disk.contents(FileFenceStore.NAME);
    for (int i = 0; i < whole.length; i++) {
      byte[] damaged = whole.clone();
      damaged[i] ^= 0x10;
      disk.damage(FileFenceStore.NAME, damaged);

      assertThatThrownBy(() -> found(disk))
          .isInstanceOfSatisfying(
              StorageFailure.class,
              failure -> assertThat(failure.exitCode()).isEqualTo(ExitCode.DAMAGED));
    }
  }

  @Test
  void cutOrLongerFileIsRefused() {
    open(disk).raise(FENCE, this::note);
    byte[] whole = disk.contents(FileFenceStore.NAME);
    disk.damage(FileFenceStore.NAME, Arrays.copyOf(whole, 20));
    assertThatThrownBy(() -> found(disk)).isInstanceOf(StorageFailure.class);

    disk.damage(FileFenceStore.NAME, Arrays.copyOf(whole, 60));
    assertThatThrownBy(() -> found(disk)).isInstanceOf(StorageFailure.class);
  }
}
