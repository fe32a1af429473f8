package raftkv.state.image;

import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.ports.FormatLevel;
import raftkv.ports.StateCapture;
import raftkv.ports.StateHash;
import raftkv.ports.ValueIndex;
import raftkv.raft.Bytes;
import raftkv.raft.Check;
import raftkv.raft.Membership;
import raftkv.state.model.KvLimits;
import raftkv.state.sessions.EvictedIds;
import raftkv.state.sessions.Session;
import raftkv.state.store.CapturedTable;
import raftkv.state.store.KvView;
import raftkv.values.ValueHandle;

/**
 * The whole replicated state at one log index. Immutable; for any thread.
 *
 * @param evictedThrough the highest creation index of an evicted session, 0 if there is none
 * @param evictedIds the filter of their ids; null if there is none
 * @param model what level 2 adds; null at level 1
 */
public record KvCapture(
    long index,
    StateHash hash,
    Membership membership,
    KvLimits limits,
    long evictedThrough,
    @Nullable EvictedIds evictedIds,
    KvView entries,
    CapturedTable.View<Session> sessions,
    @Nullable ModelCapture model)
    implements StateCapture {
  @Override
  public Iterator<Bytes> pieces() {
    return new StateWriter(this);
  }

  @Override
  public Iterator<List<ValueHandle>> valueHandles() {
    return model == null || !FormatLevel.of(model.level()).storesValuesOnDisk()
        ? Collections.emptyIterator()
        : new LargeEntries(entries, model.history()).handles();
  }

  @Override
  public long currentValueBytes() {
    long[] bytes = {0};
    entries.scan(entry -> {
      bytes[0] += entry.handle() == null ? 0 : entry.valueLength();
      return true;
    });
    return bytes[0];
  }

  @Override
  public ValueIndex valueIndex() {
    return new LargeEntries(entries, Check.present(model, "the state has a history").history());
  }
}
