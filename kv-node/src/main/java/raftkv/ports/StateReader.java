package raftkv.ports;

import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.values.ValueHandle;

/** Builds or checks a state, and converts between its self-contained form and a checkpoint. */
public interface StateReader extends StateInput {
  /** The bytes that a checkpoint has in place of a large value. */
  int HANDLE_BYTES = 33;

  /** Takes the pieces of a checkpoint, and returns the self-contained state. */
  interface Expansion extends StateInput {
    /** Returns the next bytes, or none if another piece is needed. */
    Bytes poll();
  }

  /** Reports each version whose value is a handle. Called before the first piece. */
  void reportStored(Consumer<StoredValue> listener);

  /**
   * Also passes the state to the sink. Called before the first piece.
   *
   * @param present this node's state, whose values the sink may reuse
   */
  void convertTo(CheckpointSink sink, @Nullable StateCapture present);

  /**
   * Returns the first piece of a state as a backup has it: without secrets, but with the same size
   * and state hash. Does not advance this reader.
   *
   * @throws IllegalArgumentException as in {@link #take}
   */
  Bytes withoutSecrets(Bytes firstPiece);

  /** Returns an expansion whose output this reader checks. */
  Expansion expanding(Function<ValueHandle, byte[]> values);
}
