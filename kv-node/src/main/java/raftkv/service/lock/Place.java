package raftkv.service.lock;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.state.KvStateMachine;
import raftkv.state.model.KvEntry;

/**
 * A key in a line. Places are ordered by age, and keys from one transaction by name.
 *
 * @param createIndex the fencing token; it also distinguishes a key from a later one of its name
 */
public record Place(Bytes key, long createIndex) implements Comparable<Place> {
  static Place of(KvEntry entry) {
    return new Place(entry.key(), entry.createIndex());
  }

  /** The current entry, or null if this key was deleted, even if it was created again. */
  @Nullable KvEntry entryIn(KvStateMachine machine) {
    KvEntry entry = machine.now().get(key);
    return entry != null && entry.createIndex() == createIndex ? entry : null;
  }

  @Override
  public int compareTo(Place other) {
    return createIndex != other.createIndex
        ? Long.compare(createIndex, other.createIndex)
        : Arrays.compareUnsigned(KvEntry.exact(key), KvEntry.exact(other.key));
  }
}
