package raftkv.identity;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import raftkv.raft.NodeId;

/**
 * Who a certificate belongs to. It is written as a URI among the certificate's alternative names:
 * {@code raftkv://CLUSTER/node/2}, {@code raftkv://CLUSTER/operator/NAME} or {@code
 * raftkv://CLUSTER/client/NAME}. No other part of a certificate says who somebody is: a client may
 * be called {@code node-2}.
 *
 * @param cluster name of the cluster
 * @param role what the holder may do
 * @param name the id of a node, or the name of an operator or client
 */
public record Identity(String cluster, Role role, String name) {
  private static final String SCHEME = "raftkv:";

  /** The type of a URI among the alternative names of a certificate. */
  private static final int URI_NAME = 6;

  /** The cluster stands where a URI has its host, so it has the form of a host name. */
  private static final Pattern CLUSTER = Pattern.compile("[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?");

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");
  private static final Pattern NODE = Pattern.compile("[1-9][0-9]{0,8}");
  private static final Pattern URI =
      Pattern.compile("raftkv://([^/]+)/(node|operator|client)/(.+)");

  /** What the holder of a certificate may do. */
  public enum Role {
    /** A member of the cluster. */
    NODE,
    /** May also make calls that change the cluster. */
    OPERATOR,
    /** Reads and writes data. */
    CLIENT;

    /** The role as it is written in a URI. */
    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * Checks the names.
   *
   * @throws IllegalArgumentException if one cannot be used; the message is made for the user
   */
  public Identity {
    if (!CLUSTER.matcher(cluster).matches()) {
      throw new IllegalArgumentException(
          "'"
              + cluster
              + "' is not a valid cluster name: use up to 63 lowercase letters, digits and"
              + " hyphens");
    }
    if (role == Role.NODE && !isNodeId(name)) {
      throw new IllegalArgumentException(
          "'" + name + "' is not a node id: ids are 1 to " + NodeId.MAX);
    }
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "'"
              + name
              + "' is not a valid name: use up to 64 letters, digits, dots, hyphens, underscores");
    }
  }

  private static boolean isNodeId(String name) {
    return NODE.matcher(name).matches() && Integer.parseInt(name) <= NodeId.MAX;
  }

  /** The identity in a certificate, or null if it has none, several or a malformed one. */
  public static @Nullable Identity of(X509Certificate certificate) {
    List<String> uris = uris(certificate);
    return uris.size() == 1 ? parse(uris.get(0)) : null;
  }

  /** Whether a certificate has any {@code raftkv:} URI, even a malformed one. */
  public static boolean isClaimedBy(X509Certificate certificate) {
    return !uris(certificate).isEmpty();
  }

  private static List<String> uris(X509Certificate certificate) {
    return alternativeNames(certificate).stream()
        .filter(name -> name.get(0).equals(URI_NAME))
        .map(name -> String.valueOf(name.get(1)))
        .filter(uri -> uri.startsWith(SCHEME))
        .toList();
  }

  private static Collection<List<?>> alternativeNames(X509Certificate certificate) {
    try {
      Collection<List<?>> names = certificate.getSubjectAlternativeNames();
      return names == null ? List.of() : names;
    } catch (CertificateParsingException malformed) {
      return List.of();
    }
  }

  private static @Nullable Identity parse(String uri) {
    Matcher parts = URI.matcher(uri);
    if (!parts.matches()) {
      return null;
    }
    try {
      Role role = Role.valueOf(parts.group(2).toUpperCase(Locale.ROOT));
      return new Identity(parts.group(1), role, parts.group(3));
    } catch (IllegalArgumentException malformed) {
      return null;
    }
  }

  /** Whether this is that node of the cluster. */
  public boolean isNode(NodeId id) {
    return role == Role.NODE && name.equals(id.toString());
  }

  /** The URI. */
  @Override
  public String toString() {
    return "raftkv://" + cluster + "/" + role.word() + "/" + name;
  }
}
