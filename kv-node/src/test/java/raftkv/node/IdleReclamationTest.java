package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.ports.ValueStore;
import raftkv.state.model.KeyRange;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;
import raftkv.storage.values.FileValueStore;

/** No write makes a checkpoint due on an idle node, so its garbage has to. */
final class IdleReclamationTest extends ValueCluster {
  private static final int FILE_BYTES = 64 << 10;

  private int checkpoints;

  /** A slow reader keeps the files of the deleted values, so no attempt succeeds. */
  @Test
  void attemptsContinueAtGrowingIntervalsWhileTheGarbageStays() {
    // With so little space, the node keeps no old log, so its values are in value files.
    third.disk.freeSpace(5 * FILE_BYTES);
    start(keys(30));
    third.checkpoint();
    ValueStore.Pin reader =
        new FileValueStore(third.directory().values(), Runnable::run, Runnable::run).pin();
    TxnStep deleteAll = new TxnStep.Remove(KeyRange.prefix(key("k")), false);
    write(new Txn(null, new TxnBranches(List.of(), List.of(deleteAll), List.of())));
    compact();
    pass(20_000);
    third.disk.guard(call -> checkpoints += call.matches("rename .*\\.snap") ? 1 : 0);

    for (int millis : new int[] {30_000, 40_000, 80_000}) {
      checkpoints = 0;
      pass(millis);
      assertThat(checkpoints).as("checkpoints in the next %d ms", millis).isEqualTo(1);
    }

    assertThat(third.status().values().fileBytes()).isGreaterThan(20L * VALUE_BYTES);
    reader.release();
    pass(3_000);
    assertThat(third.status().values().fileBytes()).isLessThan(5L * VALUE_BYTES);
  }
}
