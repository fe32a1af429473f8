package raftkv.service;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.ports.Written;
import raftkv.state.KvStateMachine;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.KvAnswer;

/**
 * Finds the first index of a watch without a start index (safety rule 9.4). It lies after every
 * write that was acknowledged before the watch arrived, and not after any write that this node
 * received later. A linearizable read gives the first bound, but such writes can overtake the read.
 * So the watch waits for their indexes and starts at the lowest. Writes never wait.
 *
 * <p>Watches and writes are numbered in the order of their arrival. The maps hold only watches that
 * have not started, and the writes in flight behind them. Owned by the loop.
 */
public final class WatchStarts {
  /** A write in flight, which cannot get an index below {@code minIndex}. */
  private record Write(long minIndex, List<Runnable> waiters) {}

  private final KvStateMachine machine;
  private final NavigableMap<Long, Start> starts = new TreeMap<>();
  private final NavigableMap<Long, Write> writes = new TreeMap<>();
  private long arrivals;

  WatchStarts(KvStateMachine machine) {
    this.machine = machine;
  }

  /** Notes that a watch has arrived. The caller must confirm or cancel the result. */
  public Start begin() {
    Start start = new Start(++arrivals);
    starts.put(start.number, start);
    return start;
  }

  /** Notes a write that is about to be proposed. Returns the callback for its outcome. */
  Consumer<Outcome<Written>> track(Consumer<Outcome<Written>> callback) {
    if (starts.isEmpty()) {
      return callback;
    }
    long number = ++arrivals;
    Write write = new Write(machine.appliedIndex() + 1, new ArrayList<>());
    writes.put(number, write);
    return outcome -> {
      writes.remove(number);
      Refusal refusal = outcome.refusal();
      if (refusal == null) {
        include(number, indexOf(outcome.get(), write));
      } else if (refusal.fate() != Refusal.Fate.NOT_APPLIED) {
        // It may have any index. An event too many is better than one too few.
        include(number, write.minIndex);
      }
      write.waiters.forEach(Runnable::run);
      callback.accept(outcome);
    };
  }

  /** A repeated write took effect with its first copy, unless that one preceded this request. */
  private static long indexOf(Written written, Write write) {
    return AnswerCodec.decode(written.answer()) instanceof KvAnswer.Result result
            && result.index() >= write.minIndex
        ? result.index()
        : Math.max(write.minIndex, written.position().index());
  }

  /** An earlier watch includes all the writes of a later one, so the loop can stop early. */
  private void include(long number, long index) {
    for (Start start : starts.headMap(number, false).descendingMap().values()) {
      if (start.firstWrite <= index) {
        return;
      }
      start.firstWrite = index;
    }
  }

  /** The start of one watch. */
  public final class Start {
    private final long number;
    private long firstWrite = Long.MAX_VALUE;
    private long afterRead = Long.MAX_VALUE;

    private Start(long number) {
      this.number = number;
    }

    /** The first index to report, once it is known. */
    public long index() {
      return Math.min(firstWrite, afterRead);
    }

    /**
     * Reports that a linearizable read, requested after the watch arrived, has just completed.
     *
     * @param whenKnown runs once {@link #index} is final, at the latest at the writes' deadlines
     */
    public void confirm(Runnable whenKnown) {
      afterRead = machine.appliedIndex() + 1;
      awaitWrites(arrivals, whenKnown);
    }

    /** Writes usually finish in order, so waiting for the last one takes a single step. */
    private void awaitWrites(long through, Runnable whenKnown) {
      NavigableMap<Long, Write> pending = writes.subMap(number, false, through, true);
      Map.Entry<Long, Write> first = pending.firstEntry();
      if (first != null && first.getValue().minIndex < index()) {
        pending.lastEntry().getValue().waiters.add(() -> awaitWrites(through, whenKnown));
      } else {
        cancel();
        whenKnown.run();
      }
    }

    /** Stops noting writes. */
    public void cancel() {
      starts.remove(number);
    }
  }
}
