package raftkv.e2e.docs;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Follows the page on Raft from top to bottom, and looks for the log lines that it shows. */
@Tag("long")
@Timeout(600)
final class RaftPageIT extends ExamplesFixture {
  /** By node: the length of its log before the current step. */
  private final Map<Job, Integer> seen = new HashMap<>();

  @Test
  void everyStep() throws IOException {
    shell.install("seq", "sed");
    Block command = step("start-three-nodes");
    List<Job> nodes = startThree(command);
    Job first = nodes.get(0);
    Job second = nodes.get(1);
    awaitLines("start-three-nodes/2", first, second, nodes.get(2));
    shell.replay(step("replication"));

    nodes.get(2).stop();
    shell.replay(step("catch-up"));
    Job third = shell.start(command.onNode(3));
    awaitLines("catch-up/2", third);

    skipLogsOf(first);
    signal("STOP", second, third);
    shell.replay(step("a-partition"));
    awaitLines("a-partition/2", first);
    signal("CONT", second, third);
    shell.run("kv-cli status --wait cluster");

    shell.replay(step("an-election"));
    skipLogsOf(first, second, third);
    signal("STOP", first);
    awaitLines("an-election/2", second, third);
    shell.replay(step("an-election/3"));
    shell.replay(step("a-duplicate-write"));

    signal("CONT", first);
    awaitLines("the-stale-leader-returns", first);
    shell.replay(step("the-stale-leader-returns/2"));
  }

  private void signal(String name, Job... nodes) throws IOException {
    for (Job node : nodes) {
      // A process id can look like a port, so it must not pass through the address check.
      shell.export("NODE", Long.toString(node.commands().get(0).pid()));
      shell.run("kill -" + name + " $NODE");
    }
  }

  private void skipLogsOf(Job... nodes) {
    for (Job node : nodes) {
      seen.put(node, node.output().length());
    }
  }

  /** Waits until one of the nodes has logged each line of a block, with any numbers. */
  private void awaitLines(String section, Job... nodes) {
    for (String line : step(section).text().lines().toList()) {
      await(line)
          .atMost(Job.PATIENCE)
          .until(() -> newLogsOf(nodes), logs -> blurred(logs).contains(blurred(line)));
    }
  }

  private String newLogsOf(Job... nodes) {
    return Stream.of(nodes)
        .map(node -> node.output().substring(seen.getOrDefault(node, 0)))
        .collect(Collectors.joining("\n"));
  }

  private static String blurred(String text) {
    return text.replaceAll("\\d+", "0");
  }

  private Block step(String section) {
    return block("raft#" + section);
  }
}
