package raftkv.e2e.docs;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import raftkv.e2e.cluster.Installation;

/**
 * Replaces the addresses in examples by free loopback ports, and rejects examples that would still
 * reach outside the test. This guards against mistakes in the manual; it is not a security
 * boundary.
 */
final class Addresses {
  private static final String LOOPBACK = "127.0.0.1";

  /** The ways in which an example can name an address. */
  private static final Pattern ADDRESS =
      Pattern.compile("--id \\d+ --port \\d+|--listen \\S+|[\\w.-]+:\\d+|\\b\\d{4,5}\\b");

  /** Stands for a replaced address while an example is checked. */
  private static final String OWN = "@own@";

  private static final Pattern OUTSIDE =
      Pattern.compile(
          String.join(
              "|",
              "[\\w.\\]-]+:\\d+", // host and port
              "://(?!@own@)\\S*", // URL
              "\\d+(\\.\\d+){3}", // IP address
              "(port|peers|join)[ =](@own@,)*\\d+(?![\\d=])", // bare port
              "(listen|advertise)[ =]\\S+",
              "\\bcurl (?!.*@own@).*",
              "(?<![^\\s'\"=<>(])/(?!/|dev/null\\b)\\S*", // absolute path
              "(?<!\\.)\\.\\.(?!\\.)")); // parent directory

  private final Map<String, String> actual =
      new HashMap<>(Map.of("--listen 0.0.0.0", "--listen " + LOOPBACK));

  /** Starts with the addresses of nodes 1 to 3. */
  Addresses() {
    addNodes(List.of(1, 2, 3));
  }

  /** The addresses of nodes 1 to 3, without repetitions. */
  List<String> founders() {
    return Stream.of("kv1:9001", "kv2:9001", "kv3:9001").map(this::rewrite).distinct().toList();
  }

  /** Gives new ports to nodes, in ascending order as {@code --peers} needs them. */
  void addNodes(List<Integer> ids) {
    List<Integer> ports = Installation.freePorts(ids.size());
    for (int i = 0; i < ids.size(); i++) {
      addNode(ids.get(i), ports.get(i));
    }
  }

  /** Lets one node stand in for all three that the manual's clients use. */
  void useSingleNode() {
    int port = Installation.freePorts(1).get(0);
    List.of(1, 2, 3).forEach(id -> addNode(id, port));
  }

  /** In the manual, node 2 is either kv2:9001 or localhost:9002. */
  private void addNode(int id, int port) {
    int local = 9000 + id;
    actual.put("--id " + id + " --port 9001", "--id " + id + " --port " + port);
    actual.put("kv" + id + ":9001", LOOPBACK + ":" + port);
    actual.put("localhost:" + local, LOOPBACK + ":" + port);
    actual.put(Integer.toString(local), Integer.toString(port));
  }

  /** Gives a port to another server, such as {@code etcd1:2379}. */
  void add(String documented) {
    actual.put(documented, LOOPBACK + ":" + Installation.freePorts(1).get(0));
  }

  /** Replaces the known addresses in a text that the test itself wrote. */
  String rewrite(String text) {
    return ADDRESS
        .matcher(text)
        .replaceAll(
            found -> Matcher.quoteReplacement(actual.getOrDefault(found.group(), found.group())));
  }

  /**
   * Replaces the addresses in an example. Fails if it has others, or a path outside its directory.
   */
  String confine(Block example) {
    String rest =
        ADDRESS
            .matcher(example.text())
            .replaceAll(found -> actual.containsKey(found.group()) ? OWN : "$0");
    Matcher outside = OUTSIDE.matcher(rest);
    if (outside.find()) {
      throw new AssertionError(example.id() + " reaches outside the test: " + outside.group());
    }
    return rewrite(example.text());
  }
}
