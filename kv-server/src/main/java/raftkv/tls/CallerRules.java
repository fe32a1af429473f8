package raftkv.tls;

import java.security.cert.X509Certificate;
import java.util.Set;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;
import raftkv.identity.CallerIdentity;
import raftkv.identity.CallerIdentity.Access;
import raftkv.identity.Identity;

/**
 * Maps a verified certificate to a caller. With an external CA only the CN counts, because that CA
 * has never checked any {@code raftkv://} URI (ADR 70).
 *
 * @param needsCertificate false if clients may connect without one; CNs then name only operators
 * @param operators the CNs of operators; if empty, every caller is one while authentication is off
 * @param allowedNames the CNs that may make client calls, besides operators; if empty, all may
 */
public record CallerRules(
    boolean needsCertificate, Set<String> operators, Set<String> allowedNames) {

  /** The rules without any option. */
  public static final CallerRules DEFAULT = new CallerRules(true, Set.of(), Set.of());

  /** Copies the sets. */
  public CallerRules {
    operators = Set.copyOf(operators);
    allowedNames = Set.copyOf(allowedNames);
  }

  /** Whether any CN is listed, which has a meaning only with an external CA. */
  public boolean listsNames() {
    return !operators.isEmpty() || !allowedNames.isEmpty();
  }

  /**
   * The caller at the other end of a TLS connection.
   *
   * @param presented the caller's certificate, or null if it has presented none
   * @param own this node's certificate, which decides the mode
   */
  public CallerIdentity callerOf(@Nullable X509Certificate presented, NodeCertificate own) {
    if (!own.isExternal()) {
      return new CallerIdentity(true, presented == null ? null : Identity.of(presented));
    }
    if (presented == null) {
      return new CallerIdentity(true, null, null, null, accessOf(null, false), null);
    }
    X500Principal subject = presented.getSubjectX500Principal();
    String name = Subjects.commonName(subject);
    Access access = accessOf(name, presented.equals(own.chain().get(0)));
    String user = needsCertificate || access == Access.NAMED_OPERATOR ? name : null;
    return new CallerIdentity(true, null, Subjects.printable(subject), user, access, null);
  }

  /** A node needs no entry to call itself, which it does when it starts. */
  private Access accessOf(@Nullable String name, boolean isThisNode) {
    if (name != null && operators.contains(name)) {
      return Access.NAMED_OPERATOR;
    }
    boolean isListed = name != null && allowedNames.contains(name);
    if (!allowedNames.isEmpty() && !isListed && !isThisNode) {
      return Access.NONE;
    }
    return operators.isEmpty() ? Access.IMPLICIT_OPERATOR : Access.CLIENT;
  }
}
