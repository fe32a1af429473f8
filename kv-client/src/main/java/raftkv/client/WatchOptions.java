package raftkv.client;

/**
 * Options of a watch.
 *
 * @param fromIndex the first log index to deliver; 0 to start after the writes that were
 *     acknowledged before the watch began
 * @param previous whether events include the previous entries
 */
public record WatchOptions(long fromIndex, Previous previous) {
  /** Watches changes from now on. */
  public static final WatchOptions NOW = new WatchOptions(0, Previous.IGNORED);

  /**
   * Watches changes from this log index on. To resume after a list or another watch, pass its index
   * plus 1.
   */
  public static WatchOptions from(long index) {
    return new WatchOptions(index, Previous.IGNORED);
  }

  /** Returns a copy whose events include the previous entries. */
  public WatchOptions withPrevious() {
    return new WatchOptions(fromIndex, Previous.RETURNED);
  }
}
