package raftkv.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import raftkv.identity.Identity;
import raftkv.pem.TrustedCas;
import raftkv.raft.NodeId;

/**
 * What a node shows others, and whom it believes.
 *
 * @param key of the certificate
 * @param chain the node's certificate first
 * @param authorities whose certificates it accepts
 * @param identity the node's own, which names the cluster; null if an external CA has issued the
 *     certificate
 * @param firstToExpire the node's certificate, or a CA above it that expires earlier
 */
public record NodeCertificate(
    PrivateKey key,
    List<X509Certificate> chain,
    List<X509Certificate> authorities,
    @Nullable Identity identity,
    X509Certificate firstToExpire) {

  /** Finds the first certificate to expire, which takes signature checks. */
  public NodeCertificate(
      PrivateKey key,
      List<X509Certificate> chain,
      List<X509Certificate> authorities,
      @Nullable Identity identity) {
    this(key, chain, authorities, identity, TrustedCas.firstToExpire(chain, authorities));
  }

  /** When the certificate stops working, because it or one of its CAs expires. */
  public Instant end() {
    return firstToExpire.getNotAfter().toInstant();
  }

  /** Whether certificates are identified by host name and CN, instead of by URI (ADR 70). */
  public boolean isExternal() {
    return identity == null;
  }

  /** Accepts everybody of this cluster; with an external CA, every certificate that it issued. */
  public IdentityCheck callers() {
    return new IdentityCheck(new TrustedCas(authorities), this::clusterRefusal);
  }

  /**
   * Accepts only the node that was dialed: by its URI at any address, or by its host name.
   *
   * @param expected null for any node
   * @param host null to skip the host name check
   */
  public IdentityCheck node(@Nullable NodeId expected, @Nullable String host) {
    return new IdentityCheck(
        new TrustedCas(authorities),
        presented ->
            isExternal() ? hostRefusal(presented, host) : nodeRefusal(presented, expected));
  }

  private @Nullable String clusterRefusal(X509Certificate presented) {
    if (identity == null) {
      return null;
    }
    Identity who = Identity.of(presented);
    if (who == null) {
      return "the certificate has no raftkv:// identity";
    }
    String cluster = identity.cluster();
    return who.cluster().equals(cluster) ? null : who + " does not belong to cluster " + cluster;
  }

  private @Nullable String nodeRefusal(X509Certificate presented, @Nullable NodeId expected) {
    Identity who = Identity.of(presented);
    String refusal = clusterRefusal(presented);
    if (who == null || refusal != null) {
      return refusal;
    }
    if (expected != null && !who.isNode(expected)) {
      return who + " responded where node " + expected + " was expected";
    }
    return who.role() == Identity.Role.NODE ? null : who + " responded where a node was expected";
  }

  private static @Nullable String hostRefusal(X509Certificate presented, @Nullable String host) {
    HostNames hosts = HostNames.of(presented);
    return host == null || hosts.covers(host)
        ? null
        : "the certificate is valid for " + hosts + ", but not for " + host;
  }

  /** For Java's own servers: shows this certificate, and accepts those of its cluster. */
  public SSLContext context() {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(new KeyManager[] {keys()}, new TrustManager[] {callers()}, null);
      return context;
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException("this Java has no TLS", impossible);
    }
  }

  /** Shows this certificate. */
  public KeyManager keys() {
    try {
      // The default type would spend 50 ms on encrypting the key for a file that nobody writes.
      KeyStore own = KeyStore.getInstance("JKS");
      own.load(null, null);
      own.setKeyEntry("own", key, new char[0], chain.toArray(new X509Certificate[0]));
      KeyManagerFactory factory = KeyManagerFactory.getInstance("PKIX");
      factory.init(own, new char[0]);
      return factory.getKeyManagers()[0];
    } catch (GeneralSecurityException | IOException impossible) {
      throw new IllegalStateException("this Java cannot show certificates", impossible);
    }
  }
}
