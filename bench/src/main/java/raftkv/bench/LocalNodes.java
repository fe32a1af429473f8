package raftkv.bench;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import raftkv.bench.machine.Launcher;
import raftkv.bench.machine.Processes;

/** Three nodes on this machine with empty data directories, for one measurement. */
public record LocalNodes(Processes processes, List<Integer> ports) implements AutoCloseable {
  private static final int NODES = 3;
  private static final int FIRST_PORT = 9_101;
  private static final int LAST_PORT = 9_999;

  /**
   * Starts the nodes and returns at once.
   *
   * @param home the source tree with {@code bin/kv-server}
   * @param parent where to create the data directory, which {@link #close} removes
   */
  static LocalNodes start(Path home, Path parent) throws IOException {
    return start(home, parent, Map.of());
  }

  /** The same, with further environment variables. */
  public static LocalNodes start(Path home, Path parent, Map<String, String> environment)
      throws IOException {
    LocalNodes nodes = new LocalNodes(new Processes(parent, "bench"), freePorts());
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

  /** The address of each node. */
  public List<String> endpoints() {
    return ports.stream().map(port -> "localhost:" + port).toList();
  }

  /** The data directory of each node. */
  List<Path> directories() {
    return IntStream.rangeClosed(1, NODES).mapToObj(processes::data).toList();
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
