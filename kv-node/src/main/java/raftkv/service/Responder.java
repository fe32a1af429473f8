package raftkv.service;

import raftkv.errors.Refusal;

/**
 * Receives the outcome of a request: one response, refusal or failure, on the loop. A request whose
 * allowance was closed may get none.
 */
public interface Responder<A> extends Recipient<A> {
  /** The request was refused, or its outcome is unknown. */
  void refuse(Refusal refusal);

  /** Code that serves this request has thrown. Rethrowing stops the node. */
  void fail(RuntimeException failure);
}
