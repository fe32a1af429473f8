package raftkv.net.inbound;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** gRPC's timeouts, which are read before gRPC has checked them. */
class EarlyRefusalTest {
  @ParameterizedTest
  @CsvSource({
    "7n, 7",
    "999950u, 999950000",
    "250m, 250000000",
    "5S, 5000000000",
    "2M, 120000000000",
    "99999999H, 9223372036854775807",
    "0m, 0",
    ", -1",
    "'', -1",
    "S, -1",
    "5, -1",
    "5s, -1",
    "-5S, -1",
    "123456789S, -1"
  })
  void readsATimeoutOrLeavesItToGrpc(String header, long nanos) {
    assertThat(EarlyRefusal.nanosOf(header)).isEqualTo(nanos);
  }
}
