package raftkv.state;

import java.util.LinkedHashMap;
import org.jspecify.annotations.Nullable;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.Txn;

/**
 * Hands the results that apply has {@link Txn.Withheld withheld} to the requests that wait for them
 * on this node. The other replicas keep nothing. Not part of the replicated state. Owned by the
 * loop.
 */
public final class LocalResults {
  /** Bounds the heap. Once the open tickets hold this many entries, large results are dropped. */
  private static final int MAX_ENTRIES = 1 << 18;

  private static final int ALWAYS_KEPT_ENTRIES = 16;

  private record Kept(Txn.@Nullable Done result, int entries) {}

  private static final Kept NOTHING = new Kept(null, 0);

  private final LinkedHashMap<Long, Kept> byTicket = new LinkedHashMap<>();
  private long entries;

  LocalResults() {}

  /** Keeps the result of the transaction with this ticket, until {@link #close}. */
  public void open(long ticket) {
    byTicket.put(ticket, NOTHING);
  }

  /** Returns the result, or null. The index guards against a ticket of an earlier process. */
  public Txn.@Nullable Done find(long ticket, long index) {
    Txn.Done result = byTicket.getOrDefault(ticket, NOTHING).result;
    return result != null && result.index() == index ? result : null;
  }

  public void close(long ticket) {
    Kept kept = byTicket.remove(ticket);
    entries -= kept == null ? 0 : kept.entries;
  }

  /** Returns what apply reports for this result. That is the same on all replicas. */
  KvAnswer report(KvCommand command, KvAnswer result) {
    if (!(command instanceof Txn txn && result instanceof Txn.Done done && txn.withholds(done))) {
      return result;
    }
    Kept before = byTicket.get(txn.ticket());
    if (before != null) {
      int count = done.result().entries().size();
      if (entries < MAX_ENTRIES || count <= ALWAYS_KEPT_ENTRIES) {
        byTicket.put(txn.ticket(), new Kept(done, count));
        entries += count - before.entries;
      }
    }
    return new Txn.Withheld(done.index());
  }

  /** Drops the results of a state that is replaced, perhaps because it has diverged. */
  void forget() {
    byTicket.replaceAll((ticket, kept) -> NOTHING);
    entries = 0;
  }
}
