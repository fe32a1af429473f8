package raftkv.service;

import org.jspecify.annotations.Nullable;
import raftkv.ports.Worker;
import raftkv.service.auth.Requester;

/**
 * Where the response to one request goes. The defaults suit a recipient inside the process, which
 * needs no outbound memory. Called on the loop unless noted.
 */
public interface Recipient<A> extends Requester {
  /** Delivers the response. Its memory is reserved. */
  void succeed(A response);

  /**
   * Delivers a response that took too long to build on the loop, and may take as long to serialize.
   *
   * @param done to run on the loop once the response is no longer referenced
   */
  default void succeedOn(Worker worker, A response, Runnable done) {
    succeed(response);
    done.run();
  }

  /** The serialized size of a response. Also called on the read worker. */
  default long sizeOf(A response) {
    return 0;
  }

  /** The size of the request, which stays on the heap while it waits. */
  default long requestBytes() {
    return 0;
  }

  /** The outbound memory of this request alone, or null. The recipient closes it. */
  default @Nullable Allowance allowance() {
    return null;
  }
}
