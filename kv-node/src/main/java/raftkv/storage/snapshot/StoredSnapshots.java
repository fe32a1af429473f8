package raftkv.storage.snapshot;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import raftkv.raft.LogPosition;

/**
 * The list of valid snapshots on the disk, and which of them are being sent to peers. The loop
 * reads it and the snapshot worker changes it, under a lock that is never held for long.
 */
final class StoredSnapshots {
  /** Newest first. */
  private final List<StoredSnapshot> files = new ArrayList<>();

  private final Map<LogPosition, Integer> senders = new HashMap<>();

  StoredSnapshots(List<StoredSnapshot> found) {
    files.addAll(found);
    sort();
  }

  synchronized @Nullable StoredSnapshot newest() {
    return files.isEmpty() ? null : files.get(0);
  }

  /** All snapshots, newest first. */
  synchronized List<StoredSnapshot> all() {
    return List.copyOf(files);
  }

  synchronized @Nullable StoredSnapshot at(LogPosition position) {
    for (StoredSnapshot file : files) {
      if (file.position().equals(position)) {
        return file;
      }
    }
    return null;
  }

  /** Whether this file is still stored, and was not replaced by one with the same contents. */
  @SuppressWarnings("ReferenceEquality")
  synchronized boolean isCurrent(StoredSnapshot file) {
    return at(file.position()) == file;
  }

  /** Adds a snapshot; replaces one of the same position. */
  synchronized void add(StoredSnapshot file) {
    remove(file.position());
    files.add(file);
    sort();
  }

  synchronized void remove(LogPosition position) {
    files.removeIf(stored -> stored.position().equals(position));
  }

  /**
   * Marks a snapshot as being sent, which keeps it from being pruned. Each call needs a {@link
   * #release}.
   */
  synchronized void hold(LogPosition position) {
    senders.merge(position, 1, Integer::sum);
  }

  synchronized void release(LogPosition position) {
    senders.computeIfPresent(position, (any, count) -> count == 1 ? null : count - 1);
  }

  /** The snapshots to delete if the newest {@code kept} are to stay; those being sent stay too. */
  synchronized List<StoredSnapshot> beyond(int kept) {
    List<StoredSnapshot> old = new ArrayList<>();
    for (int i = kept; i < files.size(); i++) {
      if (!senders.containsKey(files.get(i).position())) {
        old.add(files.get(i));
      }
    }
    return old;
  }

  private void sort() {
    Comparator<StoredSnapshot> byIndex = Comparator.comparingLong(file -> file.position().index());
    files.sort(byIndex.reversed());
  }
}
