package raftkv.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.KvClient;
import raftkv.e2e.clients.RunRecord.Fate;
import raftkv.e2e.clients.SeenChanges.Change;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.kill.Gaps;

/**
 * Goal: clients of etcd lose nothing while leaders die. Method: jetcd and etcdctl write, count,
 * lock and watch while leaders are killed; then all they were told is compared with the history.
 * The system properties {@code run.seconds} and {@code kill.seconds} set the length and how often a
 * leader is killed, and {@code lock.seconds} the TTL of the locks, which must outlast any stall.
 */
@Tag("long")
@Tag("release")
class ClientsRunIT {
  private static final Duration LENGTH = Duration.ofSeconds(Long.getLong("run.seconds", 30));
  private static final Duration KILL_EVERY = Duration.ofSeconds(Long.getLong("kill.seconds", 5));
  private static final long LOCK_TTL_SECONDS = Long.getLong("lock.seconds", 12);
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final String END = "end";

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final RunRecord record = new RunRecord();
  private final AtomicBoolean stopping = new AtomicBoolean();
  private final List<Thread> threads = new ArrayList<>();
  private final Queue<Throwable> accidents = new ConcurrentLinkedQueue<>();
  private final Map<String, SeenChanges> watches = new LinkedHashMap<>();

  @Test
  void clientsLoseNothingWhileLeadersDie() throws Exception {
    try (Cluster cluster = ClusterPair.startOurs(directory, List.of());
        KvClient own = cluster.connect(PATIENCE)) {
      long from = own.put("begin", "").modIndex() + 1;
      try {
        startAll(cluster, from);
        LeaderKills kills = new LeaderKills(cluster);
        kills.run(LENGTH, KILL_EVERY);
        stopClients();
        own.put(RunClient.PREFIX + END, END);
        record.wrote(END, Fate.APPLIED);
        judge(cluster, from, kills);
      } finally {
        stopping.set(true);
        watches.values().forEach(SeenChanges::close);
      }
    }
  }

  private void startAll(Cluster cluster, long from) {
    watches.put("jetcd's watch", new SeenChanges.ByJetcd(cluster.endpoints(), from));
    Etcdctl etcdctl = new Etcdctl(cluster.endpoints(), directory);
    watches.put("etcdctl's watch", new SeenChanges.ByEtcdctl(etcdctl, from));
    for (NodeProcess node : cluster.nodes()) {
      List<String> one = List.of(node.endpoint());
      watches.put("a watch at " + node, new SeenChanges.ByJetcd(one, from));
      start("jetcd" + node.id(), () -> new JetcdClient(node, LOCK_TTL_SECONDS));
    }
    start("etcdctl", () -> new EtcdctlClient(cluster, directory, LOCK_TTL_SECONDS));
  }

  private void start(String name, Supplier<EtcdClient> connect) {
    Thread thread = new Thread(new RunClient(name, connect, record, stopping::get), name);
    thread.setUncaughtExceptionHandler((t, accident) -> accidents.add(accident));
    threads.add(thread);
    thread.start();
  }

  private void stopClients() throws InterruptedException {
    stopping.set(true);
    for (Thread thread : threads) {
      thread.join(PATIENCE.toMillis());
      assertThat(thread.isAlive()).as(thread.getName() + " still waits").isFalse();
    }
    assertThat(accidents).isEmpty();
  }

  private void judge(Cluster cluster, long from, LeaderKills kills) throws IOException {
    Map<String, List<Change>> seen = new LinkedHashMap<>();
    watches.forEach((name, watch) -> seen.put(name, awaitEnd(name, watch)));
    List<Change> history;
    try (SeenChanges again = new SeenChanges.ByJetcd(cluster.endpoints(), from)) {
      history = awaitEnd("the history", again);
    }
    RunAudit audit = new RunAudit(history, record);
    List<String> problems = audit.problems(seen, kills);
    report(history.size(), audit, kills, problems);
    assertThat(problems).isEmpty();
    assertThat(record.holds()).isNotEmpty();
  }

  /** Returns what a watch has seen when it has seen the end. Without that, the audit says why. */
  private static List<Change> awaitEnd(String name, SeenChanges watch) {
    try {
      await(name + " sees the end")
          .atMost(PATIENCE)
          .pollInterval(Duration.ofMillis(500))
          .until(() -> watch.changes().stream().anyMatch(change -> change.tag().equals(END)));
    } catch (ConditionTimeoutException late) {
      System.out.println(late.getMessage());
    }
    return watch.changes();
  }

  private void report(int changes, RunAudit audit, LeaderKills kills, List<String> problems)
      throws IOException {
    long lost = record.failures().stream().filter(each -> !each.isAnswer()).count();
    String text =
        String.format(
            Locale.ROOT,
            """
            run of etcd's clients: %d leaders killed in %d s
              service gap   %s (longest time without an answered write around a kill)
              writes        %,d answered, %,d changes; of unknown fate: %s
              errors        %d connections lost, %d answers of nodes that were stopping or starting
            %s  lock          %d writes under it, with %d tokens
              problems      %d
            """,
            kills.nanos().size(),
            LENGTH.toSeconds(),
            Gaps.of(record.answerNanos(), kills.nanos()),
            record.answerNanos().length,
            changes,
            audit.unknown(),
            lost,
            record.failures().size() - lost,
            record.errors().entrySet().stream()
                .map(error -> "                " + error.getValue() + " x " + error.getKey() + "\n")
                .collect(Collectors.joining()),
            record.holds().size(),
            record.holds().stream().mapToLong(RunRecord.Hold::token).distinct().count(),
            problems.size());
    System.out.print(text);
    Files.writeString(Files.createDirectories(Path.of("target")).resolve("clients-run.txt"), text);
  }
}
