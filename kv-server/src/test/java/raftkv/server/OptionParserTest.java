package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine.Command;
import raftkv.address.NodeAddress;
import raftkv.command.UsageException;
import raftkv.raft.NodeId;

class OptionParserTest {
  @Test
  void barePortsGetTheirIdsInNumericOrder() {
    ServerConfig config = config("--id 2 --port 9002 --peers 9003,9001");

    assertThat(config.self()).isEqualTo(new NodeId(2));
    assertThat(config.peers())
        .containsExactly(
            Map.entry(new NodeId(1), new NodeAddress("127.0.0.1", 9001)),
            Map.entry(new NodeId(3), new NodeAddress("127.0.0.1", 9003)));
    assertThat(config.advertise()).isEqualTo(new NodeAddress("127.0.0.1", 9002));
    assertThat(config.dataDirectory()).isEqualTo(Path.of("data/node2"));
  }

  @Test
  void auditPrefixesAreRepeatedOrSeparatedByCommas(@TempDir Path directory) throws IOException {
    String node = "--id 1 --port 9001 ";
    Path file = Files.writeString(directory.resolve("conf"), "audit-prefix = a/, b/ # both");
    Map<String, String> variable = Map.of("KV_AUDIT_PREFIX", "a/,b/");

    assertThat(config(node).auditPrefixes()).isEmpty();
    assertThat(
            List.of(
                config(node + "--audit-prefix a/ --audit-prefix b/"),
                config(node, variable),
                config(node, Map.of("KV_CONFIG", file.toString()))))
        .allSatisfy(config ->
            assertThat(config.auditPrefixes())
                .map(Object::toString)
                .containsExactlyInAnyOrder("[a/, a0)", "[b/, b0)"));
    assertThatThrownBy(() -> config(node + "--audit-prefix="))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining("--audit-prefix");
    assertThatThrownBy(() -> config(node + "--audit-prefix a/,b/*"))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining("no wildcard");
  }

  @Test
  void peersMayContainTheNodeItself() {
    assertThat(config("--id 2 --port 9002 --peers 9001,9002,9003").peers())
        .containsOnlyKeys(new NodeId(1), new NodeId(3));
    assertThat(config("--id 2 --port 9002 --peers 1=a:9001,2=b:9002,3=c:9003").peers())
        .containsOnlyKeys(new NodeId(1), new NodeId(3));
  }

  @Test
  void nodeIsAdvertisedAsThePeersCallIt() {
    ServerConfig config =
        config("--id 2 --port 9002 --listen 0.0.0.0 --peers 1=kv1:9001,2=kv2:9002,3=[::1]:9003");

    assertThat(config.advertise()).isEqualTo(new NodeAddress("kv2", 9002));
    assertThat(config.peers().get(new NodeId(3))).isEqualTo(new NodeAddress("::1", 9003));
    assertThat(config.peers().get(new NodeId(3))).hasToString("[::1]:9003");
  }

  @Test
  void advertiseWinsOverTheList() {
    assertThat(
            config("--id 1 --port 9001 --advertise gate:80 --peers 1=kv1:9001,2=kv2:9002")
                .advertise())
        .isEqualTo(new NodeAddress("gate", 80));
  }

  @Test
  void addressesAreTakenAsTheResolverTakesThem() {
    ServerConfig config =
        config(
            "--id 1 --port 9001 --listen [::1] --advertise http://kv.1:80/",
            Map.of("KV_PEERS", " 1=kv_node1:9001, 2=kv.2.:9001,, 3=[fe80::3%eth0]:9001, "));

    assertThat(config.listen()).isEqualTo("::1");
    assertThat(config.advertise()).isEqualTo(new NodeAddress("kv.1", 80));
    assertThat(config.peers().values())
        .containsExactly(new NodeAddress("kv.2.", 9001), new NodeAddress("fe80::3%eth0", 9001));
  }

  /** picocli would replace such arguments by the contents of a file or variable. */
  @Test
  @DisabledOnOs(
      value = OS.WINDOWS,
      disabledReason = "Windows forbids some of these characters in file names")
  void wordsAreTakenAsTheyAre(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("options"), "--id 7 --port 7");

    ServerConfig config =
        config("--id 1 --port 9001 --data-dir @" + file, Map.of("KV_LISTEN", "localhost"));

