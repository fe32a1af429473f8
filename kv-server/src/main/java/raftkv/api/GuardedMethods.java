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
import io.grpc.StatusRuntimeException;
import java.io.InputStream;
import java.net.SocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.identity.CallerIdentity;
import raftkv.identity.ClientConnection;
import raftkv.net.inbound.AbortableCall;
import raftkv.net.inbound.Relay;
import raftkv.proto.etcd.KVGrpc;
import raftkv.service.OutboundBudget;

/**
 * The methods of the server behind their guards, for gRPC and HTTP/1.1 alike. Each call is wrapped
 * once, in a {@link GuardedCall}. It passes the {@link Guard}s when its headers arrive, and the
 * {@link MessageGuard} with each later event.
 */
public final class GuardedMethods extends HandlerRegistry {
  /**
   * The unary methods whose response may bypass gRPC's framing. gRPC would then miss the response,
   * so it is told that they stream, which is the same on the wire.
   */
  static final Set<String> PACED = Set.of(KVGrpc.getRangeMethod().getFullMethodName());

  /** Marks the calls that do not come from gRPC's transport. */
  static final Attributes.Key<Boolean> HTTP1 = Attributes.Key.create("raftkv.http1");

  private static final Metadata.Key<String> USER_AGENT =
      Metadata.Key.of("user-agent", Metadata.ASCII_STRING_MARSHALLER);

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
  private final Shedding shedding;
  private final MessageGuard messages;
  private final List<Guard> guards;
  private final OpenStreams streams;
  private final List<ServerServiceDefinition> services;
  private final Map<String, ServerMethodDefinition<?, ?>> methods = new HashMap<>();

  /** The methods as their services define them. */
  private final Map<String, MethodDescriptor<?, ?>> defined = new HashMap<>();

  /** Guards the methods of these services. The guards run in the given order. */
  GuardedMethods(
      ApiServer.Node node,
      ApiServer.Shared shared,
      List<Guard> guards,
      Map<String, Function<Refusal, StatusRuntimeException>> wordings,
      OpenStreams streams,
      List<ServerServiceDefinition> services) {
    this.node = node;
    this.budget = shared.service().budget();
    this.errors = shared.errors();
    this.shedding = shared.shedding();
    this.messages = new MessageGuard(node, errors, wordings);
    this.guards = guards;
    this.streams = streams;
    this.services =
        services.stream().map(service -> ServiceMethods.changed(service, this::guarded)).toList();
    for (ServerServiceDefinition service : this.services) {
      for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
        methods.put(method.getMethodDescriptor().getFullMethodName(), method);
      }
    }
    services.stream()
        .flatMap(service -> service.getServiceDescriptor().getMethods().stream())
        .forEach(method -> defined.put(method.getFullMethodName(), method));
  }

  OpenStreams streams() {
    return streams;
  }

  Stream<MethodDescriptor<?, ?>> descriptors() {
    return defined.values().stream();
  }

  /** Builds a gRPC server of these methods. */
  Server serve(ServerBuilder<?> grpc) {
    return build(grpc.fallbackHandlerRegistry(this).addServices(services), transport -> null);
  }

  /** Builds a gRPC server that runs on the I/O threads, and relays its calls to these methods. */
  Server serve(ServerBuilder<?> grpc, Relay relay) {
    services.forEach(service ->
        grpc.addService(ServiceMethods.changed(service, method -> relayed(method, relay))));
    HandlerRegistry unknown =
        new HandlerRegistry() {
          @Override
          public ServerMethodDefinition<?, ?> lookupMethod(
              String name, @Nullable String authority) {
            return relayed(guarded(unknown(name)), relay);
          }
        };
    return build(
        grpc.fallbackHandlerRegistry(unknown), transport -> callerOf(transport, node.callers()));
  }

  private ServerMethodDefinition<?, ?> relayed(ServerMethodDefinition<?, ?> method, Relay relay) {
    MethodDescriptor<?, ?> served = method.getMethodDescriptor();
    MethodDescriptor<?, ?> own = defined.getOrDefault(served.getFullMethodName(), served);
    return relay.of(method, ConnectionGuard.kindOf(own), own.getType().serverSendsOneMessage());
  }

  static CallerIdentity callerOf(Attributes transport, CallerIdentity.Lookup connections) {
    return connections.callerOf(
        transport.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR),
        transport.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
  }

  private Server build(
      ServerBuilder<?> grpc, Function<Attributes, @Nullable CallerIdentity> caller) {
    ServerTransportFilter connections =
        new ServerTransportFilter() {
          @Override
          public Attributes transportReady(Attributes transport) {
            return connected(transport, caller.apply(transport));
          }
        };
    return grpc.addTransportFilter(connections)
        .addStreamTracerFactory(TransportFault.FACTORY)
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
            .build(),
        null);
  }

  /** Records an HTTP request that was rejected before it became a call. */
  public void rejected(
      SocketAddress local, SocketAddress remote, String agent, String reason, String message) {
    ClientConnection seen = node.connections().clientAt(local, remote);
    if (seen != null) {
      errors.log().rejected(seen, agent, reason, message);
    }
  }

  /** Also called on I/O threads. A new share is an empty object, which only the loop uses. */
  private Attributes connected(Attributes transport, @Nullable CallerIdentity caller) {
    SocketAddress remote = transport.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
    ClientConnection open =
        node.connections().clientAt(transport.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR), remote);
    ClientConnection seen = open == null ? new ClientConnection(remote, 0) : open;
    var connection = new GuardedCall.Connection(seen, caller, budget.connect(), budget.connect());
    return transport.toBuilder().set(GuardedCall.CONNECTION, connection).build();
  }

  private <Q, A> ServerMethodDefinition<?, A> guarded(ServerMethodDefinition<Q, A> method) {
    MethodDescriptor<Q, A> descriptor = method.getMethodDescriptor();
    MethodDescriptor<Q, A> served =
        PACED.contains(descriptor.getFullMethodName())
            ? descriptor.toBuilder().setType(MethodDescriptor.MethodType.SERVER_STREAMING).build()
            : descriptor;
    return ServerMethodDefinition.create(
        messages.reportingFaults(served),
        (transport, headers) -> {
          node.loop().checkThread();
          GuardedCall<Q, A> call =
              new GuardedCall<>(
                  transport,
                  descriptor,
                  node.connections().startingStream(),
                  node.loop(),
                  shedding);
          call.setAgent(headers.get(USER_AGENT));
          for (Guard guard : guards) {
            if (!guard.admits(call, headers)) {
              return AbortableCall.ignoring();
            }
          }
          if (!streams.admits(call)) {
            call.end();
            return AbortableCall.ignoring();
          }
          call.start(method.getServerCallHandler(), headers);
          return messages.listenerOf(call);
        });
  }
}
