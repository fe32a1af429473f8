package raftkv.ports;

import java.util.Iterator;
import java.util.List;
import raftkv.raft.Bytes;
import raftkv.raft.Membership;
import raftkv.values.ValueHandle;

/**
 * The replicated state after one entry. The loop captures it in O(1). It is immutable, so that
 * another thread can read it while the state machine continues.
 */
public interface StateCapture {
  /** The index of the last applied entry. */
  long index();

  /** The hash of the state, as the state machine maintains it. */
  StateHash hash();

  /** The members according to the log up to that index. */
  Membership membership();

  /**
   * The encoded state in pieces of about 64 KiB, for a {@link StateReader}. Values that are on disk
   * appear as handles; otherwise equal states give equal bytes. Each piece is encoded when it is
   * requested. Not called on the loop.
   */
  Iterator<Bytes> pieces();

  /** All values that belong on disk, in batches of bounded work. Not called on the loop. */
  Iterator<List<ValueHandle>> valueHandles();

  /** The values of {@link #valueHandles} by key and revision. */
  ValueIndex valueIndex();

  /** The total size of those values without the history. Not called on the loop. */
  long currentValueBytes();
}
