package raftkv.client;

/** How requests are sent to a node. Their results and failures are the same either way. */
public enum CallStyle {
  /** Each request is a separate gRPC call. Fastest for one request at a time. */
  UNARY,
  /**
   * All requests to a node share one stream. Fastest for many concurrent requests. If a node does
   * not support pipelining, it falls back to {@link #UNARY}.
   */
  PIPELINE
}
