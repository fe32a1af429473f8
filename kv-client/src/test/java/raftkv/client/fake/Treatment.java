package raftkv.client.fake;

import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import raftkv.client.fake.FakeNode.Reply;

/** How a fake node handles one call. */
@FunctionalInterface
public interface Treatment {
  /** Handles a call. The supplier applies the request and returns its answer. */
  <A> void treat(Supplier<A> apply, Reply<A> reply);

  /** Applies the request and answers. */
  static Treatment answer() {
    return new Treatment() {
      @Override
      public <A> void treat(Supplier<A> apply, Reply<A> reply) {
        reply.answer(apply.get());
      }
    };
  }

  /** Applies the request and answers once the future has completed. */
  static Treatment answerAfter(CompletableFuture<Void> release) {
    return new Treatment() {
      @Override
      public <A> void treat(Supplier<A> apply, Reply<A> reply) {
        var unused = release.thenRun(() -> reply.answer(apply.get()));
      }
    };
  }

  /** Refuses the request without applying it. */
  static Treatment refuse(Refusal refusal) {
    return new Treatment() {
      @Override
      public <A> void treat(Supplier<A> apply, Reply<A> reply) {
        reply.fail(refusal.exception());
      }
    };
  }

  /**
   * Ends the call with a status without details, as a broken connection does. The request is not
   * applied.
   */
  static Treatment fail(Status status) {
    return new Treatment() {
      @Override
      public <A> void treat(Supplier<A> apply, Reply<A> reply) {
        reply.fail(status.asRuntimeException());
      }
    };
  }

  /** Accepts the request but neither applies nor answers it. */
  static Treatment swallow() {
    return new Treatment() {
      @Override
      public <A> void treat(Supplier<A> apply, Reply<A> reply) {
        reply.swallow();
      }
    };
  }

  /** Applies the request but never answers. */
  static Treatment applyAndSwallow() {
    return new Treatment() {
      @Override
      public <A> void treat(Supplier<A> apply, Reply<A> reply) {
        A unused = apply.get();
        reply.swallow();
      }
    };
  }

  /** Applies the request and breaks the connection instead of answering. */
  static Treatment applyAndCrash() {
    return new Treatment() {
      @Override
      public <A> void treat(Supplier<A> apply, Reply<A> reply) {
        A unused = apply.get();
        reply.crash();
      }
    };
  }

  /** Applies the request, and tells the client that its outcome can no longer be known. */
  static Treatment applyAndForget() {
    return new Treatment() {
      @Override
      public <A> void treat(Supplier<A> apply, Reply<A> reply) {
        A unused = apply.get();
        reply.fail(
            Refusal.of(Status.Code.FAILED_PRECONDITION, "SEQ_NUM_TOO_OLD", "UNKNOWN").exception());
      }
    };
  }

  /** Runs an action, then handles the call by another treatment. */
  static Treatment then(Runnable event, Treatment next) {
    return new Treatment() {
      @Override
      public <A> void treat(Supplier<A> apply, Reply<A> reply) {
        event.run();
        next.treat(apply, reply);
      }
    };
  }
}
