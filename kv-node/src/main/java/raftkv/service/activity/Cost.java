package raftkv.service.activity;

import java.util.List;
import raftkv.state.ReadView;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.RevokeLease;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnResult;
import raftkv.state.model.TxnStep;

/**
 * What a request costs the cluster, estimated from its keys and bytes. Unlike a measured time, the
 * estimate does not grow when a request is merely delayed by others. The unit is that of {@link
 * ReadView}: visiting one key.
 */
public final class Cost {
  /** The approximate CPU time of one unit. */
  public static final long NANOS_PER_UNIT = 500;

  /** Serializing this many bytes costs about as much as visiting a key. */
  public static final int BYTES_PER_UNIT = 512;

  private static final int PER_READ = 8;
  private static final int PER_WRITE = 32;

  /** Every member logs, applies and later checkpoints what is written. */
  private static final int WRITE_FACTOR = 8;

  private Cost() {}

  /** The cost of a read, or of a message of watch events. */
  public static long ofRead(long visitedKeys, long responseBytes) {
    return PER_READ + visitedKeys + responseBytes / BYTES_PER_UNIT;
  }

  /** The cost of a write, without the bytes of its response. */
  public static long ofWrite(long keys, long commandBytes) {
    return PER_WRITE + WRITE_FACTOR * keys + WRITE_FACTOR * commandBytes / BYTES_PER_UNIT;
  }

  /** The keys that a command names. A range counts as one, and of two branches the larger. */
  public static long keysOf(KvCommand command) {
    return command instanceof Txn txn ? keysOf(txn.branches()) : 1;
  }

  private static long keysOf(TxnBranches branches) {
    return branches.conditions().size()
        + Math.max(keysOf(branches.then()), keysOf(branches.otherwise()));
  }

  private static long keysOf(List<TxnStep> steps) {
    long keys = 0;
    for (int i = 0; i < steps.size(); i++) {
      keys += steps.get(i) instanceof TxnStep.Nested nested ? keysOf(nested.branches()) : 1;
    }
    return keys;
  }

  /** The keys that a command has changed or read, with all those of its ranges or its lease. */
  public static long keysOf(KvAnswer answer) {
    if (answer instanceof Txn.Done done) {
      return keysOf(done.result());
    }
    return answer instanceof RevokeLease.Done revoked ? revoked.keys() : 1;
  }

  private static long keysOf(TxnResult result) {
    if (result instanceof TxnResult.Branch branch) {
      long keys = 0;
      for (int i = 0; i < branch.results().size(); i++) {
        keys += keysOf(branch.results().get(i));
      }
      return keys;
    }
    if (result instanceof TxnResult.Found found) {
      return found.range().entries().size();
    }
    return result instanceof TxnResult.Removed removed ? removed.count() : 1;
  }
}
