package raftkv.storage.snapshot;

import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.ports.Disk;
import raftkv.raft.LogPosition;
import raftkv.storage.io.IoCause;

/**
 * Renames damaged snapshots to {@code damaged-...}: the node ignores them, and people can inspect
 * them.
 */
final class Quarantine {
  private static final String PREFIX = "damaged-";

  private final Disk disk;
  private final Consumer<String> warnings;
  private final Set<String> own = new HashSet<>();

  Quarantine(Disk disk, Consumer<String> warnings) {
    this.disk = disk;
    this.warnings = warnings;
  }

  /** Renames a damaged snapshot and forces the directory. */
  void put(String name, String what) throws IOException {
    String quarantined = PREFIX + name;
    disk.rename(name, quarantined);
    disk.forceDirectory();
    own.add(quarantined);
    warnings.accept(
        "the snapshot "
            + disk.describe(name)
            + " is damaged "
            + what
            + "; a node quarantines it as "
            + quarantined);
  }

  /**
   * Deletes the damaged snapshots of earlier runs if this run has added one. Keeps those above the
   * newest valid snapshot: such a file may be all that is left of a state.
   */
  void deleteOlder(long newestValidIndex) {
    if (own.isEmpty()) {
      return;
    }
    try {
      for (String name : disk.list()) {
        LogPosition position = position(name);
        if (position != null && position.index() <= newestValidIndex && !own.contains(name)) {
          disk.delete(name);
        }
      }
    } catch (IOException e) {
      warnings.accept("cannot delete an old quarantined snapshot: " + IoCause.of(e));
    }
  }

  /** The position of a quarantined snapshot, or null if the name is not that of one. */
  static @Nullable LogPosition position(String name) {
    return name.startsWith(PREFIX) ? SnapshotNames.position(name.substring(PREFIX.length())) : null;
  }
}
