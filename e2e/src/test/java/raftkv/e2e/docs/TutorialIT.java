package raftkv.e2e.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import raftkv.e2e.clients.EtcdPrograms;
import raftkv.e2e.cluster.PastClients;

/** Follows the tutorial from top to bottom, and compares the output with what it shows. */
@Tag("long")
@Timeout(600)
final class TutorialIT extends ExamplesFixture {
  /** Stands in for kv-cluster, whose ports are fixed. */
  private static final Block NODE =
      new Block("a node", "kv-server --id 1 --port 9001 --peers 9001,9002,9003");

  private static final String FORGET = "kv-cli forget-client-ids";

  /** What the cluster has been through when the reader begins. */
  enum Past {
    NONE,
    MANY_CLIENTS,
    RESTORE
  }

  @ParameterizedTest
  @EnumSource
  void everyStep(Past past) throws Exception {
    shell.install("cat", "curl", "jq");
    shell.install(EtcdPrograms.etcdctl());
    Job first = startAfter(past).get(0);
    assertThat(shell.run(step("start-a-cluster/2").text() + "\nkv-cli count")).isEqualTo("0\n");

    shell.replay(step("put-get-and-list"));
    shell.replay(step("versions-and-compare-and-set"));
    shell.replay(step("versions-and-compare-and-set/2"));
    shell.run(step("transactions"));
    shell.replay(step("transactions/2"));
    shell.replay(step("watch-for-changes"));
    shell.replay(step("keys-that-expire"));
    shell.replay(step("keys-that-expire/2"));
    shell.replay(step("locks"));
    shell.replay(step("retry-safely"));
    killTheLeader(first);
    shell.replay(step("undo-a-mistake"));
    shell.replay(step("undo-a-mistake/2"));
    browse();
    shell.replay(step("use-etcdctl-and-curl"));
    shell.replay(step("use-etcdctl-and-curl/2"));
    if (past != Past.NONE) {
      shell.replay(again("README#raft-kv/3"));
      java(again("README#from-java")).run();
      expectEventWithCurl(again("api#watches"));
    }
  }

  private List<Job> startAfter(Past past) throws IOException {
    List<Job> nodes = startThree(NODE);
    awaitNewestLevel();
    return switch (past) {
      case NONE -> nodes;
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

  private void killTheLeader(Job first) throws IOException {
    shell.replay(step("kill-the-leader"));
    // A process id can look like a port, so it must not pass through the address check.
    shell.export("LEADER", Long.toString(first.commands().get(0).pid()));
    shell.run(step("kill-the-leader/2").with("PID", "$LEADER"));
    first.process().onExit().join();
    shell.replay(step("kill-the-leader/3"));
    shell.start(NODE).awaitReady();
  }

  private void browse() throws IOException {
    Job browser = shell.start(step("browse-the-keys"));
    // The note follows the link, so the link is complete.
    String printed = browser.awaitOutput("each link works once");
    shell.export("LINK", printed.substring(printed.indexOf("http://")).strip());
    assertThat(shell.run("curl -L \"$LINK\"")).contains("app/", "orders/");
    browser.kill();
  }

  private Block step(String section) {
    return block("tutorial#" + section);
  }
}
