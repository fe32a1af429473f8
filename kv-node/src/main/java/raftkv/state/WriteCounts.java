package raftkv.state;

import raftkv.state.model.CompareAndSet;
import raftkv.state.model.Delete;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.Put;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnResult;

/**
 * The writes that this process has applied, for the metrics. They are not part of the replicated
 * state, so a snapshot neither contains nor resets them. Owned by the loop.
 */
public final class WriteCounts {
  private long puts;
  private long deletes;
  private long transactions;

  /**
   * The counts at one moment.
   *
   * @param deletes as in etcd, a range is one delete, and so is each key of a lease that ends
   * @param transactions those with a condition or several operations; etcd's API also sends a
   *     single put as a transaction
   */
  public record Totals(long puts, long deletes, long transactions) {}

  WriteCounts() {}

  Totals totals() {
    return new Totals(puts, deletes, transactions);
  }

  /** Counts an applied operation, after which the store has {@code fewerKeys} fewer keys. */
  void add(KvCommand.Operation operation, KvAnswer answer, long fewerKeys) {
    if (answer instanceof Put.Done) {
      puts++;
    } else if (answer instanceof Delete.Done) {
      deletes++;
    } else if (answer instanceof CompareAndSet.Done done) {
      transactions++;
      puts += done.succeeded() ? 1 : 0;
    } else if (operation instanceof Txn txn && answer instanceof Txn.Done done) {
      if (!txn.branches().conditions().isEmpty() || done.result().results().size() > 1) {
        transactions++;
      }
      add(done.result());
    } else {
      deletes += fewerKeys;
    }
  }

  private void add(TxnResult result) {
    switch (result) {
      case TxnResult.Stored _ -> puts++;
      case TxnResult.Removed _ -> deletes++;
      case TxnResult.Branch(_, var results) -> results.forEach(this::add);
      case TxnResult.Found _ -> {}
    }
  }
}
