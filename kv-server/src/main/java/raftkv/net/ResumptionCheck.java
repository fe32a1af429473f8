package raftkv.net;

import io.grpc.netty.shaded.io.netty.handler.ssl.ResumableX509ExtendedTrustManager;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLEngine;
import raftkv.tls.IdentityCheck;

/** Also checks the certificate of a resumed TLS session, which Java would accept unchecked. */
final class ResumptionCheck extends IdentityCheck implements ResumableX509ExtendedTrustManager {
  ResumptionCheck(IdentityCheck check) {
    super(check);
  }

  @Override
  public void resumeClientTrusted(X509Certificate[] chain, SSLEngine engine)
      throws CertificateException {
    recheck(chain, false);
  }

  @Override
  public void resumeServerTrusted(X509Certificate[] chain, SSLEngine engine)
      throws CertificateException {
    recheck(chain, true);
  }
}
