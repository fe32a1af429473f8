package raftkv.e2e.clients;

import static org.awaitility.Awaitility.await;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;

/** A client that runs etcdctl for each call. It knows all nodes. */
final class EtcdctlClient implements EtcdClient {
  private static final Pattern PEER = Pattern.compile("Peer\\{Addr: '[^']*:(\\d+)'");
  private static final Pattern ENTRY =
      Pattern.compile(
          "\"create_revision\":(\\d+),\"mod_revision\":(\\d+),\"version\":\\d+,\"value\":\"([^\"]*)\"");

  private final Cluster cluster;
  private final Etcdctl etcdctl;
  private final long lockTtlSeconds;

  EtcdctlClient(Cluster cluster, Path directory, long lockTtlSeconds) {
    this.lockTtlSeconds = lockTtlSeconds;
    this.cluster = cluster;
    this.etcdctl = new Etcdctl(cluster.endpoints(), directory);
  }

  private String call(String input, String... words) throws CallFailed {
    return checked(etcdctl.call(input, words));
  }

  private String checked(Etcdctl.Result result) throws CallFailed {
    if (result.exitCode() == 0) {
      return result.out();
    }
    String error = result.err();
    throw new CallFailed(nodeIn(error), error.strip());
  }

  /**
   * The node that etcdctl names in its warning. If it names none, only a lost connection is fine.
   */
  private int nodeIn(String error) {
    if (error.contains("code = Unavailable") && !error.contains("etcdserver:")) {
      return 0;
    }
    Matcher peer = PEER.matcher(error);
    int port = peer.find() ? Integer.parseInt(peer.group(1)) : 0;
    return cluster.nodes().stream()
        .filter(node -> node.port() == port)
        .mapToInt(NodeProcess::id)
        .findFirst()
        .orElse(-1);
  }

  @Override
  public void put(String key, String value) throws CallFailed {
    call("", "put", key, value);
  }

  @Override
  public @Nullable Entry get(String key) throws CallFailed {
    Matcher entry = ENTRY.matcher(call("", "get", key, "-w", "json"));
    if (!entry.find()) {
      return null;
    }
    return new Entry(
        decoded(entry.group(3)), Long.parseLong(entry.group(1)), Long.parseLong(entry.group(2)));
  }

  static String decoded(String base64) {
    return new String(Base64.getDecoder().decode(base64), StandardCharsets.UTF_8);
  }

  @Override
  public boolean putIf(Condition condition, String key, String value) throws CallFailed {
    String text =
        String.format(
            Locale.ROOT,
            "%s(\"%s\") = \"%d\"\n\nput %s \"%s\"\n\n\n",
            condition.which().name().toLowerCase(Locale.ROOT),
            condition.key(),
            condition.revision(),
            key,
            value);
    return call(text, "txn").startsWith("SUCCESS");
  }

  @Override
  public Held lock(String name) throws CallFailed {
    Etcdctl.Running command = etcdctl.start("lock", name, "--ttl=" + lockTtlSeconds);
    await("a lock").atMost(Duration.ofSeconds(60)).until(() -> command.hasSaidOrEnded(name + "/"));
    String key = command.said().strip();
    if (key.isEmpty()) {
      checked(command.result());
      throw new CallFailed(0, "etcdctl lock has ended without a lock");
    }
    return new Held() {
      @Override
      public String key() {
        return key;
      }

      @Override
      public void release() throws CallFailed {
        command.terminate();
        checked(command.result());
      }
    };
  }

  @Override
  public void close() {}
}
