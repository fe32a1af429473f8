package raftkv.tls;

import java.net.Socket;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import raftkv.ports.Identity;
import raftkv.raft.NodeId;

/**
 * Checks who somebody is, after the authority's signature. Host names are not compared: a member
 * may move to another address, and its identity says more.
 */
public class IdentityCheck extends X509ExtendedTrustManager {
  private final X509TrustManager authority;
  private final String cluster;
  private final boolean onlyNodes;
  private final @Nullable NodeId expected;

  IdentityCheck(
      X509TrustManager authority, String cluster, boolean onlyNodes, @Nullable NodeId expected) {
    this.authority = authority;
    this.cluster = cluster;
    this.onlyNodes = onlyNodes;
    this.expected = expected;
  }

  /** Copies a check, for subclasses that adapt it to a TLS library. */
  protected IdentityCheck(IdentityCheck original) {
    this(original.authority, original.cluster, original.onlyNodes, original.expected);
  }

  /**
   * Checks a chain outside of a full handshake: that of an open connection or a resumed session. It
   * may have expired since, or its CA may have been removed.
   */
  public final void recheck(Certificate[] chain, boolean ofServer) throws CertificateException {
    X509Certificate[] shown = Arrays.copyOf(chain, chain.length, X509Certificate[].class);
    if (ofServer) {
      checkServerTrusted(shown, "UNKNOWN");
    } else {
      checkClientTrusted(shown, "UNKNOWN");
    }
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String kind) throws CertificateException {
    authority.checkClientTrusted(chain, kind);
    checkIdentity(chain[0]);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String kind) throws CertificateException {
    authority.checkServerTrusted(chain, kind);
    checkIdentity(chain[0]);
  }

  private void checkIdentity(X509Certificate shown) throws CertificateException {
    Identity who = Identity.of(shown);
    if (who == null) {
      throw new CertificateException("the certificate has no raftkv:// identity");
    }
    if (!who.cluster().equals(cluster)) {
      throw new CertificateException(who + " is not of cluster " + cluster);
    }
    if (expected != null && !who.isNode(expected)) {
      throw new CertificateException(who + " answered where node " + expected + " was expected");
    }
    if (onlyNodes && who.role() != Identity.Role.NODE) {
      throw new CertificateException(who + " answered where a node was expected");
    }
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String kind, Socket socket)
      throws CertificateException {
    checkClientTrusted(chain, kind);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String kind, Socket socket)
      throws CertificateException {
    checkServerTrusted(chain, kind);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String kind, SSLEngine engine)
      throws CertificateException {
    checkClientTrusted(chain, kind);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String kind, SSLEngine engine)
      throws CertificateException {
    checkServerTrusted(chain, kind);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return authority.getAcceptedIssuers();
  }
}
