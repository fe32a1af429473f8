package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.cli.CleanEnvironment;
import raftkv.client.KvClient;
import raftkv.client.ReadMode;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.Program;
import raftkv.e2e.cluster.Waiting;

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

  /** The worker's last job takes longer than the TTL. Its child keeps running meanwhile. */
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

  /** The worker waits for its child, which must have got SIGTERM too. */
  @Test
  void slowCommandMayFinishByDefault() {
    Program stopped = elect("--ttl 1m --value me", "wait; sleep 2.5; \"$0\" elect job; exit");

    assertThat(stopped.exitCode()).as("%s", stopped).isEqualTo(143);
    assertThat(stopped.out()).isEqualTo("me\n");
    assertThat(stopped.elapsedMillis()).isLessThan(50_000);
  }

  @Test
  void signalThatEndsAWrapperStopsTheChildThatItHasJustStarted() {
    Program stopped = lock("flock busy sh -c 'kill -s USR1 $0; exec sleep 50' $PPID; exit");

    assertThat(stopped.exitCode()).as("%s", stopped).isEqualTo(138);
    assertThat(lock("flock -n busy true").exitCode()).as("no process has the file").isZero();
  }

  @Test
  void processThatACommandLeavesBehindOnPurposeKeepsRunning() {
    String daemon = "(for i in $(seq 600); do [ ! -e go ] || break; sleep 0.1; done; : >alive) &";
    assertThat(lock(daemon + " sleep 0.7").exitCode()).isZero();
    assertThat(lock(": >go").exitCode()).isZero();

    Waiting.eventually("it runs").until(() -> Files.exists(directory.resolve("alive")));
  }

  /**
   * Each holder takes a file lock, which all its descendants inherit. So it fails if any process of
   * the previous holder is left. Every other holder is first sent a signal that it ignores.
   */
  @Test
  void commandNeverRunsBesideTheNextHolderAfterSigkill() throws IOException {
    List<Process> holders = new ArrayList<>(List.of(startHolder(0)));
    try (KvClient client = cluster.connect()) {
      for (int trial = 1; trial <= Integer.getInteger("kills", 2); trial++) {
        Process holder = holders.get(trial - 1);
        awaitCommand(holder, trial - 1);
        if (trial % 2 == 0) {
          List<String> signal = List.of("sh", "-c", "kill -s USR1 " + holder.pid());
          assertThat(Program.run(directory, Map.of(), Waiting.PATIENCE, signal).exitCode())
              .isZero();
        }
        holders.add(startHolder(trial));
        Waiting.eventually("the next one waits")
            .until(() -> client.count("job/", ReadMode.LINEARIZABLE).count() == 2);
        holder.destroyForcibly();
      }
      awaitCommand(holders.getLast(), holders.size() - 1);
    } finally {
      holders.forEach(Process::destroyForcibly);
    }
  }

  /** kv-cli may not have learned the command's process id yet. */
  @Test
  void commandEndsIfKvCliIsKilledAsItStarts() {
    for (String name : List.of("a", "b", "c")) {
      String script = "echo $$ >pid; kill -s KILL $PPID; exec sleep 100";
      kvCli(Map.of("KV_TIMEOUT", "30s"), "lock", name, "--", "sh", "-c", script);

      List<String> isRunning =
          List.of("sh", "-c", "grep -q '^State:.[^Z]' /proc/$(cat pid)/status");
      Waiting.eventually("the command ends")
          .until(
              () -> Program.run(directory, Map.of(), Waiting.PATIENCE, isRunning).exitCode() != 0);
    }
  }

  /** {@code timeout} moves to a process group of its own, and so survives the signal. */
  @Test
  void commandEndsIfTheProcessGroupOfKvCliIsKilled() {
    String job = "timeout 100 flock busy sh -c 'kill -s KILL -- -$0; sleep 100' $PPID";
    String cli = Installation.launcher("kv-cli").toString();
    String call = "setsid \"$0\" --endpoints $1 --timeout 30s lock job -- sh -c \"exec $2\"";
    shell(call + " >/dev/null 2>&1", cli, cluster.node(1).endpoint(), job);

    assertThat(directory.resolve("busy")).exists();
    Waiting.eventually("the command ends").until(() -> isFree("busy"));
  }

  /** A worker and a daemon lose their parent at once, so kv-cli never sees them as descendants. */
  @ParameterizedTest
  @ValueSource(strings = {"KILL", "TERM"})
  void orphanEndsWithTheCommandButADaemonKeepsRunning(String signal) throws IOException {
    String script =
        """
        exec >/dev/null 2>&1
        (flock worker sh -c 'trap ": >asked; exit" TERM; : >works; sleep 100 & wait' &)
        (setsid flock daemon sh -c ': >serves; for i in $(seq 999); do
          [ ! -e go ] || break; sleep 0.1; done; : >alive' &)
        until [ -e works ] && [ -e serves ]; do sleep 0.01; done
        kill -s %s $PPID; exec sleep 100
        """;
    lock(script.formatted(signal));

    Waiting.eventually("the worker ends").until(() -> isFree("worker"));
    assertThat(Files.exists(directory.resolve("asked"))).isEqualTo(signal.equals("TERM"));
    Files.createFile(directory.resolve("go"));
    Waiting.eventually("the daemon runs").until(() -> Files.exists(directory.resolve("alive")));
  }

  /** The codes are those of git's usage error, of a pipe into head, and of a failed ssh. */
  @ParameterizedTest
  @ValueSource(ints = {129, 141, 255})
  void orphanOutlivesAnOrdinaryExitCode(int code) throws IOException {
    String script =
        """
        exec >/dev/null 2>&1
        (sh -c ': >works; for i in $(seq 999); do [ ! -e go ] || break; sleep 0.1; done; : >alive' &)
        until [ -e works ]; do sleep 0.01; done
        exit %d
        """;
    Program exited = lock(script.formatted(code));

    assertThat(exited.exitCode()).isEqualTo(code);
    assertThat(exited.err()).isEmpty();
    Files.createFile(directory.resolve("go"));
    Waiting.eventually("the worker runs").until(() -> Files.exists(directory.resolve("alive")));
  }

  @Test
  void orphanOfAKilledCommandIsStoppedAndNamed() throws IOException {
    Program killed =
        lock(
            """
            exec >/dev/null 2>&1
            (flock -F worker sh -c 'echo $$ >pid; exec sleep 100' &)
            until [ -s pid ]; do sleep 0.01; done
            kill -s KILL $$
            """);

    assertThat(killed.exitCode()).isEqualTo(137);
    assertThat(isFree("worker")).isTrue();
    String pid = Files.readString(directory.resolve("pid")).strip();
    assertThat(killed.err()).hasLineCount(1).contains("left behind: " + pid, "setsid -f");
  }

  @Test
  void orphanThatStartsDuringTheStopEndsToo() {
    Program stopped =
        lock(
            """
            exec >/dev/null 2>&1
            trap 'asked=1' TERM
            kill -s TERM $PPID
            until [ "$asked" ]; do sleep 0.01; done
            (flock worker sh -c ': >works; sleep 100' &)
            until [ -e works ]; do sleep 0.01; done
            """);

    assertThat(directory.resolve("works")).exists();
    assertThat(stopped.err()).contains("left behind");
    assertThat(isFree("worker")).isTrue();
  }

  private boolean isFree(String file) {
    return shell("flock -n $0 true", file).exitCode() == 0;
  }

  private Program shell(String script, String... arguments) {
    List<String> words = new ArrayList<>(List.of("sh", "-c", script));
    words.addAll(List.of(arguments));
    return Program.run(directory, Map.of(), Waiting.PATIENCE, words);
  }

  /** Its command keeps starting processes, so some are always too new for kv-cli to know. */
  private Process startHolder(int number) throws IOException {
    String script =
        """
        trap '' TERM USR1
        exec 9>busy; flock -n 9 || exit 77
        : >started$0
        for i in $(seq 600); do sleep 30 & sleep 0.1; done
        """;
    List<String> words = new ArrayList<>(List.of(Installation.launcher("kv-cli").toString()));
    words.addAll(List.of("--endpoints", cluster.node(1).endpoint(), "--timeout", "30s"));
    words.addAll(List.of("lock", "job", "--", "sh", "-c", script, "" + number));
    return CleanEnvironment.process(words)
        .directory(directory.toFile())
        .redirectErrorStream(true)
        .redirectOutput(directory.resolve("holder" + number).toFile())
        .start();
  }

  private void awaitCommand(Process holder, int number) {
    Path started = directory.resolve("started" + number);
    Waiting.eventually("it starts").until(() -> Files.exists(started) || !holder.isAlive());
    assertThat(started).as("holder %d runs alone: %s", number, holder).exists();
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
