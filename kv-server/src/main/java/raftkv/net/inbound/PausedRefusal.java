package raftkv.net.inbound;

import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Headers;
import io.grpc.netty.shaded.io.netty.util.AsciiString;

/**
 * Refuses an etcd watch stream for which the node has no room, by its headers alone and after a
 * pause. Go's client retries within 100 ms, so thousands of such streams would otherwise take the
 * node's CPU time. And within gRPC, each would wait with 2 KiB of a heap that is already full.
 */
public final class PausedRefusal {
  /** The time from a watch's arrival until it is sent to another node. */
  public static final long PAUSE_NANOS = 2_000_000_000L;

  final AsciiString path;
  final Http2Headers trailers;
  final Runnable count;

  /**
   * Creates the refusal.
   *
   * @param path the method's HTTP path
   * @param count is called for each refused stream, on any network thread
   */
  public PausedRefusal(String path, StatusRuntimeException error, Runnable count) {
    this.path = AsciiString.of(path);
    this.trailers = EarlyRefusal.trailersOf(error);
    this.count = count;
  }
}
