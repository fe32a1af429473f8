package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.command.Surroundings.ConfiguredNode;
import raftkv.command.UsageException;
import raftkv.storage.DataDirectory;

class ConfigFileTest {
  @TempDir private Path directory;

  private String file(String text, Charset charset) throws IOException {
    return Files.writeString(directory.resolve("node.conf"), text, charset).toString();
  }

  private static ServerConfig parse(Map<String, String> environment, String... words) {
    return ((OptionParser.Serve) OptionParser.parse(words, environment, "test")).config();
  }

  @Test
  void optionWinsOverVariableAndThatOverTheFile() throws IOException {
    String path =
        file(
            """
            # node 3
            id = 3
            port=9003
              peers = "9001,9002"

            heartbeat-ms = 20
            log-to =
            """,
            StandardCharsets.UTF_8);

    ServerConfig config =
        parse(
            Map.of("KV_PORT", "9103", "KV_HEARTBEAT_MS", "30"), "--config", path, "--port", "9203");

    assertThat(config.self().value()).isEqualTo(3);
    assertThat(config.port()).isEqualTo(9203);
    assertThat(config.times().heartbeatMs()).isEqualTo(30);
    assertThat(config.peers()).hasSize(2);
    assertThat(config.logTarget()).isEqualTo(ServerConfig.LogTarget.BOTH);
  }