    assertThat(config.self()).isEqualTo(new NodeId(1));
    assertThat(config.dataDirectory()).isEqualTo(Path.of("@" + file));
    for (String literal : List.of("${user.home}/$$a", "\"b c\"", "@" + file)) {
      assertThat(config("--id 1 --port 9001", Map.of("KV_DATA_DIR", literal)).dataDirectory())
          .isEqualTo(Path.of(literal));
    }
  }

  @Test
  void snapshotsHaveTheirNumbers() {
    assertThat(config("--id 1 --port 9001").snapshots())
        .isEqualTo(new ServerConfig.Snapshots(null, 32 << 20, 0));
    assertThat(
            config("--id 1 --port 9001 --snapshot-log-bytes 1000 --retained-log-bytes 0")
                .snapshots())
        .isEqualTo(new ServerConfig.Snapshots(1_000L, 0, 0));
    assertThatThrownBy(() -> config("--id 1 --port 9001 --snapshot-log-bytes 0"))
        .hasMessageContaining("--snapshot-log-bytes 0 must be positive");
  }

  @Test
  void withoutPeersAnyNodeIsAClusterOfOne() {
    assertThat(config("--id 7 --port 9001").peers()).isEmpty();
  }

  @Test
  void environmentGivesWhatTheCommandLineDoesNot() {
    Map<String, String> environment =
        Map.of(
            "KV_ID", "1",
            "KV_PORT", "9001",
            "KV_PEERS", "9002,9003",
            "KV_DATA_DIR", "/var/kv",
            "KV_ELECTION_TIMEOUT_MIN_MS", "400",
            "KV_ELECTION_TIMEOUT_MAX_MS", "800",
            "KV_LOG_TO", "console",
            "KV_LISTEN", " ",
            "KV_MAX_SESSIONS", "500");

    ServerConfig config = config("--port 9000 --log-level DEBUG", environment);

    assertThat(config.port()).isEqualTo(9000);
    assertThat(config.peers()).hasSize(2);
    assertThat(config.dataDirectory()).isEqualTo(Path.of("/var/kv"));
    assertThat(config.times()).isEqualTo(new ServerConfig.Times(400, 800, 50, false));
    assertThat(config.logTarget()).isEqualTo(ServerConfig.LogTarget.CONSOLE);
    assertThat(config.logLevel()).isEqualTo("debug");
    assertThat(config.listen()).isEqualTo("127.0.0.1");
    assertThat(config.sessions().maxSessions()).isEqualTo(500);
    assertThat(config.sessions().sessionWindow()).isNull();
  }

  /** If one timeout is configured, both stay fixed on a busy machine. */
  @Test
  void electionTimeoutsLearnOnlyWhereNoneIsGiven() {
    String node = "--id 1 --port 9001 ";

    assertThat(config(node + "--heartbeat-ms 40", Map.of()).times().learns()).isTrue();
    assertThat(config(node + "--election-timeout-min-ms 150", Map.of()).times().learns()).isFalse();
    assertThat(config(node, Map.of("KV_ELECTION_TIMEOUT_MAX_MS", "300")).times().learns())
        .isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          --port 9001                                        | --id is required
          --id 1                                             | --port is required
          --id 1 --port 99999                                | port 99999 is out of range
          --id 1 --port 0                                    | port 0 is out of range
          --id 1 --port 9001 --client-port 70000             | port 70000 is out of range
          --id 1 --port 9001 --client-port 9001              | --client-port and --port must differ
          --id 1 --port 9001 --client-port 1 --http-port 1   | --client-port and --http-port must differ
          --id 1 --port 9001 --shed-without-leader           | needs --client-port
          --id 0 --port 9001                                 | '0' is not a node id
          --id 256 --port 9001                               | '256' is not a node id
          --id x --port 9001                                 | 'x' is not an int
          --id 1 --port 9001 --bogus                         | unknown option '--bogus'
          --id 1 --port 9001 --peer 9002                     | '--peer'; did you mean --peers?
          --id 1 --port 9001 --http-lisen=::1                | '--http-lisen'; did you mean --http-listen?
          --id 1 --port 9001 --data d                        | did you mean --data-dir?
          -id 1 --port 9001                                  | did you mean --id?
          verfy data                                         | unknown command 'verfy'; did you mean verify?
          version                                            | did you mean --version?
          put k v                                            | unknown command 'put'; to use a running cluster, run kv-cli
          --id 1 --port 9001 extra                           | unexpected argument
          --id 1 --id 2 --port 9001                          | --id is given twice
          --id 3 --port 9001 --peers 9002,9003               | port 9001 is node 1 of [9001, 9002, 9003]
          --id 4 --port 9001 --peers 9002,9003               | --id 4 contradicts
          --id 1 --port 9001 --peers 9001,9001,9002          | lists port 9001 twice
          --id 1 --port 9001 --peers 9002,9002               | lists port 9002 twice
          --id 1 --port 9001 --peers 9002,70000              | port 70000 is out of range
          --id 1 --port 9001 --peers host:9002               | has no id
          --id 1 --port 9001 --peers 2=host:9002,9003        | '9003' in --peers has no id
          --id 1 --port 9001 --peers 2=host                  | 'host' needs a port
          --id 1 --port 9001 --peers 2=host:x                | 'host:x' needs a port
          --id 1 --port 9001 --peers 2=::1:9002              | write [::1] for that host
          --id 1 --port 9001 --peers 2=https://a:9002        | requires TLS
          --id 1 --port 9001 --advertise a:x                 | 'a:x' needs a port
          --id 1 --port 9001 --listen 127.0.0.1:9001         | without a port
          --id 1 --port 9001 -hello                          | unknown option
          --id 1 --port 9001 -Verbose                        | unknown option
          --id 1 --port 9001 --peers 2=a:9002,2=b:9002       | lists node 2 twice
          --id 1 --port 9001 --peers 2=a:9002,3=a:9002       | lists a:9002 twice
          --id 1 --port 9001 --peers 1=a:9007,2=b:9002       | --port 9001 contradicts --peers
          --id 1 --port 9001 --log-level loud                | use error, warn
          --id 1 --port 9001 --log-to printer                | use console, file or both
          --id 1 --port 9001 --heartbeat-ms 100              | at most half
          --id 1 --port 9001 --election-timeout-max-ms 150   | split votes
          """)
  void wrongOptionsAreOneSentence(String arguments, String part) {
    assertThatThrownBy(() -> config(arguments))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining(part)
        .message()
        .doesNotContain("\n");
  }

  @Test
  void helpNamesEveryOptionAndShowsExamples() {
    OptionParser.Request request =
        OptionParser.parse(new String[] {"--help"}, Map.of("KV_ID", "x"), "1.2");

    assertThat(((OptionParser.Show) request).text())
        .contains("--peers", "--data-dir", "--advertise", "KV_DATA_DIR", "a single node")
        .contains("Exit codes");
  }

  @Test
  void helpListsEachOptionOnceUnderAHeading() {
    OptionParser.Request request = OptionParser.parse(new String[] {"--help"}, Map.of(), "1.2");
    String help = ((OptionParser.Show) request).text();

    assertThat(help).containsSubsequence("Members:", "--join=", "Security:", "--tls-ca=");
    assertThat(OptionParser.model().getCommandSpec().options())
        .allSatisfy(option ->
            assertThat(help.lines())
                .filteredOn(line -> line.matches(".{6}" + option.longestName() + "(=|\\[|  ).*"))
                .hasSize(1));
  }

  /** A terminal would wrap longer lines a second time. */
  @Test
  void helpFitsEightyColumns() {
    OptionParser.Request request = OptionParser.parse(new String[] {"--help"}, Map.of(), "1.2");

    assertThat(((OptionParser.Show) request).text().lines()).allMatch(line -> line.length() <= 80);
  }

  /** Picocli wraps each string on its own, which would leave fragments of preformatted lines. */
  @Test
  void preformattedHelpIsNotWrapped() {
    Command command = Options.class.getAnnotation(Command.class);
    OptionParser.Request request = OptionParser.parse(new String[] {"--help"}, Map.of(), "1.2");

    assertThat(((OptionParser.Show) request).text().lines())
        .contains(command.customSynopsis())
        .contains(command.footer());
  }

  @Test
  void versionIsShown() {
    assertThat(OptionParser.parse(new String[] {"--version"}, Map.of(), "1.2"))
        .isEqualTo(new OptionParser.Show("kv-server 1.2"));
  }

  private static ServerConfig config(String arguments) {
    return config(arguments, Map.of());
  }

  private static ServerConfig config(String arguments, Map<String, String> environment) {
    OptionParser.Request request =
        OptionParser.parse(arguments.strip().split(" +"), environment, "test");
    return ((OptionParser.Serve) request).config();
  }
}
