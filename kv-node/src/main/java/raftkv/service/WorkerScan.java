package raftkv.service;

import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.ports.ValueStore;
import raftkv.state.ReadView;
import raftkv.state.model.Rejection;
import raftkv.values.ValueUnavailable;

/**
 * A {@link PendingScan} while it has the read worker. Its steps alternate between the worker and
 * the loop, and none waits for a client, so the capture and the pin are short-lived.
 *
 * <p>All values are verified before the first byte is sent. Those of a response above {@link
 * #KEPT_BYTES} are read a second time, one by one, as they are serialized.
 */
final class WorkerScan<H, A> {
  private static final long KEPT_BYTES = 8 << 20;

  /** A cached list runs on the loop, so a larger one would take most of a turn. */
  private static final long MAX_CACHED_BYTES = 1 << 20;

  private interface LoopStep {
    /** Returns whether the read still needs the worker. */
    boolean run() throws Rejection;
  }

  private interface WorkerStep {
    LoopStep run() throws Rejection;
  }

  private final PendingScan<H, A> read;
  private final ReadScheduler scheduler;
  private final Responder<A> responder;
  private final ValueStore.Pin pin;

  private LoadedValues values = new LoadedValues(KEPT_BYTES);
  private @Nullable ReadView scanned;

  WorkerScan(PendingScan<H, A> read) {
    this.read = read;
    this.scheduler = read.scheduler();
    this.responder = read.exchange().responder;
    this.pin = scheduler.loader.pin();
  }

  void start(Outcome<Long> readable) {
    onLoop(() -> {
      Refusal refusal = readable.refusal();
      if (refusal != null) {
        read.exchange().refuse(refusal);
        return false;
      }
      if (!read.isPermitted()) {
        return false;
      }
      ReadView view = read.machine().captureView();
      scanned = view;
      H header = read.header().get();
      return continueOnWorker(() -> scan(view, header));
    });
  }

  private LoopStep scan(ReadView view, H header) throws Rejection {
    Draft<A> draft = read.scan().read(view, header);
    if (draft.bytes() <= KEPT_BYTES || draft.entries().isEmpty()) {
      return build(draft);
    }
    return () -> {
      // A kept value would be dropped before its turn, after the collector has had to copy it.
      values = new LoadedValues(0);
      return read.reserve(draft.bytes()) && continueOnWorker(() -> build(draft));
    };
  }

  private LoopStep build(Draft<A> draft) {
    values.load(draft.entries());
    ValueUnavailable failure = values.failureOf(draft.entries());
    if (failure != null) {
      throw failure;
    }
    A response = draft.response().get();
    long bytes = responder.sizeOf(response);
    return () -> {
      if (draft.bytes() <= MAX_CACHED_BYTES) {
        scheduler.loader.cacheList(values);
      }
      return respond(response, bytes);
    };
  }

  private boolean respond(A response, long bytes) {
    boolean reserved = read.reserve(bytes);
    if (reserved) {
      read.exchange().count(bytes, null);
      values.run(() -> responder.succeedOn(this::execute, response, this::finish));
    }
    return reserved;
  }

  private void execute(Runnable task) {
    scheduler.worker.execute(() -> values.run(task));
  }

  private boolean continueOnWorker(WorkerStep step) {
    execute(() -> {
      long start = scheduler.loop.nowNanos();
      LoopStep next = contain(step);
      long nanos = scheduler.loop.nowNanos() - start;
      scheduler.loop.execute(() -> afterWorker(nanos, next));
    });
    return true;
  }

  private void afterWorker(long nanos, LoopStep next) {
    read.exchange().addWorkerNanos(nanos);
    if (scanned != null) {
      read.exchange().touch(scanned.workDone());
      scanned = null;
    }
    onLoop(next);
  }

  private LoopStep contain(WorkerStep step) {
    try {
      return step.run();
    } catch (ValueUnavailable failure) {
      return () -> {
        read.retry(failure);
        return false;
      };
    } catch (Rejection rejection) {
      return () -> {
        read.reject(rejection);
        return false;
      };
    } catch (RuntimeException failure) {
      return () -> {
        throw failure;
      };
    }
  }

  private void onLoop(LoopStep step) {
    read.exchange()
        .run(() -> {
          boolean holding = false;
          try {
            holding = step.run();
          } finally {
            if (!holding) {
              finish();
            }
          }
        });
  }

  private void finish() {
    pin.release();
    scheduler.finish();
  }
}
