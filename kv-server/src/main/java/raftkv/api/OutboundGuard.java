package raftkv.api;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerTransportFilter;
import raftkv.ports.ConnectionLimit;
import raftkv.ports.EventLoop;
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
   */
  record Connection(OutboundBudget.Share calls, OutboundBudget.Share streams) {}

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
    return transport.toBuilder()
        .set(CONNECTION, new Connection(budget.connect(), budget.connect()))
        .build();
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    loop.checkThread();
    if (RaftPeerGrpc.SERVICE_NAME.equals(call.getMethodDescriptor().getServiceName())) {
      return next.startCall(call, headers);
    }
    Connection connection =
        Check.present(call.getAttributes().get(CONNECTION), "a call's transport is ready");
    OutboundCall<Q, A> outbound =
        new OutboundCall<>(call, connection, connections.startingStream(), loop);
    Context context = Context.current().withValue(OutboundCall.CURRENT, outbound);
    return outbound.observe(Contexts.interceptCall(context, outbound, headers, next));
  }
}
