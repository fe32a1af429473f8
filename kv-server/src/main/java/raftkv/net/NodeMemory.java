package raftkv.net;

import io.grpc.netty.shaded.io.netty.util.internal.PlatformDependent;

/**
 * The memory from which a node derives its limits.
 *
 * @param directBytes the memory outside the heap, which holds all network buffers
 */
public record NodeMemory(long heapBytes, long directBytes) {
  /** For a node that has the process to itself. */
  public static NodeMemory ofThisProcess() {
    return new NodeMemory(Runtime.getRuntime().maxMemory(), PlatformDependent.maxDirectMemory());
  }
}
