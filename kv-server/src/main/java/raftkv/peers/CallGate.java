package raftkv.peers;

import io.grpc.Attributes;
import io.grpc.CallCredentials;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.CompositeCallCredentials;
import io.grpc.ConnectivityState;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import raftkv.address.AddressGate;
import raftkv.address.NodeAddress;
import raftkv.proto.raft.v1.ProbeRequest;
import raftkv.proto.raft.v1.RaftPeerGrpc;
import raftkv.raft.ClusterId;
import raftkv.raft.NodeId;
import raftkv.tls.ClusterSecret;

/**
 * Holds back the calls of one outgoing channel until its peer satisfies the {@link PeerRules}. The
 * first call starts the proof.
 *
 * <p>A channel reconnects by itself, perhaps to another process, and a proof holds for one
 * connection only. So the gate acts as call credentials, which gRPC consults after it has picked a
 * call's connection and before it sends anything. Owned by the loop.
 */
final class CallGate implements ClientInterceptor {
  private final LinkContext context;
  private final @Nullable NodeId peer;
  private final boolean hasNodeCertificate;
  private final List<HeldCall> held = new ArrayList<>();

  /** Null until the proof has ended. */
  private @Nullable Status result;

  private Attributes provenConnection = Attributes.EMPTY;

  private record HeldCall(Attributes connection, CallCredentials.MetadataApplier start) {}

  private CallGate(LinkContext context, @Nullable NodeId peer, boolean hasNodeCertificate) {
    this.context = context;
    this.peer = peer;
    this.hasNodeCertificate = hasNodeCertificate;
  }

  /**
   * Opens a channel to a peer, with this gate and an {@link AddressGate}.
   *
   * @param peer null for any node
   */
  static ManagedChannel open(
      LinkContext context, @Nullable NodeId peer, NodeAddress address, boolean secured) {
    CallGate gate = new CallGate(context, peer, secured && context.netty().usesNodeCertificates());
    AddressGate addressGate =
        new AddressGate(address, context.loop()::execute, gate::isOwnCluster, () -> {});
    ManagedChannel channel =
        context
            .netty()
            .channel(
                peer,
                address,
                context.settings().limits().channel(),
                secured,
                builder -> addressGate.install(builder.intercept(gate)));
    closeWith(channel, addressGate);
    return channel;
  }

  private static void closeWith(ManagedChannel channel, AddressGate gate) {
    ConnectivityState state = channel.getState(false);
    if (state == ConnectivityState.SHUTDOWN) {
      gate.close();
    } else {
      channel.notifyWhenStateChanged(state, () -> closeWith(channel, gate));
    }
  }

  /** A blank node shows no id. It may be another cluster's founder, which a Hello would capture. */
  private CompletableFuture<Boolean> isOwnCluster(Channel channel, long timeoutNanos) {
    ClusterId own = context.handshake().clusterId();
    return own == null
        ? CompletableFuture.completedFuture(false)
        : AddressGate.ask(
                channel,
                RaftPeerGrpc.getProbeMethod(),
                ProbeRequest.getDefaultInstance(),
                timeoutNanos)
            .thenApply(node -> own.equals(WireBytes.clusterId(node.getClusterId())));
  }

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    PeerRules rules = context.rules();
    if (rules.security().secret() == null
        && rules.refusalWithoutSecret(hasNodeCertificate) == null) {
      return next.newCall(method, options);
    }
    CallCredentials credentials =
        new CallCredentials() {
          @Override
          public void applyRequestMetadata(
              RequestInfo request, Executor unused, MetadataApplier start) {
            HeldCall call = new HeldCall(request.getTransportAttrs(), start);
            context.loop().execute(() -> hold(call, next));
          }
        };
    CallCredentials first = options.getCredentials();
    return next.newCall(
        method,
        options.withCallCredentials(
            first == null ? credentials : new CompositeCallCredentials(first, credentials)));
  }

  private void hold(HeldCall call, Channel channel) {
    ClusterSecret secret = context.rules().security().secret();
    if (secret == null) {
      release(call, context.rules().refusalWithoutSecret(hasNodeCertificate));
    } else if (result != null) {
      release(call, refusal(call, result));
    } else {
      held.add(call);
      if (held.size() == 1) {
        new ProofClient(context, secret, peer, channel, this::onProofEnded).start();
      }
    }
  }

  private void onProofEnded(Status status, Attributes connection) {
    result = status;
    provenConnection = connection;
    held.forEach(call -> release(call, refusal(call, status)));
    held.clear();
  }

  private @Nullable Status refusal(HeldCall call, Status proof) {
    if (proof.getCode() == Status.Code.UNIMPLEMENTED) {
      return context.rules().refusalWithoutSecret(hasNodeCertificate);
    }
    if (!proof.isOk()) {
      return proof;
    }
    boolean isSameConnection =
        isSame(Grpc.TRANSPORT_ATTR_LOCAL_ADDR, call)
            && isSame(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, call)
            && isSame(Grpc.TRANSPORT_ATTR_SSL_SESSION, call);
    return isSameConnection
        ? null
        : Status.UNAVAILABLE.withDescription("the channel has reconnected");
  }

  private boolean isSame(Attributes.Key<?> key, HeldCall call) {
    return Objects.equals(provenConnection.get(key), call.connection().get(key));
  }

  private static void release(HeldCall call, @Nullable Status refusal) {
    if (refusal == null) {
      call.start().apply(new Metadata());
    } else {
      call.start().fail(refusal);
    }
  }
}
