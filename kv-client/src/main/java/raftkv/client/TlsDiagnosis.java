package raftkv.client;

import io.grpc.netty.shaded.io.netty.handler.ssl.NotSslRecordException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * What TLS has to do with a failure to connect.
 *
 * @param text for the user
 */
record TlsDiagnosis(TlsProblem problem, String text) {
  static final TlsDiagnosis REQUIRED =
      new TlsDiagnosis(
          TlsProblem.SERVER_REQUIRES_TLS, "the node requires TLS, but the client does not use it");

  /** The alerts by which a server refuses a client's certificate, or the lack of one. */
  private static final Pattern CERTIFICATE_ALERT =
      Pattern.compile("Received fatal alert: (\\w*certificate\\w*|unknown_ca|access_denied)");

  /** Examines the failure of a new connection. Returns null if TLS is not the cause. */
  static @Nullable TlsDiagnosis of(Throwable failure, ClientTls tls) {
    TlsDiagnosis general = null;
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      String message = String.valueOf(cause.getMessage());
      if (cause instanceof ServerCheck.Untrusted untrusted) {
        return new TlsDiagnosis(untrusted.problem, message + tls.reloadNote());
      }
      if (cause instanceof NotSslRecordException) {
        return new TlsDiagnosis(TlsProblem.SERVER_USES_PLAINTEXT, "the node does not use TLS");
      }
      if (CERTIFICATE_ALERT.matcher(message).find()) {
        return ofOwnCertificate(tls);
      }
      if (cause instanceof SSLException) {
        general = new TlsDiagnosis(TlsProblem.OTHER, "the handshake failed: " + message);
      }
    }
    // A node that finds an expired certificate in a resumed session closes without an alert.
    return ServerCheck.expiryOf(tls.chain()) == null ? general : ofOwnCertificate(tls);
  }

  private static TlsDiagnosis ofOwnCertificate(ClientTls tls) {
    TlsDiagnosis own = ofOwnCertificate(tls.chain());
    return new TlsDiagnosis(own.problem, own.text + tls.reloadNote());
  }

  /** Servers differ in their alerts, so the certificate itself is examined. */
  private static TlsDiagnosis ofOwnCertificate(List<X509Certificate> chain) {
    if (chain.isEmpty()) {
      return new TlsDiagnosis(
          TlsProblem.CLIENT_CERTIFICATE_MISSING, "the node requires a client certificate");
    }
    String expiry = ServerCheck.expiryOf(chain);
    if (expiry != null) {
      return new TlsDiagnosis(TlsProblem.CLIENT_CERTIFICATE_EXPIRED, "the client " + expiry);
    }
    X509Certificate own = chain.get(0);
    return new TlsDiagnosis(
        TlsProblem.CLIENT_CERTIFICATE_REJECTED,
        "the node rejected the client certificate '%s', issued by '%s'"
            .formatted(
                own.getSubjectX500Principal().getName(), own.getIssuerX500Principal().getName()));
  }
}
