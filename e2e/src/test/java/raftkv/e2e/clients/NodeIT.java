package raftkv.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.Program;

/** A program with etcd3, etcd's client for Node, sees the same on ours as on a real etcd. */
@Tag("long")
@Tag("release")
class NodeIT {
  private static final Duration PATIENCE = Duration.ofMinutes(3);

  @TempDir Path directory;

  @Test
  void aProgramSeesTheSame() {
    Path libraries = EtcdPrograms.nodeModules();
    try (ClusterPair clusters = ClusterPair.start(directory)) {
      String ours = run(libraries, clusters.ours().endpoints());
      String etcd = run(libraries, clusters.etcd().endpoints());

      assertThat(ours).isEqualTo(etcd).contains("leader second");
    }
  }

  private String run(Path libraries, List<String> endpoints) {
    Path source = Installation.home().resolve("e2e/src/test/node/etcd3.js");
    List<String> command = new ArrayList<>(List.of("node", source.toString()));
    command.addAll(endpoints);
    Map<String, String> environment = Map.of("NODE_PATH", libraries.toString());
    Program program = Program.run(directory, environment, PATIENCE, command);
    assertThat(program.exitCode()).as(program.out() + program.err()).isZero();
    return program.out();
  }
}
