package raftkv.e2e.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.client.KvValue;
import raftkv.client.ReadMode;
import raftkv.e2e.clients.EtcdPrograms;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.Waiting;
import raftkv.proto.kv.v1.Member;

/**
 * Follows the manual as a reader would. Each test starts one cluster with the manual's own
 * commands, and runs the examples that fit it. {@link Manual#COVERAGE} lists which those are.
 */
@Tag("long")
@Timeout(600)
final class ExamplesIT extends ExamplesFixture {
  private static final int SINGLE_NODE = 0;
  private static final int ONE_MACHINE = 1;
  private static final int THREE_MACHINES = 2;

  private Block startCommand(int kind) {
    return block("install#start-a-cluster").alternatives(3).get(kind);
  }

  @Test
  void dailyUse() throws Exception {
    shell.install("curl");
    List<Job> nodes = startThree(startCommand(ONE_MACHINE));

    shell.replay(block("README#raft-kv/2"));
    commandLine();
    javaBasics();
    javaTransactions();
    javaLock();
    javaRegistration();
    javaWatch();
    http();
    shell.run(block("backup#back-up").with("0 3 * * *", "").with("/var/backups/kv", "backups"));
    undo();
    stopWhileWatching(nodes);
    restore();
  }

  private void undo() throws IOException {
    String archive = "/var/backups/kv-archive";
    Job archiver = shell.start(block("backup#continuous-backup").with(archive, "archive"));
    archiver.awaitOutput("restorable");
    String index = Long.toString(client().put("app/config", "good").modIndex());
    client().delete("app/config");

    shell.run(block("undo#within-the-history"));
    assertThat(shell.run(block("undo#within-the-history/2"))).contains("delete", "app/config");
    shell.run(block("undo#within-the-history/3").with("INDEX", index));
    assertThat(valueOf("app/config")).isEqualTo("good");

    long last = client().put("app/config", "bad").modIndex();
    Waiting.eventually("the archive has index " + last)
        .until(() ->
            client().cluster().status(0, Job.PATIENCE).join().getBackups().getArchiveIndex()
                >= last);
    archiver.stop();
    Block drill = block("backup#drill").with("0 4 * * *", "").with("s3://backups/kv", "archive");
    assertThat(shell.run(drill)).contains("replayed base=", "intact");
    Block extract = block("undo#beyond-the-history").with(archive, "archive");
    shell.run(extract.with("2026-12-26T14:03:00Z", index));
    assertThat(valueOf("app/config")).isEqualTo("good");
  }

  private void commandLine() throws IOException {
    shell.run("kv-cli put config/timeout 60s --client-id me --seq 1");
    Block outcome = block("recovery#outcome-unknown").with("ID", "me").with("N", "1");
    assertThat(shell.run(outcome.with("INDEX", "0"))).startsWith("APPLIED");

    shell.run(block("limits#changing-limits"));

    client().put("order 17", "open");
    shell.run(block("kv-cli#transactions"));
    assertThat(valueOf("order 17")).isEqualTo("paid");

    assertThat(shell.run(block("kv-cli#loops"))).contains("task/1", "task/3", "\"queued\"");
    assertThat(valueOf("task/3")).isEqualTo("queued");

    List<Block> locks = block("kv-cli#locks-and-elections").with("NAME", "job").alternatives(3);
    assertThat(shell.run(locks.get(0).with("COMMAND", "echo locked"))).isEqualTo("locked\n");
    shell.export("HOSTNAME", "worker-7");
    Job leader = shell.start(locks.get(1).with("COMMAND", "sh -c 'echo elected; exec sleep 600'"));
    leader.awaitOutput("elected");
    assertThat(shell.run(locks.get(2))).isEqualTo("worker-7\n");
    leader.kill();
  }

  private void javaBasics() throws Exception {
    java(block("README#from-java")).run();
    assertThat(valueOf("key1")).isEqualTo("value1");

    assertThat(runProgram("Hello", "kv-client#getting-started/3")).isEqualTo("hello\n");

    java(block("kv-client#getting-started/4")).run();
    assertThat(Security.getProperty("networkaddress.cache.ttl")).isEqualTo("0");

    java(block("kv-client#cache")).run();
    assertThat(valueOf("settings/color")).isEqualTo("green");

    java(block("kv-client#error-handling")).run();
    assertThat(valueOf("order/17")).isEqualTo("paid");

    java(block("kv-client#asynchronous-calls")).run();
    assertThat(client().count("key", ReadMode.LINEARIZABLE).count()).isEqualTo(1_000);
  }

