package raftkv.s3;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.services.s3.model.S3Exception;

final class ReasonsTest {
  @Test
  void aServersMessageBecomesOneLineWithoutSecrets() {
    Reasons reasons = new Reasons(new Variables(Map.of("AWS_SECRET_ACCESS_KEY", "configured")));
    reasons.hide(AwsSessionCredentials.create("id", "renewed", "session/token="));
    String message =
        "no kms:Decrypt for id:\nconfigured renewed session/token= session%2Ftoken%3D"
            + " eyJhbGc.eyJzdWI.c2ln https://me:password@proxy.test";
    AwsErrorDetails details =
        AwsErrorDetails.builder().errorCode("AccessDenied").errorMessage(message).build();

    assertThat(reasons.of(S3Exception.builder().awsErrorDetails(details).build()))
        .isEqualTo(
            "AccessDenied: no kms:Decrypt for id: *** *** *** *** *** https://***@proxy.test");
  }
}
