package raftkv.api;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * The reason why gRPC ended a call although the caller is still connected, such as a message that
 * cannot be decompressed. Handlers only see a cancelled call.
 */
final class TransportFault extends ServerStreamTracer {
  static final ServerStreamTracer.Factory FACTORY =
      new ServerStreamTracer.Factory() {
        @Override
        public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
          return new TransportFault();
        }
      };

  private static final Context.Key<TransportFault> KEY = Context.key("transport-fault");

  private @Nullable Status status;

  private TransportFault() {}

  /**
   * Returns the fault of the call whose handler is starting, or null if the server does not record
   * faults.
   */
  static @Nullable TransportFault ofThisCall() {
    return KEY.get();
  }

  /** Returns null if there was no fault. */
  @Nullable Status status() {
    return status;
  }

  @Override
  public Context filterContext(Context context) {
    return context.withValue(KEY, this);
  }

  /** Called before the handler sees the cancelled call. */
  @Override
  public void streamClosed(Status end) {
    boolean callerIsConnected =
        switch (end.getCode()) {
          case OK, CANCELLED, DEADLINE_EXCEEDED, UNAVAILABLE -> false;
          default -> true;
        };
    if (callerIsConnected) {
      status = end;
    }
  }
}
