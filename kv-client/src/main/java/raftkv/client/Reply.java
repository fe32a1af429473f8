package raftkv.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import raftkv.client.session.Outcome;
import raftkv.client.session.RequestId;

/**
 * The future of a request, or one derived from it. The loop completes it by the request's deadline.
 * If the loop is blocked, a thread that waits for the future fails the request itself, so no
 * request needs a timer.
 */
final class Reply<R extends @Nullable Object> extends CompletableFuture<R> {
  private final Contract contract;
  private final long deadlineNanos;

  /** The future that this one is derived from, or this one. */
  private final Reply<?> request;

  // The loop writes sent and then reads expired; a waiter does the opposite. So a write that
  // is reported as not applied is never sent.
  private volatile boolean sent;
  private volatile boolean expired;
  private volatile @Nullable RequestId id;

  /** The id that the caller chose, and so may have used before. */
  private volatile @Nullable RequestId givenId;

  Reply(Contract contract, long deadlineNanos) {
    this.contract = contract;
    this.deadlineNanos = deadlineNanos;
    this.request = this;
  }

  private Reply(Reply<?> request) {
    this.contract = request.contract;
    this.deadlineNanos = request.deadlineNanos;
    this.request = request;
  }

  long deadlineNanos() {
    return deadlineNanos;
  }

  void setGivenId(@Nullable RequestId chosen) {
    givenId = chosen;
  }

  /** Every failure passes here, whether a node, the loop or a waiting thread has found it. */
  @Override
  public boolean completeExceptionally(Throwable failure) {
    RequestId chosen = givenId;
    if (chosen != null
        && failure instanceof KvException why
        && why.outcome() == Outcome.NOT_APPLIED
        && !ErrorReader.coversEarlierCalls(why)) {
      return super.completeExceptionally(why.of(Outcome.UNKNOWN, chosen));
    }
    return super.completeExceptionally(failure);
  }

  /** Records that a write is about to be sent. Returns false if it is too late for that. */
  boolean beginWrite(@Nullable RequestId sentAs) {
    id = sentAs;
    sent = true;
    return !expired;
  }

  /** Returns the exception of a request whose caller has given up, and lets no more be sent. */
  KvException expire() {
    expired = true;
    return Contract.blocked(sent ? Outcome.UNKNOWN : Outcome.NOT_APPLIED, id);
  }

  @Override
  public <U> CompletableFuture<U> newIncompleteFuture() {
    return new Reply<>(request);
  }

  @Override
  public R join() {
    awaitRequest(Wait.UNINTERRUPTIBLY);
    return super.join();
  }

  @Override
  public R get() throws InterruptedException, ExecutionException {
    awaitRequest(Wait.INTERRUPTIBLY);
    return super.get();
  }

  private <E extends Exception> void awaitRequest(Wait<E> wait) throws E {
    if (isDone() || request.isDone()) {
      return;
    }
    contract.checkMayBlock();
    if (Contract.isOverdue(this, deadlineNanos - System.nanoTime(), wait)) {
      request.completeExceptionally(request.expire());
    }
  }
}
