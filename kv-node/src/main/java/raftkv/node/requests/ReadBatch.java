package raftkv.node.requests;

import java.util.ArrayList;
import java.util.List;

/**
 * Reads that wait for the same event, such as a leader's confirmation, in the order of arrival. It
 * may never come, so reads whose deadline has passed are removed when they are more than half of
 * the batch. Owned by the loop.
 */
final class ReadBatch {
  private List<ReadCall> calls = new ArrayList<>();
  private int done;

  void add(ReadCall call) {
    calls.add(call);
    call.waitsIn(this);
  }

  /** Whether the batch has no reads. */
  boolean isEmpty() {
    return calls.isEmpty();
  }

  /** The number of reads in the batch, including answered ones. */
  int size() {
    return calls.size();
  }

  /** Called when one of the reads is answered. */
  void onDone() {
    done++;
    if (2 * done > calls.size()) {
      calls.removeIf(ReadCall::isDone);
      done = 0;
    }
  }

  /** Removes and returns all reads. */
  List<ReadCall> takeAll() {
    List<ReadCall> taken = calls;
    calls = new ArrayList<>();
    done = 0;
    taken.forEach(ReadCall::waitsNowhere);
    return taken;
  }
}
