package raftkv.simulation.disk;

/** Sees a process's calls to a {@link SimDisk}, before they take effect. */
public interface DiskObserver {
  /** Any call. */
  default void called() {}

  default void creating(String name) {}

  default void renaming(String from, String to) {}

  default void deleting(String name) {}

  /** The process tries to open a file that does not exist. */
  default void missing(String name) {}
}
