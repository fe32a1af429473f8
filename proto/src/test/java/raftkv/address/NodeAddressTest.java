package raftkv.address;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class NodeAddressTest {
  @ParameterizedTest
  @CsvSource({"a, a:7", "a:1, a:1", "::1, [::1]:7", "[::1], [::1]:7", "[::1]:1, [::1]:1"})
  void hostAloneGetsTheDefaultPort(String text, String address) {
    assertThat(NodeAddress.parse(text, 7)).hasToString(address);
  }

  @ParameterizedTest
  @CsvSource({
    "LocalHost, true",
    "127.0.1.1, true",
    "::1, true",
    "0:0:0:0:0:0:0:1, true",
    "127.example, false",
    "fd00::1, false",
    "::11, false"
  })
  void loopbackIsRecognizedWithoutALookup(String host, boolean isLoopback) {
    assertThat(new NodeAddress(host, 1).isLoopback()).isEqualTo(isLoopback);
  }

  @ParameterizedTest
  @CsvSource({
    "a:1,                          a, 1",
    "' a:1 ',                      a, 1",
    "kv_node2:9001,                kv_node2, 9001",
    "kv.1:9001,                    kv.1, 9001",
    "node-1.example.:9001,         node-1.example., 9001",
    "42:9001,                      42, 9001",
    "10.0.0.7:65535,               10.0.0.7, 65535",
    "[::1]:9001,                   ::1, 9001",
    "[fe80::1%eth0.2]:9001,        fe80::1%eth0.2, 9001",
    "http://a:1,                   a, 1",
    "HTTP://a:1/,                  a, 1",
    "grpc://[::1]:9,               ::1, 9",
    "dns:///a:1,                   a, 1",
    "dns://10.0.0.1/a:1,           a, 1",
  })
  void whatAResolverTakesIsTaken(String text, String host, int port) {
    assertThat(NodeAddress.parse(text)).isEqualTo(new NodeAddress(host, port));
  }

  @ParameterizedTest
  @CsvSource({
    "a,                  needs a port from 1 to 65535",
    "a:,                 needs a port",
    "a:0,                needs a port",
    "a:65536,            needs a port",
    "a:+1,               needs a port",
    "a:99999999999,      needs a port",
    "[::1],              needs a port",
    "http://a,           needs a port",
    ":9001,              has no host",
    "[]:9001,            has no host",
    "a b:9001,           has an invalid host",
    "me@a:9001,          has an invalid host",
    "a/b:9001,           has an invalid host",
    "a..b:9001,          has an invalid host",
    "[a]:9001,           has an invalid host",
    "[::1::]:9001,       has an invalid host",
    "[::1%]:9001,        has an invalid host",
    "::1:9001,           write [::1] for that host",
    "etcd://a:1,         omit etcd://",
    "http://a:1/x,       needs a port",
  })
  void everythingElseIsOneSentence(String text, String sentence) {
    assertThatThrownBy(() -> NodeAddress.parse(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith("'" + text + "' ")
        .hasMessageContaining(sentence);
  }

  @Test
  void mistakeOfAnySizeIsASentenceOfAFew() {
    assertThatThrownBy(() -> NodeAddress.parse("a".repeat(100_000))).message().hasSizeLessThan(200);
  }

  @Test
  void listsHaveBlanksAndEmptyItems() {
    assertThat(NodeAddress.items(List.of("a:1, b:2,", " ,c:3", "")))
        .containsExactly("a:1", "b:2", "c:3");
  }

  @Test
  void isWrittenAsItIsRead() {
    for (String text : List.of("kv_node2:9001", "[::1]:9001", "[fe80::1%eth0]:9001")) {
      assertThat(NodeAddress.parse(text)).hasToString(text);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"https://a:1", "HTTPS://a:1/", "grpcs://a:1", "tls://a:1"})
  void schemeOfTlsIsAcceptedButNotForPlaintext(String text) {
    assertThat(NodeAddress.parse(text)).isEqualTo(new NodeAddress("a", 1));
    assertThatThrownBy(() -> NodeAddress.checkPlaintext(List.of("http://b:2," + text)))
        .hasMessageStartingWith("'" + text + "' requires TLS");
  }
}
