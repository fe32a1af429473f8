package raftkv.net.inbound;

import org.jspecify.annotations.Nullable;
import raftkv.ports.ConnectionLimit.CallKind;
import raftkv.ports.StreamHeap;

/** The open calls of one connection, or of the whole node. */
final class CallCounts {
  /** The short calls that a connection may have in flight however busy the node is. */
  static final int GUARANTEED_CALLS = 16;

  private int streams;
  private int shortCalls;

  void add(CallKind kind, int count) {
    switch (kind) {
      case SHORT -> shortCalls += count;
      case LONG_LIVED, WAITING, SESSION -> streams += count;
      case MEMBER -> {}
    }
  }

  /** The calls of members are not counted. */
  boolean isEmpty() {
    return streams == 0 && shortCalls == 0;
  }

  boolean hasShortCalls() {
    return shortCalls > 0;
  }

  int streams() {
    return streams;
  }

  /** What the long-lived calls take. */
  long heapBytes() {
    return (long) streams * StreamHeap.CALL_BYTES;
  }

  /** Describes the limit that one more call on this connection would exceed; null if none. */
  @Nullable String exceededBy(
      CallKind kind, CallCounts node, InboundLimits limits, StreamHeap heap) {
    return switch (kind) {
      case MEMBER -> null;
      case SHORT ->
          shortCalls >= GUARANTEED_CALLS && node.shortCalls >= limits.streams()
              ? "this node allows " + limits.streams() + " calls in flight"
              : null;
      case LONG_LIVED -> exceededByStream(node, limits.streams());
      case WAITING ->
          heap.hasRoomFor(heapBytes())
              ? exceededByStream(node, limits.streams())
              : "this node's heap has no room for more; close some, use another node, or raise KV_HEAP";
      case SESSION -> exceededByStream(node, limits.streams() + limits.streams() / 4);
    };
  }

  private @Nullable String exceededByStream(CallCounts node, int max) {
    if (streams >= max / 2) {
      return "one connection may have " + max / 2 + "; close some, or open another connection";
    }
    return node.streams >= max
        ? "this node allows " + max + "; close some, use another node, or raise KV_HEAP"
        : null;
  }
}
