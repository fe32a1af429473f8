package raftkv.command;

import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import raftkv.bucket.ObjectStore;
import raftkv.ports.Disk;
import raftkv.storage.FileDisk;

/**
 * What the tools find out from the process's environment.
 *
 * @param disks opens the directory that a restore writes
 */
public record Surroundings(
    ObjectStore.Provider stores, Configuration configuration, Function<Path, Disk> disks) {
  public static final Surroundings NONE =
      new Surroundings(
          () -> {
            throw new IOException("buckets are not available here");
          },
          file -> null);

  public Surroundings(ObjectStore.Provider stores, Configuration configuration) {
    this(stores, configuration, FileDisk::open);
  }

  /**
   * The options of this machine's node that a restore needs.
   *
   * @param joins whether it has {@code --join} or {@code --join-required}
   * @param hasPeers whether {@code --peers} names another node
   */
  public record ConfiguredNode(int id, Path directory, boolean joins, boolean hasPeers) {}

  /** Reads a node's options as its start would. */
  public interface Configuration {
    /**
     * Returns null if they name no id.
     *
     * @param file null to use only the variables
     * @throws UsageException if they are invalid
     */
    @Nullable ConfiguredNode read(@Nullable String file);
  }
}
