package raftkv.ports;

import java.util.function.Consumer;
import raftkv.errors.VersionedRefusal;
import raftkv.raft.Bytes;
import raftkv.values.ValueHandle;

/** Takes the pieces of {@link StateCapture#pieces}. Used by one thread, which is not the loop. */
public interface StateInput {
  /**
   * Accepts value handles, which only this node's own checkpoints may contain, and reports each
   * that stays in the state. Called before the first piece.
   */
  void acceptHandles(Consumer<ValueHandle> listener);

  /**
   * Reads the next piece. Pieces may be split at any byte.
   *
   * @throws IllegalArgumentException if this version cannot read the bytes; also a {@link
   *     VersionedRefusal} if a newer version may be able to
   */
  void take(Bytes piece);

  /**
   * Returns the complete state.
   *
   * @throws IllegalArgumentException as in {@link #take}, or if the state is incomplete
   */
  StateImage finish();
}
