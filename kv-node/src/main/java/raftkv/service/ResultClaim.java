package raftkv.service;

import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.ports.ValueStore;
import raftkv.ports.Written;
import raftkv.service.activity.Cost;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.Txn;
import raftkv.values.ValueUnavailable;

/**
 * Takes a withheld result from this node's apply, loads its values and responds. It pins the value
 * files from the proposal on, because the write may delete the values that it returns. The write's
 * deadline and the loader's retries bound that time.
 */
final class ResultClaim<A> {
  private final PendingWrite<A> write;
  private final Exchange<A> exchange;
  private final ReadScheduler scheduler;
  private final ValueStore.Pin pin;
  private boolean loading;
  private boolean streamed;

  ResultClaim(PendingWrite<A> write) {
    this.write = write;
    this.exchange = write.exchange();
    this.scheduler = write.scheduler();
    this.pin = scheduler.loader.pin();
    write.machine().localResults().open(write.ticket());
  }

  void onOutcome(Outcome<Written> outcome) {
    Written written = outcome.result();
    if (written == null || !AnswerCodec.isWithheld(written.answer())) {
      close();
      write.onOutcome(outcome);
      return;
    }
    // The read waits for the local apply, and fails if this replica may have diverged.
    long index = written.position().index();
    scheduler.requests.read(
        KvService.applied(index, write.request().deadlineNanos()),
        readable -> {
          exchange.run(() -> take(index, readable));
          if (!loading) {
            close();
          }
        });
  }

  private void take(long index, Outcome<Long> readable) {
    Txn.Done result =
        readable.isDone() ? write.machine().localResults().find(write.ticket(), index) : null;
    if (exchange.audit != null) {
      exchange.audit.answered(result == null ? new Txn.Withheld(index) : result, false);
    }
    if (result == null) {
      write.dropResult();
      return;
    }
    exchange.touch(Cost.keysOf(result));
    Draft<A> draft = write.response().apply(result);
    long maxBytes = exchange.limits.maxResponseBytes();
    if (draft.bytes() > maxBytes) {
      refuse(Refusal.responseTooLarge(draft.bytes(), maxBytes));
    } else if (exchange.overdraw(draft.bytes())) {
      load(draft);
    } else {
      write.dropResult();
    }
  }

  private void load(Draft<A> draft) {
    streamed = ValueLoader.isStreamed(draft.bytes(), draft.entries().size());
    loading = streamed || !ValueLoader.areCached(draft.entries());
    if (streamed) {
      scheduler.loader.verify(draft.entries(), values -> onLoaded(draft, values));
    } else if (loading) {
      scheduler.loader.load(exchange.client(), draft.entries(), values -> onLoaded(draft, values));
    } else {
      respond(draft, null);
    }
  }

  private void onLoaded(Draft<A> draft, LoadedValues values) {
    exchange.run(() -> respond(draft, values.failureOf(draft.entries())));
    if (streamed) {
      // The worker runs this after it has serialized the response.
      scheduler.worker.execute(() -> scheduler.loop.execute(this::close));
    } else {
      close();
    }
  }

  private void respond(Draft<A> draft, @Nullable ValueUnavailable failure) {
    Allowance allowance = exchange.responder.allowance();
    if (failure != null && failure.isDamaged()) {
      refuse(failure.refusal());
    } else if (failure != null || (allowance != null && allowance.isClosed())) {
      write.dropResult();
    } else if (streamed) {
      exchange.count(draft.bytes(), null);
      exchange.responder.succeedOn(scheduler.worker, draft.response().get(), () -> {});
    } else {
      exchange.succeed(draft.response().get(), draft.bytes());
    }
  }

  private void refuse(Refusal refusal) {
    exchange.refuse(refusal.afterApply());
  }

  private void close() {
    write.machine().localResults().close(write.ticket());
    pin.release();
  }
}
