package raftkv.peers;

import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.cert.Certificate;
import java.security.cert.CertificateEncodingException;
import java.util.random.RandomGenerator;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import raftkv.proto.raft.v1.Challenge;
import raftkv.raft.NodeId;
import raftkv.tls.ClusterSecret;

/**
 * What the two proofs of a connection sign. The nonces prevent a replay, the role prevents a
 * reflection, and the certificates prevent a relay by the holder of another valid certificate.
 */
final class Transcript {
  static final int NONCE_BYTES = 32;

  private final Role role;
  private final Party own;
  private final Party peer;

  /** An end of a connection. The names are signed, so they must not change. */
  enum Role {
    DIALER,
    ACCEPTOR
  }

  /** What one end has shown; the certificate is empty without TLS. */
  record Party(Challenge challenge, ByteString certificate) {}

  Transcript(Role role, Party own, Party peer) {
    this.role = role;
    this.own = own;
    this.peer = peer;
  }

  static Challenge newChallenge(NodeId self, RandomGenerator nonces) {
    byte[] nonce = new byte[NONCE_BYTES];
    nonces.nextBytes(nonce);
    return Challenge.newBuilder()
        .setSender(self.value())
        .setNonce(ByteString.copyFrom(nonce))
        .build();
  }

  /**
   * The transcript as this node sees it.
   *
   * @param tls null without TLS
   * @throws BadPeerMessage if the peer's challenge is malformed, or it has no certificate
   */
  static Transcript of(Role role, Challenge own, Challenge theirs, @Nullable SSLSession tls) {
    var _ = MessageReader.node(theirs.getSender(), "sender");
    BadPeerMessage.unless(theirs.getNonce().size() == NONCE_BYTES, "the nonce has a wrong length");
    try {
      return new Transcript(
          role,
          new Party(own, leaf(tls == null ? null : tls.getLocalCertificates())),
          new Party(theirs, leaf(tls == null ? null : tls.getPeerCertificates())));
    } catch (SSLPeerUnverifiedException | CertificateEncodingException unusable) {
      throw new BadPeerMessage("the peer has no usable certificate");
    }
  }

  private static ByteString leaf(Certificate @Nullable [] chain)
      throws CertificateEncodingException {
    return chain == null ? ByteString.EMPTY : ByteString.copyFrom(chain[0].getEncoded());
  }

  /** The id that the peer claims. */
  NodeId peerId() {
    return new NodeId(peer.challenge().getSender());
  }

  ByteString ownProof(ClusterSecret secret) {
    return ByteString.copyFrom(secret.sign(message(role, own, peer)));
  }

  boolean isProofOfPeer(ByteString proof, ClusterSecret secret) {
    Role theirs = role == Role.DIALER ? Role.ACCEPTOR : Role.DIALER;
    return secret.verifies(message(theirs, peer, own), proof.toByteArray());
  }

  private static byte[] message(Role role, Party signer, Party verifier) {
    ByteArrayOutputStream message = new ByteArrayOutputStream();
    message.writeBytes(("raftkv cluster secret 1 " + role.name()).getBytes(StandardCharsets.UTF_8));
    message.writeBytes(encode(signer));
    message.writeBytes(encode(verifier));
    return message.toByteArray();
  }

  private static byte[] encode(Party party) {
    ByteString certificate = party.certificate();
    return ByteBuffer.allocate(2 * Integer.BYTES + NONCE_BYTES + certificate.size())
        .putInt(party.challenge().getSender())
        .put(party.challenge().getNonce().toByteArray())
        .putInt(certificate.size())
        .put(certificate.toByteArray())
        .array();
  }
}
