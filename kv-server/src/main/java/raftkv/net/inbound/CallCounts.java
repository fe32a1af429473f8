package raftkv.net.inbound;

import org.jspecify.annotations.Nullable;
import raftkv.ports.ConnectionLimit.CallKind;
import raftkv.ports.ConnectionLimit.Excess;
import raftkv.ports.StreamHeap;

/** The open calls of one connection, or of the whole node. */
final class CallCounts {
  /** The short calls that a connection may have in flight however busy the node is. */
  static final int GUARANTEED_CALLS = 16;

  private static final String ADVICE = "; close some, use another node, or raise KV_HEAP";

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

  /** The limit that one more call on this connection would exceed; null if none. */
  @Nullable Excess exceededBy(
      CallKind kind, CallCounts node, InboundLimits limits, StreamHeap heap) {
    return switch (kind) {
      case MEMBER -> null;
      case SHORT ->
          shortCalls >= GUARANTEED_CALLS && node.shortCalls >= limits.streams()
              ? new Excess("this node allows " + limits.streams() + " calls in flight", false)
              : null;
      case LONG_LIVED -> exceededByStream(node, limits.streams());
      case WAITING ->
          heap.hasRoomFor(heapBytes())
              ? exceededByStream(node, limits.streams())
              : new Excess(
                  "this node's heap has no room for more" + ADVICE, heap.isLargeShare(heapBytes()));
      case SESSION -> exceededByStream(node, limits.streams() + limits.streams() / 4);
    };
  }

  private @Nullable Excess exceededByStream(CallCounts node, int max) {
    if (streams >= max / 2) {
      return new Excess(
          "one connection may have " + max / 2 + "; close some, or open another connection", true);
    }
    return node.streams >= max
        ? new Excess("this node allows " + max + ADVICE, StreamHeap.isLargeShare(streams, max))
        : null;
  }
}
