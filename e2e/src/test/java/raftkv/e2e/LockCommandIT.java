package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.KvClient;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.Program;

/** What {@code kv-cli lock} does with signals and the environment, through its launcher. */
@Tag("long")
class LockCommandIT {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private Cluster cluster;

  @BeforeEach
  void start() {
    cluster = Cluster.of(1, directory);
    cluster.startAll();
    cluster.awaitLeader();
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void sigtermStopsAllDescendantsGracefullyAndReleasesTheLock() {
    Program stopped =
        lock("(trap 'sleep 0.2; echo clean; exit' TERM; sleep 50 & kill $PPID; wait) & wait");

    assertThat(stopped.exitCode()).as("%s", stopped).isEqualTo(143);
    try (KvClient client = cluster.connect()) {
      assertThat(client.leaderOf("job")).isNull();
    }
    assertThat(stopped.out()).isEqualTo("clean\n");
  }

  @Test
  void commandGetsTheCallersEnvironment() {
    Program shown = lock("echo $LC_ALL ${LANGUAGE-unset} ${KV_STDIN_TTY-unset} $name $archive");

    assertThat(shown.out()).as("%s", shown).isEqualTo("POSIX unset unset nightly a.tar\n");
  }

  private Program lock(String script) {
    Map<String, String> environment =
        Map.of("LC_ALL", "POSIX", "name", "nightly", "archive", "a.tar", "KV_TIMEOUT", "30s");
    String call = "unset LANGUAGE; exec \"$0\" --endpoints $1 lock job --ttl 10m -- sh -c \"$2\"";
    String cli = Installation.launcher("kv-cli").toString();
    List<String> command = List.of("sh", "-c", call, cli, cluster.node(1).endpoint(), script);
    return Program.run(directory, environment, Duration.ofMinutes(1), command);
  }
}
