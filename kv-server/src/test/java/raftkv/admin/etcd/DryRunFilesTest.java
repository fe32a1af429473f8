package raftkv.admin.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import raftkv.errors.ExitCode;

/** The files in which operators keep etcd's settings. */
final class DryRunFilesTest extends DryRunFixture {
  private static final String FLAGS =
      "etcd --name b --listen-client-urls http://0.0.0.0:2379 --quota-backend-bytes 8000000000"
          + " --log-outputs stderr,etcd.log --peer-crl-file crl";

  private static final String YAML =
      """
      # The second member.
      name: 'b'
      wal-dir:
      listen-client-urls: http://0.0.0.0:2379  # all interfaces
      quota-backend-bytes: 8e+09
      log-outputs: [stderr, etcd.log]
      enable-v2: no
      client-transport-security:
      peer-transport-security:
        crl-file: crl
      """;

  private static final String VARIABLES =
      """
      # The second member.
      ETCD_NAME="b"
      export ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379  # all interfaces
      ETCD_WAL_DIR=
      GOMAXPROCS=$CORES

      ETCD_QUOTA_BACKEND_BYTES='8000000000'
      DAEMON_ARGS="--log-outputs stderr,etcd.log --peer-crl-file=crl"
      """;

  private static final String POD =
      """
      apiVersion: v1
      kind: Pod
      spec:
        containers:
        - name: sidecar
        - name: etcd
          command:
          - /usr/local/bin/etcd
          - --name=b
          - --listen-client-urls=http://0.0.0.0:2379
          args: [--log-outputs, "stderr,etcd.log", --peer-crl-file=crl]
          env:
          - {name: ETCD_QUOTA_BACKEND_BYTES, value: "8000000000"}
      """;

  private static final String JSON =
      """
      {"name": "b", "listen-client-urls": "http://0.0.0.0:2379", "quota-backend-bytes": 8000000000,
       "log-outputs": ["stderr", "etcd.log"], "peer-transport-security": {"crl-file": "crl"}}
      """;

  static Stream<String> files() {
    return Stream.of(YAML, VARIABLES, POD, JSON)
        .flatMap(text -> Stream.of(text, "\ufeff" + text.replace("\n", "\r\n")));
  }

  @ParameterizedTest
  @MethodSource("files")
  void fileGivesTheSamePlanAsTheFlags(String text) throws IOException {
    Run expected = withFlags(three(), FLAGS);

    assertThat(expected.out()).contains("--data-quota 8000000000", "--peer-crl-file=crl");
    assertThat(withFile(text)).isEqualTo(expected);
  }

  @Test
  void settingsOfATlsSectionThatAreNotTranslatedBlock() throws IOException {
    Run run =
        withFile(
            YAML.replace("client-transport-security:", "client-transport-security: {only: me}"));

    assertThat(run.section("Blockers: 1")).contains("does not know --only");
  }

  @Test
  void precedenceIsEtcds() throws IOException {
    assertThat(withFile(VARIABLES, "--name=c").options()).contains("id = 3");

    Path named = Files.writeString(directory.resolve("named.yml"), YAML);
    assertThat(withFile(VARIABLES, "--name=c", "--config-file=" + named).options())
        .contains("id = 2");
    assertThat(withFile(YAML, "--name=c").err()).contains("etcd ignores its flags");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          name: b\\n  data-dir: [              | etcd.conf line 2: mapping values are not allowed
          name: {first: b}                     | etcd.conf line 1: expected a single value
          name: &self [*self]                  | etcd.conf line 1: expected a single value
          name: "b\\x0aid = 9"                 | contains a line break
          etcd --name b                        | put a command line after -- instead
          [Service]\\nExecStart=/usr/bin/etcd  | put a command line after -- instead
          kind: StatefulSet                    | is not a Pod with a container named etcd
          ETCD_NAME=b\\nETCD_DATA_DIR          | etcd.conf line 2 is not of the form NAME=value
          ETCD_NAME=$(hostname)                | line 1: write the value of ETCD_NAME on one line
          ETCD_NAME="b                         | line 1: write the value of ETCD_NAME on one line
          export A=1 ETCD_CLIENT_CERT_AUTH=1   | line 1: write each variable on a line of its own
          ETCD_DATA_DIR=d;ETCD_CORS=c          | line 1: write each variable on a line of its own
          ETCD_NAME=b\\nOPTS="--cors=c"         | line 2: OPTS seems to hold flags
          {key-file: a, client-transport-security: {key-file: b}}        | inside and outside
          {kind: Pod, spec: {containers: [{envFrom: [{prefix: ETCD_}]}]}} | replace envFrom
          {kind: Pod, x: &x {args: [-a]}, spec: {containers: [{<<: *x}]}} | replace the <<
          ~# ETCD_NAME=b~                      | found no settings of etcd
          """)
  void mistakeIsNamed(String text, String error) throws IOException {
    Run run = withFile(text.replace("\\n", "\n"));

    assertThat(run.code()).isEqualTo(ExitCode.USAGE);
    assertThat(run.err()).contains(error);
  }

  @Test
  void fileMayHaveOneMebibyte() throws IOException {
    String full = VARIABLES + "#".repeat((1 << 20) - VARIABLES.length());

    assertThat(withFile(full).code()).isEqualTo(ExitCode.CLEAN);
    assertThat(withFile(full + "#").err()).contains("too large");
  }

  private Run withFile(String text, String... flags) throws IOException {
    Path file = Files.writeString(directory.resolve("etcd.conf"), text);
    List<String> words = new ArrayList<>(List.of("--no-checksum", "--etcd-config=" + file, "--"));
    words.addAll(List.of(flags));
    return run(three().build(), words.toArray(String[]::new));
  }
}
