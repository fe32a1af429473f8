package raftkv.net.inbound;

import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import java.lang.reflect.Method;

/**
 * The queue in which gRPC collects the frames of a connection. No public method flushes it before a
 * message is complete, so this class uses reflection. {@code SendOnWorkerTest} fails if a new
 * version of gRPC changes these methods.
 */
final class GrpcWriteQueue {
  private GrpcWriteQueue() {}

  /** Does nothing if the methods are missing: kv-testing runs with its user's version of gRPC. */
  static void flush(Http2ConnectionHandler handler) {
    try {
      invoke(invoke(handler, "getWriteQueue"), "scheduleFlush");
    } catch (ReflectiveOperationException otherVersion) {
      // The message is sent when it is complete.
    }
  }

  private static Object invoke(Object target, String name) throws ReflectiveOperationException {
    Method method = target.getClass().getDeclaredMethod(name);
    method.setAccessible(true);
    return method.invoke(target);
  }
}
