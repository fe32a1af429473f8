package raftkv.s3;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.ConnectException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.retries.api.AcquireInitialTokenRequest;
import software.amazon.awssdk.retries.api.RefreshRetryTokenRequest;
import software.amazon.awssdk.retries.api.RefreshRetryTokenResponse;
import software.amazon.awssdk.retries.api.RetryToken;
import software.amazon.awssdk.retries.api.TokenAcquisitionFailedException;
import software.amazon.awssdk.services.s3.model.S3Exception;

final class RetriesTest {
  private static final int MAX_ATTEMPTS = 1_000;

  private Duration now = Duration.ZERO;
  private final Retries retries =
      new Retries(() -> now.toNanos(), new Reasons(new Variables(Map.of())));

  private static Throwable refusal(int status, String code) {
    return S3Exception.builder()
        .statusCode(status)
        .awsErrorDetails(AwsErrorDetails.builder().errorCode(code).build())
        .build();
  }

  private static Throwable unreachable() {
    return SdkClientException.create("refused", new ConnectException());
  }

  /** Returns the attempts of a request that always fails. */
  private int attempts(Throwable failure) {
    RetryToken token = retries.acquireInitialToken(AcquireInitialTokenRequest.create("s3")).token();
    int attempts = 1;
    try {
      for (; attempts < MAX_ATTEMPTS; attempts++) {
        RefreshRetryTokenResponse next =
            retries.refreshRetryToken(
                RefreshRetryTokenRequest.builder()
                    .token(token)
                    .failure(failure)
                    .suggestedDelay(Duration.ofHours(1))
                    .build());
        token = next.token();
        now = now.plus(next.delay());
      }
    } catch (TokenAcquisitionFailedException end) {
      assertThat(end).hasCause(failure);
    }
    return attempts;
  }

  @Test
  void eachRequestRetriesThrottlingUntilItsDeadlineAndSaysWhy() {
    List<String> notes = new ArrayList<>();
    retries.reportTo(notes::add);
    for (int request = 0; request < 10; request++) {
      Duration deadline = now.plus(Retries.DEADLINE);
      notes.clear();

      attempts(refusal(503, "SlowDown"));

      assertThat(now).isBetween(deadline, deadline.plusSeconds(10));
      assertThat(notes).hasSizeBetween(7, 10).allMatch(note -> note.endsWith(": SlowDown"));
    }
  }

  @Test
  void aServerThatHasNeverRespondedIsGivenUpAtOnce() {
    assertThat(attempts(unreachable())).isEqualTo(Retries.QUICK_ATTEMPTS);
    assertThat(attempts(refusal(403, "AccessDenied"))).isOne();
    assertThat(now).isLessThan(Duration.ofSeconds(1));

    attempts(unreachable());

    assertThat(now).isGreaterThanOrEqualTo(Retries.DEADLINE);
  }

  @Test
  void wrongSettingsAreNotTakenForAnOutage() {
    assertThat(attempts(refusal(403, "SignatureDoesNotMatch"))).isOne();
    assertThat(attempts(refusal(403, "RequestTimeTooSkewed")))
        .isLessThanOrEqualTo(Retries.QUICK_ATTEMPTS);
    Throwable untrusted = new IOException(new CertificateException());
    assertThat(attempts(SdkClientException.create("TLS", untrusted)))
        .isEqualTo(Retries.QUICK_ATTEMPTS);
  }
}
