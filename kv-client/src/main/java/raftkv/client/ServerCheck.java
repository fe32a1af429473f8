package raftkv.client;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import raftkv.pem.TrustedCas;

/** Verifies a node's certificate and host name, and explains a rejection. */
final class ServerCheck extends X509ExtendedTrustManager {
  private static final int DNS_NAME = 2;
  private static final int IP_ADDRESS = 7;

  private final TrustedCas verifier;

  /** A rejected certificate, with a message for the user. */
  static final class Untrusted extends CertificateException {
    private static final long serialVersionUID = 1L;

    final TlsProblem problem;

    Untrusted(TlsProblem problem, String message, CertificateException cause) {
      super(message, cause);
      this.problem = problem;
    }
  }

  ServerCheck(List<X509Certificate> authorities) {
    this.verifier = new TrustedCas(authorities);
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
    if (rejected instanceof TrustedCas.Rejected path) {
      return switch (path.reason()) {
        case UNKNOWN_CA -> {
          String issuer = chain[chain.length - 1].getIssuerX500Principal().getName();
          String text = "the node's certificate is from an unknown CA, '" + issuer + "'";
          yield new Untrusted(TlsProblem.UNKNOWN_CA, text, rejected);
        }
        case VALIDITY -> unusable(TlsProblem.SERVER_CERTIFICATE_EXPIRED, rejected);
        case RESTRICTED -> unusable(TlsProblem.OTHER, rejected);
      };
    }
    try {
      // Without the engine, the host name is not checked.
      verifier.checkServerTrusted(chain, authType);
    } catch (CertificateException invalid) {
      return unusable(TlsProblem.OTHER, invalid);
    }
    // With the engine, the JDK also restricts algorithms; that failure has a cause.
    if (rejected.getCause() != null) {
      return new Untrusted(TlsProblem.OTHER, String.valueOf(rejected.getMessage()), rejected);
    }
    String text = "the node's certificate is not valid for '" + host + "'" + hostsOf(chain[0]);
    return new Untrusted(TlsProblem.WRONG_HOST_NAME, text, rejected);
  }

  private static Untrusted unusable(TlsProblem problem, CertificateException cause) {
    return new Untrusted(
        problem, "the node's certificate is unusable: " + cause.getMessage(), cause);
  }

  /** Describes the first certificate that is not valid now; null if all are. */
  static @Nullable String expiryOf(List<X509Certificate> chain) {
    for (X509Certificate certificate : chain) {
      String problem = TrustedCas.validityProblem(certificate);
      if (problem != null) {
        return "certificate '" + certificate.getSubjectX500Principal().getName() + "' " + problem;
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
