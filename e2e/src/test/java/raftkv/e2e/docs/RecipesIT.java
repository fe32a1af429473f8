package raftkv.e2e.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.client.KeyRange;
import raftkv.client.KvValue;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;
import raftkv.client.WriteOptions;
import raftkv.e2e.clients.EtcdPrograms;
import raftkv.e2e.cluster.Installation;

/** Runs each recipe as a script of its own, without the strict options of the test's shell. */
@Tag("long")
@Timeout(600)
final class RecipesIT extends ExamplesFixture {
  private static final String IMPORT = "recipes#import-configuration";
  private static final String EXPORT = "recipes#export-configuration";
  private static final String FAST_FAILURE = "KV_TIMEOUT=500ms ";

  /** Keys and values that a careless conversion would change, or would run as commands. */
  private static final Map<String, String> ODD =
      Map.of(
          "db/full name", " Zoë 😀 ",
          "a=b:c#!", "\"quoted\" # not a comment",
          "lines", "one\r\n\ttwo\n",
          "path", "C:\\temp\\new\\",
          "shell", "it's $(mkdir ran) `mkdir ran` ${HOME}",
          "json", "{\"a\": \"x\\ny\"}",
          "-dash", "-v",
          "empty", "");

  private Job node;

  @BeforeEach
  void startNode() throws IOException {
    shell.install("jq", "date", "true");
    addresses.useSingleNode();
    node = shell.start("kv-server --id 1 --port 9001");
    node.awaitReady();
    awaitNewestLevel();
  }

  @Test
  void cronJob() throws IOException {
    String job = script("recipes#run-a-cron-job-on-one-of-three-hosts");
    // The day must not change during the test.
    program("today/date", "echo \"$DAY\"");
    program("bin/send-report", "echo \"$DAY\" >> reports");
    String onDay = "PATH=today:$PATH DAY=";

    List<Job> hosts = new ArrayList<>();
    for (int host = 1; host <= 3; host++) {
      hosts.add(shell.start(onDay + "monday " + job));
    }
    hosts.forEach(Job::awaitSuccess);
    Job late = shell.start(onDay + "monday " + job);
    late.awaitSuccess();
    shell.run(onDay + "tuesday " + job);

    assertThat(read("reports")).isEqualTo("monday\ntuesday\n");
    assertThat(late.output()).as("cron would mail it").isEmpty();
    assertThat(Objects.requireNonNull(client().get("cron/report/monday").entry()).leaseId())
        .isNotZero();

    node.kill();
    assertThat(failure(FAST_FAILURE + onDay + "wednesday " + job)).contains("txn: failed");
    assertThat(read("reports")).isEqualTo("monday\ntuesday\n");
  }

  @Test
  void fileFollowsKey() throws IOException {
    String follow = script("recipes#keep-a-file-equal-to-a-key");
    // The first reload lasts until the test has changed the key again.
    program("bin/reload-web", "echo reloaded; until [ -e go ]; do sleep 0.05; done");
    client().put("app/web.conf", "first");
    // The key is older than the history, as on any cluster that has run for a while.
    client().put("other", "1");
    client().put("other", "2");
    shell.run("kv-cli compact");
    Job follower = shell.start(follow);
    follower.awaitOutput("reloaded");
    assertThat(read("web.conf")).isEqualTo("first");

    client().put("app/web.conf", "before the watch\n");
    Files.createFile(directory.resolve("go"));
    awaitFile("before the watch\n");
    String large = "x".repeat(1 << 20);
    client().put("app/web.conf", large);
    awaitFile(large);

    client().deleteRange(KeyRange.key("app/web.conf"));
    await().atMost(Job.PATIENCE).until(() -> !follower.process().isAlive());
    assertThat(follower.errors()).contains("not found");
    assertThat(follower.output().lines().filter("reloaded"::equals)).hasSize(3);
    node.kill();
    failure(FAST_FAILURE + follow);
    assertThat(read("web.conf")).isEqualTo(large);
  }

  private void awaitFile(String text) {
    await("web.conf").atMost(Job.PATIENCE).until(() -> read("web.conf").equals(text));
  }

  @Test
  void files() throws IOException {
    throughProperties();
    client().deleteRange(KeyRange.prefix("app/"));
    throughDotEnv();

    for (String line : List.of("A=$B", "A=a b", "A=\"a\\nb\"", "A=\"two", "A=b\u200b", "a: b")) {
      Files.writeString(directory.resolve(".env"), "HOST=changed\n" + line + "\n");
      assertThat(failure(script(IMPORT + "/2"))).as(line).contains(".env:2");
    }
    assertThat(read("config.json")).as("no half of a file is left to load").isEmpty();
    client().put("app/logo", KvValue.of(new byte[] {-1}), WriteOptions.DEFAULT);
    assertThat(failure(script(EXPORT))).contains("not text");
  }

