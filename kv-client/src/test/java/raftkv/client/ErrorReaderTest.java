package raftkv.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.client.session.CopyFailure;
import raftkv.client.session.Outcome;
import raftkv.client.session.Recovery;

class ErrorReaderTest {
  /**
   * The warm-up must read an error with details, so that it loads the same classes as a real error.
   */
  @Test
  void warmUpReadsAnErrorWithDetails() {
    ErrorReader.ParsedError error = ErrorReader.warmUp();

    assertThat(error.failure().reason()).isEqualTo("NOT_READY");
    assertThat(error.failure().outcome()).isEqualTo(Outcome.NOT_APPLIED);
    assertThat(error.number("term")).isEqualTo(1);
    assertThat(error.sighting()).isNotNull();
  }

  /** The codes and the description are those that gRPC makes of an HTTP error page. */
  @ParameterizedTest
  @CsvSource({
    "413, UNKNOWN, REFUSED_BY_PROXY, NONE",
    "400, INTERNAL, REFUSED_BY_PROXY, NONE",
    "404, UNIMPLEMENTED, UNIMPLEMENTED, NONE",
    "408, UNKNOWN, NO_ANSWER, ELSEWHERE",
    "429, UNAVAILABLE, NO_ANSWER, ELSEWHERE",
    "502, UNAVAILABLE, NO_ANSWER, ELSEWHERE"
  })
  void errorPageOfAProxyIsReadByItsStatus(
      int http, Status.Code code, String reason, Recovery recovery) {
    String page = "HTTP status code " + http + "\ninvalid content-type: text/html\n<html></html>";

    CopyFailure failure =
        ErrorReader.read(code.toStatus().withDescription(page), null, true).failure();

    assertThat(failure.reason()).isEqualTo(reason);
    assertThat(failure.recovery()).isEqualTo(recovery);
    assertThat(failure.outcome()).isEqualTo(Outcome.UNKNOWN);
    assertThat(failure.text()).contains("HTTP status " + http).doesNotContain("html");
  }
}
