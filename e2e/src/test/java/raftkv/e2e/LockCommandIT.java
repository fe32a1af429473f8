package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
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

/** What {@code kv-cli} does with signals and the environment of a command that it runs. */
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

  /**
   * The worker's last job takes longer than the default timeout, and than the TTL. Its child keeps
   * running meanwhile.
   */
  @Test
  void workerKeepsTheLockWhileItFinishes() {
    Program stopped =
        elect(
            "--ttl 4s --stop-timeout 30s --value me",
            "sleep 4.5; kill -0 $! && \"$0\" elect job; exit");

    assertThat(stopped.exitCode()).as("%s", stopped).isEqualTo(143);
    assertThat(stopped.out()).isEqualTo("me\n");
    assertThat(stopped.err()).isEmpty();
  }

  @Test
  void sigkillIsReportedWithItsReason() {
    Program slow = elect("--stop-timeout 100ms", "exec sleep 50");
    assertThat(slow.err()).contains("sent SIGKILL", "raise --stop-timeout");

    String outage = "kill -9 " + cluster.node(1).pid();
    Program cutOff = elect("--ttl 3s --stop-timeout 1h", outage + "; exec sleep 50");
    assertThat(cutOff.err()).contains("sent SIGKILL", "only while the lock is held and renewed");
  }

  @Test
  void signalsThatWouldEndKvCliReachTheCommand() {
    String signals = "USR1 ALRM VTALRM PROF IO PWR XCPU ABRT TRAP SYS";

    Program shown =
        lock(
            """
            for signal in %s; do
              trap "got=$signal" $signal
              kill -s $signal $PPID
              until [ "$got" = $signal ]; do kill -0 $PPID || exit; sleep 0.01; done
              printf '%%s ' $got
            done
            """
                .formatted(signals));

    assertThat(shown.exitCode()).as("%s", shown).isZero();
    assertThat(shown.out().strip()).isEqualTo(signals);
  }

  @Test
  void commandGetsTheCallersEnvironment() {
    Program shown = lock("echo $LC_ALL ${LANGUAGE-unset} ${KV_STDIN_TTY-unset} $name $archive");

    assertThat(shown.out()).as("%s", shown).isEqualTo("POSIX unset unset nightly a.tar\n");
  }

  @Test
  void commandGetsVariablesThatAShellCannotName() {
    Map<String, String> environment = Map.of("app.mode", "a=b\nc", "KV_TIMEOUT", "30s");

    Program shown = kvCli(environment, "lock", "job", "--", "env");

    // A failure must not print the other variables, which may be secrets.
    assertThat(shown.out().lines().filter(line -> line.matches("app\\.mode=.*|c|.*KV_CALLER.*")))
        .containsExactly("app.mode=a=b", "c");
  }

  /** The command never reads its value, which is larger than a pipe's buffer. */
  @Test
  void sigtermStopsTheCommandOfAWatchGracefully() {
    Map<String, String> environment = Map.of("KV_TIMEOUT", "30s");
    assertThat(kvCli(environment, "put", "k", "v".repeat(100_000)).exitCode()).isZero();
    String script = "(trap 'sleep 0.2; echo clean; exit' TERM; sleep 50 & kill $PPID; wait) & wait";

    Program stopped = kvCli(environment, "watch", "--from", "1", "--exec", script);

    assertThat(stopped.exitCode()).as("%s", stopped).isEqualTo(143);
    assertThat(stopped.out()).isEqualTo("clean\n");
  }

  private Program kvCli(Map<String, String> environment, String... arguments) {
    List<String> command = new ArrayList<>(List.of(Installation.launcher("kv-cli").toString()));
    command.addAll(List.of("--endpoints", cluster.node(1).endpoint()));
    command.addAll(List.of(arguments));
    return Program.run(directory, environment, Duration.ofMinutes(1), command);
  }

  /** Runs a worker that sends SIGTERM to kv-cli. Its {@code $0} is the launcher. */
  private Program elect(String options, String onSigterm) {
    List<String> words = new ArrayList<>(List.of(("elect job " + options).split(" ")));
    String script = "trap '" + onSigterm + "' TERM; sleep 50 & kill $PPID; wait";
    words.addAll(List.of("--", "sh", "-c", script, Installation.launcher("kv-cli").toString()));
    return kvCli(
        Map.of("KV_TIMEOUT", "30s", "KV_ENDPOINTS", cluster.node(1).endpoint()),
        words.toArray(new String[0]));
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
