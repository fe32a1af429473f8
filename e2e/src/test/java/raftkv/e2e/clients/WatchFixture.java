package raftkv.e2e.clients;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.KvClient;
import raftkv.e2e.clients.EtcdWatchers.Spec;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Link;
import raftkv.e2e.cluster.NodeProcess;

/** For the tests of the table "When a watch ends" in docs/etcd.md. */
abstract class WatchFixture {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  Cluster cluster;

  private final Deque<AutoCloseable> opened = new ArrayDeque<>();

  @AfterEach
  final void closeAll() throws Exception {
    for (AutoCloseable each : opened) {
      each.close();
    }
  }

  final <T extends AutoCloseable> T closeLater(T resource) {
    opened.push(resource);
    return resource;
  }

  /** Creates the cluster without starting it, and returns its last node. */
  final NodeProcess create(int size, String... options) {
    List<String> all =
        Stream.concat(Cluster.PATIENT_ELECTIONS.stream(), Stream.of(options)).toList();
    cluster = closeLater(Cluster.of(size, directory, all));
    return cluster.node(size);
  }

  /** Node 1 leads. */
  final void start() {
    cluster.startAll();
    cluster.awaitHealthy();
    cluster.makeLeader(cluster.node(1));
  }

  /** Returns the links that carry all traffic between node 3 and its peers, from the next start. */
  final List<Link> linksOfNode3() throws IOException {
    List<Link> links = new ArrayList<>();
    for (NodeProcess node : cluster.nodes()) {
      links.add(closeLater(new Link(node.port())));
    }
    String toThird = ",3=localhost:" + links.get(2).port();
    cluster.node(1).usePeers("2=" + cluster.node(2).memberEndpoint() + toThird);
    cluster.node(2).usePeers("1=" + cluster.node(1).memberEndpoint() + toThird);
    cluster
        .node(3)
        .usePeers("1=localhost:" + links.get(0).port() + ",2=localhost:" + links.get(1).port());
    return links;
  }

  final EtcdWatchers go(Spec spec, int watches) {
    return closeLater(EtcdWatchers.go(spec)).add(watches);
  }

  final EtcdWatchers jetcd(Spec spec, int watches) {
    return closeLater(EtcdWatchers.jetcd(spec)).add(watches);
  }

  /** Go's client with one watch and with 20, and last jetcd with 20. */
  final List<EtcdWatchers> request(Spec spec) {
    return List.of(go(spec, 1), go(spec, 20), jetcd(spec, 20));
  }

  /** The same, once all are created. */
  final List<EtcdWatchers> watch(Spec spec) {
    List<EtcdWatchers> clients = request(spec);
    clients.forEach(EtcdWatchers::awaitCreated);
    return clients;
  }

  /** Puts a watched key, and returns the revision. */
  final long put(String value) {
    try (KvClient client = cluster.connect()) {
      return client.put("k", value).modIndex();
    }
  }

  /** Each client's stream has ended with that error, and all its watches still work. */
  final void assertResumedAfter(String error, List<EtcdWatchers> clients) {
    clients.forEach(client -> client.awaitBreak(error));
    assertWorking(clients);
  }

  final void assertWorking(List<EtcdWatchers> clients) {
    String value = Long.toString(System.nanoTime());
    put(value);
    clients.forEach(client -> client.awaitValue(value));
  }

  /** The user "app" has the password "password", and the role root. */
  final void enableUsers() {
    for (String user : List.of("root:root", "app:password")) {
      etcdctl().run("user", "add", user);
      etcdctl().run("user", "grant-role", user.substring(0, user.indexOf(':')), "root");
    }
    etcdctl().run("auth", "enable");
    cluster.useRoot("root");
  }

  final Etcdctl etcdctl() {
    return new Etcdctl(cluster.endpoints(), directory);
  }
}
