package raftkv.e2e.kill;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import java.util.stream.Stream;
import raftkv.client.ClientConfig;
import raftkv.client.KvClient;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.simulation.history.History;

/** Clients that write and read from {@link #start} to {@link #stop}. Owned by the test's thread. */
final class Load implements AutoCloseable {
  private static final int CLIENTS = 8;
  private static final int LIGHT_CLIENTS = Boolean.getBoolean("exhaustive") ? CLIENTS : 4;

  /** Operations per second of each client. */
  private static final int RATE = 200;

  private static final int LIGHT_RATE = 25;

  /**
   * Long enough for elections, but short enough that a paused node does not block a client for
   * long.
   */
  private static final Duration SINGLE_NODE_TIMEOUT = Duration.ofSeconds(1);

  private static final Duration PROGRESS = Duration.ofSeconds(60);

  private final History history = new History();
  private final Tally tally = new Tally();
  private final List<KvClient> clients = new ArrayList<>();
  private final List<Map<NodeProcess, KvClient>> singleNodes;
  private final List<Thread> threads = new ArrayList<>();
  private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();

  // Written by the test's thread, read by the threads of the clients.
  private volatile boolean stopping;
  private volatile List<NodeProcess> avoided = List.of();

  private Load(int clientCount) {
    singleNodes =
        Stream.<Map<NodeProcess, KvClient>>generate(ConcurrentHashMap::new)
            .limit(clientCount)
            .toList();
  }

  static Load start(Cluster cluster) {
    return start(cluster, 0);
  }

  /** Every fourth value has at least {@code largeValueBytes}. */
  static Load start(Cluster cluster, int largeValueBytes) {
    return start(cluster, CLIENTS, new LoadClient.Intensity(RATE, largeValueBytes));
  }

  private static Load start(Cluster cluster, int clientCount, LoadClient.Intensity intensity) {
    Load load = new Load(clientCount);
    Keys keys = new Keys(System.nanoTime());
    load.follow(cluster);
    for (int number = 1; number <= clientCount; number++) {
      KvClient own = load.opened(cluster.connect());
      Map<NodeProcess, KvClient> byNode = load.singleNodes.get(number - 1);
      Supplier<List<KvClient>> singleNodes = () -> load.targets(byNode);
      var recording = new LoadClient.Recording(load.history, load.tally);
      var client =
          new LoadClient(number, keys, own, singleNodes, recording, () -> load.stopping, intensity);
      Thread thread = new Thread(client, "load-" + number);
      thread.setUncaughtExceptionHandler((t, accident) -> load.failures.add(accident));
      load.threads.add(thread);
      thread.start();
    }
    return load;
  }

  /** A load that leaves two cores enough time to run five nodes and to start more. */
  static Load startLight(Cluster cluster) {
    return start(cluster, LIGHT_CLIENTS, new LoadClient.Intensity(LIGHT_RATE, 0));
  }

  /** Sends the requests that go to a single node to the cluster's current members. */
  void follow(Cluster cluster) {
    for (Map<NodeProcess, KvClient> byNode : singleNodes) {
      for (NodeProcess node : cluster.nodes()) {
        ClientConfig config =
            cluster.config(List.of(node.endpoint())).withTimeout(SINGLE_NODE_TIMEOUT);
        byNode.computeIfAbsent(node, added -> opened(KvClient.connect(config)));
      }
      byNode.keySet().retainAll(cluster.nodes());
    }
  }

  private List<KvClient> targets(Map<NodeProcess, KvClient> byNode) {
    List<NodeProcess> skipped = avoided;
    return byNode.entrySet().stream()
        .filter(entry -> !skipped.contains(entry.getKey()))
        .map(Map.Entry::getValue)
        .toList();
  }

  private KvClient opened(KvClient client) {
    clients.add(client);
    return client;
  }

  /**
   * Waits until the given number of further writes are answered, which shows that the cluster
   * serves. Meanwhile the clients avoid dead nodes, where they would only wait out their timeout.
   */
  void awaitProgress(int writes) {
    long goal = tally.acks() + writes;
    avoided = singleNodes.get(0).keySet().stream().filter(node -> !node.isRunning()).toList();
    await(writes + " more writes answered")
        .atMost(PROGRESS)
        .pollInterval(Duration.ofMillis(20))
        .until(() -> tally.acks() >= goal || !failures.isEmpty());
    avoided = List.of();
    failIfClientFailed();
  }

  /** Stops all clients after their current operation. */
  void stop() {
    stopping = true;
    try {
      for (Thread thread : threads) {
        thread.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    failIfClientFailed();
  }

  private void failIfClientFailed() {
    if (!failures.isEmpty()) {
      throw new AssertionError("a client of the load failed", failures.peek());
    }
  }

  History history() {
    return history;
  }

  Tally tally() {
    return tally;
  }

  @Override
  public void close() {
    stopping = true;
    clients.forEach(KvClient::close);
  }
}
