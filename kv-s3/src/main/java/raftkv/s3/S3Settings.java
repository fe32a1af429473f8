package raftkv.s3;

import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executors;
import raftkv.bucket.ObjectStore;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.DefaultAwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * Configures the client as the AWS CLI would be. The SDK finds the endpoint, the region and the
 * credentials, renews those that expire, and follows a bucket to its region.
 */
public final class S3Settings implements ObjectStore.Provider {
  /** A socket has no limit for writes. This one lets a part or range pass at 30 kB/s. */
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofMinutes(5);

  private static final String ENDPOINT =
      "https?://([A-Za-z0-9.-]+|\\[[0-9A-Fa-f:.]+])(:\\d{1,5})?(/[\\w./-]*)?";

  /** Without the value, which may contain a password. */
  private static final String INVALID_ENDPOINT =
      "AWS_ENDPOINT_URL, or the profile's endpoint_url, must have the form https://HOST:PORT";

  @Override
  public ObjectStore open() throws IOException {
    HttpSettings.install();
    adoptDefaultRegion();
    Reasons reasons = new Reasons(Variables.SYSTEM);
    String endpoint;
    try {
      endpoint = SdkClassLoader.call(S3Settings::customEndpoint);
    } catch (RuntimeException invalid) {
      throw new IOException("invalid AWS settings: " + reasons.of(invalid), invalid);
    }
    Retries retries = new Retries(System::nanoTime, reasons);
    return new S3Store(
        endpoint,
        () -> client(!endpoint.isEmpty(), retries, reasons),
        retries,
        reasons,
        Executors::newFixedThreadPool);
  }

  /** The CLI's variable for the region, which the SDK does not know. */
  private static void adoptDefaultRegion() {
    String region = Variables.SYSTEM.first("AWS_REGION", "AWS_DEFAULT_REGION");
    if (!region.isEmpty()) {
      System.getProperties().putIfAbsent(SdkSystemSetting.AWS_REGION.property(), region);
    }
  }

  /**
   * Empty for AWS. Asks a client that sends no request. Building it also checks the other settings.
   */
  private static String customEndpoint() throws IOException {
    Optional<URI> endpoint;
    try (S3Client unused =
        S3Client.builder()
            .region(Region.US_EAST_1)
            .credentialsProvider(AnonymousCredentialsProvider.create())
            .build()) {
      endpoint = unused.serviceClientConfiguration().endpointOverride();
    } catch (RuntimeException invalid) {
      throw Reasons.isCausedBy(invalid, URISyntaxException.class)
          ? new IllegalArgumentException(INVALID_ENDPOINT)
          : invalid;
    }
    if (endpoint.filter(url -> !url.toString().matches(ENDPOINT)).isPresent()) {
      throw new IOException(INVALID_ENDPOINT);
    }
    return endpoint.map(url -> url.toString().replaceFirst("/$", "")).orElse("");
  }

  /** Many compatible servers reject the SDK's newer checksums, which come in chunked trailers. */
  private static S3Client client(boolean isCustom, Retries retries, Reasons reasons) {
    DefaultCredentialsProvider credentials = DefaultCredentialsProvider.builder().build();
    return S3Client.builder()
        .credentialsProvider(() -> reasons.hide(credentials.resolveCredentials()))
        .region(region(isCustom))
        .crossRegionAccessEnabled(true)
        .forcePathStyle(isCustom)
        .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
        .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
        .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
        .overrideConfiguration(
            calls -> calls.apiCallAttemptTimeout(ATTEMPT_TIMEOUT).retryStrategy(retries))
        .build();
  }

  /** The region of an EC2 instance says nothing about another server, and takes seconds to miss. */
  private static Region region(boolean isCustom) {
    AwsRegionProvider regions =
        isCustom
            ? new AwsRegionProviderChain(
                new SystemSettingsRegionProvider(), new AwsProfileRegionProvider())
            : new DefaultAwsRegionProviderChain();
    try {
      return regions.getRegion();
    } catch (SdkClientException none) {
      return Region.US_EAST_1;
    }
  }
}
