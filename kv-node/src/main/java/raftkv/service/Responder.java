package raftkv.service;

import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.ports.Worker;
import raftkv.service.auth.Requester;
import raftkv.state.model.KeyRange;
import raftkv.state.model.RequestIdentity;

/**
 * Receives the outcome of a request: one response, refusal or failure, on the loop. A request whose
 * allowance was closed may get none. The defaults suit a responder inside the process, which needs
 * no outbound memory.
 */
public interface Responder<A> extends Requester {
  /** Delivers the response. Its memory is reserved. */
  void succeed(A response);

  /** The request was refused, or its outcome is unknown. */
  void refuse(Refusal refusal);

  /** The same, with the keys of the request for the log. */
  default void refuse(Refusal refusal, @Nullable KeyRange keys) {
    refuse(refusal);
  }

  /**
   * Ends the request with an error of its API, or with what the code that serves it has thrown.
   * Rethrowing stops the node.
   */
  void fail(RuntimeException failure);

  /**
   * Delivers a response that took too long to build on the loop, and may take as long to serialize.
   *
   * @param done to run on the loop once the response is no longer referenced
   */
  default void succeedOn(Worker worker, A response, Runnable done) {
    succeed(response);
    done.run();
  }

  /**
   * Whether the caller has cancelled the request or lost its connection. A write that has not been
   * proposed yet is then dropped (ADR 86). Once true, it stays true.
   */
  default boolean isAbandoned() {
    return false;
  }

  /** How long the request has waited before it reached the request layer. */
  default long queuedNanos() {
    return 0;
  }

  /**
   * Decides whether a read or write is served, or shed because it has waited too long (ADR 132). An
   * expired one makes the node shed others. A lease renewal does not ask.
   */
  default boolean admit() {
    return true;
  }

  /**
   * Whether the caller knows of every attempt of the write with this identity, and combines their
   * outcomes itself. It is then told NOT_APPLIED for a single attempt (safety rule 3.3).
   */
  default boolean tracksAttempts(RequestIdentity identity) {
    return false;
  }

  /** The serialized size of a response. Also called on the read worker. */
  default long sizeOf(A response) {
    return 0;
  }

  /** The serialized size of the request. A responder does not hold the request itself. */
  default long requestBytes() {
    return 0;
  }

  /** The outbound memory of this request alone, or null. The responder closes it. */
  default @Nullable Allowance allowance() {
    return null;
  }
}
