package raftkv.ports;

import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.values.ValueHandle;

/** Receives a self-contained state in the form of a checkpoint: {@link StateReader#convertTo}. */
public interface CheckpointSink {
  /**
   * Stores a large value, and returns a handle with its location.
   *
   * @param present this node's handle for the same version, whose copy may be reused if it is
   *     intact
   */
  ValueHandle store(Bytes value, @Nullable ValueHandle present);

  /** Takes the next piece of the checkpoint's state. */
  void write(Bytes piece);
}
