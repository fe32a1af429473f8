package raftkv.state.model;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * What a transaction must satisfy whatever the state is: sizes, numbers, and no key that one index
 * would change twice. The two branches of a transaction exclude each other, so both may change the
 * same key.
 */
public final class TxnRules {
  /** The maximum number of operations of a transaction with all nested ones. */
  public static final int MAX_OPERATIONS = 1_024;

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

  /** Each level may have as many operations as the one around it has left. */
  private KvAnswer.@Nullable Refused sizes(TxnBranches branches, int maxOperations)
      throws Rejection {
    int then = branches.then().size();
    int otherwise = branches.otherwise().size();
    int longest = Math.max(branches.conditions().size(), Math.max(then, otherwise));
    operations += then + otherwise;
    if (longest > maxOperations || operations > MAX_OPERATIONS) {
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

  /** The keys that a list of operations may change. */
  private record Changes(TreeSet<byte[]> stored, List<KeyRange> removed) {
    static Changes none() {
      return new Changes(new TreeSet<>(Arrays::compareUnsigned), new ArrayList<>());
    }

    /** Adds changes that happen in the same transaction. */
    void add(Changes others) throws Rejection {
      for (byte[] key : others.stored) {
        unlessTwice(stored.contains(key) || isRemoved(key));
      }
      for (KeyRange range : others.removed) {
        unlessTwice(isStoredIn(range));
      }
      either(others);
    }

    void store(byte[] key) throws Rejection {
      unlessTwice(isRemoved(key) || !stored.add(key));
    }

    void remove(KeyRange range) throws Rejection {
      unlessTwice(isStoredIn(range));
      removed.add(range);
    }

    /** Adds changes that happen instead of these. */
    void either(Changes others) {
      stored.addAll(others.stored);
      removed.addAll(others.removed);
    }

    private boolean isRemoved(byte[] key) {
      return !removed.isEmpty() && removed.stream().anyMatch(range -> range.contains(key));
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
    Changes all = changes(branches.then());
    all.either(changes(branches.otherwise()));
    return all;
  }

  private static Changes changes(List<TxnStep> steps) throws Rejection {
    Changes all = Changes.none();
    for (TxnStep step : steps) {
      if (step instanceof TxnStep.Store store) {
        all.store(KvEntry.exact(store.key()));
      } else if (step instanceof TxnStep.Remove remove) {
        all.remove(remove.range());
      } else if (step instanceof TxnStep.Nested nested) {
        all.add(changes(nested.branches()));
      }
    }
    return all;
  }
}
