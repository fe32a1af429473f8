package raftkv.ports;

import java.util.function.Consumer;
import raftkv.raft.Bytes;

/** Receives a peer's snapshot from the transport, in pieces. Can be called from any thread. */
public interface SnapshotSink {
  /**
   * Takes the next piece; a few may be in flight. {@code next} runs on any thread when it is
   * stored.
   */
  void take(Bytes piece, Runnable next);

  /**
   * Called after the last piece, which may still be in progress. {@code delivered} tells the sender
   * whether the snapshot was stored.
   */
  void finish(Consumer<Boolean> delivered);

  /** The stream ended before the last piece. */
  void abandon();
}
