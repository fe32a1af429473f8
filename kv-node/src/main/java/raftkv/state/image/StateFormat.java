package raftkv.state.image;

/**
 * The format of a captured state: a sequence of items, big-endian. Replicas with equal states write
 * equal bytes. The stream may be split into pieces at any byte.
 *
 * <pre>
 *   an item:  4 length of what follows, 1 kind, the fields
 *
 *   head (1), first:
 *     1 level                  8 index of the last applied entry
 *     8 evictedThrough         8 number of entries      8 number of sessions
 *     4 number of pages of the filters of evicted ids, or -1 without any, from level 7 on
 *     1 if there is a filter for ids of 32 hex digits else 0, from level 8 on
 *     4 + n limits (KvLimits)  16 cluster id            1 number of voters
 *     for each, ascending:     1 node id, 16 incarnation, 1 if named by ADMIT else 0
 *     from level 2 on:
 *     n limits (ModelLimits)   8 number of leases       8 number of changes
 *     8 start of the history   8 compacted
 *     8 sum of all lease ticks in ms, from level 3 on   8 revision of the users, or 0
 *     unless that is 0, from level 3 on:
 *     4 number of users   4 number of roles   n switch and token keys (AuthSettings)
 *     4 + n roster (Roster), from the first CONFIG entry on
 *   user (8), by ascending name:
 *     4 + n name   8 id   8 index of the password   4 + n password hash
 *     4 number of roles   for each, ascending: 4 + n name
 *   role (9), by ascending name:
 *     4 + n name   4 number of permissions   the permissions (Permission)
 *   lease (5), by ascending id:
 *     8 id   8 ttl in ms   8 index of its grant   8 ms left
 *     8 sum of the ticks when that was stored, from level 3 on   1 if of one key else 0
 *   entry (2), by ascending key:
 *     4 + n key   1 kind of value   4 + n value   8 create index   8 mod index   8 version
 *     8 lease, if it has one
 *   session (3), by ascending create index:
 *     4 + n client id   8 create index   8 evictedThrough at its opening   1 kind
 *     8 index of last use   8 floor   8 highest number   1 ring, 1 if not the single writes
 *     4 number of completed requests   8 owner   8 index of its first request, if it has one
 *   completed request (4), after its session, by ascending number:
 *     8 number   8 index   16 fingerprint   1 what (0 dropped, 1 stored, 2 sealed)
 *     4 + n answer, if stored
 *   page of the filter (10), by ascending number:
 *     4 number   256 bytes
 *   change (6), in log order:
 *     8 index   16 hash of the entry after it, or 0   1 if there was an entry before it else 0
 *     that entry as above and always with its lease, or 4 + n key
 *   stored (7), only in checkpoints, in place of an entry or change with a large value:
 *     8 location   4 length   4 CRC32C of the value   16 hash of the entry
 *     that item from its kind on, with an empty value
 * </pre>
 *
 * <p>The order of the rings and the order in which answers are dropped are not stored. They follow
 * from the indexes of last use and from the indexes of the completed requests.
 */
public final class StateFormat {
  static final int HEAD = 1;
  static final int ENTRY = 2;
  static final int SESSION = 3;
  static final int COMPLETED = 4;
  static final int LEASE = 5;
  static final int CHANGE = 6;
  static final int STORED = 7;
  static final int USER = 8;
  static final int ROLE = 9;
  static final int FILTER_PAGE = 10;

  /** In place of the number of pages: the state has no filter of evicted ids. */
  static final int NO_FILTER = -1;

  /**
   * The maximum size of an item. The largest items are an entry with the longest key and value, and
   * an answer that contains one.
   */
  static final int MAX_ITEM_BYTES = 2 << 20;

  /** The size of a piece, unless it contains a single longer item. */
  public static final int PIECE_BYTES = 64 << 10;

  /** An entry and a change take at least this much more in the heap than their items do. */
  private static final int ENTRY_SAVING_BYTES = 64;

  private static final int CHANGE_SAVING_BYTES = 36;

  /** Covers the head, and the header and footer of a file. */
  private static final int FIXED_BYTES = 4 << 10;

  private StateFormat() {}

  /** An upper estimate of a checkpoint's size, from the heap that its state takes. */
  public static long estimateBytes(long heapBytes, long entries, long changes) {
    long items = heapBytes - entries * ENTRY_SAVING_BYTES - changes * CHANGE_SAVING_BYTES;
    // The framing of each piece, and the list of value files.
    return FIXED_BYTES + items + items / 256;
  }
}
