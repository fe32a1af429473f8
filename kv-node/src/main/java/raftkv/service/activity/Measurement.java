package raftkv.service.activity;

import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.raft.Bytes;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvCommand;
import raftkv.state.model.Txn;

/**
 * What is known about one request, for {@link Activity}. The state of a request extends this class,
 * so that measuring it allocates nothing more.
 */
public class Measurement {
  /** Null unless the request is being measured. */
  Activity.@Nullable Operation operation;

  long startNanos;
  long queuedNanos;
  long keys;
  long requestBytes;
  long responseBytes;
  long cost;

  /** The time for which the request had the read worker. */
  long workerNanos;

  Refusal.@Nullable Reason refusal;

  private @Nullable Bytes key;
  private @Nullable KeyRange range;

  /** Notes the keys of a read. */
  public final void setRange(@Nullable KeyRange range) {
    this.range = range;
    keys = range == null ? 0 : 1;
  }

  /** Notes the keys of a write, without retaining its values. */
  public final void setCommand(KvCommand command) {
    if (command instanceof KvCommand.OfKey single) {
      key = single.key();
    } else if (command instanceof Txn txn) {
      range = txn.branches().span();
    }
  }

  /** Notes how many keys the request touches, if that is more than was known. */
  public final void touch(long count) {
    keys = Math.max(keys, count);
  }

  public final void addWorkerNanos(long nanos) {
    workerNanos += nanos;
  }

  /** The size of the keys that this object holds. */
  protected final long keyBytes() {
    if (range == null) {
      return key == null ? 0 : key.length();
    }
    byte[] end = range.end();
    return range.from().length + (end == null ? 0L : end.length);
  }

  /** Null if the request names no key. */
  protected final @Nullable KeyRange range() {
    return key == null ? range : KeyRange.only(key);
  }
}
