package raftkv.ports;

/**
 * How a node divides its heap and its direct memory. Each share is a limit, not a reservation.
 *
 * <pre>
 *   heap, in sixteenths                    direct memory
 *   the state           9, up to 12.5      unread responses         1/2
 *   caches              1.5                received data            1/4
 *   clients             5.5                large requests           1/16
 *                                          queued data              1/16
 * </pre>
 *
 * <p>The state is the index, the sessions and the history. It follows the heap of the smallest
 * member (ADR 62). When the store is nearly full, the clients cannot use all of their shares at
 * once.
 */
public final class MemoryPlan {
  /** What an idle stream is charged, of which it takes about an eighth. */
  private static final int HEAP_BYTES_PER_STREAM = 32 << 10;

  /**
   * What a waiting request is charged besides its encoded command or its keys. It must hold nothing
   * else that grows with its size (ADR 87).
   */
  public static final int WAITING_REQUEST_BYTES = 1 << 10;

  /** What a lease is charged: its record on every node, and its timer on the leader. */
  public static final int LEASE_BYTES = 384;

  /** What the JVM and the libraries take of any heap. An idle node has 13 MiB of live objects. */
  private static final long RUNTIME_BYTES = 16L << 20;

  private MemoryPlan() {}

  /** The size of keys, small values and leases above which the store is full. */
  public static long index(long heapBytes) {
    return heapBytes / 8 * 5;
  }

  /**
   * The number of leases: one per KiB of heap. They then take three fifths of the {@link #index},
   * so a client that leaks leases leaves room for keys.
   */
  public static long leases(long heapBytes) {
    return heapBytes / 8 * 3 / LEASE_BYTES;
  }

  /** The answers that sessions store. Apply enforces it, so it is part of level 5. */
  public static long storedAnswers(long heapBytes) {
    return heapBytes / 16;
  }

  /** The sessions without their answers. What they take beyond this counts toward the index. */
  public static long sessions(long heapBytes) {
    return heapBytes / 32;
  }

  /** The history that is kept however old it is, and however large the index. */
  public static long minHistory(long heapBytes) {
    return heapBytes / 16;
  }

  /** The most heap that history may take. Apply enforces it, so it is part of level 3. */
  public static long maxHistory(long heapBytes) {
    return heapBytes / 4;
  }

  /**
   * The heap for history beside index and sessions. It is smallest well before the store is full.
   */
  public static long history(long heapBytes, long indexBytes) {
    long left = heapBytes / 16 * 9 - indexBytes;
    return Math.max(minHistory(heapBytes), Math.min(left, maxHistory(heapBytes)));
  }

  /**
   * The values that snapshots and backups read ahead: what index and history leave of their share.
   */
  public static long readAhead(long heapBytes, long stateBytes) {
    return Math.min(1L << 30, Math.max(heapBytes / 32, heapBytes / 16 * 9 - stateBytes));
  }

  /** The state, together with what a running snapshot keeps alive. */
  public static long stateWhileSnapshotting(long heapBytes) {
    return heapBytes / 4 * 3;
  }

  /** What a running snapshot may keep alive beside a large state. */
  public static long minSnapshotBacklog(long heapBytes) {
    return heapBytes / 16;
  }

  /**
   * The replaced entries that a running checkpoint may keep alive. In a heap below 256 MiB, a full
   * store, the caches and the JVM leave less than {@link #minSnapshotBacklog}.
   */
  public static long checkpointBacklog(long heapBytes, long stateBytes) {
    long caches = heapBytes / 32 * 3;
    long left = heapBytes - stateBytes - caches - RUNTIME_BYTES;
    long least = Math.max(heapBytes / 64, Math.min(left, minSnapshotBacklog(heapBytes)));
    return Math.max(stateWhileSnapshotting(heapBytes) - stateBytes, least);
  }

  /** The cache of log entries. It can grow to four times this size. */
  public static long logCache(long heapBytes) {
    return heapBytes / 64;
  }

  /**
   * The end of the log that is not both committed and durable, and so cannot leave the cache. It
   * follows the smallest heap, because followers hold the leader's uncommitted entries too.
   */
  public static long unsettledLog(long heapBytes) {
    return Math.min(64L << 20, heapBytes / 32);
  }

  /**
   * What one transaction may take while it is handled: its operations as objects, and again the
   * stored values that it compares, sorts or keeps. Every replica needs that at once, perhaps
   * during a checkpoint.
   */
  public static long transaction(long heapBytes, long stateBytes) {
    return Math.max(heapBytes / 16, checkpointBacklog(heapBytes, stateBytes) / 2);
  }

