package raftkv.bench.failover;

import java.nio.file.Path;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * How the nodes of a contender are started: each in its own network namespace, with the addresses
 * that {@code bench/failover.sh} gives them.
 *
 * @param name of the contender, as it stands in the results
 * @param nodes how many, numbered from 1
 * @param binary the program, in the foreground
 * @param options for each node, beside those that make them a cluster
 */
record Launch(String name, int nodes, Path binary, List<String> options) {
  static final int CLIENT_PORT = 9_001;
  private static final int PEER_PORT = 9_101;

  Launch {
    options = List.copyOf(options);
  }

  static String host(int id) {
    return "10.77.0." + id;
  }

  static String client(int id) {
    return host(id) + ":" + CLIENT_PORT;
  }

  static String peer(int id) {
    return host(id) + ":" + PEER_PORT;
  }

  /** Something of each node, that of node 1 first. */
  <T> List<T> each(IntFunction<T> one) {
    return IntStream.rangeClosed(1, nodes).mapToObj(one).toList();
  }
}
