package raftkv.peers;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;
import raftkv.proto.raft.v1.Challenge;
import raftkv.proto.raft.v1.ProveRequest;
import raftkv.proto.raft.v1.ProveResponse;
import raftkv.raft.NodeId;
import raftkv.tls.ClusterSecret;

/**
 * The accepting end of one {@code Prove} call. It sends its own proof last, so that a stranger gets
 * nothing to guess the secret from. Owned by the loop.
 */
final class ProofServer extends ServerCall.Listener<ProveRequest> {
  private final LinkContext context;
  private final ClusterSecret secret;
  private final ServerCall<ProveRequest, ProveResponse> call;
  private @Nullable Transcript transcript;
  private boolean closed;

  private ProofServer(
      LinkContext context, ClusterSecret secret, ServerCall<ProveRequest, ProveResponse> call) {
    this.context = context;
    this.secret = secret;
    this.call = call;
  }

  static ServerCall.Listener<ProveRequest> start(
      LinkContext context, ServerCall<ProveRequest, ProveResponse> call) {
    ClusterSecret secret = context.rules().security().secret();
    if (secret == null) {
      String sentence = "node " + context.settings().self() + " has no cluster secret";
      call.close(Status.UNIMPLEMENTED.withDescription(sentence), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    call.request(2);
    return new ProofServer(context, secret, call);
  }

  @Override
  public void onMessage(ProveRequest frame) {
    if (closed) {
      return;
    }
    try {
      if (transcript == null) {
        BadPeerMessage.unless(frame.hasChallenge(), "the first message is not a challenge");
        onChallenge(frame.getChallenge());
      } else {
        onProof(transcript, frame.getProof());
      }
    } catch (BadPeerMessage bad) {
      refuse(Status.INVALID_ARGUMENT.withDescription(bad.getMessage()));
    }
  }

  private void onChallenge(Challenge theirs) {
    Challenge own =
        Transcript.newChallenge(context.settings().self(), context.rules().security().nonces());
    transcript =
        Transcript.of(
            Transcript.Role.ACCEPTOR, own, theirs, context.netty().sessionOf(call.getAttributes()));
    call.sendHeaders(new Metadata());
    call.sendMessage(ProveResponse.newBuilder().setChallenge(own).build());
  }

  private void onProof(Transcript signed, ByteString proof) {
    NodeId peer = signed.peerId();
    if (!signed.isProofOfPeer(proof, secret)) {
      refuse(wrongSecret(context.settings().self(), peer));
      return;
    }
    context.netty().markAsProven(call.getAttributes(), peer);
    call.sendMessage(ProveResponse.newBuilder().setProof(signed.ownProof(secret)).build());
    close(Status.OK);
  }

  /** A proxy that terminates TLS has the same effect, because it changes the certificates. */
  static Status wrongSecret(NodeId verifier, NodeId signer) {
    return PeerRules.denied(
        "node %s does not accept the cluster secret of node %s: compare their --cluster-secret-file"
            .formatted(verifier, signer));
  }

  @Override
  public void onHalfClose() {
    close(Status.INVALID_ARGUMENT.withDescription("the call has ended before the proof"));
  }

  private void refuse(Status status) {
    Object address = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
    context.warnings().warn("refused a peer", address + ": " + status.getDescription());
    close(status);
  }

  private void close(Status status) {
    if (!closed) {
      closed = true;
      call.close(status, new Metadata());
    }
  }
}
