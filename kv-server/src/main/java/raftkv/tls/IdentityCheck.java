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

/** Verifies a certificate chain against the CAs, and then checks who holds it. */
public class IdentityCheck extends X509ExtendedTrustManager {
  private final X509TrustManager authority;
  private final Holder holder;

  /** Who may be at the other end. */
  interface Holder {
    /** Why a verified certificate is refused, or null. */
    @Nullable String refusal(X509Certificate presented);
  }

  IdentityCheck(X509TrustManager authority, Holder holder) {
    this.authority = authority;
    this.holder = holder;
  }

  /** Copies a check, for subclasses that adapt it to a TLS library. */
  protected IdentityCheck(IdentityCheck original) {
    this(original.authority, original.holder);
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
    String refusal = holder.refusal(shown);
    if (refusal != null) {
      throw new CertificateException(refusal);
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
