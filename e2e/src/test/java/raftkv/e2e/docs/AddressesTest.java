package raftkv.e2e.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Only rewrites texts; none of them is run. */
final class AddressesTest {
  private final Addresses addresses = new Addresses();

  private String confine(String text) {
    return addresses.confine(new Block("page#section", text));
  }

  @Test
  void everyFormOfANodesAddressIsReplaced() {
    List<String> nodes = addresses.founders();
    String port = nodes.get(1).replace("127.0.0.1:", "");

    assertThat(confine("--id 2 --port 9001 --listen 0.0.0.0 --peers 1=kv1:9001,2=kv2:9001"))
        .isEqualTo(
            "--id 2 --port %s --listen 127.0.0.1 --peers 1=%s,2=%s"
                .formatted(port, nodes.get(0), nodes.get(1)));
    assertThat(confine("--port 9002 http://localhost:9003/health"))
        .isEqualTo("--port %s http://%s/health".formatted(port, nodes.get(2)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "kv-cli --endpoints kv1:9001,kv9:9001 status",
        "kv-cli --endpoints kv1:9002 status",
        "kv-cli --port 9004 status",
        "kv-server --id 9 --port 9001",
        "kv-server --id 1 --port 9001 --peers 9002,9009",
        "kv-server --id 1 --port 9001 --http-port 9101",
        "kv-server --id 1 --port 9001 --listen kv1",
        "curl https://kv1/health",
        "curl kv1/health",
        "kv-cli backup /var/backups",
        "kv-cli export >/file",
        "cd .."
      })
  void exampleThatReachesOutsideIsRejected(String text) {
    assertThatThrownBy(() -> confine(text)).hasMessageContaining("reaches outside the test");
  }
}
