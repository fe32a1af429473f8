package raftkv.peers;

import com.google.protobuf.ByteString;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.function.Consumer;
import java.util.function.Function;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.ports.Transport;
import raftkv.proto.raft.v1.ForwardMemberRequest;
import raftkv.proto.raft.v1.ForwardMemberResponse;
import raftkv.proto.raft.v1.JoinRequest;
import raftkv.proto.raft.v1.JoinResponse;
import raftkv.proto.raft.v1.MemberReply;
import raftkv.proto.raft.v1.ProbeRequest;
import raftkv.proto.raft.v1.ProbeResponse;
import raftkv.raft.Bytes;
import raftkv.raft.NodeId;

/** Answers probes, and passes joins and membership requests to the node. */
final class MemberServer {
  private final LinkContext context;
  private final InboundLinks links;

  MemberServer(LinkContext context, InboundLinks links) {
    this.context = context;
    this.links = links;
  }

  void probe(ProbeRequest unused, StreamObserver<ProbeResponse> responses) {
    PeerSettings settings = context.settings();
    responses.onNext(
        ProbeResponse.newBuilder()
            .setNode(settings.self().value())
            .setClusterId(WireBytes.ofClusterId(context.handshake().clusterId()))
            .setIncarnation(context.handshake().incarnation())
            .setHeapBytes(settings.heapBytes())
            .setNewestLevel(settings.newestLevel())
            .build());
    responses.onCompleted();
  }

  void join(JoinRequest request, StreamObserver<JoinResponse> responses) {
    Consumer<Outcome<Bytes>> answer =
        answer(responses, reply -> JoinResponse.newBuilder().setReply(reply).build());
    deliver(
        answer,
        receiver ->
            receiver.joinRequested(
                MessageReader.node(request.getSender(), "sender"),
                body(request.getBody()),
                answer));
  }

  void forward(ForwardMemberRequest request, StreamObserver<ForwardMemberResponse> responses) {
    Consumer<Outcome<Bytes>> answer =
        answer(responses, reply -> ForwardMemberResponse.newBuilder().setReply(reply).build());
    deliver(
        answer,
        receiver -> receiver.memberRequested(member(request), body(request.getBody()), answer));
  }

  /** A node's certificate alone allows nothing but joining (safety rule 13.16). */
  private NodeId member(ForwardMemberRequest request) {
    NodeId sender = MessageReader.node(request.getSender(), "sender");
    BadPeerMessage.unless(
        context.members().isMember(sender), "node " + sender + " is not a member");
    String refusal =
        links.callRefusal(
            sender, request.getReceiver(), WireBytes.clusterId(request.getClusterId()));
    BadPeerMessage.unless(refusal == null, String.valueOf(refusal));
    return sender;
  }

  private static Bytes body(ByteString body) {
    BadPeerMessage.unless(
        body.size() <= Transport.MAX_MEMBER_REQUEST_BYTES, "the request is too large");
    return WireBytes.unwrap(body);
  }

  private void deliver(Consumer<Outcome<Bytes>> answer, Consumer<Transport.Receiver> delivery) {
    Transport.Receiver receiver = links.receiver();
    if (receiver == null) {
      answer.accept(MemberClient.refused("starting or stopping"));
      return;
    }
    try {
      delivery.accept(receiver);
    } catch (BadPeerMessage bad) {
      String sentence = String.valueOf(bad.getMessage());
      links.warn("refused a membership request", sentence);
      answer.accept(MemberClient.refused(sentence));
    }
  }

  private static <A> Consumer<Outcome<Bytes>> answer(
      StreamObserver<A> responses, Function<MemberReply, A> wrap) {
    // With a cancel handler, answering a caller that has given up does not throw.
    ((ServerCallStreamObserver<A>) responses).setOnCancelHandler(() -> {});
    return outcome -> {
      Refusal refusal = outcome.refusal();
      MemberReply.Builder reply = MemberReply.newBuilder();
      if (refusal == null) {
        reply.setBody(WireBytes.wrap(outcome.get()));
      } else {
        reply.setRefusal(refusal.sentence());
      }
      responses.onNext(wrap.apply(reply.build()));
      responses.onCompleted();
    };
  }
}
