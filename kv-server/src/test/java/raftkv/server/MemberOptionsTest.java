package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.address.NodeAddress;
import raftkv.command.UsageException;

final class MemberOptionsTest {
  private static final String FOUR = "--id 4 --port 9001 ";

  @Test
  void joinerOnAllInterfacesAdvertisesItsHostName() {
    ServerConfig config = config(FOUR + "--listen 0.0.0.0 --join kv1:9001");

    NodeAddress own = new NodeAddress(Addresses.hostName(), 9001);
    assertThat(config.joining())
        .isEqualTo(
            new ServerConfig.Joining(
                List.of(new NodeAddress("kv1", 9001)), List.of(), own, null, false, false, false));
    assertThat(config.advertise()).isEqualTo(own);
  }

  @Test
  void requiredAddressesAreAskedLikeThoseInJoin() {
    var joining = config(FOUR + "--join kv1:9001 --join-required kv1:9001,kv2:9001").joining();

    List<NodeAddress> both = List.of(new NodeAddress("kv1", 9001), new NodeAddress("kv2", 9001));
    assertThat(joining.contacts()).isEqualTo(both);
    assertThat(joining.required()).isEqualTo(both);
  }

  @Test
  void soleFounderGivesItsHostNameToPeersAndLoopbackToClients() {
    ServerConfig config = config("--id 1 --port 9001 --listen 0.0.0.0");

    assertThat(config.joining().address().host()).isEqualTo(Addresses.hostName());
    assertThat(config.advertise()).hasToString("127.0.0.1:9001");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --join kv1:9001 --listen 10.0.0.4                   | 10.0.0.4:9001
          --join kv1:9001 --listen 0.0.0.0 --advertise kv4    | kv4:9001
          --join kv1:9001 --listen 0.0.0.0 --advertise kv4:80 | kv4:80
          --join kv1:9001 --listen :: --advertise fd00::4     | [fd00::4]:9001
          --join kv1:9001 --listen :: --peers 4=kv4:9001      | kv4:9001
          --listen 0.0.0.0 --peers 1=localhost:9002           | 127.0.0.1:9001
          """)
  void peersAreToldTheMostSpecificAddress(String options, String address) {
    assertThat(config(FOUR + options).joining().address()).hasToString(address);
  }

  /** Safety rule 13.24: all nodes may share the same --peers and --join. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --id 2 --port 1 --peers 1=a:1,2=b:1,3=c:1 --join a:1           | [1, 2, 3]
          --id 4 --port 1 --peers 1=a:1,2=b:1,3=c:1 --join a:1           | []
          --id 4 --port 1 --peers 1=a:1,2=b:1,3=c:1                      | [1, 2, 3, 4]
          --id 2 --port 1 --peers 1=a:1,2=b:1,3=c:1 --join a:1 --replace | []
          --id 1 --port 1 --peers 1=a:1 --join a:1                       | [1]
          --id 2 --port 1 --join a:1                                     | []
          --id 2 --port 2 --peers 1,2,3 --join 1                         | [1, 2, 3]
          --id 5 --port 9 --peers 1,2,3 --join 1                         | []
          --id 1 --port 1 --peers 1 --join 2                             | [1]
          """)
  void withJoinOnlyListedNodesAreFounders(String options, String founders) {
    assertThat(config(options).founders()).hasToString(founders);
  }

  @Test
  void joinAcceptsPortsAndTheItemsOfPeers() {
    assertThat(config(FOUR + "--join 9002,2=kv2:9001,kv2:9001,[::1]:7").joining().contacts())
        .hasToString("[127.0.0.1:9002, kv2:9001, [::1]:7]");
  }

  @Test
  void flagsComeFromOptionsVariablesAndTheFile(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("conf"), "join = a:1, b:1\nreplace = yes\n");
    Map<String, String> replica = Map.of("KV_JOIN", "a:1", "KV_REPLICA", "true");

    assertThat(config(FOUR + "--replica --join a:1").joining().replica()).isTrue();
    assertThat(config(FOUR, replica).joining().replica()).isTrue();
    assertThat(config(FOUR + "--replica", replica).joining().replica()).isTrue();
    assertThat(config(FOUR + "--replica=no", replica).joining().replica()).isFalse();
    ServerConfig.Joining fromFile = config(FOUR + "--config " + file).joining();
    assertThat(fromFile.contacts()).hasToString("[a:1, b:1]");
    assertThat(fromFile.replace()).isTrue();
  }

  @Test
  void serviceLinksOfKubernetesAreIgnored(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("conf"), "port = 9001\n");
    Map<String, String> injected =
        Map.of(
            "KV_PORT", "tcp://10.96.0.7:9001",
            "KV_HTTP_PORT", "tcp://10.96.0.8:80",
            "KV_PORT_9001_TCP_ADDR", "10.96.0.7",
            "KV_SERVICE_HOST", "10.96.0.7");

    ServerConfig config = config("--id 1 --config " + file, injected);

    assertThat(config.port()).isEqualTo(9001);
    assertThat(config.http()).isNull();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          --replace                        | --replace needs --join
          --replica                        | --replica needs --join
          --join a:1 --replica=maybe       | invalid --replica 'maybe': use yes or no
          --join kv1                       | --join: 'kv1' needs a port
          --join 1=                        | --join: '' needs a port
          --join 70000                     | port 70000 is out of range
          --join https://kv1:9001          | requires TLS
          --join 9001                      | --join 127.0.0.1:9001 is this node
          --join a:1 --advertise 0.0.0.0   | --advertise 0.0.0.0:9001 is not reachable by others
          --join a:1 --advertise a/b       | --advertise: 'a/b' has an invalid host
          """)
  void mistakeIsExplained(String options, String part) {
    assertThatThrownBy(() -> config(FOUR + options))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining(part);
  }

  static ServerConfig config(String arguments) {
    return config(arguments, Map.of());
  }

  private static ServerConfig config(String arguments, Map<String, String> environment) {
    OptionParser.Request request =
        OptionParser.parse(arguments.strip().split(" +"), environment, "test");
    return ((OptionParser.Serve) request).config();
  }
}
