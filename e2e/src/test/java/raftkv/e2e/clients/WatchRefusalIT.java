package raftkv.e2e.clients;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.e2e.cluster.Waiting.eventually;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.client.KvClient;
import raftkv.client.TlsConfig;
import raftkv.e2e.clients.EtcdWatchers.Spec;
import raftkv.e2e.cluster.Link;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.tls.ExternalCa;
import raftkv.tls.ExternalCa.Usage;
import raftkv.tls.TlsFiles;

/** What etcd's Go client and jetcd do with a watch that its request, rights or data rule out. */
@Tag("release")
class WatchRefusalIT extends WatchFixture {
  private static final String[] SHORT_LOG = {
    "--snapshot-log-bytes", "4000000", "--retained-log-bytes", "100000"
  };

  /** Watchers report a value's first 20 characters. */
  private static final String MARK = "this gets damaged 01";

  @Test
  void anInvalidOrCompactedWatchEnds() {
    NodeProcess node = create(1);
    start();
    Spec empty = new Spec(node);
    empty.end = "a";
    Spec oversized = new Spec(node);
    oversized.endPadding = 5 << 20;
    Spec compacted = new Spec(node);
    compacted.from = put("first");
    etcdctl().run("compact", Long.toString(put("second")));

    go(empty, 1).awaitEnd("range is empty");
    go(empty, 20).awaitEnd("range is empty");
    jetcd(empty, 20).awaitEnd("failed to create");
    request(oversized).forEach(client -> client.awaitEnd("the limit is 4194304"));
    request(compacted).forEach(client -> client.awaitEnd("compacted"));
  }

  @Test
  void aRevisionAboveTheLargestResponseEndsItsWatches() {
    NodeProcess node = create(1);
    node.startWith(Map.of("KV_HEAP", "192m", "KV_DIRECT", "64m"));
    start();
    try (KvClient client = cluster.connect()) {
      for (int i = 0; i < 30; i++) {
        client.put("k" + i, "x".repeat(1 << 20));
      }
    }
    Spec spec = new Spec(node);
    spec.withPrevious = true;
    List<EtcdWatchers> clients = watch(spec);

    etcdctl().run("del", "k", "--prefix");

    eventually("Go's watches end")
        .until(() -> clients.get(0).ended.size() + clients.get(1).ended.size() == 21);
    clients.getLast().awaitEnd("KV_DIRECT");
  }

  @Test
  void watchesResumeWithANewTokenAndEndWithoutPermission() {
    NodeProcess node = create(1);
    start();
    enableUsers();
    Spec spec = new Spec(node);
    spec.password = "password";
    List<EtcdWatchers> clients = watch(spec);

    etcdctl()
        .runWith("password\n", "--user=root:root", "user", "passwd", "app", "--interactive=false");
    assertResumedAfter("invalid auth token", clients);

    etcdctl().run("--user=root:root", "user", "revoke-role", "app", "root");
    eventually("Go's watches end")
        .until(() -> clients.get(0).ended.size() + clients.get(1).ended.size() == 21);
    clients.getLast().awaitEnd("permission denied");

    List<EtcdWatchers> denied = request(spec);
    denied.subList(0, 2).forEach(client -> client.awaitEnd("permission denied"));
    EtcdWatchers jetcd = denied.getLast();
    jetcd.awaitBreak("permission denied");
    etcdctl().run("--user=root:root", "user", "grant-role", "app", "root");
    jetcd.awaitCreated();
  }

  @Test
  void aCertificateThatIsNotAllowedEndsTheWatch() {
    NodeProcess node = create(1);
    ExternalCa ca = ExternalCa.root("root");
    TlsFiles own =
        ca.issue("CN=kv1", Usage.BOTH, "dns:localhost", "ip:127.0.0.1")
            .write(directory.resolve("own"));
    node.install(
        null,
        "--tls-cert=" + own.certificate(),
        "--tls-key=" + own.key(),
        "--tls-ca=" + own.authorities(),
        "--tls-allowed-names=allowed");
    cluster.useTls(client(ca, "allowed"));
    start();
    Spec spec = new Spec(node);
    spec.tls = client(ca, "stranger");

    request(spec).forEach(client -> client.awaitEnd("not in --tls-allowed-names"));
  }

  private TlsConfig client(ExternalCa ca, String name) {
    TlsFiles files = ca.issue("CN=" + name, Usage.CLIENT).write(directory.resolve(name));
    return TlsConfig.of(files.authorities(), files.certificate(), files.key());
  }

  @Test
  void watchesOutlastASlowRepair() throws IOException {
    NodeProcess node = create(3, SHORT_LOG);
    List<Link> links = linksOfNode3();
    Spec spec = startWithDamage(node);
    links.forEach(link -> link.limit(250_000));

    List<EtcdWatchers> clients = request(spec);

    clients.forEach(client -> client.awaitValue(MARK));
    assertThat(clients).allMatch(client -> client.breaks("") > 0);
  }

  @Test
  void aValueWithoutAnIntactCopyEndsItsWatches() throws IOException {
    List<EtcdWatchers> clients = request(startWithDamage(create(1, SHORT_LOG)));

    eventually("Go's watches end")
        .until(() -> clients.get(0).ended.size() + clients.get(1).ended.size() == 21);
    clients.getLast().awaitEnd("is damaged");
  }

  /** Returns a watch that begins with the damaged value. The restart empties the node's cache. */
  private Spec startWithDamage(NodeProcess node) throws IOException {
    start();
    Spec spec = new Spec(node);
    spec.from = put(MARK + "x".repeat(1 << 20));
    try (KvClient client = cluster.connect()) {
      for (int i = 0; i < 60; i++) {
        client.put("other" + i, "x".repeat(1 << 20));
      }
    }
    Path file = cluster.awaitValue("a value file", () -> fileWithMark(node));
    node.terminate();
    node.exitCode();
    String content = Files.readString(file, ISO_8859_1);
    Files.writeString(file, content.replace(MARK, MARK.replace('1', '2')), ISO_8859_1);
    start();
    return spec;
  }

  private static @Nullable Path fileWithMark(NodeProcess node) throws IOException {
    try (Stream<Path> files = Files.list(node.dataDirectory())) {
      for (Path file :
          files.filter(it -> it.getFileName().toString().startsWith("values-")).toList()) {
        if (Files.readString(file, ISO_8859_1).contains(MARK)) {
          return file;
        }
      }
    }
    return null;
  }
}
