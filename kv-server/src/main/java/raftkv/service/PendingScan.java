package raftkv.service;

import java.util.function.Consumer;
import java.util.function.Supplier;
import raftkv.node.contract.ReadRequest;
import raftkv.ports.Outcome;
import raftkv.ports.Refusal;
import raftkv.state.KvStateMachine;
import raftkv.state.ReadView;
import raftkv.state.model.Rejection;

/**
 * A read of keys on its way.
 *
 * <pre>
 *   on the loop --too much work--&gt; queued --&gt; on the worker
 *        |                                         |
 *        +------------&gt; reserve memory &lt;-----------+
 *                         |        |
 *                      respond   wait, then start over
 * </pre>
 *
 * <p>A read that waits drops its result, which would keep overwritten values on the heap.
 */
record PendingScan<H, A>(
    ReadScheduler scheduler,
    KvStateMachine machine,
    ReadRequest request,
    Exchange<A> exchange,
    Supplier<H> header,
    KvService.Scan<H, A> scan) {

  /** Serializing this many bytes costs about as much as visiting a key. */
  private static final int BYTES_PER_UNIT = 512;

  /** Runs the read if this turn has enough work left for it. The state must be readable. */
  void tryOnLoop() throws Rejection {
    ReadView view = machine.view(scheduler.availableWork());
    try {
      A response = scan.read(view, header.get());
      long bytes = exchange.responder.sizeOf(response);
      view.spend(bytes / BYTES_PER_UNIT);
      if (exchange.reserve(bytes, this::startOver)) {
        exchange.responder.succeed(response);
      }
    } catch (ReadView.TooMuchWork tooMuch) {
      if (exchange.park()) {
        scheduler.enqueue(exchange.responder.allowance(), () -> askNode(this::startOnWorker));
      }
    } finally {
      scheduler.charge(view.workDone());
    }
  }

  private void startOver() {
    askNode(outcome -> exchange.proceed(outcome, this::tryOnLoop));
  }

  private void askNode(Consumer<Outcome<Long>> next) {
    scheduler.requests.read(KvService.repeated(request, scheduler.requests.nowNanos()), next);
  }

  /** A step on the loop while this read has the worker. */
  private interface WorkerStep {
    /** Returns whether the read still needs the worker. */
    boolean run() throws Rejection;
  }

  private void runHoldingWorker(WorkerStep step) {
    exchange.run(
        () -> {
          boolean holding = false;
          try {
            holding = step.run();
          } finally {
            if (!holding) {
              scheduler.finish();
            }
          }
        });
  }

  private void startOnWorker(Outcome<Long> readable) {
    runHoldingWorker(
        () -> {
          Refusal refusal = readable.refusal();
          if (refusal != null) {
            exchange.responder.refuse(refusal);
            return false;
          }
          ReadView view = machine.captureView();
          H captured = header.get();
          scheduler.worker.execute(
              () -> {
                WorkerStep next = readOnWorker(view, captured);
                scheduler.loop.execute(() -> runHoldingWorker(next));
              });
          return true;
        });
  }

  private WorkerStep readOnWorker(ReadView view, H captured) {
    try {
      A response = scan.read(view, captured);
      long bytes = exchange.responder.sizeOf(response);
      return () -> respond(response, bytes);
    } catch (Rejection | RuntimeException failure) {
      return () -> {
        throw failure;
      };
    }
  }

  private boolean respond(A response, long bytes) {
    boolean reserved = exchange.reserve(bytes, this::startOver);
    if (reserved) {
      exchange.responder.succeedOn(scheduler.worker, response, scheduler::finish);
    }
    return reserved;
  }
}
