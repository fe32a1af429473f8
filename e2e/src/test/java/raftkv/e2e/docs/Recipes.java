package raftkv.e2e.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;

/** Follows the recipes in their order. Each runs under sh, without the test's strict options. */
final class Recipes {
  private static final String ENVIRONMENT = "set-a-processs-environment";
  private static final String FILE = "keep-files-equal-to-a-prefix";
  private static final String CRON = "run-a-cron-job-on-one-of-three-hosts";
  private static final String PASSWORD = "it's $(mkdir ran) \\n \"x\"";

  private final ExamplesFixture test;
  private final Shell shell;
  private final KvClient client;
  private final Path directory;

  Recipes(ExamplesFixture test) {
    this.test = test;
    this.shell = test.shell;
    this.client = test.client();
    this.directory = test.directory;
  }

  void follow() throws IOException {
    shell.install("git", "cp", "date");
    deployFromGit();
    shareABase();
    reviewAndDrift();
    environment();
    filesFollowPrefix();
    cronJob();
    singleWorker();
    registerService();
  }

  /** Without a cluster, a recipe must report an error, and run nothing. */
  void failWithoutCluster() throws IOException {
    for (String section : List.of(ENVIRONMENT, FILE, CRON)) {
      Job job = shell.start("! (export KV_TIMEOUT=300ms; " + script(section) + ")");
      assertThat(job.awaitSuccess()).as(section).isEmpty();
      assertThat(job.errors()).as(section).startsWith("kv-cli: ");
    }
  }

  private void deployFromGit() throws IOException {
    shell.export("PASSWORD", PASSWORD);
    shell.run(
        """
        git init -q origin; git clone -q origin checkout; cd origin
        printf 'db:\\n  host: db2\\n  password: %s\\n' "$PASSWORD" >app.yaml
        git add app.yaml; git -c user.name=test -c user.email=test commit -qm deploy
        """);
    shell.run("cd checkout; " + script("deploy-from-git"));
    assertThat(test.valueOf("stage/db/password")).isEqualTo(PASSWORD);
  }

  private void shareABase() throws IOException {
    client.put("prod/dropped", "1");
    Files.writeString(directory.resolve("base.yaml"), "db:\n  host: db\n  password: " + PASSWORD);
    Files.writeString(directory.resolve("stage.yaml"), "db: {host: db1}");
    Files.writeString(directory.resolve("prod.yaml"), "db: {host: db2}");
    shell.run(script("share-a-base-between-environments"));
    assertThat(entries("stage/"))
        .map(entry -> entry.value().toText())
        .containsExactly("db1", PASSWORD);
    assertThat(entries("prod/"))
        .map(KvEntry::key)
        .containsExactly("prod/db/host", "prod/db/password");
  }

  private void reviewAndDrift() throws IOException {
    String check = script("detect-drift-in-ci");
    shell.run(check);
    client.put("prod/db/host", "by hand");

    assertThat(shell.run(script("review-a-change-in-ci"))).startsWith("update\tprod/db/host\n");
    assertThat(shell.run("(" + check + ") || echo $?"))
        .isEqualTo("update\tprod/db/host\nthe prefix differs from the source\n1\n");

    assertThat(test.valueOf("prod/db/host")).isEqualTo("by hand");
    client.put("prod/db/host", "db2");
  }

  private void environment() throws IOException {
    program("web", "printf '%s|' \"$db_host\" \"$db_password\"");
    assertThat(shell.run(script(ENVIRONMENT))).isEqualTo("db2|" + PASSWORD + "|");
    assertThat(directory.resolve("ran")).doesNotExist();
  }

  private void filesFollowPrefix() throws IOException {
    program("reload", "cat conf/web.conf");
    client.put("web/web.conf", "first\n");
    Job follower = shell.start(script(FILE));
    follower.awaitOutput("first");

    client.put("web/web.conf", "second");
    follower.awaitOutput("second");

    client.delete("web/web.conf");
    assertThat(follower.awaitOutput("exited with code 1")).isEqualTo("first\nsecond");
    assertThat(directory.resolve("conf/web.conf")).hasContent("second");
    follower.kill();
  }

  /** The two time zones never have the same date. The one in UTC may change during the test. */
  private void cronJob() throws IOException {
    program("send-report", "echo sent");
    String job = "(" + script(CRON) + ") 2>&1 || [ $? = 1 ]";
    LocalDate before = LocalDate.now(ZoneOffset.UTC);
    Job east = shell.start("export TZ=EAST-14; " + job);
    Job west = shell.start("export TZ=WEST+12; " + job);
    String output = east.awaitSuccess() + west.awaitSuccess();

    List<KvEntry> days = entries("cron/");
    assertThat(output).isEqualTo("sent\n".repeat(days.size()));
    assertThat(days)
        .isNotEmpty()
        .allMatch(day -> day.leaseId() != 0)
        .map(KvEntry::key)
        .isSubsetOf("cron/report/" + before, "cron/report/" + LocalDate.now(ZoneOffset.UTC));
  }

  private void singleWorker() throws IOException {
    program(
        "worker",
        "trap 'sleep 2.5; echo end >>jobs; exit' TERM; echo start >>jobs; sleep 600 & echo up; wait");
    String worker = script("run-a-single-worker");
    Job first = shell.start(worker);
    first.awaitOutput("up");
    Job standby = shell.start(worker);
    await().atMost(Job.PATIENCE).until(() -> entries("workers/").size() == 2);

    first.process().destroy();
    standby.awaitOutput("up");
    assertThat(directory.resolve("jobs")).hasContent("start\nend\nstart");
    standby.kill();
  }

  private void registerService() throws IOException {
    shell.export("ADDRESS", "web-1:8080");
    Job service = shell.start(script("register-a-service"));
    KvEntry entry =
        await()
            .atMost(Job.PATIENCE)
            .until(() -> entries("services/web/"), found -> !found.isEmpty())
            .get(0);
    assertThat(entry.key()).isEqualTo("services/web/web-1:8080");

    client.leases().revoke(entry.leaseId()).join();
    service.awaitOutput("not found");
    assertThat(service.process().onExit().join().exitValue()).as("to be restarted").isOne();
    assertThat(entries("services/web/")).isEmpty();
  }

  /** Saves a recipe, and returns the command that replaces the test's shell by it. */
  private String script(String section) throws IOException {
    Block recipe = test.block("recipes#" + section);
    if (section.equals(CRON)) {
      assertThat(recipe.text()).as("cron ends a command at %").doesNotContainPattern("[^\\\\]%");
      recipe = recipe.with("0 3 * * *", "");
    }
    shell.save(section, recipe);
    return "exec sh ~/" + section;
  }

  private void program(String name, String commands) throws IOException {
    shell.save(name, new Block(name, commands));
  }

  private List<KvEntry> entries(String prefix) {
    return client.list(PageRequest.of(prefix), ReadMode.LINEARIZABLE).entries();
  }
}
