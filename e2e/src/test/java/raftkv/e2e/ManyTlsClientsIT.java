package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.e2e.cluster.Certificates;
import raftkv.e2e.cluster.ClientCrowd;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.RunsAlone;
import raftkv.e2e.cluster.Waiting;
import raftkv.e2e.cluster.WatchingCrowd;
import raftkv.proto.kv.v1.StatusResponse;

/** Crowds of clients with mutual TLS, on nodes with the default election timeouts. */
@RunsAlone
@Tag("release")
class ManyTlsClientsIT {
  private static final int CLIENTS = Integer.getInteger("test.clients", 200);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void causeNoElectionOnTheClientPort() throws IOException {
    crowdTheLeader(Integer.getInteger("test.crowd", 10_000), NodeProcess::useClientPort);
  }

  @Test
  void causeNoElectionOnTheMembersPort() throws IOException {
    crowdTheLeader(Integer.getInteger("test.crowd", 4_000), node -> {});
  }

  private void crowdTheLeader(int clients, Consumer<NodeProcess> setUp) throws IOException {
    Certificates certificates = Certificates.in(directory);
    try (Cluster cluster = Cluster.of(3, directory)) {
      cluster.nodes().forEach(setUp.andThen(certificates::install));
      cluster.useTls(certificates.client("client-web"));
      cluster.nodes().forEach(node -> node.startWithHeap("1g"));
      cluster.awaitHealthy();
      NodeProcess leader = cluster.awaitLeader();
      long term = cluster.awaitValue("the term", () -> cluster.status(leader)).getTerm();

      Process crowd =
          start(
              WatchingCrowd.class,
              clients,
              certificates.of("client-web"),
              List.of(leader.endpoint()));
      try (BufferedReader answers = crowd.inputReader(StandardCharsets.UTF_8)) {
        assertThat(answers.readLine()).isEqualTo(clients + " clients were served");
      } finally {
        crowd.destroyForcibly();
      }

      StatusResponse after =
          Waiting.eventually("the crowd has left")
              .until(
                  () -> cluster.status(leader),
                  status -> status != null && status.getClientConnections() < 10);
      assertThat(after.getTerm()).isEqualTo(term);
      assertThat(after.getLeaderId()).isEqualTo(leader.id());
    }
  }

  /**
   * They exchange keys with the remaining nodes at once, when their leader ends. A thousand take
   * two minutes on two cores: {@code -Dtest.clients=1000}.
   */
  @Test
  void causeNoSecondElection() throws IOException {
    Certificates certificates = Certificates.in(directory);
    try (Cluster cluster = Cluster.of(3, directory)) {
      cluster.nodes().forEach(certificates::install);
      cluster.useTls(certificates.client("client-web"));
      cluster.nodes().forEach(node -> node.startWithHeap("192m"));
      cluster.awaitHealthy();
      Process crowd =
          start(ClientCrowd.class, CLIENTS, certificates.of("client-web"), cluster.endpoints());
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
  private static Process start(Class<?> main, int clients, Path own, List<String> endpoints)
      throws IOException {
    List<String> command = new ArrayList<>(List.of("nice", "-n", "19"));
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-XX:+UseSerialGC", "-cp", System.getProperty("java.class.path")));
    command.addAll(List.of(main.getName(), "" + clients, own.toString()));
    command.addAll(endpoints);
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
