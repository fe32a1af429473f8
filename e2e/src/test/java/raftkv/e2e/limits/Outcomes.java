package raftkv.e2e.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.grpc.Status.Code;
import java.util.concurrent.CompletableFuture;

/** Reads the status of a request. */
final class Outcomes {
  private Outcomes() {}

  /** Waits for the request and returns its status. */
  static Status statusOf(CompletableFuture<?> request) {
    return request
        .handle((response, failure) -> failure == null ? Status.OK : Status.fromThrowable(failure))
        .join();
  }

  /** Asserts that a request fails with the code. */
  static void assertRejected(Code expected, CompletableFuture<?> request) {
    Status status = statusOf(request);
    assertThat(status.getCode()).as("%s", status).isEqualTo(expected);
  }
}
