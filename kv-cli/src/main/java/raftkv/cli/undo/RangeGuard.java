package raftkv.cli.undo;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.client.Compare;
import raftkv.client.KeyRange;
import raftkv.client.KvEntry;
import raftkv.client.KvValue;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;

/**
 * One condition for a whole plan: no key under its prefix was written after the plan's index.
 * Conditions on the changed keys alone are too weak. From {a, b}, they let a plan for {a} and a
 * plan for {b} both succeed, and nothing is left.
 *
 * <p>A deleted key has no mod index, so the condition misses deletions. A plan that only deletes
 * therefore also rewrites one unchanged key, the <i>witness</i>. See ADR 140.
 */
final class RangeGuard {
  private final String prefix;
  private final long index;
  private long bytes;
  private boolean puts;
  private @Nullable KvEntry witness;
  private long witnessBytes = Long.MAX_VALUE;

  RangeGuard(String prefix, long index) {
    this.prefix = prefix;
    this.index = index;
    this.bytes = TxnLimits.guardedBytes(prefix, null);
  }

  String prefix() {
    return prefix;
  }

  void addWrite(String key, @Nullable KvValue value) {
    bytes += TxnLimits.writeBytes(key, value);
    puts |= value != null;
  }

  /** The smallest entry becomes the witness. */
  void addUnchanged(KvEntry entry) {
    long size = TxnLimits.writeBytes(entry.key(), entry.value());
    if (entry.leaseId() == 0 && size < witnessBytes) {
      witness = entry;
      witnessBytes = size;
    }
  }

  /** As {@link TxnLimits#exceeded}, including the witness. */
  @Nullable String exceeded(TxnLimits limits, long writes, long keys) {
    return puts || witness == null
        ? limits.exceeded(writes, bytes, keys)
        : limits.exceeded(writes + 1, bytes + witnessBytes, keys);
  }

  Txn transaction(List<TxnOperation> writes) {
    List<TxnOperation> all = new ArrayList<>(writes);
    if (!puts && witness != null) {
      all.add(TxnOperation.put(witness.key(), witness.value()));
    }
    Compare unchanged =
        Compare.number(
            KeyRange.prefix(prefix), Compare.Property.MOD_INDEX, Compare.Relation.LESS, index + 1);
    return new Txn(List.of(unchanged), all, List.of());
  }
}
