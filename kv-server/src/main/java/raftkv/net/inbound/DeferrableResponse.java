package raftkv.net.inbound;

/** The stream of a response that an I/O thread may serialize, in place of the loop. */
public interface DeferrableResponse {
  /**
   * Whether it refers only to immutable data on the heap, and not to a value that can be evicted.
   */
  boolean isSelfContained();
}
