package raftkv.state.watch;

import raftkv.state.model.KeyRange;
import raftkv.state.model.KvEntry;
import raftkv.state.store.History;

/**
 * What a watch reports.
 *
 * @param puts whether it reports puts
 * @param deletes whether it reports deletes
 * @param withPrevious whether events carry the entry before the change
 * @param fragments whether a revision that is too large for one batch may be split
 */
public record Selection(
    KeyRange range, boolean puts, boolean deletes, boolean withPrevious, boolean fragments) {
  /** An upper bound for the tags, lengths and version numbers of an encoded event. */
  private static final int EVENT_OVERHEAD_BYTES = 128;

  /** Every change of the range, in whole revisions. */
  public static Selection of(KeyRange range) {
    return new Selection(range, true, true, false, false);
  }

  /** An upper bound for the encoded size of the change's event, in either API. */
  public long eventBytes(History.Change change) {
    KvEntry before = change.before();
    KvEntry after = change.after();
    long previous = withPrevious && before != null ? before.sizeBytes() : 0;
    long current = after == null ? change.key().length : after.sizeBytes();
    return EVENT_OVERHEAD_BYTES + previous + current;
  }

  boolean includesKindOf(History.Change change) {
    return change.after() == null ? deletes : puts;
  }

  boolean includes(History.Change change) {
    return includesKindOf(change) && range.contains(change.key());
  }
}