  /** Compiles a block as it is, without added imports, and returns its output. */
  private String runProgram(String name, String example) throws IOException {
    Path classes = Snippet.compile(name, addresses.confine(block(example)), directory);
    shell.export("CLASSPATH", classes + File.pathSeparator + System.getProperty("java.class.path"));
    return shell.run("\"$JAVA_HOME/bin/java\" $KV_JAVA_OPTS " + name);
  }

  private void javaTransactions() throws IOException {
    assertThat(runProgram("Worker", "kv-client#transactions")).isEqualTo("done\n");
    assertThat(valueOf("jobs/1")).isEqualTo("done");

    client().put("claims/2", "another");
    assertThat(runProgram("Worker", "kv-client#transactions")).isEmpty();
    assertThat(valueOf("jobs/last")).isEqualTo("2");
  }

  private void javaRegistration() throws Exception {
    List<Long> counts = new ArrayList<>();
    Snippet example = java(block("kv-client#registration"));
    example.onServe = () -> counts.add(client().count("services/", ReadMode.LINEARIZABLE).count());

    example.run();
    example.onServe.run();

    assertThat(counts).containsExactly(1L, 0L);
  }

  private void javaLock() throws Exception {
    List<Long> tokens = new ArrayList<>();
    Snippet example = java(block("kv-client#locks-and-leases"));
    example.onClean = token -> !tokens.add(token);

    example.run();
    example.run();

    assertThat(tokens).hasSize(2).isSorted().doesNotHaveDuplicates();
  }

  /** A key that is written between two pages of the list must arrive through the watch, once. */
  private void javaWatch() throws Exception {
    IntStream.range(0, 100)
        .mapToObj(i -> client().async().put("config/" + i, KvValue.of("old")))
        .toList()
        .forEach(put -> put.join());
    List<String> loaded = new ArrayList<>();
    Snippet example = java(block("kv-client#watches"));
    example.onLoad =
        entries -> {
          entries.forEach(entry -> loaded.add(entry.key()));
          client().put("config/written-after-" + loaded.size(), "new");
        };
    example.onApply =
        event -> {
          throw new CancellationException(event.key());
        };

    assertThatThrownBy(example::run).hasMessage("config/written-after-100");
    assertThat(loaded).hasSize(101).endsWith("config/timeout");
  }

  private void http() throws IOException {
    assertThat(shell.run(block("http#http-and-json")))
        .contains(
            "\"value\":\"1\"", "\"succeeded\":true", "\"value\":\"Mg==\"", "\"health\":\"true\"");

    expectEvent(block("http#streams"), "a");
    expectEventWithCurl(block("api#watches"));

    String error =
        shell.run("curl localhost:9001/v1/put -d '{\"key\":\"\",\"value\":\"1\"}' || true");
    assertThat(json(error)).isEqualTo(json(block("http#errors").text()));
  }

  private void stopWhileWatching(List<Job> nodes) throws IOException {
    Job watch =
        shell.start("curl -N localhost:9001/v3/watch -d '{\"create_request\":{\"key\":\"YQ==\"}}'");
    watch.awaitOutput("\"created\":true");
    nodes.forEach(Job::stop);
    watch.awaitOutput(block("http#streams/2").text());
  }

  private void restore() throws IOException {
    Block fromBackup =
        block("backup#restore-all-members-at-once")
            .with("FILE", "backups/*")
            .with("WORD", "second");
    shell.run(fromBackup.with("data/node1", "restored"));

    shell.run(block("recovery#a-majority-lost-its-disks").with("DIR", "data/node1"));
    shell.run(block("recovery#salvage").with("DIR", "data/node1").with("data/new1", "salvaged"));
  }

