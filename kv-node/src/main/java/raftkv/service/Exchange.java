package raftkv.service;

import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.identity.Client;
import raftkv.ports.MemoryPlan;
import raftkv.raft.Bytes;
import raftkv.service.activity.Activity;
import raftkv.service.activity.Measurement;
import raftkv.service.auth.AuditedWrite;
import raftkv.service.auth.Permit;
import raftkv.state.KvStateMachine;
import raftkv.state.model.Rejection;
import raftkv.state.model.RequestIdentity;

/** One request in flight: contains its failures, reserves its response's memory, and counts it. */
final class Exchange<A> extends Measurement {
  /** A step of a request. */
  interface Step {
    void run() throws Rejection;
  }

  final Responder<A> responder;
  final OutboundBudget.Limits limits;
  private final Activity activity;

  /** Most responses are tiny and never need an allowance. */
  private boolean usesAllowance;

  /** The size of the encoded command that stands for the request; 0 if there is none. */
  private int encodedBytes;

  /** The identity of a write that has one. */
  private @Nullable RequestIdentity identity;

  /** Set once a write that can change an audited prefix is proposed, or found to be a retry. */
  @Nullable AuditedWrite audit;

  Exchange(Responder<A> responder, OutboundBudget.Limits limits, Activity activity) {
    this.responder = responder;
    this.limits = limits;
    this.activity = activity;
  }

  /** Makes the request count when it ends. Steps that only precede a request do not count. */
  void measure(Activity.Operation operation) {
    activity.begin(this, operation, responder.credentials(), responder.queuedNanos());
  }

  /** Delivers a response of this size. */
  void succeed(A response, long bytes) {
    count(bytes, null);
    responder.succeed(response);
  }

  /** Refuses this attempt, which says nothing about earlier ones of a write (safety rule 3.3). */
  void refuse(Refusal refusal) {
    boolean mayBeRetry = identity != null && !responder.tracksAttempts(identity);
    count(0, refusal);
    responder.refuse(mayBeRetry ? refusal.ofAllAttempts() : refusal, range());
  }

  /** Passes on a refusal by the state machine, which has seen the write's session. */
  void reject(Refusal refusal) {
    count(0, refusal);
    responder.refuse(refusal, range());
  }

  void setIdentity(@Nullable RequestIdentity ofWrite) {
    identity = ofWrite;
  }

  void count(long responseBytes, @Nullable Refusal refusal) {
    activity.end(this, responder.credentials(), responder.requestBytes(), responseBytes, refusal);
  }

  /** Notes that only this encoding of the request stays on the heap. */
  void setEncoded(Bytes command) {
    encodedBytes = command.length();
  }

  /** The heap that the request takes while it waits. */
  long heapBytes() {
    long content = encodedBytes > 0 ? encodedBytes : responder.requestBytes();
    return MemoryPlan.WAITING_REQUEST_BYTES + keyBytes() + content;
  }

  Client client() {
    return responder.credentials().client();
  }

  /**
   * Runs a step, and ends the request if it throws. An exception must not stop the node: the client
   * would repeat its request at the next one.
   */
  void run(Step step) {
    try {
      runOrRefuse(step);
    } catch (RuntimeException failure) {
      count(0, null);
      responder.fail(failure);
    }
  }

  private void runOrRefuse(Step step) {
    try {
      step.run();
    } catch (Rejection rejection) {
      refuse(rejection.answer(0).refusal());
    }
  }

  /** Refuses a read that the node sheds, and then returns false. */
  boolean admitRead() {
    boolean isAdmitted = responder.admit();
    if (!isAdmitted) {
      run(() -> refuse(Refusal.shed()));
    }
    return isAdmitted;
  }

  /** Whether the caller qualifies in the present state. Otherwise the request is refused. */
  boolean permits(Permit permit, KvStateMachine machine) {
    Refusal refusal = permit.enforce(responder.credentials(), machine);
    if (refusal != null) {
      refuse(refusal);
    }
    return refusal == null;
  }

  /** Passes on the node's refusal, or else runs the next step. */
  void proceed(Outcome<?> outcome, Step next) {
    Refusal refusal = outcome.refusal();
    run(refusal == null ? next : () -> refuse(refusal));
  }

  /**
   * Reserves memory for a response, in place of an earlier reservation.
   *
   * @param retry runs with the memory reserved if the request had to wait for it
   * @return false if the request now waits, or was refused
   */
  boolean reserve(long bytes, Runnable retry) {
    Allowance allowance = allowanceFor(bytes);
    if (allowance == null) {
      return true;
    }
    if (bytes > limits.maxResponseBytes()) {
      refuse(Refusal.responseTooLarge(bytes, limits.maxResponseBytes()));
      return false;
    }
    if (allowance.tryReserve(bytes)) {
      return true;
    }
    if (park()) {
      allowance.whenAvailable(bytes, () -> run(() -> resume(bytes, retry)));
    }
    return false;
  }

  private void resume(long bytes, Runnable retry) {
    if (reserve(bytes, retry)) {
      retry.run();
    }
  }

  /** Reserves memory for a response that cannot wait, in place of an earlier reservation. */
  boolean overdraw(long bytes) {
    Allowance allowance = allowanceFor(bytes);
    return allowance == null || allowance.tryOverdraw(bytes);
  }

  /** Whether an earlier reservation still covers a response of this size. */
  boolean holds(long bytes) {
    Allowance allowance = usesAllowance ? responder.allowance() : null;
    return allowance != null && bytes > 0 && allowance.heldBytes() >= bytes;
  }

  /** Gives up the reservation. */
  void release() {
    allowanceFor(0);
  }

  /** Returns the allowance with nothing reserved, or null if the response needs none. */
  private @Nullable Allowance allowanceFor(long bytes) {
    usesAllowance |= bytes > limits.uncountedBytes();
    Allowance allowance = usesAllowance ? responder.allowance() : null;
    if (allowance != null) {
      allowance.unpark();
      allowance.release();
    }
    return allowance;
  }

  /**
   * Returns a callback that forgets {@code next}, and with it the request, when the call ends. That
   * is when a parked request stops being charged.
   */
  <T> Consumer<T> untilClosed(Consumer<T> next) {
    Allowance allowance = responder.allowance();
    if (allowance == null) {
      return next;
    }
    AtomicReference<@Nullable Consumer<T>> target = new AtomicReference<>(next);
    allowance.onClose(() -> target.set(null));
    return value -> {
      Consumer<T> open = target.getAndSet(null);
      if (open != null) {
        open.accept(value);
      }
    };
  }

  /** Accounts for the request while it waits, or refuses it and returns false. */
  boolean park() {
    usesAllowance = true;
    Allowance allowance = responder.allowance();
    boolean parked = allowance == null || allowance.tryPark(heapBytes());
    if (!parked) {
      refuse(Refusal.overloaded("requests waiting for a large response"));
    }
    return parked;
  }
}
