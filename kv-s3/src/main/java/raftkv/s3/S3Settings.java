package raftkv.s3;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;
import raftkv.bucket.ObjectStore;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/**
 * Configures the client from the variables that AWS's own tools use. The SDK finds the credentials,
 * and renews those that expire. Its standard retries back off when the server throttles.
 */
public final class S3Settings implements ObjectStore.Provider {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

  /** A socket has no limit for writes. This one lets a part pass at 30 kB/s. */
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofMinutes(5);

  @Override
  public ObjectStore open() throws IOException {
    URI endpoint = endpoint();
    UrlConnectionHttpClient.Builder http =
        UrlConnectionHttpClient.builder()
            .connectionTimeout(CONNECT_TIMEOUT)
            .socketTimeout(READ_TIMEOUT);
    String authorities = variable("AWS_CA_BUNDLE", "");
    if (!authorities.isEmpty()) {
      TrustManager[] trust = trust(authorities);
      http.tlsTrustManagersProvider(() -> trust);
    }
    return new S3Store(() -> client(endpoint, http));
  }

  /** Many compatible servers reject the SDK's newer checksums, which come in chunked trailers. */
  private static S3Client client(@Nullable URI endpoint, UrlConnectionHttpClient.Builder http) {
    S3ClientBuilder client =
        S3Client.builder()
            .httpClientBuilder(http)
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
            .overrideConfiguration(
                calls ->
                    calls
                        .apiCallAttemptTimeout(ATTEMPT_TIMEOUT)
                        .retryStrategy(AwsRetryStrategy.standardRetryStrategy()));
    if (endpoint != null) {
      String region = variable("AWS_REGION", Region.US_EAST_1.id());
      client.endpointOverride(endpoint).forcePathStyle(true).region(Region.of(region));
    }
    return client.build();
  }

  /** An invalid one is not printed, because it may contain a password. */
  private static @Nullable URI endpoint() throws IOException {
    String text = variable("AWS_ENDPOINT_URL_S3", variable("AWS_ENDPOINT_URL", ""));
    if (text.isEmpty()) {
      return null;
    }
    if (!text.matches("https?://([A-Za-z0-9.-]+|\\[[0-9A-Fa-f:.]+])(:\\d{1,5})?(/[\\w./-]*)?")) {
      throw new IOException("AWS_ENDPOINT_URL must have the form https://HOST:PORT");
    }
    return URI.create(text);
  }

  private static TrustManager[] trust(String file) throws IOException {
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
      return factory.getTrustManagers();
    } catch (IOException | GeneralSecurityException unusable) {
      throw new IOException(
          "AWS_CA_BUNDLE: " + file + " is not a readable file of PEM certificates", unusable);
    }
  }

  private static String variable(String name, String otherwise) {
    String value = System.getenv(name);
    return value == null || value.isBlank() ? otherwise : value.strip();
  }
}