  private void throughProperties() throws IOException {
    ODD.forEach((key, value) -> client().put("app/" + key, value));
    shell.run(script(EXPORT));
    shell.run(script(EXPORT + "/3"));
    Properties written = new Properties();
    try (Reader file = Files.newBufferedReader(directory.resolve("app.properties"))) {
      written.load(file);
    }
    assertThat(written).isEqualTo(ODD);
    assertThat(failure(script(EXPORT + "/2"))).contains("not a variable");

    client().deleteRange(KeyRange.prefix("app/"));
    shell.run(script(IMPORT));
    assertThat(stored()).isEqualTo(ODD);
  }

  private void throughDotEnv() throws IOException {
    client().put("app/HOST", "old");
    Files.writeString(
        directory.resolve(".env"),
        """
        # The database
        HOST=db1\r

        export MOTD="it's größer" # a comment
        PASSWORD='a"$(mkdir ran)\\n #'
        URL=postgres:db?a=1&b=2
        EMPTY=
        """);
    shell.run(script(IMPORT + "/2"));
    shell.run(script(IMPORT + "/5"));
    String password = "a\"$(mkdir ran)\\n #";
    assertThat(stored())
        .isEqualTo(
            Map.of(
                "HOST",
                "db1",
                "MOTD",
                "it's größer",
                "PASSWORD",
                password,
                "URL",
                "postgres:db?a=1&b=2",
                "EMPTY",
                ""));

    shell.run(script(EXPORT));
    shell.run(script(EXPORT + "/2"));
    assertThat(shell.run(". ./app.env; printf '%s|' \"$MOTD\" \"$PASSWORD\" \"$EMPTY\""))
        .isEqualTo("it's größer|" + password + "||");
    assertThat(directory.resolve("ran")).doesNotExist();
  }

  @Test
  void otherStores() throws IOException {
    String atEtcd = "export ETCDCTL_ENDPOINTS=etcd1:2379; ";
    startEtcdAndConsul();
    ODD.forEach((key, value) -> client().put("app/" + key, value));
    shell.run(script(EXPORT));
    shell.run(script(EXPORT + "/4"));
    shell.run(atEtcd + script(EXPORT + "/5"));
    assertThat(shell.run("consul kv get web/path")).isEqualTo(ODD.get("path") + "\n");
    assertThat(shell.run(atEtcd + "etcdctl get web/path --print-value-only"))
        .isEqualTo(ODD.get("path") + "\n");
    shell.run("consul kv put web/db/ ''");

    for (String convert : List.of(script(IMPORT + "/3"), atEtcd + script(IMPORT + "/4"))) {
      client().deleteRange(KeyRange.prefix("app/"));
      client().put("app/json", "a live value");
      shell.run(convert);
      shell.run(script(IMPORT + "/5"));
      assertThat(stored()).as(convert).isEqualTo(ODD);
    }

    // The conversion fails after it has written the other entries.
    client().put("app/json", "a live value");
    shell.run(atEtcd + "printf '\\377' | etcdctl put web/zip");
    shell.run(atEtcd + script(IMPORT + "/4"));
    assertThat(failure(script(IMPORT + "/5"))).contains("not UTF-8", "nothing was stored");
    assertThat(valueOf("app/json")).isEqualTo("a live value");
    assertThat(directory.resolve("ran")).doesNotExist();
  }

  private void startEtcdAndConsul() throws IOException {
    Path program = Installation.home().resolve("target/consul/bin/consul");
    assumeTrue(Files.isExecutable(program), "no " + program + ": .ci/run installs it");
    shell.install(program);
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

  /** Saves a recipe, and returns the command that runs it. */
  private String script(String id) throws IOException {
    String name = id.replaceAll("\\W", "-") + ".sh";
    shell.save(name, block(id));
    return "bash " + name;
  }

  private void program(String name, String commands) throws IOException {
    Path file = directory.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, "#!/bin/sh\n" + commands + "\n");
    assertThat(file.toFile().setExecutable(true)).isTrue();
  }

  /** Runs a command that must fail, and returns its standard error. */
  private String failure(String command) throws IOException {
    Job job = shell.start("! " + command);
    job.awaitSuccess();
    return job.errors();
  }

  private String read(String name) throws IOException {
    return Files.readString(directory.resolve(name));
  }

  /** The keys under app/, without that prefix. */
  private Map<String, String> stored() {
    Map<String, String> stored = new HashMap<>();
    client()
        .list(PageRequest.of("app/"), ReadMode.LINEARIZABLE)
        .entries()
        .forEach(
            entry -> stored.put(entry.key().substring("app/".length()), entry.value().toText()));
    return stored;
  }
}
