package raftkv.e2e.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;
import raftkv.e2e.clients.EtcdPrograms;
import raftkv.e2e.cluster.PastClients;

/**
 * Follows the README, the tutorial and the recipes on one cluster, and compares the output with
 * what they show.
 */
@Tag("long")
@Timeout(600)
final class TutorialIT extends ExamplesFixture {
  /** Stands in for kv-cluster, whose ports are fixed. */
  private static final Block NODE =
      new Block("a node", "kv-server --id 1 --port 9001 --peers 9001,9002,9003");

  private static final String FORGET = "kv-cli forget-client-ids";
  private static final Pattern UNDO =
      Pattern.compile("kv-cli --endpoints \\S+ revert --prefix (\\S+) --to (\\d+)");

  /** What the cluster has been through when the reader begins. */
  enum Past {
    MANY_CLIENTS,
    RESTORE
  }

  private final List<Job> running = new ArrayList<>();

  @BeforeEach
  void installPrograms() throws IOException {
    shell.install("cat", "curl", "jq");
    shell.install(EtcdPrograms.etcdctl());
  }

  @Test
  void everyStep() throws Exception {
    running.addAll(startThree(NODE));
    Recipes recipes = new Recipes(this);

    readmeFailover();
    readme();
    tutorial(section -> block("tutorial#" + section));
    recipes.follow();
    followAdvice();

    running.forEach(Job::kill);
    recipes.failWithoutCluster();
  }

  @Tag("release")
  @ParameterizedTest
  @EnumSource
  void clusterWithAPast(Past past) throws Exception {
    running.addAll(startAfter(past));

    readme();
    tutorial(section -> again("tutorial#" + section));
    expectEventWithCurl(again("api#watches"));
  }

  /** Processes stand in for the containers, and curl sends the requests of grpcurl. */
  private void readmeFailover() throws IOException {
    Block session = again("README#raft-kv/3").only("\\$ .*");
    String commands =
        session
            .text()
            .replaceAll("\\$ docker compose exec \\w+ ", "")
            .replace("$ grpcurl -plaintext", "curl --retry 5")
            .replace(" kv.v1.KvService/Put", "/v1/put");
    List<Block> steps = session.withText(commands).alternatives(6);

    shell.run(steps.get(1));
    assertThat(shell.run(steps.get(2))).contains("\"version\":\"1\"");
    running.get(0).kill();
    assertThat(shell.run(steps.get(4))).contains("\"deduplicated\":true", "\"version\":\"1\"");
    assertThat(shell.run(steps.get(5))).isEqualTo("hello\n");
    restartFirstNode();
  }

  private void readme() throws Exception {
    shell.replay(again("README#raft-kv/2"));
    java(again("README#from-java")).run();
  }

  /** Pastes each suggested command into the system's shell, and then all into kv-cli's. */
  private void followAdvice() throws IOException {
    List<String> advice = shell.advice();
    assertThat(advice).hasSizeGreaterThanOrEqualTo(7);
    for (String command : advice) {
      shell.run(command);
      Matcher undo = UNDO.matcher(command);
      if (undo.matches()) {
        ReadMode then = ReadMode.LINEARIZABLE.at(Long.parseLong(undo.group(2)));
        assertThat(state(undo.group(1), ReadMode.LINEARIZABLE))
            .as(command)
            .isEqualTo(state(undo.group(1), then));
      }
    }
    shell.export("ADVICE", String.join("\n", advice));
    assertThat(shell.run("echo \"$ADVICE\" | kv-cli shell")).contains("reverted");
  }

  private List<String> state(String prefix, ReadMode mode) {
    return client().list(PageRequest.of(prefix), mode).entries().stream()
        .map(entry -> entry.key() + "=" + entry.value().toText())
        .toList();
  }

