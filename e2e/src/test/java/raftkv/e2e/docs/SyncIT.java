package raftkv.e2e.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.JsonParser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;
import raftkv.e2e.clients.EtcdPrograms;
import raftkv.e2e.cluster.Installation;

/** Checks the manual's formats of sync and export against the programs that define them. */
@Tag("long")
@Timeout(300)
final class SyncIT extends ExamplesFixture {
  private static final String ENV =
      """
      # a comment
      export TEAM = Night Shift # another
      SITE: https://shop/#top
      CART="${SITE}/cart \\${SITE} \\$\\$ \\"\\n\\q\\0101\\\\" # c
      RAW='${SITE} it\\'s \\\\ \\n\r
      second line'
      BARE=C:\\new\\${TEAM} $(id) $1 "x"\r
      HASH=#not-a-comment
      SITE=
      """;

  @BeforeEach
  void startNode() throws IOException {
    addresses.useSingleNode();
    shell.start("kv-server --id 1 --port 9001").awaitReady();
  }

  @Test
  void composeAndShAgreeOnEnvFiles() throws IOException {
    install("compose/bin/docker-compose");
    Files.writeString(directory.resolve("app.env"), ENV);
    shell.run("kv-cli sync in/ --yes --from app.env");
    assertThat(stored("in/")).hasSize(6).isEqualTo(readByCompose());

    Map<String, String> values = awkwardValues();
    values.forEach((name, value) -> client().put("out/" + name, value));
    shell.run("kv-cli export out/ --format env > app.env");
    String variables =
        values.keySet().stream().map(name -> " \"$" + name + "\"").collect(Collectors.joining());

    assertThat(readByCompose()).isEqualTo(values);
    assertThat(shell.run("sh -c '. ./app.env; printf \"%s|\"" + variables + "'"))
        .isEqualTo(String.join("|", values.values()) + "|");
    assertThat(directory.resolve("ran")).doesNotExist();
  }

  @Test
  void exportsOfConsulAndEtcdKeepTheirBytes() throws IOException {
    startEtcdAndConsul();
    shell.run(
        """
        printf 'a\\377\\n' | consul kv put web/db/key -
        consul kv put web/empty ''
        consul kv put web/folder/
        consul kv export web/ > consul.json
        export ETCDCTL_ENDPOINTS=etcd1:2379
        printf 'a\\377\\n' | etcdctl put web/db/key
        etcdctl put web/empty ''
        read -r _ lease _ < <(etcdctl lease grant 600)
        etcdctl put web/lock held --lease "$lease"
        etcdctl get --prefix web/ -w json > etcd.json
        """);

    for (String store : List.of("consul", "etcd")) {
      String sync = "kv-cli sync " + store + "/ --yes --from " + store + ".json";
      assertThat(shell.run("! " + sync + " 2>&1")).contains("--format " + store);
      shell.run(sync + " --strip-prefix web/ --format " + store);
      assertThat(stored(store + "/")).containsOnlyKeys("db/key", "empty");
      shell.run("kv-cli get -o raw " + store + "/db/key > value");
      assertThat(directory.resolve("value")).hasBinaryContent(new byte[] {'a', -1, '\n'});
    }
    for (String part : List.of("--keys-only", "--limit=1")) {
      String get = "ETCDCTL_ENDPOINTS=etcd1:2379 etcdctl get --prefix web/ -w json " + part;
      assertThat(
              shell.run(
                  "! "
                      + get
                      + " | kv-cli sync etcd/ --yes --from - --format etcd --strip-prefix= 2>&1"))
          .contains("export without");
    }
  }

  private static Map<String, String> awkwardValues() {
    Map<String, String> values =
        new TreeMap<>(Map.of("A", "it's $(mkdir ran) ${HOME}", "B", "`mkdir ran`", "C", "~"));
    Random random = new Random(1);
    String alphabet = "An0 \t\r\n\\\\\"''$(){}#!=:;&*~é";
    for (int i = 0; i < 200; i++) {
      StringBuilder value = new StringBuilder();
      random
          .ints(random.nextInt(9), 0, alphabet.length())
          .forEach(at -> value.append(alphabet.charAt(at)));
      values.put("V" + i, value.toString());
    }
    return values;
  }

  /** Compose prints a file that it could read again, with each $ doubled. */
  private Map<String, String> readByCompose() throws IOException {
    Files.writeString(
        directory.resolve("compose.yaml"),
        "{name: test, services: {app: {image: none, env_file: app.env}}}");
    Map<String, String> values = new TreeMap<>();
    JsonParser.parseString(shell.run("docker-compose config --format json"))
        .getAsJsonObject()
        .getAsJsonObject("services")
        .getAsJsonObject("app")
        .getAsJsonObject("environment")
        .asMap()
        .forEach((name, value) -> values.put(name, value.getAsString().replace("$$", "$")));
    return values;
  }

  private Map<String, String> stored(String prefix) {
    return client().list(PageRequest.of(prefix), ReadMode.LINEARIZABLE).entries().stream()
        .collect(
            Collectors.toMap(
                entry -> entry.key().substring(prefix.length()), entry -> entry.value().toText()));
  }

  private void install(String path) throws IOException {
    Path program = Installation.home().resolve("target").resolve(path);
    assumeTrue(Files.isExecutable(program), "no " + program + ": .ci/run installs it");
    shell.install(program);
  }

  private void startEtcdAndConsul() throws IOException {
    install("consul/bin/consul");
    shell.install(EtcdPrograms.etcdctl());
    List<Integer> ports = Installation.freePorts(3);
    shell.export("CONSUL_HTTP_ADDR", "127.0.0.1:" + ports.get(0));
    shell.export("CHECKPOINT_DISABLE", "1");
    Job consul =
        shell.start(
            """
            consul agent -dev -node test -bind 127.0.0.1 -client 127.0.0.1 \\
              -hcl 'disable_update_check = true' -hcl 'connect { enabled = false }' \\
              -hcl 'ports { http = %d, server = %d, serf_lan = %d, serf_wan = -1, dns = -1, grpc = -1 }'
            """
                .formatted(ports.get(0), ports.get(1), ports.get(2)));
    consul.awaitOutput("Synced node info");
    shell.install(EtcdPrograms.etcd());
    addresses.add("etcd1:2379");
    addresses.add("etcd1:2380");
    startEtcd();
  }
}
