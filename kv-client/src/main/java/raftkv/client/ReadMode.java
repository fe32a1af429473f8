package raftkv.client;

/**
 * Which state a read sees.
 *
 * @param consistency what the read guarantees
 * @param minIndex for stale reads: the node waits until it has applied this log index
 * @param maxStalenessMillis for stale reads: the node rejects the read if its state may be older
 *     than this; 0 for no limit
 * @param atIndex the log index to read at; 0 for the current state
 */
public record ReadMode(
    Consistency consistency, long minIndex, long maxStalenessMillis, long atIndex) {
  /** Sees every write that was acknowledged before the read began. Requires a quorum. */
  public static final ReadMode LINEARIZABLE = new ReadMode(Consistency.LINEARIZABLE, 0, 0);

  /** Sees the state of one node, which may lack the latest writes. Requires no quorum. */
  public static final ReadMode STALE = new ReadMode(Consistency.STALE, 0, 0);

  /** Creates a mode that reads the current state. */
  public ReadMode(Consistency consistency, long minIndex, long maxStalenessMillis) {
    this(consistency, minIndex, maxStalenessMillis, 0);
  }

  /** What a read guarantees. */
  public enum Consistency {
    /** Sees every write that was acknowledged before. */
    LINEARIZABLE,
    /** Sees the state of one node, which may lack the latest writes. */
    STALE
  }

  /**
   * Sees the state of one node after it applied a log index. To read your own write, pass the index
   * of its result, such as {@link PutResult#modIndex}.
   */
  public static ReadMode staleFrom(long minIndex) {
    return new ReadMode(Consistency.STALE, minIndex, 0);
  }

  /** Sees the state of one node, not older than this. */
  public static ReadMode staleWithin(long maxStalenessMillis) {
    return new ReadMode(Consistency.STALE, 0, maxStalenessMillis);
  }

  /**
   * Returns a copy that reads the state as of a log index. If that index has been compacted, the
   * read fails with {@link KvException#COMPACTED}.
   */
  public ReadMode at(long index) {
    return new ReadMode(consistency, minIndex, maxStalenessMillis, index);
  }
}
