package raftkv.state.store;

/**
 * Keeps changes in memory after the replicated {@link History} has dropped them, until this node's
 * watches have read them. Without it, one large delete would push out changes that are only
 * microseconds old. It is local: no hash, result or snapshot depends on it. Owned by the loop.
 *
 * <p>A change is held only while the data written since then fits a sixteenth of the heap. Deletes
 * write next to nothing, so they can be of any size. Entries and held changes together never take
 * more than an earlier state plus that share.
 */
public final class Hold {
  private long from = Long.MAX_VALUE;

  Hold() {}

  /** Also holds the changes from this number on. */
  public void extendTo(long number) {
    from = Math.min(from, number);
  }

  /** Holds nothing. The memory is freed by the next {@link History#release}. */
  public void clear() {
    from = Long.MAX_VALUE;
  }

  long from() {
    return from;
  }
}