  @Test
  void aRestoreReadsTheIdTheDirectoryAndWhetherTheNodeCanRejoin() throws IOException {
    String path = file("id = 2\npeers = 1=a:1,2=b:1\ndata-dir = d\n", StandardCharsets.UTF_8);

    assertThat(OptionParser.node(path, Map.of()))
        .isEqualTo(new ConfiguredNode(2, Path.of("d"), false, true));
    assertThat(OptionParser.node(null, Map.of("KV_CONFIG", path, "KV_JOIN", "a:1")))
        .isEqualTo(new ConfiguredNode(2, Path.of("d"), true, true));
    assertThat(OptionParser.node(null, Map.of("KV_ID", "1")))
        .isEqualTo(new ConfiguredNode(1, Path.of("data", "node1"), false, false));
    assertThat(OptionParser.node(null, Map.of())).isNull();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " ", "\"\"", " # on the SSD"})
  void emptyDataDirectoryDoesNotStartANewStore(String value) throws IOException {
    String path = file("id = 251\nport = 9001\ndata-dir =" + value, StandardCharsets.UTF_8);

    assertThatThrownBy(() -> parse(Map.of(), "--config", path))
        .hasMessageContainingAll("line 3: data-dir has no value", "remove it");
    assertThatThrownBy(() -> OptionParser.node(path, Map.of())).hasMessageContaining("line 3");
    assertThatThrownBy(() -> parse(Map.of(), "--config", path, "--data-dir", ""))
        .hasMessageContaining("the path is empty");
    assertThat(parse(Map.of("KV_DATA_DIR", "d"), "--config", path).dataDirectory())
        .hasToString("d");
  }

  @Test
  void emptyVariableDoesNotStartANewStore() {
    Map<String, String> empty = Map.of("KV_ID", "251", "KV_PORT", "9001", "KV_DATA_DIR", "");

    assertThatThrownBy(() -> parse(empty))
        .hasMessageContainingAll("KV_DATA_DIR has no value", "a new store");
    assertThatThrownBy(() -> OptionParser.node(null, empty)).hasMessageContaining("KV_DATA_DIR");
    assertThat(warnings(empty)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"peers", "join"})
  void emptyListOfMembersDoesNotFormANewCluster(String option) throws IOException {
    String variable = "KV_" + option.toUpperCase(Locale.ROOT);
    String path = file(option + " =", StandardCharsets.UTF_8);

    for (String empty : List.of("", " ", ",")) {
      assertThatThrownBy(() -> warnings(Map.of(variable, empty)))
          .hasMessageContainingAll(variable + " has no value", "a cluster of its own");
      assertThatThrownBy(() -> warnings(Map.of(), "--" + option, empty))
          .hasMessageContainingAll("--" + option + " has no value", "a cluster of its own");
    }
    assertThatThrownBy(() -> warnings(Map.of(), "--config", path)).hasMessageContaining("line 1");
    for (String other : List.of("--peers", "--join", "--join-required")) {
      assertThat(warnings(Map.of(variable, ""), other, "9002"))
          .hasSize(other.equals("--" + option) ? 0 : 1);
    }
    assertThat(OptionParser.node(null, Map.of("KV_ID", "251", variable, ""))).isNotNull();

    Files.createFile(directory.resolve(DataDirectory.IDENTITY));
    assertThat(warnings(Map.of(variable, ""))).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"KV_TLS_ALLOWED_NAMES, ''", "KV_TLS_ALLOWED_NAMES, ','", "KV_TLS_OPERATORS, ''"})
  void emptyListOfNamesIsRefusedOnlyWithTls(String variable, String value) {
    Map<String, String> empty = Map.of(variable, value, "KV_TLS_CERT", "");

    assertThatThrownBy(() -> warnings(empty, "--tls-cert=c", "--tls-key=k", "--tls-ca=a"))
        .hasMessageContainingAll(variable + " has no value", "every certificate");
    assertThat(warnings(empty)).hasSize(2);
  }

  @Test
  void otherEmptyValuesCauseAWarning() throws IOException {
    String path = file("log-to = file\ncluster-secret-file =\n", StandardCharsets.UTF_8);
    Map<String, String> environment =
        Map.of("KV_LOG_TO", "", "KV_LOG_LEVEL", "", "KV_VERSION", "", "KV_HTTP_PORT", "tcp://a:1");

    assertThat(warnings(environment, "--config", path))
        .satisfiesExactlyInAnyOrder(
            warning -> assertThat(warning).contains("KV_LOG_LEVEL has no value"),
            warning -> assertThat(warning).contains("line 2: cluster-secret-file has no value"));
  }

  /** Of a node whose data is in {@link #directory}. */
  private List<String> warnings(Map<String, String> environment, String... options) {
    List<String> words =
        new ArrayList<>(List.of("--id=1", "--port=9001", "--data-dir=" + directory));
    words.addAll(List.of(options));
    OptionParser.Request request =
        OptionParser.parse(words.toArray(String[]::new), environment, "test");
    return ((OptionParser.Serve) request).warnings();
  }

  @Test
  void fileOfWindowsIsTaken() throws IOException {
    String path = file("\ufeffid = 1\r\nport = 9001\r\n", StandardCharsets.UTF_8);

    assertThat(parse(Map.of("KV_CONFIG", path)).port()).isEqualTo(9001);
  }

  @Test
  void configShowsEachValueAndItsOrigin() throws IOException {
    String path = file("id = 1\nport = 9001\n", StandardCharsets.UTF_8);
    String[] words = {"config", "--config", path, "--listen", "::1"};

    OptionParser.Show shown =
        (OptionParser.Show) OptionParser.parse(words, Map.of("KV_LOG_LEVEL", "warn"), "test");

    assertThat(shown.text().lines().map(line -> line.replaceAll(" +", " ")))
        .contains(
            "port 9001 " + path + " line 2",
            "listen ::1 --listen",
            "log-level warn KV_LOG_LEVEL",
            "heartbeat-ms 50 default");
  }

  @ParameterizedTest
  @CsvSource(
      quoteCharacter = '~',
      value = {
        "data_dir = /srv,        line 1: unknown option 'data_dir'; did you mean data-dir?",
        "port 9001,             line 1: 'port 9001' is not of the form name = value",
        "~port = 1\nport = 2~, line 2: port is set twice",
        "config = other,        line 1: config cannot be set in a configuration file",
        "data-dir = $HOME/d1,   line 1: ambiguous path",
        "data-dir = d1 ; SSD,   line 1: ambiguous path",
        "data-dir = 'd1,        line 1: unbalanced quotes",
        "data-dir = “d1”,       line 1: unbalanced quotes",
        "data-dir = ~bob/d1,    line 1: Invalid value for option '--data-dir': cannot expand",
        "retained-log-bytes = 9999999TiB, '9999999TiB' is not a size",
        "retained-log-bytes = 64.000, '64.000' is not a size",
        "port = many,           'many' is not an int"
      })
  void mistakeIsOneSentence(String text, String sentence) throws IOException {
    String path = file(text, StandardCharsets.UTF_8);

    assertThatThrownBy(() -> parse(Map.of(), "--id", "1", "--config", path))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining(sentence);
  }

  @Test
  void fileThatIsNoTextOrMissingIsOneSentence() throws IOException {
    String path = file("id = 1", StandardCharsets.UTF_16);

    assertThatThrownBy(() -> parse(Map.of(), "--config", path))
        .hasMessage("--config " + path + " is not valid UTF-8");
    assertThatThrownBy(() -> parse(Map.of(), "--config", path + "x"))
        .hasMessageStartingWith("--config " + path + "x cannot be read: ");
  }

  private ServerConfig parseLines(String lines) throws IOException {
    String path = file("id = 1 # first\nport = '9001'\n" + lines, StandardCharsets.UTF_8);
    return parse(Map.of("HOME", "/home/kv"), "--config", path);
  }

  @ParameterizedTest
  @CsvSource(
      quoteCharacter = '`',
      value = {
        "r1 # on the SSD,        r1",
        "'d1',                   d1",
        "\"d #1\" # the \"SSD\", d #1",
        "d#1,                    d#1",
        "'$d;',                  $d;",
        "~/d1,                   /home/kv/d1"
      })
  void pathIsReadAsIntended(String written, Path intended) throws IOException {
    assertThat(parseLines("data-dir = " + written).dataDirectory()).isEqualTo(intended);
  }

  @ParameterizedTest
  @ValueSource(strings = {"r1 # on the SSD", "$HOME", "d1'"})
  void dataUnderTheLiteralNameStillOpens(String name) throws IOException {
    Path existing = Files.createDirectory(directory.resolve(name));

    assertThat(parseLines("data-dir = " + existing).dataDirectory()).isEqualTo(existing);
  }

  @ParameterizedTest
  @CsvSource({"64MiB, 67108864", "64m, 67108864", "64 MB, 64000000", "1.5Ki, 1536", "4096, 4096"})
  void sizeMayHaveAUnit(String written, long bytes) throws IOException {
    assertThat(parseLines("retained-log-bytes = " + written).snapshots().retainedLogBytes())
        .isEqualTo(bytes);
  }

  @Test
  void booleansAndHttpsMeanTheSameAsTheirPlainForms() throws IOException {
    String tls = "tls-ca = a\ntls-cert = b\ntls-key = c\n";

    assertThat(
            parseLines(tls + "tls-client-auth = false\ntls-optional = On\npeers = 2=https://b:1"))
        .isEqualTo(parseLines(tls + "tls-client-auth = no\ntls-optional = yes\npeers = 2=b:1"));
  }
}
