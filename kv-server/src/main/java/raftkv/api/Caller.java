package raftkv.api;

import io.grpc.StatusRuntimeException;
import raftkv.service.Recipient;

/**
 * The client of one request, on a unary call or a pipeline. It gets one response or one error.
 * Called on the loop; no method throws.
 */
public interface Caller<T> extends Recipient<T> {
  /** Responds with an error: the request was refused, or its outcome is unknown. */
  void fail(StatusRuntimeException status);
}