  @Test
  void members() throws Exception {
    Job third = startThree(startCommand(THREE_MACHINES)).get(2);
    addresses.addNodes(List.of(4, 5, 7));

    Job fourth = shell.start(block("members#grow"));
    Job fifth = shell.start(block("members#grow").with("--id 4", "--id 5"));
    awaitVoters(1, 2, 3, 4, 5);

    shell.run(block("members#shrink"));
    java(block("kv-client#members-and-discovery")).run();
    awaitVoters(1, 2, 3);
    List.of(third, fourth, fifth).forEach(Job::stop);

    shell.run("mv data/node3 dead");
    addresses.addNodes(List.of(3));
    shell.start(block("members#replace-a-dead-machine")).awaitReady();
    awaitVoters(1, 2, 3);

    shell.start(block("members#read-replicas")).awaitReady();
    awaitVoters(1, 2, 3);
    shell.run(block("members#read-replicas/2"));
    awaitVoters(1, 2, 3, 7);
  }

  private void awaitVoters(Integer... ids) {
    await()
        .atMost(Job.PATIENCE)
        .ignoreExceptions()
        .untilAsserted(() ->
            assertThat(client().cluster().membership().list().join().getMembersList())
                .filteredOn(Member::getCounts)
                .extracting(Member::getNodeId)
                .containsExactly(ids));
  }

  @Test
  void tls() throws IOException {
    shell.install("curl");
    shell.run(block("tls#set-up-tls"));
    startThree(block("tls#set-up-tls/2"));

    shell.run(block("tls#set-up-tls/3"));
    assertThat(shell.run(block("http#tls"))).contains("\"found\":false");
    // Each certificate takes a second, so this renews only one.
    shell.run(block("tls#certificates").with("cert renew", "cert renew client-web"));
  }

  @Test
  void users() throws Exception {
    shell.install("curl", "jq", "openssl");
    addresses.useSingleNode();
    shell.start(block("tls#the-cluster-secret").with("…", "--id 1 --port 9001")).awaitReady();
    shell.export("KV_NEW_PASSWORD", "secret");
    shell.export("KV_PASSWORD", "secret");

    shell.run(block("users#enable-authentication"));
    assertThat(shell.run(block("users#logging-in").with("PASSWORD", "secret")))
        .contains("\"value\":\"1\"");

    Block login = block("kv-client#logging-in").with("app", "alice");
    Snippet example =
        java(login.withText(login.text() + "try (client) { client.put(\"web/b\", \"2\"); }"));
    example.password = "secret";
    example.run();

    JsonObject documented = json(block("users#audit-log").text());
    assertThat(Files.readAllLines(directory.resolve("data/node1/audit.log")))
        .map(ExamplesIT::json)
        .filteredOn(line -> documented.get("request").equals(line.get("request")))
        .first()
        .satisfies(line -> {
          assertThat(line.get("method")).isEqualTo(documented.get("method"));
          // While authentication is off, a request has no user.
          assertThat(documented.keySet()).containsAll(line.keySet());
        });
  }

  @Test
  void etcdctl() throws IOException {
    shell.install(EtcdPrograms.etcdctl());
    addresses.useSingleNode();
    Block single = startCommand(SINGLE_NODE);
    Job first = shell.start(single);
    first.awaitReady();

    shell.replay(block("etcd#connecting"));

    List<Block> locks = block("etcd#locks-and-elections").alternatives(3);
    shell.save("clean-up", block("etcd#locks-and-elections/2"));
    shell.run(locks.get(0));
    assertThat(valueOf("report")).isEqualTo("done");
    shell.start(locks.get(1)).awaitOutput("worker-7");
    shell.start(locks.get(2)).awaitOutput("worker-7");

    // The lowest free id is 2 here.
    addresses.addNodes(List.of(2));
    first.stop();
    shell.start(single.with("kv-server", "kv-server --join-required kv2:9001")).awaitReady();
    Block add = block("etcd#changing-members").with("kv4", "kv2").with("--id 4", "--id 2");
    shell.start(add).awaitReady();
    awaitVoters(1, 2);
  }

  @Test
  void prometheus() throws IOException {
    shell.install("promtool");
    Path alerts = Installation.home().resolve("monitoring/alerts.yml");
    Files.copy(alerts, directory.resolve("alerts.yml"));
    Files.writeString(directory.resolve("prometheus.yml"), block("monitoring#metrics").text());

    // This only reads files.
    assertThat(shell.run("promtool check config prometheus.yml")).contains("rules found");
    assertThat(alerts).content().contains(block("monitoring#request-and-fsync-latency-p99").text());
  }

  private static JsonObject json(String text) {
    return JsonParser.parseString(text).getAsJsonObject();
  }
}
