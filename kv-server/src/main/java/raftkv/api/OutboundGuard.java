package raftkv.api;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerTransportFilter;
import org.jspecify.annotations.Nullable;
import raftkv.ports.ConnectionLimit;
import raftkv.ports.EventLoop;
import raftkv.ports.StreamControl;
import raftkv.proto.raft.v1.RaftPeerGrpc;
import raftkv.raft.Check;
import raftkv.service.OutboundBudget;

/**
 * Gives each connection its shares of the outbound budget, and each call its {@link OutboundCall}.
 */
final class OutboundGuard extends ServerTransportFilter implements ServerInterceptor {
  private static final Attributes.Key<Connection> CONNECTION =
      Attributes.Key.create("raftkv.outbound");

  /**
   * A client's connection. Streams have a share of their own, so that they never block its calls.
   *
   * @param control null if the transport is not HTTP/2
   */
  record Connection(
      OutboundBudget.Share calls, OutboundBudget.Share streams, @Nullable StreamControl control) {}

  private final OutboundBudget budget;
  private final ConnectionLimit connections;
  private final EventLoop loop;

  OutboundGuard(OutboundBudget budget, ConnectionLimit connections, EventLoop loop) {
    this.budget = budget;
    this.connections = connections;
    this.loop = loop;
  }

  @Override
  public Attributes transportReady(Attributes transport) {
    StreamControl control =
        connections.streams(
            transport.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR),
            transport.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
    return transport.toBuilder()
        .set(CONNECTION, new Connection(budget.connect(), budget.connect(), control))
        .build();
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    if (RaftPeerGrpc.SERVICE_NAME.equals(call.getMethodDescriptor().getServiceName())) {
      return next.startCall(call, headers);
    }
    Connection connection =
        Check.present(call.getAttributes().get(CONNECTION), "a call's transport is ready");
    OutboundCall<Q, A> outbound = new OutboundCall<>(call, connection, loop);
    Context context = Context.current().withValue(OutboundCall.CURRENT, outbound);
    return outbound.observe(Contexts.interceptCall(context, outbound, headers, next));
  }
}
