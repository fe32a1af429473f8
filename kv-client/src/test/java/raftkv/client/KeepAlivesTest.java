package raftkv.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class KeepAlivesTest {
  private final ClientConfig config = ClientConfig.of(List.of("localhost:9001"));
  private final KeepAlives keepAlives = new KeepAlives();

  @Test
  void onlyABurstOverflowsToThePipeline() {
    for (int i = 0; i < 16; i++) {
      assertThat(keepAlives.begin(config)).isEqualTo(CallStyle.UNARY);
    }
    assertThat(keepAlives.begin(config)).isEqualTo(CallStyle.PIPELINE);

    keepAlives.end();
    keepAlives.end();
    assertThat(keepAlives.begin(config)).isEqualTo(CallStyle.UNARY);
  }
}
