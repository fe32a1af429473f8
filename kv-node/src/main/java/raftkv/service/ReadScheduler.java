package raftkv.service;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.Requests;
import raftkv.ports.EventLoop;
import raftkv.ports.Worker;
import raftkv.raft.Check;

/**
 * Decides where reads run (ADR 50). Each turn does a fixed amount of read work on the loop. Other
 * reads queue for the worker, which serves the connections round robin. Only the running read holds
 * a capture of the state and a result, so the queue pins no data. Owned by the loop.
 */
final class ReadScheduler {
  /** Reads this cheap are not charged, so that a point read never queues behind a long scan. */
  private static final int FREE_READS_PER_QUOTA = 64;

  final Requests requests;
  final EventLoop loop;
  final Worker worker;
  final ValueLoader loader;
  private final long workPerTurn;
  private final Map<OutboundBudget.@Nullable Share, Deque<Runnable>> queues = new LinkedHashMap<>();
  private long spent;
  private boolean busy;

  ReadScheduler(
      Requests requests, EventLoop loop, Worker worker, ValueLoader loader, long workPerTurn) {
    this.requests = requests;
    this.loop = loop;
    this.worker = worker;
    this.loader = loader;
    this.workPerTurn = workPerTurn;
  }

  /** The work that the next read may do on the loop. */
  long availableWork() {
    return Math.max(freeWork(), workPerTurn - spent);
  }

  private long freeWork() {
    return workPerTurn / FREE_READS_PER_QUOTA;
  }

  /** Counts the work that a read has done on the loop. */
  void charge(long work) {
    if (work > freeWork()) {
      boolean first = spent == 0;
      spent += work;
      if (first) {
        requests.whenTurnEnds(() -> spent = 0);
      }
    }
  }

  /**
   * Runs the job on the loop when the worker is free for it. The job must call {@link #finish}. It
   * is dropped if its allowance is closed first.
   */
  void enqueue(@Nullable Allowance allowance, Runnable job) {
    OutboundBudget.Share share = allowance == null ? null : allowance.share();
    queues.computeIfAbsent(share, any -> new ArrayDeque<>()).add(job);
    if (allowance != null) {
      allowance.onClose(() -> drop(share, job));
    }
    if (!busy) {
      busy = true;
      finish();
    }
  }

  private void drop(OutboundBudget.@Nullable Share share, Runnable job) {
    Deque<Runnable> queue = queues.get(share);
    if (queue != null && queue.remove(job) && queue.isEmpty()) {
      queues.remove(share);
    }
  }

  /** Frees the worker for the next job. */
  void finish() {
    loop.execute(this::startNext);
  }

  private void startNext() {
    busy = !queues.isEmpty();
    if (busy) {
      OutboundBudget.Share share = queues.keySet().iterator().next();
      Deque<Runnable> queue = Check.present(queues.remove(share), "a share has a queue");
      Runnable job = queue.remove();
      if (!queue.isEmpty()) {
        queues.put(share, queue);
      }
      job.run();
    }
  }
}
