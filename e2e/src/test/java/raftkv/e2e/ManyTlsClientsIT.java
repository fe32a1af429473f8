package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.e2e.cluster.Certificates;
import raftkv.e2e.cluster.ClientCrowd;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.RunsAlone;

/**
 * Many clients exchange keys with the remaining nodes at once, when their leader ends. A thousand
 * take two minutes on two cores: {@code -Dtest.clients=1000}.
 */
@RunsAlone
@Tag("release")
class ManyTlsClientsIT {
  private static final int CLIENTS = Integer.getInteger("test.clients", 200);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void causeNoSecondElection() throws IOException {
    Certificates certificates = Certificates.in(directory);
    try (Cluster cluster = Cluster.of(3, directory)) {
      cluster.nodes().forEach(certificates::install);
      cluster.useTls(certificates.client("client-web"));
      cluster.nodes().forEach(node -> node.startWithHeap("192m"));
      cluster.awaitHealthy();
      Process crowd = connect(cluster, certificates.of("client-web"));
      try (BufferedReader answers = crowd.inputReader(StandardCharsets.UTF_8);
          Writer words = crowd.outputWriter(StandardCharsets.UTF_8)) {
        assertThat(answers.readLine()).isEqualTo("connected");
        NodeProcess first = cluster.awaitLeader();
        long before = elections(cluster, first);

        first.kill();
        words.write("after\n");
        words.flush();

        assertThat(answers.readLine()).startsWith("written in ");
        assertThat(elections(cluster, first) - before).isEqualTo(1);
      } finally {
        crowd.destroyForcibly();
      }
    }
  }

  /** Clients have machines of their own elsewhere; here they get what the nodes leave. */
  private static Process connect(Cluster cluster, Path own) throws IOException {
    List<String> command = new ArrayList<>(List.of("nice", "-n", "19"));
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-XX:+UseSerialGC", "-cp", System.getProperty("java.class.path")));
    command.addAll(List.of(ClientCrowd.class.getName(), "" + CLIENTS, own.toString()));
    command.addAll(cluster.endpoints());
    return new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
  }

  /** How often another node than this one was elected. */
  private static long elections(Cluster cluster, NodeProcess first) {
    return cluster.without(first).stream()
        .flatMap(node -> node.log().stream())
        .filter(line -> line.contains("elected leader for term"))
        .count();
  }
}
