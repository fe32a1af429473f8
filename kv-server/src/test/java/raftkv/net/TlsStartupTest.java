package raftkv.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.security.GeneralSecurityException;
import java.security.KeyStore;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.Test;

class TlsStartupTest {
  private static final String ROUNDS = "keystore.pkcs12.keyPbeIterationCount";

  @Test
  void thePublicCasAreTrustedAfterwards() throws GeneralSecurityException {
    TlsStartup.run();

    TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
    factory.init((KeyStore) null);
    assertThat(((X509TrustManager) factory.getTrustManagers()[0]).getAcceptedIssuers())
        .isNotEmpty();
    assertThat(System.getProperty(ROUNDS)).isNull();
  }

  @Test
  void anOperatorsSettingStays() {
    System.setProperty(ROUNDS, "7");

    TlsStartup.run();

    assertThat(System.clearProperty(ROUNDS)).isEqualTo("7");
  }
}
