package raftkv.server;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import raftkv.client.ClientConfig;
import raftkv.client.KvClient;
import raftkv.e2e.cluster.Link;
import raftkv.e2e.cluster.Waiting;
import raftkv.testing.KvCluster;

/** A client behind a link that can fail. Its trace lets a test act just before a request leaves. */
final class Registrant implements AutoCloseable {
  final Link link;
  final KvClient client;

  private record Hook(String step, Runnable action) {}

  private final Queue<Hook> hooks = new ConcurrentLinkedQueue<>();
  private final Queue<String> trace = new ConcurrentLinkedQueue<>();

  Registrant(KvCluster cluster, Duration timeout) throws IOException {
    link = new Link(IntStream.rangeClosed(1, cluster.size()).mapToObj(cluster::port).toList());
    ClientConfig config = ClientConfig.of(List.of("127.0.0.1:" + link.port()));
    client = KvClient.connect(config.withTimeout(timeout).withTrace(this::onTrace));
  }

  private void onTrace(String line) {
    for (Hook hook : List.copyOf(hooks)) {
      if (line.startsWith(hook.step) && hooks.remove(hook)) {
        hook.action.run();
      }
    }
    trace.add(line);
  }

  /** Runs an action once, on the client's thread, at the next trace line with this beginning. */
  void before(String step, Runnable action) {
    hooks.add(new Hook(step, action));
  }

  long count(String step) {
    return trace.stream().filter(line -> line.startsWith(step)).count();
  }

  /** Waits until the trace has this many lines with a beginning. */
  void await(String step, long count) {
    Waiting.eventually(step).until(() -> count(step) >= count);
  }

  @Override
  public void close() throws IOException {
    client.close();
    link.close();
  }
}
