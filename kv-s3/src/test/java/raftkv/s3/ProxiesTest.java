package raftkv.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.http.protocol.HttpCoreContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ProxiesTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "https://s3.example.test     | ''                  | http://secure.test:3128",
        "http://s3.example.test      | ''                  | http://plain.test:80",
        "https://s3.example.test     | a.test, example.test | null",
        "https://s3.example.test     | .EXAMPLE.test       | null",
        "https://s3.example.test     | ample.test          | http://secure.test:3128",
        "https://s3.example.test     | *                   | null",
        "https://127.0.0.1:9000      | 127.0.0.1:9000      | null",
        "https://127.0.0.1:9001      | 127.0.0.1:9000      | http://secure.test:3128"
      })
  void theSchemeChoosesTheProxyUnlessTheHostIsExempt(String url, String exempt, String proxy)
      throws Exception {
    Map<String, String> variables =
        Map.of(
            "HTTPS_PROXY", "http://me:secret@secure.test:3128",
            "http_proxy", "plain.test",
            "HTTP_PROXY", "ignored.test",
            "NO_PROXY", exempt);

    HttpHost chosen =
        new Proxies(new Variables(variables))
            .determineProxy(HttpHost.create(url), HttpCoreContext.create());

    assertThat(String.valueOf(chosen)).isEqualTo(proxy);
  }

  @Test
  void anInvalidProxyIsRefusedWithoutItsPassword() {
    Variables variables = new Variables(Map.of("HTTPS_PROXY", "http://me:top secret@proxy.test"));

    assertThatThrownBy(() -> new Proxies(variables))
        .hasMessageStartingWith("HTTPS_PROXY must have the form")
        .hasMessageNotContaining("secret")
        .hasNoCause();
  }
}
