package raftkv.peers;

import io.grpc.Status;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import raftkv.identity.CallerIdentity;
import raftkv.identity.Identity;
import raftkv.net.NettyLoop;
import raftkv.raft.NodeId;

/**
 * Decides what a peer must have proven, in both directions (ADR 70). Peer calls write any command
 * and read all data, so they need proof wherever callers have different rights. Used on the loop.
 */
final class PeerRules {
  private final NodeId self;
  private final PeerSecurity security;
  private final NettyLoop netty;
  private final BooleanSupplier isSoleMember;

  PeerRules(NodeId self, PeerSecurity security, NettyLoop netty, BooleanSupplier isSoleMember) {
    this.self = self;
    this.security = security;
    this.netty = netty;
    this.isSoleMember = isSoleMember;
  }

  PeerSecurity security() {
    return security;
  }

  /** Whether this node refuses peers that have neither a node's certificate nor the secret. */
  boolean requiresAuthentication() {
    return requiresSecret() || rightsDiffer() || netty.requiresNodeCertificates();
  }

  /** Why the caller of an incoming connection may not make peer calls, or null if it may. */
  @Nullable Status refusal(CallerIdentity caller) {
    if (!caller.mayBeMember() || !caller.isAdmitted()) {
      return notAMember(caller);
    }
    return caller.provenId() == null ? refusalWithoutSecret(caller.is(Identity.Role.NODE)) : null;
  }

  /** Why the caller may not even try to prove the secret, or null if it may. */
  @Nullable Status certificateRefusal(CallerIdentity caller) {
    return caller.mayBeMember() ? null : notAMember(caller);
  }

  private Status notAMember(CallerIdentity caller) {
    return denied("node " + self + " does not accept " + caller + " as a member");
  }

  /**
   * Why a peer that has not proven the secret is refused, or null if it is accepted.
   *
   * @param hasNodeCertificate whether it has presented a node's {@code raftkv://} certificate
   */
  @Nullable Status refusalWithoutSecret(boolean hasNodeCertificate) {
    if (requiresSecret()) {
      return denied(
          "node %s requires the cluster secret: give every member the same --cluster-secret-file"
              .formatted(self));
    }
    if (hasNodeCertificate) {
      return null;
    }
    if (rightsDiffer()) {
      return denied(
          ("node %s has authentication or --tls-operators, but no cluster secret: give every member"
                  + " the same --cluster-secret-file")
              .formatted(self));
    }
    // A sole member may have authentication on without a secret, and learns that from its log.
    return security.isReplaying().getAsBoolean() && isSoleMember.getAsBoolean()
        ? Status.UNAVAILABLE.withDescription("starting or stopping")
        : null;
  }

  private boolean requiresSecret() {
    return security.secret() != null && (!security.isSecretOptional() || rightsDiffer());
  }

  private boolean rightsDiffer() {
    return netty.namesOperators() || security.isAuthEnabled().getAsBoolean();
  }

  static Status denied(String sentence) {
    return Status.PERMISSION_DENIED.withDescription(sentence);
  }
}