  /** A larger cache of values would cost more in garbage collection than it saves in reads. */
  public static long valueCache(long heapBytes) {
    return Math.min(12L << 20, heapBytes / 32 - stateHashes(heapBytes));
  }

  /** The state hashes and entry checksums of past indexes: 524,288 in a heap of 1 GiB. */
  public static long stateHashes(long heapBytes) {
    return heapBytes / 512 * 5;
  }

  /** All watches, with their backlogs. */
  public static long watches(long heapBytes) {
    return heapBytes / 8;
  }

  /** The tables of recent renewals and refusals. What they take counts as connections. */
  public static long recentClients(long heapBytes) {
    return heapBytes / 128;
  }

  /** The number of long-lived calls. */
  public static int streams(long heapBytes) {
    return (int) (heapBytes / HEAP_BYTES_PER_STREAM);
  }

  /** The state, the connections, the long-lived calls and the watches together (ADR 57). */
  private static long longLived(long heapBytes) {
    return heapBytes / 8 * 7 - RUNTIME_BYTES;
  }

  private static long minStreamsAndWatches(long heapBytes) {
    return heapBytes / 16;
  }

  /** Long-lived calls and watches together. They count as state for a checkpoint's backlog. */
  public static long streamsAndWatches(long heapBytes, long stateAndConnectionBytes) {
    return Math.max(
        minStreamsAndWatches(heapBytes), longLived(heapBytes) - stateAndConnectionBytes);
  }

  /**
   * The clients' connections while they are idle: what the state leaves, except for the JVM, the
   * caches, the requests and the smallest backlog of a checkpoint. They count as state for that
   * backlog.
   */
  public static long connections(long heapBytes, long stateBytes) {
    return Math.max(heapBytes / 16, heapBytes / 16 * 13 - 2 * RUNTIME_BYTES - stateBytes);
  }

  /**
   * What connections may grow to through use, before the newest are sent away. Long-lived calls and
   * watches reduce it only by what they take beyond their least share, so admitting one never costs
   * a client its connection.
   */
  public static long busyConnections(long heapBytes, long stateBytes, long streamBytes) {
    long left =
        longLived(heapBytes)
            - stateBytes
            - Math.max(0, streamBytes - minStreamsAndWatches(heapBytes));
    return Math.max(left, connections(heapBytes, stateBytes) / 8 * 9);
  }

  /** The number of requests that wait for the leader or the log, and of reads for the disk. */
  public static int waitingRequests(long heapBytes) {
    return (int) Math.min(Integer.MAX_VALUE, heapBytes / 16 / WAITING_REQUEST_BYTES);
  }

  /**
   * A queue of requests in any one place: for the loop, for a leader, for memory for the response,
   * or for the rest of an HTTP body. It holds at least two of the largest.
   */
  public static int requestQueue(long heapBytes) {
    return Math.clamp(heapBytes / 16, 8 << 20, 32 << 20);
  }

  /** The results of the writes that a leader has in flight. */
  public static long writeResults(long heapBytes) {
    return heapBytes / 32;
  }

  /** The queues of locks and elections, and again the long names of their waiters. */
  public static long locks(long heapBytes) {
    return heapBytes / 32;
  }

  /** Requests of streams that the client port has read before their handlers ask for them. */
  public static long streamRequests(long heapBytes) {
    return heapBytes / 16;
  }

  /** Writes that wait while the leader is behind. */
  public static long heldWrites(long heapBytes) {
    return heapBytes / 16;
  }

  /**
   * Writes that wait for the write window. They share the heap of the held writes, of which the
   * nodes' write windows admit only a few megabytes.
   */
  public static long queuedWrites(long heapBytes) {
    return Math.min(48L << 20, heldWrites(heapBytes));
  }

  /** Large requests, which are received into direct memory and parsed into the heap. */
  public static long largeRequests(long heapBytes, long directBytes) {
    return Math.min(heapBytes / 32, directBytes / 16);
  }

  /** Received data that waits for its turn among the large requests. */
  public static long receivedData(long directBytes) {
    return directBytes / 4;
  }

  /** Received data that waits for CPU time, before gRPC has seen it. */
  public static long queuedData(long directBytes) {
    return directBytes / 16;
  }

  /** Responses that clients have not read yet. */
  public static long responses(long directBytes) {
    return directBytes / 2;
  }
}
