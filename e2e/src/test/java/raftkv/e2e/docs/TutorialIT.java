package raftkv.e2e.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.e2e.clients.EtcdPrograms;

/** Follows the tutorial from top to bottom, and compares the output with what it shows. */
@Tag("long")
@Timeout(600)
final class TutorialIT extends ExamplesFixture {
  /** Stands in for kv-cluster, whose ports are fixed. */
  private static final Block NODE =
      new Block("a node", "kv-server --id 1 --port 9001 --peers 9001,9002,9003");

  @Test
  void everyStep() throws IOException {
    shell.install("cat", "curl", "jq");
    shell.install(EtcdPrograms.etcdctl());
    Job first = startThree(NODE).get(0);
    awaitNewestLevel();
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
