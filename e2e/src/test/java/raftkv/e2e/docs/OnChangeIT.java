package raftkv.e2e.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The manual's promises for {@code watch --on-change}. */
@Tag("long")
@Timeout(300)
final class OnChangeIT extends ExamplesFixture {
  /** A run prints the value, and then lasts until the test gives it an exit code. */
  private static final String WATCH =
      """
      exec kv-cli watch app/ --timeout 3s --on-change '
        kv-cli get app/k
        until [ -s code ]; do sleep 0.02; done
        read code <code; : >code; exit $code'
      """;

  private Job node;
  private Job watch;
  private String runs = "";

  @Test
  void commandRunsOnceForAllChangesAndNeverMissesTheLast() throws IOException {
    addresses.useSingleNode();
    startNode();
    client().put("app/k", "start");
    watch = shell.start(WATCH);
    shell.export("WATCH", Long.toString(watch.process().pid()));
    expectRun("start");

    for (int i = 1; i <= 100; i++) {
      client().put("app/k", "burst " + i);
    }
    endRun(0);
    expectRun("burst 100");

    endRun(7);
    expectRun("burst 100");
    assertThat(watch.errors()).contains("exited with code 7; retrying in 1 s");

    outageBetweenRuns();
    compactionOfAnUnseenChange();
    watch.process().destroy();
    assertThat(watch.process().onExit().join().exitValue()).isEqualTo(143);
  }

  @Test
  void followsARestoreButNotAWipe() throws IOException {
    addresses.useSingleNode();
    startNode();
    client().put("app/k", "saved");
    shell.run("kv-cli backup saved");
    client().put("app/k", "lost");
    watch = shell.start(WATCH);
    expectRun("lost");
    endRun(0);

    node.kill();
    shell.run("mv data lost; kv-server restore saved --id 1 --data-dir data/node1");
    startNode();
    expectRun("saved");

    // The command is still running, so the next watch starts in the new cluster without an error.
    node.kill();
    shell.run("mv data wiped");
    startNode();
    client().put("app/k", "unrelated");
    endRun(1);
    expectRefusal();
  }

  @Test
  void newClusterWithAHigherIndexMustHaveKeys() throws IOException {
    addresses.useSingleNode();
    startNode();
    shell.run("kv-cli backup empty");
    client().put("app/k", "only");
    watch = shell.start(WATCH);
    expectRun("only");
    endRun(0);

    node.kill();
    shell.run("mv data lost; kv-server restore empty --id 1 --data-dir data/node1");
    startNode();
    expectRefusal();
  }

  @Test
  void exportsToOneFolderExcludeEachOther() throws IOException {
    addresses.useSingleNode();
    startNode();
    client().put("app/k", "old");
    shell.run("kv-cli export app/ --to conf");
    client().put("app/k", "new");

    try (var other =
        FileChannel.open(directory.resolve("conf/..kv.lock"), StandardOpenOption.WRITE)) {
      assertThat(other.lock().isValid()).isTrue();
      assertThat(shell.run("kv-cli export app/ --to conf --timeout 1s 2>&1 || echo $?"))
          .endsWith("another export is still writing it\n3\n");
    }
    assertThat(directory.resolve("conf/k")).hasContent("old");
  }

  private void expectRefusal() {
    assertThat(watch.awaitOutput("another cluster")).isEqualTo(runs);
    assertThat(watch.process().onExit().join().exitValue()).isEqualTo(5);
  }

  private void outageBetweenRuns() throws IOException {
    client().put("app/k", "before the outage");
    node.kill();
    endRun(1);
    watch.awaitOutput("waiting for the cluster");
    startNode();
    expectRun("before the outage");
  }

  private void compactionOfAnUnseenChange() throws IOException {
    shell.run("kill -STOP $WATCH");
    endRun(0);
    node.kill();
    startNode();
    client().put("app/k", "compacted");
    client().put("other", "1");
    client().put("other", "2");
    shell.run("kv-cli compact --yes; kill -CONT $WATCH");
    expectRun("compacted");
  }

  private void startNode() throws IOException {
    node = shell.start("kv-server --id 1 --port 9001");
    node.awaitReady();
  }

  private void expectRun(String value) {
    runs += value + "\n";
    assertThat(watch.awaitOutput(runs)).isEqualTo(runs);
  }

  private void endRun(int code) throws IOException {
    Files.writeString(directory.resolve("code"), code + "\n");
  }
}
