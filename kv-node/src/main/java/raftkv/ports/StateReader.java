package raftkv.ports;

import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import raftkv.errors.VersionedRefusal;
import raftkv.raft.Bytes;
import raftkv.values.ValueHandle;

/**
 * Builds a state from the pieces of {@link StateCapture#pieces}. Used by one thread, which is not
 * the loop.
 */
public interface StateReader {
  /** The bytes that a checkpoint has in place of a large value. */
  int HANDLE_BYTES = 33;

  /** Takes the pieces of a checkpoint, and returns the self-contained state. */
  interface Expansion extends StateReader {
    /** Returns the next bytes, or none if another piece is needed. */
    Bytes poll();
  }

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

  /**
   * Accepts value handles, which only this node's own checkpoints may contain, and reports each.
   * Called before the first piece.
   */
  default void acceptHandles(Consumer<ValueHandle> listener) {}

  /** Reports each version whose value is a handle. Called before the first piece. */
  default void reportStored(Consumer<StoredValue> listener) {}

  /**
   * Also passes the state to the sink. Called before the first piece.
   *
   * @param present this node's state, whose values the sink may reuse
   */
  default void convertTo(CheckpointSink sink, @Nullable StateCapture present) {
    throw new UnsupportedOperationException("this state has no checkpoints");
  }

  /**
   * Returns the first piece of a state as a backup has it: without secrets, but with the same size
   * and state hash. Does not advance this reader.
   *
   * @throws IllegalArgumentException as in {@link #take}
   */
  default Bytes withoutSecrets(Bytes firstPiece) {
    return firstPiece;
  }

  /** Returns an expansion whose output this reader checks. */
  default Expansion expanding(Function<ValueHandle, byte[]> values) {
    throw new UnsupportedOperationException("this state has no checkpoints");
  }
}
