package raftkv.service.activity;

import java.util.List;
import raftkv.state.KvStateMachine;
import raftkv.state.ReadView;
import raftkv.state.model.Compare;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvEntry;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.RevokeLease;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnResult;
import raftkv.state.model.TxnStep;
import raftkv.state.store.History;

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

  /** So that the writes in flight have no more results than the leader admits. */
  private static final int RESULT_BYTES_PER_UNIT = 128;

  private Cost() {}

  /** The cost of a read, or of a message of watch events. */
  public static long ofRead(long visitedKeys, long responseBytes) {
    return PER_READ + visitedKeys + responseBytes / BYTES_PER_UNIT;
  }

  /** The cost of a write, without the bytes of its response. */
  public static long ofWrite(long keys, long commandBytes) {
    return PER_WRITE + WRITE_FACTOR * keys + WRITE_FACTOR * commandBytes / BYTES_PER_UNIT;
  }

  /**
   * What a write would cost in the present state, with the keys of its ranges or its lease and the
   * values that it reads. Takes logarithmic time for each range.
   */
  public static long expected(KvCommand command, long commandBytes, KvStateMachine state) {
    long keys = 1;
    if (command instanceof Txn txn) {
      keys = expectedKeys(txn.branches(), state);
    } else if (command instanceof RevokeLease revoke) {
      keys = state.leases().keyCount(revoke.lease());
    }
    return ofWrite(keys, commandBytes) + state.expectedResultBytes(command) / RESULT_BYTES_PER_UNIT;
  }

  private static long expectedKeys(TxnBranches branches, KvStateMachine state) {
    long keys = 0;
    for (int i = 0; i < branches.conditions().size(); i++) {
      Compare condition = branches.conditions().get(i);
      keys += visit(condition.range(), condition.property() == Compare.Property.VALUE, state);
    }
    return keys
        + Math.max(expectedKeys(branches.then(), state), expectedKeys(branches.otherwise(), state));
  }

  private static long expectedKeys(List<TxnStep> steps, KvStateMachine state) {
    long keys = 0;
    for (int i = 0; i < steps.size(); i++) {
      keys +=
          switch (steps.get(i)) {
            case TxnStep.Nested(var branches) -> expectedKeys(branches, state);
            case TxnStep.Remove(var range, _) -> visit(range, false, state);
            case TxnStep.Read read -> expectedKeys(read, state);
            case TxnStep.Store store ->
                store.keepsValue() ? visit(KeyRange.only(store.key()), true, state) : 1;
          };
    }
    return keys;
  }

  /** A read of the past also undoes every change since then. */
  private static long expectedKeys(TxnStep.Read read, KvStateMachine state) {
    RangeQuery query = read.query();
    History.View history = read.atIndex() == 0 ? null : state.history();
    long undone = history == null ? 0 : history.end - history.numberOf(read.atIndex());
    boolean sortsValues = query.order().by() == RangeQuery.By.VALUE;
    return undone + query.visitedKeys(visit(query.range(), sortsValues, state));
  }

  /** The keys of a range. Its values count as further keys, by the size of the first one. */
  private static long visit(KeyRange range, boolean withValues, KvStateMachine state) {
    long keys = range.isOneKey() ? 1 : Math.max(1, state.now().count(range));
    if (!withValues) {
      return keys;
    }
    List<KvEntry> first = state.now().range(RangeQuery.page(range, 1, false, false)).entries();
    return first.isEmpty() ? keys : keys * (1 + first.get(0).valueLength() / BYTES_PER_UNIT);
  }

  /**
   * The keys that a command compares in the present state, and one for each operation of its larger
   * branch. Only the answer says which branch ran, and so which of its ranges count.
   */
  public static long keysOf(KvCommand command, KvStateMachine state) {
    return command instanceof Txn txn ? keysOf(txn.branches(), state) : 1;
  }

  private static long keysOf(TxnBranches branches, KvStateMachine state) {
    long keys = 0;
    for (int i = 0; i < branches.conditions().size(); i++) {
      keys += visit(branches.conditions().get(i).range(), false, state);
    }
    return keys + Math.max(keysOf(branches.then(), state), keysOf(branches.otherwise(), state));
  }

  private static long keysOf(List<TxnStep> steps, KvStateMachine state) {
    long keys = 0;
    for (int i = 0; i < steps.size(); i++) {
      keys += steps.get(i) instanceof TxnStep.Nested nested ? keysOf(nested.branches(), state) : 1;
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
