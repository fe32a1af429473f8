package raftkv.s3;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.function.Supplier;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.http.SdkHttpService;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.profiles.ProfileFileSystemSetting;

/**
 * Gives the SDK's HTTP client the proxy and the CAs that the AWS CLI would use. It is a service of
 * the SDK, because the clients for STS and SSO are built inside the SDK, and need the same.
 */
public final class HttpSettings implements SdkHttpService {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

  /** Makes the SDK prefer this service to its own. */
  static void install() {
    System.setProperty(
        SdkSystemSetting.SYNC_HTTP_SERVICE_IMPL.property(), HttpSettings.class.getName());
  }

  /**
   * Reads the settings.
   *
   * @throws IllegalArgumentException if they are invalid
   */
  @Override
  public Apache5HttpClient.Builder createHttpClientBuilder() {
    Proxies proxies = new Proxies(Variables.SYSTEM);
    Apache5HttpClient.Builder http =
        Apache5HttpClient.builder()
            .connectionTimeout(CONNECT_TIMEOUT)
            .socketTimeout(READ_TIMEOUT)
            .proxyConfiguration(
                ProxyConfiguration.builder()
                    .useEnvironmentVariableValues(false)
                    .useSystemPropertyValues(false)
                    .build())
            .httpRoutePlanner(proxies)
            .credentialsProvider(proxies.passwords());
    String variable = Variables.SYSTEM.first("AWS_CA_BUNDLE");
    String file = variable.isEmpty() ? bundleOfProfile() : variable;
    if (!file.isEmpty()) {
      TrustManager[] trust = {new Bundle(variable.isEmpty() ? "ca_bundle" : "AWS_CA_BUNDLE", file)};
      http.tlsTrustManagersProvider(() -> trust);
    }
    return http;
  }

  private static String bundleOfProfile() {
    return ProfileFile.defaultProfileFile()
        .profile(ProfileFileSystemSetting.AWS_PROFILE.getStringValueOrThrow())
        .flatMap(profile -> profile.property("ca_bundle"))
        .orElse("");
  }

  private static X509TrustManager trust(String setting, String file) {
    try (InputStream in = Files.newInputStream(Path.of(file))) {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (Certificate each : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
        store.setCertificateEntry("ca" + store.size(), each);
      }
      if (store.size() == 0) {
        throw new CertificateException("it is empty");
      }
      TrustManagerFactory factory =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init(store);
      return (X509TrustManager) factory.getTrustManagers()[0];
    } catch (IOException | GeneralSecurityException unusable) {
      throw new IllegalArgumentException(
          setting + ": " + file + " is not a readable file of PEM certificates", unusable);
    }
  }

  /** Reads its file again before it rejects a server, so that a new CA needs no restart. */
  private static final class Bundle implements X509TrustManager {
    private final Supplier<X509TrustManager> reader;
    private volatile X509TrustManager cas;

    Bundle(String setting, String file) {
      this.reader = () -> trust(setting, file);
      this.cas = reader.get();
    }

    @Override
    public void checkServerTrusted(X509Certificate[] path, String alg) throws CertificateException {
      try {
        cas.checkServerTrusted(path, alg);
      } catch (CertificateException rejected) {
        cas = reader.get();
        cas.checkServerTrusted(path, alg);
      }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] path, String alg) throws CertificateException {
      throw new CertificateException("this is a client");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return cas.getAcceptedIssuers();
    }
  }
}
