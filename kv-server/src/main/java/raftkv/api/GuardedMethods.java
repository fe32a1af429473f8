package raftkv.api;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerBuilder;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerTransportFilter;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import raftkv.identity.Client;
import raftkv.net.inbound.AbortableCall;
import raftkv.service.OutboundBudget;

/**
 * The methods of the server behind their guards, for gRPC and HTTP/1.1 alike. Each call is wrapped
 * once, in a {@link GuardedCall}. It passes the {@link Guard}s when its headers arrive, and the
 * {@link MessageGuard} with each later event.
 */
public final class GuardedMethods extends HandlerRegistry {
  /** Marks the calls that do not come from gRPC's transport. */
  static final Attributes.Key<Boolean> HTTP1 = Attributes.Key.create("raftkv.http1");

  private static final MethodDescriptor.Marshaller<InputStream> UNREAD =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(InputStream value) {
          return value;
        }

        @Override
        public InputStream parse(InputStream stream) {
          return stream;
        }
      };

  /** Checks a call before its handler starts. */
  interface Guard {
    /** Whether the call may go on. Otherwise the guard has aborted it. */
    boolean admits(GuardedCall<?, ?> call, Metadata headers);
  }

  private final ApiServer.Node node;
  private final OutboundBudget budget;
  private final Errors errors;
  private final MessageGuard messages;
  private final List<Guard> guards;
  private final List<ServerServiceDefinition> services;
  private final Map<String, ServerMethodDefinition<?, ?>> methods = new HashMap<>();

  /** Guards the methods of these services. The guards run in the given order. */
  GuardedMethods(
      ApiServer.Node node,
      ApiServer.Shared shared,
      RefusalLog log,
      List<Guard> guards,
      List<ServerServiceDefinition> services) {
    this.node = node;
    this.budget = shared.service().budget();
    this.errors = shared.errors();
    this.messages = new MessageGuard(node.loop(), errors, log);
    this.guards = guards;
    this.services =
        services.stream().map(service -> ServiceMethods.changed(service, this::guarded)).toList();
    for (ServerServiceDefinition service : this.services) {
      for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
        methods.put(method.getMethodDescriptor().getFullMethodName(), method);
      }
    }
  }

  /** Builds a gRPC server of these methods. */
  Server serve(ServerBuilder<?> grpc) {
    ServerTransportFilter connections =
        new ServerTransportFilter() {
          @Override
          public Attributes transportReady(Attributes transport) {
            return connected(transport);
          }
        };
    return grpc.addTransportFilter(connections)
        .addStreamTracerFactory(TransportFault.FACTORY)
        .fallbackHandlerRegistry(this)
        .addServices(services)
        .build();
  }

  /** The method with this full name. An unknown one has no schema, and refuses every call. */
  @Override
  public ServerMethodDefinition<?, ?> lookupMethod(String name, @Nullable String authority) {
    ServerMethodDefinition<?, ?> known = methods.get(name);
    return known == null ? guarded(unknown(name)) : known;
  }

  private ServerMethodDefinition<InputStream, InputStream> unknown(String name) {
    return ServerMethodDefinition.create(
        MethodDescriptor.newBuilder(UNREAD, UNREAD)
            .setFullMethodName(name)
            .setType(MethodDescriptor.MethodType.UNKNOWN)
            .build(),
        (call, headers) -> {
          AbortableCall.of(call).abort(errors.unknownMethod(name));
          return AbortableCall.ignoring();
        });
  }

  /** The attributes of a call that is alone on its connection. The guards identify it by them. */
  public Attributes attributes(SocketAddress local, SocketAddress remote) {
    return connected(
        Attributes.newBuilder()
            .set(Grpc.TRANSPORT_ATTR_LOCAL_ADDR, local)
            .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, remote)
            .set(HTTP1, true)
            .build());
  }

  private Attributes connected(Attributes transport) {
    Client client = clientAt(transport.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
    var connection = new GuardedCall.Connection(client, budget.connect(), budget.connect());
    return transport.toBuilder().set(GuardedCall.CONNECTION, connection).build();
  }

  private static Client clientAt(@Nullable SocketAddress remote) {
    return remote instanceof InetSocketAddress inet && inet.getAddress() != null
        ? new Client(inet.getAddress().getHostAddress(), inet.getPort())
        : new Client(String.valueOf(remote), 0);
  }

  private <Q, A> ServerMethodDefinition<?, A> guarded(ServerMethodDefinition<Q, A> method) {
    MethodDescriptor<Q, A> descriptor = method.getMethodDescriptor();
    return ServerMethodDefinition.create(
        MessageGuard.reportingFaults(descriptor),
        (transport, headers) -> {
          node.loop().checkThread();
          GuardedCall<Q, A> call =
              new GuardedCall<>(
                  transport, descriptor, node.connections().startingStream(), node.loop());
          for (Guard guard : guards) {
            if (!guard.admits(call, headers)) {
              return AbortableCall.ignoring();
            }
          }
          call.start(method.getServerCallHandler(), headers);
          return messages.listenerOf(call);
        });
  }
}
