package raftkv.values;

import raftkv.raft.Bytes;

/** Takes the values of a batch, in any order, on the thread that has asked for them. */
public interface ValueReceiver {
  /** Asked just before a value is read, so that the receiver can skip repetitions, or give up. */
  default boolean wants(ValueHandle handle) {
    return true;
  }

  /**
   * Whether similar batches will follow, as the pages of a list do. Reads from the device then
   * bring the neighbors of each value into the page cache.
   */
  default boolean expectsMore() {
    return false;
  }

  /** Takes a verified value. */
  void accept(ValueHandle handle, Bytes value);

  void failed(ValueHandle handle, ValueUnavailable failure);
}
