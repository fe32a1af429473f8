package raftkv.state.image;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.state.model.KvEntry;
import raftkv.state.store.History;
import raftkv.state.store.KvStore;

/**
 * Links the changes of a snapshot to the versions that they wrote. All versions of a key share its
 * array.
 */
final class HistoryBuilder {
  @SuppressWarnings("ArrayRecordComponent") // Never compared; a wrapper would cost memory.
  private record Unlinked(
      long index, byte[] key, @Nullable KvEntry before, @Nullable KvEntry current) {}

  private final Deque<Unlinked> changes = new ArrayDeque<>();
  private final BitSet deletes = new BitSet();

  /** The arrays of the keys that exist only in the history. */
  private final Map<byte[], byte[]> deletedKeys = new TreeMap<>(Arrays::compareUnsigned);

  /** Adds the next change in log order. */
  void add(StateBuilder.PastChange change, KvStore entries) {
    byte[] read = KvEntry.exact(change.key());
    KvEntry current = entries.get(read);
    byte[] key =
        current == null ? deletedKeys.computeIfAbsent(read, first -> first) : current.keyArray();
    KvEntry before = change.before();
    deletes.set(changes.size(), change.isDelete());
    changes.add(
        new Unlinked(change.index(), key, before == null ? null : before.withKey(key), current));
  }

  /**
   * A change wrote the version that the next change of its key replaced, or else the current one.
   * So the changes are linked from newest to oldest. Each record is freed as its successor is made.
   */
  void moveTo(History history) {
    deletedKeys.clear();
    long oldest = changes.isEmpty() ? 0 : changes.getFirst().index;
    Map<Bytes, KvEntry> replacedLater = new HashMap<>();
    Deque<History.Change> linked = new ArrayDeque<>(changes.size());
    while (!changes.isEmpty()) {
      Unlinked change = changes.removeLast();
      KvEntry after = null;
      if (!deletes.get(changes.size())) {
        KvEntry replaced = replacedLater.remove(Bytes.wrap(change.key));
        after = replaced == null ? change.current : replaced;
      }
      if (change.before != null && change.before.modIndex() >= oldest) {
        replacedLater.put(Bytes.wrap(change.key), change.before);
      }
      linked.push(new History.Change(change.index, change.before, after));
    }
    while (!linked.isEmpty()) {
      history.admit(linked.pop());
    }
  }
}
