package raftkv.bench;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import raftkv.bench.machine.Launcher;
import raftkv.bench.machine.Processes;
import raftkv.bench.pressure.EtcdConnection;

/** Three nodes on this machine with empty data directories, for one measurement. */
public record LocalNodes(Processes processes, List<Integer> ports) implements AutoCloseable {
  private static final int NODES = 3;
  private static final int FIRST_PORT = 9_101;
  private static final int LAST_PORT = 9_999;
  private static final Duration FORMATION = Duration.ofSeconds(60);
  private static final long POLL_MILLIS = 200;

  /**
   * Starts the nodes and returns at once. Their data is in {@code bench/target}, until {@link
   * #close} or the end of this JVM.
   *
   * @param home the source tree with {@code bin/kv-server}
   * @param environment further environment variables of the nodes
   */
  public static LocalNodes start(Path home, Map<String, String> environment) throws IOException {
    LocalNodes nodes =
        new LocalNodes(new Processes(home.resolve("bench/target"), "bench"), freePorts());
    Runtime.getRuntime().addShutdownHook(new Thread(nodes::close, "bench-stop"));
    try {
      for (int id = 1; id <= NODES; id++) {
        nodes.processes.start(id, nodes.launcher(home, id).environment(environment));
      }
      return nodes;
    } catch (IOException failed) {
      nodes.close();
      throw failed;
    }
  }

  private Launcher launcher(Path home, int id) {
    int port = ports.get(id - 1);
    String peers =
        ports.stream()
            .filter(other -> other != port)
            .map(String::valueOf)
            .collect(Collectors.joining(","));
    return Launcher.node(home.resolve("bin/kv-server"), id, port, processes.data(id))
        .with("--peers", peers);
  }

  private static List<Integer> freePorts() throws IOException {
    List<Integer> ports = new ArrayList<>();
    for (int port = FIRST_PORT; port <= LAST_PORT && ports.size() < NODES; port++) {
      if (isFree(port)) {
        ports.add(port);
      }
    }
    if (ports.size() < NODES) {
      throw new IOException("no free ports from " + FIRST_PORT + " to " + LAST_PORT);
    }
    return ports;
  }

  private static boolean isFree(int port) {
    try (ServerSocket probe = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      return probe.isBound();
    } catch (IOException taken) {
      return false;
    }
  }

  /** Waits for a leader that accepts writes, and returns the endpoints with the leader's first. */
  public List<String> leaderFirst() throws InterruptedException {
    long deadline = System.nanoTime() + FORMATION.toNanos();
    CompletionException lastFailure = null;
    List<String> nodes = new ArrayList<>(ports.stream().map(port -> "localhost:" + port).toList());
    for (; System.nanoTime() - deadline < 0 && !isAnyGone(); nodes.add(nodes.remove(0))) {
      try (EtcdConnection node = new EtcdConnection(nodes.get(0))) {
        node.put("warm-up", ByteString.EMPTY).join();
        if (node.isLeader().join()) {
          return nodes;
        }
      } catch (CompletionException stillStarting) {
        lastFailure = stillStarting;
        Thread.sleep(POLL_MILLIS);
      }
    }
    throw new IllegalStateException("no leader among " + nodes, lastFailure);
  }

  /** Whether a node has ended unexpectedly. */
  public boolean isAnyGone() {
    return !IntStream.rangeClosed(1, NODES).allMatch(processes::isAlive);
  }

  @Override
  public void close() {
    processes.close();
  }
}
