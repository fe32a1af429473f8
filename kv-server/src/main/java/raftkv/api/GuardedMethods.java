package raftkv.api;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import java.net.SocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The methods of the client APIs behind the same guards as in gRPC, for another transport. */
public final class GuardedMethods {
  /** Marks the calls that do not come from gRPC's transport. */
  static final Attributes.Key<Boolean> HTTP1 = Attributes.Key.create("raftkv.http1");

  private final Map<String, ServerMethodDefinition<?, ?>> methods = new HashMap<>();
  private final List<ServerInterceptor> guards;
  private final OutboundGuard outbound;
  private final UnknownMethods unknown;

  /** Collects the methods. As in gRPC, the last of the guards runs first. */
  GuardedMethods(
      List<ServerServiceDefinition> services,
      List<ServerInterceptor> guards,
      OutboundGuard outbound,
      UnknownMethods unknown) {
    this.guards = guards;
    this.outbound = outbound;
    this.unknown = unknown;
    for (ServerServiceDefinition service : services) {
      for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
        methods.put(method.getMethodDescriptor().getFullMethodName(), guarded(method));
      }
    }
  }

  /** The method with this full name. An unknown one has no schema, and refuses every call. */
  public ServerMethodDefinition<?, ?> lookup(String name) {
    ServerMethodDefinition<?, ?> known = methods.get(name);
    return known == null ? guarded(unknown.lookupMethod(name, null)) : known;
  }

  /** The attributes of a call that is alone on its connection. The guards identify it by them. */
  public Attributes attributes(SocketAddress local, SocketAddress remote) {
    return outbound.transportReady(
        Attributes.newBuilder()
            .set(Grpc.TRANSPORT_ATTR_LOCAL_ADDR, local)
            .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, remote)
            .set(HTTP1, true)
            .build());
  }

  private <Q, A> ServerMethodDefinition<Q, A> guarded(ServerMethodDefinition<Q, A> method) {
    ServerCallHandler<Q, A> handler = method.getServerCallHandler();
    for (ServerInterceptor guard : guards) {
      ServerCallHandler<Q, A> next = handler;
      handler = (call, headers) -> guard.interceptCall(call, headers, next);
    }
    return method.withServerCallHandler(handler);
  }
}