  private void tutorial(Function<String, Block> step) throws IOException {
    assertThat(shell.run(step.apply("start-a-cluster/2").text() + "\nkv-cli count app/"))
        .isEqualTo("0\n");
    shell.replay(step.apply("put-get-and-list"));
    shell.replay(step.apply("versions-and-compare-and-set"));
    shell.replay(step.apply("versions-and-compare-and-set/2"));
    shell.run(step.apply("transactions"));
    shell.replay(step.apply("transactions/2"));
    shell.replay(step.apply("watch-for-changes"));
    shell.replay(step.apply("keys-that-expire"));
    shell.replay(step.apply("keys-that-expire/2"));
    shell.replay(step.apply("locks"));
    shell.replay(step.apply("retry-safely"));
    killTheLeader(step);
    shell.replay(step.apply("undo-a-mistake"));
    shell.replay(step.apply("undo-a-mistake/2"));
    shell.replay(step.apply("deploy-a-file"));
    shell.replay(step.apply("deploy-a-file/2"));
    browse(step.apply("browse-the-keys"));
    shell.replay(step.apply("use-etcdctl-and-curl"));
    shell.replay(step.apply("use-etcdctl-and-curl/2"));
  }

  private List<Job> startAfter(Past past) throws IOException {
    List<Job> nodes = startThree(NODE);
    return switch (past) {
      case MANY_CLIENTS -> aged(nodes);
      case RESTORE -> restored(nodes);
    };
  }

  private List<Job> aged(List<Job> nodes) throws IOException {
    PastClients.write(client(), "past-", 30_000);
    // Node 1 starts from a snapshot, and the others from their logs.
    shell.run("kv-cli compact --yes && kv-cli --port 9001 snapshot");
    nodes.forEach(Job::stop);
    List<Job> restarted = startThree(NODE);
    assertThat(errorsOf("kv-cli put k v --client-id past-0 --seq 1"))
        .contains("SESSION_EXPIRED, this client_id may have had an earlier session");
    return restarted;
  }

  private List<Job> restored(List<Job> nodes) throws IOException {
    shell.run("kv-cli backup saved");
    nodes.forEach(Job::stop);
    shell.run("mv data lost");
    Block restore = again("backup#restore-all-members-at-once").with("FILE", "saved");
    for (int id = 1; id <= 3; id++) {
      assertThat(errorsOf(restore.onNode(id).text())).contains(FORGET);
    }
    List<Job> restarted = startThree(NODE);
    assertThat(errorsOf("kv-cli put k v --client-id early --seq 1"))
        .contains("SESSION_EXPIRED", "use a new client_id, with session_start", FORGET);
    assertThat(errorsOf("kv-cli status --wait healthy")).contains("forget-client-ids");

    shell.run(FORGET);

    assertThat(errorsOf("kv-cli status --wait healthy")).doesNotContain("forget-client-ids");
    return restarted;
  }

  private String errorsOf(String command) throws IOException {
    return shell.run(command.strip() + " 2>&1 || true");
  }

  private void killTheLeader(Function<String, Block> step) throws IOException {
    Job first = running.get(0);
    shell.replay(step.apply("kill-the-leader"));
    // A process id can look like a port, so it must not pass through the address check.
    shell.export("LEADER", Long.toString(first.commands().get(0).pid()));
    shell.run(step.apply("kill-the-leader/2").with("PID", "$LEADER"));
    first.process().onExit().join();
    shell.replay(step.apply("kill-the-leader/3"));
    restartFirstNode();
  }

  private void restartFirstNode() throws IOException {
    running.set(0, shell.start(NODE));
    running.get(0).awaitReady();
  }

  private void browse(Block command) throws IOException {
    Job browser = shell.start(command);
    // The note follows the link, so the link is complete.
    String printed = browser.awaitOutput("each link works once");
    shell.export("LINK", printed.substring(printed.indexOf("http://")).strip());
    assertThat(shell.run("curl -L \"$LINK\"")).contains("app/", "orders/");
    browser.kill();
  }
}
