package raftkv.bench.failover;

import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import raftkv.bench.machine.Launcher;

/** A kind of cluster to measure. */
interface Contender extends AutoCloseable {
  /** A client that retries writes until they succeed. Thread-safe. */
  interface Writer extends AutoCloseable {
    /** Writes a value, with retries until the client's own deadline. */
    CompletableFuture<?> write(String key, String value);

    @Override
    void close();
  }

  /** How to start the nodes. */
  Launch launch();

  /** Launches a node with its data in that directory, before the options of {@link #launch}. */
  Launcher launcher(int id, Path data);

  default String name() {
    return launch().name();
  }

  /** The leader's number if all nodes are healthy and agree on it, else 0. */
  int healthyLeader();

  /** Whether that node still has the longer timeouts of a node that warms up under load. */
  default boolean isWarmingUp(int id) {
    return false;
  }

  /** Creates a client that is connected to all nodes and reports its attempts. */
  Writer newWriter(Consumer<String> told);

  /** The patterns of the log lines about elections. */
  LogPatterns words();

  @Override
  void close();
}
