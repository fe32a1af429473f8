package raftkv.state.model;

import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * What a transaction must satisfy whatever the state is: sizes, numbers, and no key that one index
 * would change twice. The two branches of a transaction exclude each other, so both may change the
 * same key.
 */
public final class TxnRules {
  /** A transaction with all nested ones may have this many operations, or two full lists. */
  private static final int MIN_TOTAL_OPERATIONS = 1_024;

  private final KvLimits limits;
  private int operations;

  private TxnRules(KvLimits limits) {
    this.limits = limits;
  }

  /** Returns why the transaction is refused, or null. */
  public static KvAnswer.@Nullable Refused refusalOf(TxnBranches branches, KvLimits limits) {
    try {
      TxnRules rules = new TxnRules(limits);
      KvAnswer.Refused tooLarge = rules.sizes(branches, limits.maxBatchOperations());
      if (tooLarge == null && (isCompound(branches.then()) || isCompound(branches.otherwise()))) {
        changes(branches);
      }
      return tooLarge;
    } catch (Rejection rejection) {
      return rejection.answer(0);
    }
  }

  /** Checks a transaction that cannot write. Only its number of operations can break a rule. */
  public static void checkReadOnly(TxnBranches branches, KvLimits limits) throws Rejection {
    new TxnRules(limits).sizes(branches, limits.maxBatchOperations());
  }

  /** Each level may have as many operations as the one around it has left. */
  private KvAnswer.@Nullable Refused sizes(TxnBranches branches, int maxOperations)
      throws Rejection {
    int then = branches.then().size();
    int otherwise = branches.otherwise().size();
    int longest = Math.max(branches.conditions().size(), Math.max(then, otherwise));
    operations += then + otherwise;
    int maxTotal = Math.max(MIN_TOTAL_OPERATIONS, 2 * limits.maxBatchOperations());
    if (longest > maxOperations || operations > maxTotal) {
      throw new Rejection(Rejection.Reason.TOO_MANY_OPERATIONS, limits.maxBatchOperations());
    }
    for (List<TxnStep> steps : List.of(branches.then(), branches.otherwise())) {
      for (TxnStep step : steps) {
        KvAnswer.Refused tooLarge =
            step instanceof TxnStep.Nested nested
                ? sizes(nested.branches(), maxOperations - longest)
                : step instanceof TxnStep.Store store
                    ? limits.refusalOf(store.key(), store.value().bytes().length())
                    : null;
        if (tooLarge != null) {
          return tooLarge;
        }
      }
    }
    return null;
  }

  /** A single operation, as in most transactions, cannot change a key twice. */
  private static boolean isCompound(List<TxnStep> steps) {
    return steps.size() > 1 || (steps.size() == 1 && steps.get(0) instanceof TxnStep.Nested);
  }

  /**
   * The keys that a list of operations may change. Each step takes logarithmic time, and of two
   * sets the smaller is always added to the larger, however deep the nesting is.
   */
  private static final class Changes {
    private final TreeSet<byte[]> stored = new TreeSet<>(Arrays::compareUnsigned);

    /** By their first key. Ranges that overlap are joined. */
    private final TreeMap<byte[], KeyRange> removed = new TreeMap<>(Arrays::compareUnsigned);

    /** Joins changes that happen in the same transaction. Returns one of the two objects. */
    Changes and(Changes others) throws Rejection {
      if (size() < others.size()) {
        return others.and(this);
      }
      for (byte[] key : others.stored) {
        unlessTwice(stored.contains(key) || isRemoved(key));
      }
      for (KeyRange range : others.removed.values()) {
        unlessTwice(isStoredIn(range));
      }
      return or(others);
    }

    /** Joins changes that happen instead of these. Returns one of the two objects. */
    Changes or(Changes others) {
      if (size() < others.size()) {
        return others.or(this);
      }
      stored.addAll(others.stored);
      others.removed.values().forEach(this::addRemoved);
      return this;
    }

    void store(byte[] key) throws Rejection {
      unlessTwice(isRemoved(key) || !stored.add(key));
    }

    void remove(KeyRange range) throws Rejection {
      unlessTwice(isStoredIn(range));
      if (!range.isEmpty()) {
        addRemoved(range);
      }
    }

    private void addRemoved(KeyRange range) {
      KeyRange before = removedAt(range.from());
      KeyRange joined = before == null ? range : range.span(before);
      Iterator<KeyRange> later = removed.tailMap(joined.from()).values().iterator();
      while (later.hasNext()) {
        KeyRange next = later.next();
        if (!joined.overlaps(next)) {
          break;
        }
        joined = joined.span(next);
        later.remove();
      }
      removed.put(joined.from(), joined);
    }

    private int size() {
      return stored.size() + removed.size();
    }

    private boolean isRemoved(byte[] key) {
      return removedAt(key) != null;
    }

    private @Nullable KeyRange removedAt(byte[] key) {
      Map.Entry<byte[], KeyRange> before = removed.floorEntry(key);
      return before != null && before.getValue().contains(key) ? before.getValue() : null;
    }

    private boolean isStoredIn(KeyRange range) {
      byte[] next = stored.ceiling(range.from());
      return next != null && range.contains(next);
    }

    private static void unlessTwice(boolean twice) throws Rejection {
      if (twice) {
        throw new Rejection(Rejection.Reason.DUPLICATE_KEY, 0);
      }
    }
  }

  private static Changes changes(TxnBranches branches) throws Rejection {
    return changes(branches.then()).or(changes(branches.otherwise()));
  }

  private static Changes changes(List<TxnStep> steps) throws Rejection {
    Changes all = new Changes();
    for (TxnStep step : steps) {
      switch (step) {
        case TxnStep.Store store -> all.store(KvEntry.exact(store.key()));
        case TxnStep.Remove(var range, _) -> all.remove(range);
        case TxnStep.Nested(var branches) -> all = all.and(changes(branches));
        case TxnStep.Read _ -> {}
      }
    }
    return all;
  }
}
