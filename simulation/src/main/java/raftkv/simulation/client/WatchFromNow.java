package raftkv.simulation.client;

import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.ports.Written;
import raftkv.simulation.check.ClusterChecker;
import raftkv.simulation.node.ObservedRequests;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.KvAnswer;

/**
 * Checks where a watch without a start index begins (safety rule 9.4): after all that was committed
 * when it was sent, and not after any write that its node took later. Only a write whose outcome is
 * unknown, or that repeats an earlier copy, may move the start further back. Runs on the node.
 */
final class WatchFromNow implements ObservedRequests.Observer {
  private final NodeWatches node;
  private final BooleanSupplier closed;
  private final ClusterChecker checker;
  private final long sinceNanos;
  private long earliest;
  private long latest = Long.MAX_VALUE;

  /** The first index of the watch; 0 until it has started. */
  private long from;

  WatchFromNow(NodeWatches node, BooleanSupplier closed, ClusterChecker checker, long nowNanos) {
    this.node = node;
    this.closed = closed;
    this.checker = checker;
    this.sinceNanos = nowNanos;
    this.earliest = checker.committed().lastIndex() + 1;
  }

  @Override
  public Consumer<Outcome<Written>> onWrite() {
    long minIndex = node.appliedIndex() + 1;
    return outcome -> {
      Refusal refusal = outcome.refusal();
      if (refusal == null) {
        long position = Math.max(minIndex, outcome.get().position().index());
        latest = Math.min(latest, position);
        // Only a stored answer has a position that was committed before the watch was sent.
        earliest = Math.min(earliest, position);
        if (AnswerCodec.decode(outcome.get().answer()) instanceof KvAnswer.Result result) {
          earliest = Math.min(earliest, Math.max(minIndex, result.index()));
        }
      } else if (refusal.fate() != Refusal.Fate.NOT_APPLIED) {
        earliest = Math.min(earliest, minIndex);
        latest = Math.min(latest, minIndex);
      }
      check();
    };
  }

  @Override
  public boolean isDone() {
    return from > 0 || closed.getAsBoolean();
  }

  void started(long index) {
    from = index;
    check();
  }

  /** Whether the watch starts with a write that was applied here before it could start. */
  boolean wasOvertaken() {
    return from == latest && from <= node.appliedIndex();
  }

  private void check() {
    if (from > 0 && checker.areAllRightSince(sinceNanos)) {
      checker.committed().reference().begun(from, earliest, latest);
    }
  }
}
