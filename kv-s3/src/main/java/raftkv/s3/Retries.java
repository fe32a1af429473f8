package raftkv.s3;

import java.net.HttpURLConnection;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import javax.net.ssl.SSLPeerUnverifiedException;
import raftkv.units.Ages;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.exception.SdkServiceException;
import software.amazon.awssdk.retries.api.AcquireInitialTokenRequest;
import software.amazon.awssdk.retries.api.AcquireInitialTokenResponse;
import software.amazon.awssdk.retries.api.BackoffStrategy;
import software.amazon.awssdk.retries.api.RecordSuccessRequest;
import software.amazon.awssdk.retries.api.RecordSuccessResponse;
import software.amazon.awssdk.retries.api.RefreshRetryTokenRequest;
import software.amazon.awssdk.retries.api.RefreshRetryTokenResponse;
import software.amazon.awssdk.retries.api.RetryStrategy;
import software.amazon.awssdk.retries.api.RetryToken;
import software.amazon.awssdk.retries.api.TokenAcquisitionFailedException;

/**
 * The SDK's standard retries, limited by time instead of attempts. The SDK decides which failures
 * are worth a retry, and how long to wait. A request gives up {@link #DEADLINE} after its first
 * failure, with the reason of its last one.
 *
 * <p>Some failures that the SDK retries are more likely a wrong setting than an outage, and get
 * only {@link #QUICK_ATTEMPTS}: an untrusted certificate, a 403 that may be due to the clock, and
 * any failure before the server's first response.
 */
final class Retries implements RetryStrategy {
  static final Duration DEADLINE = Duration.ofMinutes(5);
  static final int QUICK_ATTEMPTS = 3;

  private static final Duration FIRST_NOTE = Duration.ofSeconds(3);
  private static final Duration NOTE_INTERVAL = Duration.ofSeconds(30);
  private static final BackoffStrategy BACKOFF =
      BackoffStrategy.exponentialDelayHalfJitter(Duration.ofMillis(100), Duration.ofSeconds(10));

  private final RetryStrategy standard =
      AwsRetryStrategy.standardRetryStrategy().toBuilder()
          .maxAttempts(Integer.MAX_VALUE)
          .circuitBreakerEnabled(false)
          .backoffStrategy(BACKOFF)
          .throttlingBackoffStrategy(BACKOFF)
          .build();

  private final LongSupplier clock;
  private final Reasons reasons;
  private volatile Consumer<String> notes = note -> {};
  private volatile boolean hasResponded;

  /** The attempts of one request, which follow each other on one thread. */
  private static final class Attempts implements RetryToken {
    RetryToken standard;
    boolean hasFailed;
    long firstFailureNanos;
    int quickFailures;
    Duration nextNote = FIRST_NOTE;

    Attempts(RetryToken standard) {
      this.standard = standard;
    }
  }

  Retries(LongSupplier clock, Reasons reasons) {
    this.clock = clock;
    this.reasons = reasons;
  }

  void reportTo(Consumer<String> listener) {
    notes = listener;
  }

  @Override
  public AcquireInitialTokenResponse acquireInitialToken(AcquireInitialTokenRequest request) {
    AcquireInitialTokenResponse first = standard.acquireInitialToken(request);
    return AcquireInitialTokenResponse.create(new Attempts(first.token()), first.delay());
  }

  @Override
  public RefreshRetryTokenResponse refreshRetryToken(RefreshRetryTokenRequest request) {
    Attempts attempts = (Attempts) request.token();
    Throwable failure = request.failure();
    if (failure instanceof SdkServiceException) {
      hasResponded = true;
    }
    if (!attempts.hasFailed) {
      attempts.hasFailed = true;
      attempts.firstFailureNanos = clock.getAsLong();
    }
    attempts.quickFailures += mayBeMistake(failure) ? 1 : 0;
    Duration failing = Duration.ofNanos(clock.getAsLong() - attempts.firstFailureNanos);
    if (attempts.quickFailures >= QUICK_ATTEMPTS || failing.compareTo(DEADLINE) >= 0) {
      throw new TokenAcquisitionFailedException("no more retries", attempts, failure);
    }
    // A server's Retry-After could lie far beyond the deadline.
    RefreshRetryTokenResponse next =
        standard.refreshRetryToken(
            RefreshRetryTokenRequest.builder().token(attempts.standard).failure(failure).build());
    attempts.standard = next.token();
    if (failing.compareTo(attempts.nextNote) >= 0) {
      attempts.nextNote = failing.plus(NOTE_INTERVAL);
      String left = Ages.format(DEADLINE.minus(failing));
      notes.accept(
          "retrying a request to the bucket for another " + left + ": " + reasons.of(failure));
    }
    return RefreshRetryTokenResponse.create(attempts, next.delay());
  }

  private boolean mayBeMistake(Throwable failure) {
    if (failure instanceof SdkServiceException refused) {
      return refused.statusCode() == HttpURLConnection.HTTP_FORBIDDEN;
    }
    return !hasResponded
        || Reasons.isCausedBy(failure, CertificateException.class)
        || Reasons.isCausedBy(failure, SSLPeerUnverifiedException.class);
  }

  @Override
  public RecordSuccessResponse recordSuccess(RecordSuccessRequest request) {
    hasResponded = true;
    Attempts attempts = (Attempts) request.token();
    standard.recordSuccess(RecordSuccessRequest.create(attempts.standard));
    return RecordSuccessResponse.create(attempts);
  }

  @Override
  public int maxAttempts() {
    return standard.maxAttempts();
  }

  /** Otherwise the client would rebuild the strategy, without the deadline. */
  @Override
  public boolean useClientDefaults() {
    return false;
  }

  @Override
  public Builder<?, ?> toBuilder() {
    return standard.toBuilder();
  }
}
