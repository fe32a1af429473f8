package raftkv.peers;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import raftkv.ports.LogPage;
import raftkv.ports.LogQuestion;
import raftkv.ports.Transport;
import raftkv.proto.raft.v1.FetchLogRequest;
import raftkv.proto.raft.v1.FetchLogResponse;
import raftkv.raft.NodeId;

/** Receives the requests of peers for log entries that they have lost. */
final class FetchLogServer {
  private static final LogQuestion NONE = new LogQuestion(new raftkv.raft.LogPosition(1, 1), 1);

  private final InboundLinks links;

  FetchLogServer(InboundLinks links) {
    this.links = links;
  }

  /** Handles a request. */
  void fetch(FetchLogRequest request, StreamObserver<FetchLogResponse> responses) {
    // With a cancel handler, answering a peer that has cancelled the call does not throw.
    ((ServerCallStreamObserver<FetchLogResponse>) responses).setOnCancelHandler(() -> {});
    Transport.Receiver receiver = links.receiver();
    try {
      NodeId sender = checked(request);
      LogQuestion question = FetchLogCodec.question(request);
      if (receiver == null) {
        respond(responses, question, new LogPage.Unanswered("not running"));
      } else {
        receiver.logAsked(sender, question, page -> respond(responses, question, page));
      }
    } catch (BadPeerMessage bad) {
      links.warn("refused a request for lost log entries", String.valueOf(bad.getMessage()));
      respond(responses, NONE, new LogPage.Unanswered("refused: " + bad.getMessage()));
    }
  }

  private NodeId checked(FetchLogRequest request) {
    NodeId sender = MessageReader.node(request.getSender(), "sender");
    String refusal =
        links.dataCallRefusal(
            sender, request.getReceiver(), WireBytes.clusterId(request.getClusterId()));
    BadPeerMessage.unless(refusal == null, String.valueOf(refusal));
    return sender;
  }

  /** Called once per call, so it needs no lock. */
  private static void respond(
      StreamObserver<FetchLogResponse> responses, LogQuestion question, LogPage page) {
    responses.onNext(FetchLogCodec.write(question, page));
    responses.onCompleted();
  }
}
