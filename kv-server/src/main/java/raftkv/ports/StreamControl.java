package raftkv.ports;

/** What gRPC does not expose of the HTTP/2 streams of one connection. Called on the loop. */
public interface StreamControl {
  /** The id of the stream whose call is being started. */
  int newestStream();

  /** Runs the action whenever the client reports that it has consumed data of the stream. */
  void onProgress(int streamId, Runnable action);

  /** Cancels the stream and frees its unsent data at once. Closing a call would queue behind it. */
  void reset(int streamId);
}
