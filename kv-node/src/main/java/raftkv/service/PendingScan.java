package raftkv.service;

import java.util.function.Consumer;
import java.util.function.Supplier;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.ReadRequest;
import raftkv.service.activity.Cost;
import raftkv.service.auth.Permit;
import raftkv.state.KvStateMachine;
import raftkv.state.ReadView;
import raftkv.state.model.Rejection;
import raftkv.values.ValueUnavailable;
import raftkv.values.ValuesNotLoaded;

/**
 * A read of keys on its way.
 *
 * <pre>
 *   on the loop --too much work--&gt; queued --&gt; on the worker
 *        |                                         |
 *        +------------&gt; reserve memory &lt;-----------+
 *                         |        |
 *                  load values   wait, then start over
 *                         |
 *                      respond
 * </pre>
 *
 * <p>A read that waits for memory drops its result, which would pin old entries and their files.
 *
 * @param attempt how often the worker has failed to read a value
 */
record PendingScan<H, A>(
    ReadScheduler scheduler,
    KvStateMachine machine,
    ReadRequest request,
    Permit permit,
    Exchange<A> exchange,
    Supplier<H> header,
    KvService.Scan<H, Draft<A>> scan,
    int attempt) {
  /** Larger ranges would delay the point reads and watches that share the loader. */
  private static final long MAX_SHORT_READ_BYTES = 128 << 10;

  /** Runs the read if this turn has enough work left for it. The state must be readable. */
  void tryOnLoop() throws Rejection {
    if (!isPermitted()) {
      return;
    }
    long availableWork = scheduler.availableWork();
    ReadView view = machine.view(availableWork);
    try {
      Draft<A> draft = scan.read(view, header.get());
      exchange.touch(view.workDone());
      boolean isGet = draft.entries().size() == 1;
      if (isGet && view.workDone() + draft.bytes() / Cost.BYTES_PER_UNIT > availableWork) {
        // On the worker, it would wait for a scan of any length. The loader paces it instead.
        load(draft);
      } else if (ValueLoader.areCached(draft.entries())) {
        A response = draft.response().get();
        long bytes = exchange.responder.sizeOf(response);
        view.spend(bytes / Cost.BYTES_PER_UNIT);
        if (exchange.reserve(bytes, this::startOver)) {
          exchange.succeed(response, bytes);
        }
      } else if (isGet || draft.bytes() <= MAX_SHORT_READ_BYTES) {
        load(draft);
      } else {
        queueForWorker();
      }
    } catch (ReadView.TooMuchWork | ValuesNotLoaded notOnLoop) {
      queueForWorker();
    } catch (Rejection rejection) {
      reject(rejection);
    } finally {
      scheduler.charge(view.workDone());
    }
  }

  /** Only a linearizable read proves that an index is in the future, because this node may lag. */
  void reject(Rejection rejection) throws Rejection {
    if (rejection.reason() != Rejection.Reason.FUTURE_INDEX
        || request.consistency() instanceof ReadRequest.Linearizable) {
      throw rejection;
    }
    ReadRequest current = KvService.linearizable(request.deadlineNanos());
    PendingScan<H, A> next =
        new PendingScan<>(scheduler, machine, current, permit, exchange, header, scan, attempt);
    KvService.catchUp(scheduler.requests, request.deadlineNanos(), exchange, next::tryOnLoop);
  }

  /** Checked whenever the read takes a new view. Otherwise the read was refused. */
  boolean isPermitted() {
    return exchange.permits(permit, machine);
  }

  private void load(Draft<A> draft) {
    if (scheduler.loader.isOverloaded()) {
      exchange.refuse(Refusal.overloaded("pending disk reads"));
    } else if (exchange.reserve(draft.bytes(), this::startOver)) {
      scheduler.loader.load(
          exchange.client(),
          draft.entries(),
          values -> exchange.run(() -> onLoaded(draft, values)));
    }
  }

  private void onLoaded(Draft<A> draft, LoadedValues values) {
    ValueUnavailable failure = values.failureOf(draft.entries());
    if (failure != null) {
      exchange.refuse(failure.refusal());
      return;
    }
    A response = draft.response().get();
    long bytes = exchange.responder.sizeOf(response);
    if (reserve(bytes)) {
      exchange.succeed(response, bytes);
    }
  }

  /** Makes sure that this much is reserved. Otherwise the read was refused, or will start over. */
  boolean reserve(long bytes) {
    return exchange.holds(bytes) || exchange.reserve(bytes, this::startOver);
  }

  private void queueForWorker() {
    if (exchange.park()) {
      scheduler.enqueue(
          exchange.responder.allowance(),
          () -> askNode(readable -> new WorkerScan<>(this).start(readable)));
    }
  }

  /** Starts over after a pause, in which others can use the worker and the memory. */
  void retry(ValueUnavailable failure) {
    exchange.release();
    PendingScan<H, A> next =
        new PendingScan<>(scheduler, machine, request, permit, exchange, header, scan, attempt + 1);
    if (!scheduler.loader.retry(attempt, next::startOver)) {
      exchange.refuse(failure.refusal());
    }
  }

  private void startOver() {
    askNode(outcome -> exchange.proceed(outcome, this::tryOnLoop));
  }

  private void askNode(Consumer<Outcome<Long>> next) {
    scheduler.requests.read(KvService.repeated(request, scheduler.requests.nowNanos()), next);
  }
}
