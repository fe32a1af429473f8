package raftkv.node.requests;

import java.util.ArrayDeque;

/**
 * Dates the state machine (safety rule 2.4). A read index covers everything that was committed when
 * this node asked for it. So once it is applied, the state is complete as of that time, however
 * long any message took. Owned by the loop.
 */
final class StateAge {
  static final long UNKNOWN = -1;

  /** While apply lags further behind, the date advances in larger steps. */
  private static final int MAX_UNAPPLIED = 1_024;

  private record Mark(long readIndex, long askedNanos) {}

  private final ArrayDeque<Mark> unapplied = new ArrayDeque<>();
  private Mark newest = new Mark(0, UNKNOWN);

  /** Records a read index that was requested at that time. */
  void onConfirmed(long readIndex, long askedNanos, long appliedIndex) {
    advanceTo(appliedIndex);
    if (unapplied.size() == MAX_UNAPPLIED) {
      unapplied.removeLast();
    }
    unapplied.add(new Mark(readIndex, askedNanos));
  }

  /** The time as of which the state at that index is complete, or {@link #UNKNOWN}. */
  long completeAsOfNanos(long appliedIndex) {
    advanceTo(appliedIndex);
    // A snapshot may have replaced the state by an older one.
    return appliedIndex >= newest.readIndex ? newest.askedNanos : UNKNOWN;
  }

  private void advanceTo(long appliedIndex) {
    while (!unapplied.isEmpty() && unapplied.getFirst().readIndex <= appliedIndex) {
      newest = unapplied.removeFirst();
    }
  }
}
