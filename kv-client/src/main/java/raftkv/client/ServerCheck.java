package raftkv.client;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/** Leaves the verification of a node's certificate to the JDK, and explains a rejection. */
final class ServerCheck extends X509ExtendedTrustManager {
  private static final int DNS_NAME = 2;
  private static final int IP_ADDRESS = 7;

  private final X509ExtendedTrustManager verifier;

  /** A rejected certificate, with a message for the user. */
  static final class Untrusted extends CertificateException {
    private static final long serialVersionUID = 1L;

    final TlsProblem problem;

    Untrusted(TlsProblem problem, String message, CertificateException cause) {
      super(message, cause);
      this.problem = problem;
    }
  }

  ServerCheck(X509ExtendedTrustManager verifier) {
    this.verifier = verifier;
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    try {
      verifier.checkServerTrusted(chain, authType, engine);
    } catch (CertificateException rejected) {
      throw explain(chain, authType, engine.getPeerHost(), rejected);
    }
  }

  private Untrusted explain(
      X509Certificate[] chain, String authType, String host, CertificateException rejected)
      throws CertificateParsingException {
    String expiry = expiryOf(List.of(chain));
    if (expiry != null) {
      return new Untrusted(TlsProblem.SERVER_CERTIFICATE_EXPIRED, "the node's " + expiry, rejected);
    }
    try {
      // Without the engine, the host name is not checked.
      verifier.checkServerTrusted(chain, authType);
    } catch (CertificateException invalid) {
      // Only a failure to build or validate the path has a cause; a wrong key usage has none.
      if (invalid.getCause() == null) {
        String text = "the node's certificate is unusable: " + invalid.getMessage();
        return new Untrusted(TlsProblem.OTHER, text, rejected);
      }
      String issuer = chain[chain.length - 1].getIssuerX500Principal().getName();
      String text = "the node's certificate is from an unknown CA, '" + issuer + "'";
      return new Untrusted(TlsProblem.UNKNOWN_CA, text, rejected);
    }
    // With the engine, the JDK also restricts algorithms; that failure has a cause.
    if (rejected.getCause() != null) {
      return new Untrusted(TlsProblem.OTHER, String.valueOf(rejected.getMessage()), rejected);
    }
    String text = "the node's certificate is not valid for '" + host + "'" + hostsOf(chain[0]);
    return new Untrusted(TlsProblem.WRONG_HOST_NAME, text, rejected);
  }

  /** Describes the first certificate that is not valid now; null if all are. */
  static @Nullable String expiryOf(List<X509Certificate> chain) {
    Instant now = Instant.now();
    for (X509Certificate certificate : chain) {
      String name = "certificate '" + certificate.getSubjectX500Principal().getName() + "'";
      Instant from = certificate.getNotBefore().toInstant();
      Instant until = certificate.getNotAfter().toInstant();
      if (now.isAfter(until)) {
        return name + " expired at " + until;
      }
      if (now.isBefore(from)) {
        return name + " is not valid until " + from;
      }
    }
    return null;
  }

  private static String hostsOf(X509Certificate certificate) throws CertificateParsingException {
    Collection<List<?>> names = certificate.getSubjectAlternativeNames();
    List<String> hosts =
        names == null
            ? List.of()
            : names.stream()
                .filter(name -> name.get(0).equals(DNS_NAME) || name.get(0).equals(IP_ADDRESS))
                .map(name -> String.valueOf(name.get(1)))
                .toList();
    return hosts.isEmpty() ? ": it lists no host names" : ", only for " + String.join(", ", hosts);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    verifier.checkServerTrusted(chain, authType, socket);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    verifier.checkServerTrusted(chain, authType);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    verifier.checkClientTrusted(chain, authType, engine);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    verifier.checkClientTrusted(chain, authType, socket);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    verifier.checkClientTrusted(chain, authType);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return verifier.getAcceptedIssuers();
  }
}
