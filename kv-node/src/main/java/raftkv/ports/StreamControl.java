package raftkv.ports;

import java.util.function.Consumer;
import java.util.function.IntConsumer;
import raftkv.raft.Bytes;

/** What gRPC does not expose of the stream of one call. Called on the loop. */
public interface StreamControl {
  /** Runs the action whenever the client reports that it has consumed data of the stream. */
  void onProgress(Runnable action);

  /**
   * Reports the size of each piece of a member's requests as it arrives, before the message that it
   * may complete is delivered.
   */
  default void onMemberData(IntConsumer action) {}

  /**
   * Runs the action with a description if the first request exceeds the size limit, and discards
   * the stream's data. The action must close the call. Without one, gRPC resets the stream, and
   * most clients then report CANCELLED, whatever status they have received.
   */
  void onOversizedRequest(Consumer<String> action);

  /** How long the call's headers were queued. gRPC starts the call's deadline only after that. */
  default long startDelayNanos() {
    return 0;
  }

  /** How long ago a request had arrived completely. Called once for each, as it is delivered. */
  default long takeQueuedNanos() {
    return 0;
  }

  /** Starts to send what has been serialized so far. gRPC would wait for the end of the message. */
  void flush();

  /**
   * Sends bytes of a message that the caller frames itself, after the call's headers. gRPC would
   * take a message only as a whole. Not for JSON.
   *
   * @param written runs in a later task, once they have left; never if the call ends first
   */
  void write(Bytes part, Runnable written);

  /**
   * Cancels the stream, frees its unsent data at once, and sends the client to a new connection.
   * Closing a call would queue behind that data.
   */
  void reset();
}
