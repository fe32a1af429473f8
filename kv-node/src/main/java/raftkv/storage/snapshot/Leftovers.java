package raftkv.storage.snapshot;

import java.util.Set;
import java.util.TreeSet;
import raftkv.ports.Disk;
import raftkv.storage.io.QuietCleanup;

/**
 * Unfinished snapshots that could not be deleted, because on some file systems even that fails on a
 * full disk. They would otherwise keep their space until the next start. Owned by the worker.
 */
final class Leftovers {
  private final Disk disk;
  private final Set<String> names = new TreeSet<>();

  Leftovers(Disk disk) {
    this.disk = disk;
  }

  /** Deletes the file now, or at a later {@link #retry}. */
  void delete(String name) {
    if (!QuietCleanup.delete(disk, name)) {
      names.add(name);
    }
  }

  /** Called when a new file takes the name. */
  void forget(String name) {
    names.remove(name);
  }

  void retry() {
    names.removeIf(name -> QuietCleanup.delete(disk, name));
  }
}
