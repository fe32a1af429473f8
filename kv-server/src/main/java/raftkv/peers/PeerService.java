package raftkv.peers;

import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.function.BiFunction;
import raftkv.proto.raft.v1.FetchLogRequest;
import raftkv.proto.raft.v1.ForwardMemberRequest;
import raftkv.proto.raft.v1.ForwardRequest;
import raftkv.proto.raft.v1.JoinRequest;
import raftkv.proto.raft.v1.ProveRequest;
import raftkv.proto.raft.v1.ProveResponse;
import raftkv.proto.raft.v1.RaftPeerGrpc;

/** Binds each method of {@code raft.v1.RaftPeer} to its server, after the {@link SenderCheck}. */
final class PeerService {
  private final LinkContext context;
  private final InboundLinks inbound;

  PeerService(LinkContext context, InboundLinks inbound) {
    this.context = context;
    this.inbound = inbound;
  }

  ServerServiceDefinition definition() {
    SenderCheck senders = new SenderCheck(context);
    ForwardServer forwards = new ForwardServer(context.loop(), inbound);
    SnapshotServer snapshots = new SnapshotServer(context.settings(), inbound);
    FetchLogServer entries = new FetchLogServer(inbound);
    MemberServer members = new MemberServer(context, inbound);
    return ServerServiceDefinition.builder(PeerMethods.SERVICE)
        .addMethod(
            PeerMethods.EXCHANGE,
            senders.before(
                ofMembers(inbound::open),
                frame -> frame.hasHello() ? frame.getHello().getSender() : SenderCheck.UNNAMED))
        .addMethod(
            PeerMethods.FORWARD,
            senders.before(
                ServerCalls.asyncBidiStreamingCall(forwards::open), ForwardRequest::getSender))
        .addMethod(
            PeerMethods.INSTALL_SNAPSHOT,
            senders.before(
                ofMembers(snapshots::open),
                frame -> frame.hasOffer() ? frame.getOffer().getSender() : SenderCheck.UNNAMED))
        .addMethod(
            PeerMethods.FETCH_LOG,
            senders.before(ServerCalls.asyncUnaryCall(entries::fetch), FetchLogRequest::getSender))
        .addMethod(
            RaftPeerGrpc.getProbeMethod(),
            senders.before(
                ServerCalls.asyncUnaryCall(members::probe), request -> SenderCheck.UNNAMED))
        .addMethod(
            RaftPeerGrpc.getJoinMethod(),
            senders.before(ServerCalls.asyncUnaryCall(members::join), JoinRequest::getSender))
        .addMethod(
            RaftPeerGrpc.getForwardMemberMethod(),
            senders.before(
                ServerCalls.asyncUnaryCall(members::forward), ForwardMemberRequest::getSender))
        .addMethod(RaftPeerGrpc.getProveMethod(), proofs(senders))
        .build();
  }

  private ServerCallHandler<ProveRequest, ProveResponse> proofs(SenderCheck senders) {
    return senders.beforeProof(
        (call, headers) -> ProofServer.start(context, call),
        frame -> frame.hasChallenge() ? frame.getChallenge().getSender() : SenderCheck.UNNAMED);
  }

  /** A stream whose server gets a task that exempts the connection from the limit for clients. */
  private <Q, A> ServerCallHandler<Q, A> ofMembers(
      BiFunction<StreamObserver<A>, Runnable, StreamObserver<Q>> open) {
    return (call, headers) ->
        ServerCalls.<Q, A>asyncBidiStreamingCall(
                responses -> open.apply(responses, () -> markAsMember(call)))
            .startCall(call, headers);
  }

  private void markAsMember(ServerCall<?, ?> call) {
    context.netty().markAsMember(call.getAttributes());
  }
}
