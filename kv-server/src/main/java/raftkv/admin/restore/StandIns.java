package raftkv.admin.restore;

import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.state.model.Compare;
import raftkv.state.model.CompareAndSet;
import raftkv.state.model.Condition;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvEntry;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;
import raftkv.state.store.KvView;
import raftkv.values.ValueHandle;

/**
 * Finds bytes that make a command change the keys exactly as it did with a value that is now lost.
 *
 * <ul>
 *   <li>Responses are not restored, so only the length of a returned value matters.
 *   <li>A put that keeps the value keeps its handle, so the stand-in is never stored.
 *   <li>The checksum and the entry's hash decide a test for equality.
 *   <li>Nothing decides a test for order.
 * </ul>
 */
final class StandIns {
  private final ValueHandle lost;
  private final KvView entries;
  private final Set<Bytes> unequal = new HashSet<>();
  private byte @Nullable [] original;
  private boolean undecidable;

  private StandIns(ValueHandle lost, KvView entries) {
    this.lost = lost;
    this.entries = entries;
  }

  /** Returns null if the command's effect cannot be known. */
  static byte @Nullable [] find(ValueHandle lost, KvCommand command, KvView entries) {
    StandIns search = new StandIns(lost, entries);
    if (command instanceof Txn txn) {
      search.visit(txn.branches());
    } else if (command instanceof CompareAndSet swap
        && swap.condition() instanceof Condition.ValueIs condition) {
      search.compare(KeyRange.only(swap.key()), condition.expected().bytes(), true);
    }
    return search.original != null || search.undecidable ? search.original : search.filler();
  }

  private void visit(TxnBranches branches) {
    for (Compare condition : branches.conditions()) {
      if (condition.property() == Compare.Property.VALUE) {
        boolean equality =
            condition.relation() == Compare.Relation.EQUAL
                || condition.relation() == Compare.Relation.NOT_EQUAL;
        compare(condition.range(), condition.value(), equality);
      }
    }
    branches.then().forEach(this::visit);
    branches.otherwise().forEach(this::visit);
  }

  private void visit(TxnStep step) {
    if (step instanceof TxnStep.Nested nested) {
      visit(nested.branches());
    } else if (step instanceof TxnStep.Read read
        && read.query().order().by() == RangeQuery.By.VALUE) {
      // The order selects the returned entries, whose size can get the transaction rejected.
      undecidable = true;
    }
  }

  private void compare(KeyRange range, Bytes operand, boolean equality) {
    entries.scan(
        range,
        false,
        entry -> {
          if (lost.equals(entry.handle())) {
            compare(entry, operand, equality);
          }
          return true;
        });
  }

  private void compare(KvEntry entry, Bytes operand, boolean equality) {
    if (operand.length() != lost.length() || ValueHandle.checksumOf(operand) != lost.checksum()) {
      unequal.add(operand);
      undecidable |= !equality;
      return;
    }
    if (entry.hasValue(operand)) {
      original = operand.toByteArray();
    } else {
      undecidable = true;
    }
  }

  private byte[] filler() {
    byte[] filler = new byte[lost.length()];
    for (int attempt = 1; unequal.contains(Bytes.wrap(filler)); attempt++) {
      ByteBuffer.wrap(filler).putInt(attempt);
    }
    return filler;
  }
}
