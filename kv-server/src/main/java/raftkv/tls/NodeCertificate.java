package raftkv.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import raftkv.ports.Identity;
import raftkv.raft.NodeId;

/**
 * What a node shows others, and whom it believes.
 *
 * @param key of the certificate
 * @param chain the node's certificate first
 * @param authorities whose certificates it accepts
 * @param identity the node's own, which names the cluster
 */
public record NodeCertificate(
    PrivateKey key,
    List<X509Certificate> chain,
    List<X509Certificate> authorities,
    Identity identity) {

  /** When the certificate ends. */
  public Instant end() {
    return chain.get(0).getNotAfter().toInstant();
  }

  /** Accepts everybody of this cluster who calls this node. */
  public IdentityCheck callers() {
    return new IdentityCheck(authority(), identity.cluster(), false, null);
  }

  /** Accepts only that node of this cluster, whatever its address is; null for any node. */
  public IdentityCheck node(@Nullable NodeId expected) {
    return new IdentityCheck(authority(), identity.cluster(), true, expected);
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

  boolean isFromItsAuthorities() {
    try {
      authority().checkServerTrusted(chain.toArray(new X509Certificate[0]), "UNKNOWN");
      return true;
    } catch (CertificateException foreign) {
      return false;
    }
  }

  private X509TrustManager authority() {
    try {
      KeyStore known = KeyStore.getInstance("PKCS12");
      known.load(null, null);
      for (X509Certificate one : authorities) {
        known.setCertificateEntry("authority" + known.size(), one);
      }
      TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
      factory.init(known);
      return (X509TrustManager) factory.getTrustManagers()[0];
    } catch (GeneralSecurityException | IOException impossible) {
      throw new IllegalStateException("this Java cannot check certificates", impossible);
    }
  }
}
