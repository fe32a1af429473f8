package raftkv.api;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import raftkv.ports.DurationHistogram;
import raftkv.proto.raft.v1.RaftPeerGrpc;
import raftkv.raft.NodeId;

/** Measures the traffic with the other members, and their responses to polls. Thread-safe. */
public final class PeerMetrics {
  /** Messages of calls between members, whichever side made the call. */
  public final Traffic traffic = new Traffic();

  private final Map<NodeId, Peer> peers = new ConcurrentSkipListMap<>();

  /** The health polls of one member. */
  public static final class Peer {
    public final DurationHistogram roundTrips = new DurationHistogram();
    public final LongAdder failures = new LongAdder();
  }

  public Peer peer(NodeId node) {
    return peers.computeIfAbsent(node, id -> new Peer());
  }

  /** The members that were polled, in ascending order. */
  public Map<NodeId, Peer> peers() {
    return peers;
  }

  /** Forgets former members, so that their series end (safety rule 13.22). */
  public void retain(Collection<NodeId> members) {
    peers.keySet().retainAll(members);
  }

  /** Measures outgoing calls. A supplier, so that {@code server} can pass it on without gRPC. */
  public Supplier<ClientInterceptor> interceptor() {
    return Interceptor::new;
  }

  private final class Interceptor extends ClientStreamTracer.Factory implements ClientInterceptor {
    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
      boolean isPeerCall = RaftPeerGrpc.SERVICE_NAME.equals(method.getServiceName());
      return next.newCall(method, isPeerCall ? options.withStreamTracerFactory(this) : options);
    }

    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo stream, Metadata headers) {
      return new ClientStreamTracer() {
        @Override
        public void outboundMessageSent(int number, long wireBytes, long bytes) {
          traffic.sent(wireBytes);
        }

        @Override
        public void inboundMessageRead(int number, long wireBytes, long bytes) {
          traffic.received(wireBytes);
        }
      };
    }
  }
}
