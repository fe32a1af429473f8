package raftkv.identity;

import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;
import raftkv.raft.NodeId;

/**
 * Who has opened a connection, according to its certificate and the cluster secret.
 *
 * @param isSecured whether the connection uses TLS
 * @param identity the certificate's {@code raftkv://} URI; null without a certificate, and with an
 *     external CA
 * @param subject the subject of a certificate from an external CA, escaped for logs; else null
 * @param user the user that the certificate names, who need not exist; null if it names none
 * @param access what the caller may do regardless of users and roles
 * @param provenId the id under which the caller has proven the cluster secret, or null
 */
public record CallerIdentity(
    boolean isSecured,
    @Nullable Identity identity,
    @Nullable String subject,
    @Nullable String user,
    Access access,
    @Nullable NodeId provenId) {
  /** A caller whose connection does not use TLS. */
  public static final CallerIdentity PLAIN = new CallerIdentity(false, null);

  /** A caller without a certificate, in a cluster that names its operators. */
  public static final CallerIdentity UNKNOWN = new CallerIdentity(true, null);

  /** The caller of a connection that has ended, who may do nothing. */
  public static final CallerIdentity GONE =
      new CallerIdentity(true, null, null, null, Access.NONE, null);

  /** What a connection allows by itself. */
  public enum Access {
    /** No client calls: the name is not in {@code --tls-allowed-names}. */
    NONE,
    /** Client calls. */
    CLIENT,
    /** Also operators' calls while authentication is off, because nothing names operators. */
    IMPLICIT_OPERATOR,
    /** Also operators' calls, by the URI or by {@code --tls-operators}. */
    NAMED_OPERATOR
  }

  /** Finds the caller of a connection. Used on the loop. */
  public interface Lookup {
    /** The caller that has opened the connection between these addresses. */
    CallerIdentity callerOf(@Nullable SocketAddress local, @Nullable SocketAddress remote);
  }

  /** A caller without TLS, or in a cluster with {@code raftkv://} certificates. */
  public CallerIdentity(boolean isSecured, @Nullable Identity identity) {
    this(
        isSecured,
        identity,
        null,
        identity == null ? null : identity.name(),
        isSecured ? accessOf(identity) : Access.IMPLICIT_OPERATOR,
        null);
  }

  private static Access accessOf(@Nullable Identity identity) {
    return identity != null && identity.role() == Identity.Role.OPERATOR
        ? Access.NAMED_OPERATOR
        : Access.CLIENT;
  }

  /** This caller after it has proven the cluster secret. */
  public CallerIdentity withProvenId(NodeId id) {
    return new CallerIdentity(isSecured, identity, subject, user, access, id);
  }

  /** Whether the caller is a node, by its {@code raftkv://} certificate or the cluster secret. */
  public boolean isProvenMember() {
    return provenId != null || is(Identity.Role.NODE);
  }

  /** Whether the caller may make client calls at all. */
  public boolean isAdmitted() {
    return access != Access.NONE || provenId != null;
  }

  /** Whether the caller is an operator even if authentication is on. */
  public boolean isNamedOperator() {
    return access == Access.NAMED_OPERATOR;
  }

  /** Whether the caller may make operators' calls while authentication is off. */
  public boolean isOperatorWithoutAuth() {
    return access == Access.IMPLICIT_OPERATOR || isNamedOperator();
  }

  /** Whether peer calls may reach the transport, which then checks the cluster secret. */
  public boolean mayBeMember() {
    return !isSecured || subject != null || is(Identity.Role.NODE);
  }

  /** Whether the caller has a {@code raftkv://} certificate with this role. */
  public boolean is(Identity.Role role) {
    return identity != null && identity.role() == role;
  }

  /** The caller for a log line. */
  @Override
  public String toString() {
    if (identity != null) {
      return identity.toString();
    }
    if (provenId != null) {
      return "node " + provenId;
    }
    if (subject != null) {
      return subject;
    }
    return isSecured ? "a caller without a certificate" : "a caller without TLS";
  }
}
