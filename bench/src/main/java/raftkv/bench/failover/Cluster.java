package raftkv.bench.failover;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import raftkv.bench.machine.Launcher;
import raftkv.bench.machine.Processes;

/** The nodes of one contender, with new data directories, and their logs. */
final class Cluster implements AutoCloseable {
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final long HEALTHY_SECONDS = 60;

  private final Contender contender;
  private final Processes processes;
  private final List<NodeLog> logs;

  private Cluster(Contender contender, Processes processes) {
    this.contender = contender;
    this.processes = processes;
    this.logs =
        contender.launch().each(id -> new NodeLog(id, processes.log(id), contender.words()));
  }

  static Cluster start(Contender contender, Path parent) throws IOException {
    Cluster cluster = new Cluster(contender, new Processes(parent, contender.name()));
    for (int id = 1; id <= contender.launch().nodes(); id++) {
      cluster.start(id);
    }
    return cluster;
  }

  /** Starts a node, or restarts it after its process has ended. */
  void start(int id) throws IOException {
    Launcher node = contender.launcher(id, processes.data(id)).with(contender.launch().options());
    processes.start(id, node.through("ip", "netns", "exec", "node" + id));
  }

  long pid(int id) {
    return processes.pids().get(id - 1);
  }

  /** Waits until the process of a node has ended. */
  void awaitEnd(int id) throws IOException {
    await("the end of node " + id + " of " + contender.name(), () -> !processes.isAlive(id));
  }

  /** Waits until all nodes are healthy, and returns the leader. */
  int awaitHealthy() throws IOException {
    int[] leader = {0};
    await(
        "a healthy cluster of " + contender.name(),
        () -> {
          leader[0] = contender.healthyLeader();
          return leader[0] != 0;
        });
    return leader[0];
  }

  /** Waits for a condition, for at most a minute. */
  static void await(String what, BooleanSupplier condition) throws IOException {
    if (!await(HEALTHY_SECONDS, condition)) {
      throw new IOException("waited in vain for " + what);
    }
  }

  /** Waits for a condition, for at most that many seconds. Returns whether it became true. */
  static boolean await(long seconds, BooleanSupplier condition) {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - end > 0) {
        return false;
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
    return true;
  }

  /** The log lines since the last call. */
  List<LogLine> newLines() throws IOException {
    List<LogLine> lines = new ArrayList<>();
    for (NodeLog log : logs) {
      lines.addAll(log.newLines());
    }
    return lines;
  }

  @Override
  public void close() {
    processes.close();
  }
}
