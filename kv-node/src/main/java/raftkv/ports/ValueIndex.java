package raftkv.ports;

import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.values.ValueHandle;
import raftkv.values.ValueVersion;

/** The large values of a captured state. Not used on the loop. */
public interface ValueIndex {
  /**
   * Where a scan continues: first through the keys, then through the history. It is valid in later
   * captures of the same state. A version that is replaced meanwhile moves to the end of the
   * history, so none is missed.
   *
   * @param key the next key; null after the last
   * @param change the number of the next change
   * @param endChange the end of the history when the last key was visited
   */
  record Cursor(@Nullable Bytes key, long change, long endChange) {
    public static final Cursor START = new Cursor(Bytes.EMPTY, 0, 0);

    public boolean isAtEnd() {
      return key == null && change >= endChange;
    }
  }

  /** Visits a bounded number of values, and stops early after the visitor has returned false. */
  Cursor scan(Cursor from, Predicate<StoredValue> visitor);

  /** Finds those of the versions that the state has, in at most one pass over the history. */
  Map<ValueVersion, ValueHandle> find(List<ValueVersion> versions);
}
