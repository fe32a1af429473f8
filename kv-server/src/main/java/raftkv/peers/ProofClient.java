package raftkv.peers;

import com.google.protobuf.ByteString;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import raftkv.proto.raft.v1.Challenge;
import raftkv.proto.raft.v1.ProveRequest;
import raftkv.proto.raft.v1.ProveResponse;
import raftkv.proto.raft.v1.RaftPeerGrpc;
import raftkv.raft.NodeId;
import raftkv.tls.ClusterSecret;

/** The dialing end of one {@code Prove} call. Owned by the loop. */
final class ProofClient extends ClientCall.Listener<ProveResponse> {
  private static final long DEADLINE_SECONDS = 5;

  private final LinkContext context;
  private final ClusterSecret secret;
  private final @Nullable NodeId expected;
  private final ClientCall<ProveRequest, ProveResponse> call;
  private final BiConsumer<Status, Attributes> done;
  private final Challenge own;
  private @Nullable Transcript transcript;
  private boolean ended;

  /**
   * Prepares the call.
   *
   * @param expected the node that must answer; null for any
   * @param done called once, with the call's connection, and with OK only if the peer's proof is
   *     correct
   */
  ProofClient(
      LinkContext context,
      ClusterSecret secret,
      @Nullable NodeId expected,
      Channel channel,
      BiConsumer<Status, Attributes> done) {
    this.context = context;
    this.secret = secret;
    this.expected = expected;
    this.done = done;
    this.own =
        Transcript.newChallenge(context.settings().self(), context.rules().security().nonces());
    this.call =
        channel.newCall(
            RaftPeerGrpc.getProveMethod(),
            CallOptions.DEFAULT.withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS));
  }

  void start() {
    call.start(this, new Metadata());
    call.request(2);
    call.sendMessage(ProveRequest.newBuilder().setChallenge(own).build());
  }

  @Override
  public void onMessage(ProveResponse frame) {
    context.loop().execute(() -> onFrame(frame));
  }

  private void onFrame(ProveResponse frame) {
    if (ended) {
      return;
    }
    try {
      if (transcript == null) {
        onChallenge(frame.getChallenge());
      } else {
        onProof(transcript, frame.getProof());
      }
    } catch (BadPeerMessage bad) {
      abort(PeerRules.denied("bad challenge: " + bad.getMessage()));
    }
  }

  private void onChallenge(Challenge theirs) {
    Transcript signed =
        Transcript.of(
            Transcript.Role.DIALER,
            own,
            theirs,
            call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
    if (expected != null && !expected.equals(signed.peerId())) {
      abort(PeerRules.denied(Handshake.wrongNode(theirs.getSender(), expected)));
      return;
    }
    transcript = signed;
    call.sendMessage(ProveRequest.newBuilder().setProof(signed.ownProof(secret)).build());
    call.halfClose();
  }

  private void onProof(Transcript signed, ByteString proof) {
    if (signed.isProofOfPeer(proof, secret)) {
      end(Status.OK);
    } else {
      abort(ProofServer.wrongSecret(context.settings().self(), signed.peerId()));
    }
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    Status failure = status.isOk() ? PeerRules.denied("the peer has sent no proof") : status;
    context.loop().execute(() -> end(failure));
  }

  private void abort(Status failure) {
    end(failure);
    call.cancel(failure.getDescription(), null);
  }

  private void end(Status result) {
    if (!ended) {
      ended = true;
      done.accept(result, call.getAttributes());
    }
  }
}
