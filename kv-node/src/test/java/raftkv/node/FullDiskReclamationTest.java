package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.state.model.KeyRange;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/** Deletes free a full disk even if they, or each checkpoint's gain, are small beside the store. */
@Tag("long")
final class FullDiskReclamationTest extends ValueCluster {
  /** Three values fill a file. */
  private static final int KEYS = 750;

  private static final int FILE_BYTES = 64 << 10;

  private long fullBytes;

  /** The free space stays constant, and lets each checkpoint evacuate about one file. */
  @BeforeEach
  void fillOneDisk() {
    start(keys(KEYS));
    third.disk.freeSpace(third.machine.heapBytes());
    for (int i = 0; i < 10 && !third.status().isOutOfSpace(); i++) {
      write(put("last" + i));
      pass(100);
    }
    pass(10_000);
    assertThat(third.status().isOutOfSpace()).isTrue();
    fullBytes = third.status().values().fileBytes();
  }

  private void delete(IntPredicate chosen) {
    List<TxnStep> steps =
        IntStream.range(0, KEYS)
            .filter(chosen)
            .<TxnStep>mapToObj(i -> new TxnStep.Remove(KeyRange.only(key("k" + i)), false))
            .toList();
    for (int i = 0; i < steps.size(); i += 125) {
      List<TxnStep> batch = steps.subList(i, Math.min(steps.size(), i + 125));
      write(new Txn(null, new TxnBranches(List.of(), batch, List.of())));
    }
    compact();
    awaitAgreement();
  }

  private void assertFrees(int files) {
    pass(30_000);
    assertThat(fullBytes - third.status().values().fileBytes())
        .isGreaterThanOrEqualTo((long) files * FILE_BYTES);
  }

  @Test
  void aFullNodeIsReadyOnlyWhileItsReadsComplete() {
    assertThat(third.status().isReady()).isTrue();

    network.loses = (from, message) -> from.equals(third.id);
    pass(4_000);

    assertThat(third.status().isReady()).isFalse();
  }

  @Test
  void aFewDeadFilesAreDeleted() {
    delete(i -> i < 18);
    assertFrees(5);
  }

  @Test
  void aFewMostlyDeadFilesAreEvacuated() {
    delete(i -> i < 27 && i % 3 != 0);
    assertFrees(5);
  }

  @Test
  void checkpointsContinueWhileEachFreesALittle() {
    delete(i -> i % 3 == 0);
    assertFrees(7);
  }

  @Test
  void reclamationContinuesWhileTheDiskIsNearlyFull() {
    third.disk.freeSpace(12 * FILE_BYTES);
    pass(12_000);
    assertThat(third.status().isOutOfSpace()).isFalse();

    delete(i -> i % 3 == 0);
    assertFrees(20);
  }
}
