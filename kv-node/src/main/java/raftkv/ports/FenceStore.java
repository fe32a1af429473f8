package raftkv.ports;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.StorageFailure;

/**
 * Stores why a replica must not serve its state, even after a restart: the {@link Fence} of a
 * diverged state (safety rule 7.1), and the marker of a partial one (safety rule 2.5).
 */
public interface FenceStore {
  /** The fence that was stored when the directory was opened, or null. */
  @Nullable Fence raised();

  /**
   * Stores the fence durably. Waits while there is no space. Called on the loop; does not block.
   *
   * @param done called exactly once, on any thread: with null when the fence is durable, or with
   *     the failure, which ends the node
   */
  void raise(Fence fence, Consumer<@Nullable StorageFailure> done);

  /**
   * Deletes the fence durably, after the replica's state was replaced. Called on the loop; does not
   * block.
   *
   * @param done called as in {@link #raise}
   */
  void lower(Consumer<@Nullable StorageFailure> done);

  /** Whether the state is marked as partial. Blocks; called before the node starts. */
  boolean isPartial();

  /**
   * Marks the state as partial, unless it is marked already. Blocks until that is durable; called
   * before the node starts.
   *
   * @throws StorageFailure if the marker cannot be written
   */
  void markPartial();

  /**
   * Deletes the marker durably. Called on the loop; does not block.
   *
   * @param done called as in {@link #raise}
   */
  void clearPartial(Consumer<@Nullable StorageFailure> done);
}
