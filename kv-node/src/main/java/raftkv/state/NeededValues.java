package raftkv.state;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.Entries;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvEntry;
import raftkv.state.model.MalformedInput;
import raftkv.state.model.Rejection;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnStep;
import raftkv.state.store.KvView;
import raftkv.values.ValueHandle;
import raftkv.values.ValuesNotLoaded;

/**
 * Finds the uncached values that applying a command needs. That is less than a {@link ValueSearch}
 * covers: limits count, and so does whether the result is withheld.
 */
final class NeededValues {
  /** Twice the keys that a transaction may touch by default: once for each branch. */
  static final long MAX_WORK = 1 << 18;

  private NeededValues() {}

  /** Looks only at the command. */
  static boolean mayExist(KvCommand.Operation operation) {
    return operation instanceof Txn txn
        ? !txn.readsAtApply().isEmpty()
        : operation instanceof KvCommand.OfKey ofKey && ofKey.answersWithEntry();
  }

  static List<ValueHandle> of(KvCommand.Operation operation, Entries entries, ReadView view) {
    if (operation instanceof Txn txn) {
      Set<ValueHandle> needed = new LinkedHashSet<>();
      long bytes = 0;
      for (TxnStep.Read read : txn.readsAtApply()) {
        if (bytes <= TxnValues.MAX_BYTES) {
          bytes += add(entriesOf(read, view), needed);
        }
      }
      return List.copyOf(needed);
    }
    try {
      operation.requireValues(entries);
      return List.of();
    } catch (ValuesNotLoaded missing) {
      return missing.handles();
    }
  }

  /** A cheap guess for a prefetch: the uncached values of the single keys that an entry names. */
  static List<ValueHandle> likely(LogEntry entry, KvView entries) {
    List<Bytes> keys = new ArrayList<>();
    try {
      if (entry.kind() == EntryKind.COMMAND
          && CommandCodec.decode(entry.body()) instanceof KvCommand.Operation operation) {
        operation.rangesRead((range, revision) -> addIfSingle(range, keys));
      }
    } catch (MalformedInput reportedByApply) {
      return List.of();
    }
    return keys.stream()
        .map(entries::get)
        .filter(Objects::nonNull)
        .map(KvEntry::handle)
        .filter(handle -> handle != null && handle.cached() == null)
        .toList();
  }

  private static void addIfSingle(KeyRange range, List<Bytes> keys) {
    if (range.isOneKey()) {
      keys.add(Bytes.wrap(range.from()));
    }
  }

  private static List<KvEntry> entriesOf(TxnStep.Read read, ReadView view) {
    try {
      return view.range(read.query(), read.atIndex()).entries();
    } catch (Rejection | ReadView.TooMuchWork alsoRejectedByApply) {
      return List.of();
    }
  }

  /** Returns the size of the added values. Adds none of a read that apply rejects as too large. */
  private static long add(List<KvEntry> read, Set<ValueHandle> needed) {
    List<ValueHandle> large = read.stream().map(KvEntry::handle).filter(Objects::nonNull).toList();
    if (large.stream().mapToLong(ValueHandle::length).sum() > TxnValues.MAX_BYTES) {
      return 0;
    }
    long bytes = 0;
    for (ValueHandle handle : large) {
      bytes += handle.cached() == null && needed.add(handle) ? handle.length() : 0;
    }
    return bytes;
  }
}
