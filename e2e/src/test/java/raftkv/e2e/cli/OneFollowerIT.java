package raftkv.e2e.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;

/** Administration when only a follower is reachable, as through a forwarded port. */
@Tag("long")
class OneFollowerIT {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void commandsWorkOrNameWhatIsMissing() throws IOException {
    try (Cluster cluster = Cluster.started(directory, Cluster.PATIENT_ELECTIONS)) {
      NodeProcess leader = cluster.awaitHealthy();
      NodeProcess follower = cluster.without(leader).get(0);
      NodeProcess other = cluster.without(leader).get(1);
      CliSession cli = CliSession.at(List.of(follower.endpoint()));
      Path file = directory.resolve("incident.zip");

      assertThat(cli.run("upgrade")).contains("nothing holds the newest format back");

      cli.run("diagnose " + file);
      try (ZipFile zip = new ZipFile(file.toFile())) {
        assertThat(zip.getInputStream(zip.getEntry("cluster/missing-nodes.txt")))
            .asString(StandardCharsets.UTF_8)
            .contains("node " + leader.id() + " at", "node " + other.id() + " at")
            .doesNotContain("node " + follower.id() + " at");
      }

      assertThat(cli.fail(5, "transfer 9")).contains("there is no such member");
      assertThat(cli.run("transfer " + other.id())).contains("node " + other.id() + " leads now");
      assertThat(cluster.awaitLeaderOtherThan(leader)).isSameAs(other);
    }
  }
}
