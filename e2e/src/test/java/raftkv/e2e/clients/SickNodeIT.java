package raftkv.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static raftkv.e2e.clients.JetcdClient.bytes;
import static raftkv.e2e.cluster.Waiting.eventually;

import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.Observers;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.KvClient;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.Link;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.PausedThread;
import raftkv.e2e.cluster.Program;
import raftkv.proto.kv.v1.StatusResponse;

/**
 * etcdctl and jetcd, unchanged, on the client ports of three nodes, of which node 3 falls sick.
 * Both clients have watches and leases of 10 s.
 */
@Tag("release")
class SickNodeIT {
  private static final Duration SHEDDING = Duration.ofSeconds(5);
  private static final Duration OUTAGE = Duration.ofSeconds(Long.getLong("test.outage", 120));
  private static final List<String> TIMEOUTS =
      List.of("--election-timeout-min-ms", "700", "--election-timeout-max-ms", "1000");
  private static final GetOption PREFIX = GetOption.builder().isPrefix(true).build();
  private static final int CALLS = 15;
  private static final int STREAMS = 6;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final int debugPort = Installation.freePorts(1).get(0);
  private final AtomicInteger jetcdEvents = new AtomicInteger();
  private final List<Etcdctl.Running> watches = new ArrayList<>();
  private final List<Etcdctl.Running> keepAlives = new ArrayList<>();

  /** The one to node 3, then those from it. */
  private final List<Link> links = new ArrayList<>();

  private Cluster cluster;
  private NodeProcess sick;
  private Etcdctl etcdctl;
  private Client jetcd;

  @AfterEach
  void close() throws IOException {
    watches.forEach(Etcdctl.Running::terminate);
    keepAlives.forEach(Etcdctl.Running::terminate);
    if (jetcd != null) {
      jetcd.close();
    }
    cluster.close();
    for (Link link : links) {
      link.close();
    }
  }

  @Test
  void memberThatStartsWithoutPeersFailsNoCall() throws Exception {
    start();
    sick.kill();
    links.forEach(link -> link.limit(0));
    sick.start();
    cluster.awaitValue("its status", () -> cluster.status(sick));

    assertClientsAreServed();
  }

  @Test
  void removedMember() throws Exception {
    start();
    etcdctl.run("member", "remove", "3");

    assertShedsInTime();
  }

  @Test
  void memberWhoseDiskHangs() throws Exception {
    start();
    PausedThread disk = PausedThread.of(debugPort, "kv-3-disk");
    new Etcdctl(List.of(cluster.node(1).endpoint()), directory).run("put", "other", "value");

    assertShedsInTime();
    disk.resume();
    cluster.awaitHealthy();
  }

  @Test
  void memberThatIsFarBehind() throws Exception {
    start();
    links.get(0).limit(2_000_000);
    try (KvClient writer = Cluster.connectTo(cluster.node(1))) {
      for (int i = 0; i < 700; i++) {
        writer.put("bulk/" + i, "x".repeat(100_000));
      }
    }
    eventually("it lags")
        .until(
            () -> cluster.status(sick),
            status -> status != null && status.getCondition().startsWith("recovering"));

    assertShedsInTime();
  }

  @Test
  void withTheOptionAMemberThatIsCutOff() throws Exception {
    start("--shed-without-leader", "yes");
    links.forEach(link -> link.limit(0));

    assertShedsInTime();
  }

  @Test
  void staleReadsAndLeasesSurviveALostQuorum() throws Exception {
    start();
    cluster.without(sick).forEach(NodeProcess::kill);
    GetOption stale = GetOption.builder().withSerializable(true).build();

    await()
        .during(OUTAGE)
        .atMost(OUTAGE.plusMinutes(1))
        .pollInterval(Duration.ofSeconds(1))
        .failFast(this::hasShed)
        .until(() ->
            etcdctl.call("", "get", "leased/etcdctl0", "--consistency=s").out().contains("held")
                && jetcd.getKVClient().get(bytes("leased/jetcd0"), stale).get().getCount() == 1);
    String kvCli = Installation.launcher("kv-cli").toString();
    List<String> status =
        List.of(kvCli, "--endpoints", String.join(",", cluster.endpoints()), "status");
    assertThat(Program.run(directory, Map.of(), Duration.ofMinutes(1), status).out())
        .contains("no leader");

    cluster.startAll();
    cluster.awaitHealthy();
    // Both clients stop renewing after one TTL without a response. The cluster has kept the leases.
    for (KeyValue held : jetcd.getKVClient().get(bytes("leased/"), PREFIX).get().getKvs()) {
      keepAlive(held.getLease());
    }
    assertLeasesLive();
  }

  private void start(String... options) throws Exception {
    cluster =
        Cluster.of(3, directory, Stream.concat(TIMEOUTS.stream(), Stream.of(options)).toList());
    cluster.nodes().forEach(NodeProcess::useClientPort);
    sick = cluster.node(3);
    connectThroughLinks();
    sick.startWith(
        Map.of(
            "KV_HEAP",
            "192m",
            "KV_JAVA_OPTS",
            "-XX:TieredStopAtLevel=1 " + PausedThread.javaOption(debugPort)));
    cluster.startAll();
    cluster.awaitHealthy();
    cluster.makeLeader(cluster.node(1));
    etcdctl = new Etcdctl(cluster.endpoints(), directory);
    jetcd = JetcdClient.connect(cluster.endpoints());
    watchAndLease();
  }

  private void connectThroughLinks() throws IOException {
    for (int id : List.of(3, 1, 2)) {
      links.add(new Link(cluster.node(id).port()));
    }
    String peers = "%d=localhost:%d,%d=localhost:%d";
    cluster
        .node(1)
        .usePeers(
            String.format(Locale.ROOT, peers, 2, cluster.node(2).port(), 3, links.get(0).port()));
    cluster
        .node(2)
        .usePeers(
            String.format(Locale.ROOT, peers, 1, cluster.node(1).port(), 3, links.get(0).port()));
    sick.usePeers(
        String.format(Locale.ROOT, peers, 1, links.get(1).port(), 2, links.get(2).port()));
  }

  /** The clients choose a node for each stream, so there are enough to expect one on node 3. */
  private void watchAndLease() throws Exception {
    long revision =
        jetcd.getKVClient().put(bytes("key"), bytes("before")).get().getHeader().getRevision();
    for (int i = 0; i < STREAMS; i++) {
      watches.add(etcdctl.start("watch", "key", "--rev=" + revision).awaitOutput("before"));
      String lease = etcdctl.lease("10");
      etcdctl.run("put", "leased/etcdctl" + i, "held", "--lease=" + lease);
      keepAlives.add(etcdctl.start("lease", "keep-alive", lease));

      WatchOption fromThere = WatchOption.builder().withRevision(revision + 1).build();
      jetcd
          .getWatchClient()
          .watch(
              bytes("key"),
              fromThere,
              response -> jetcdEvents.addAndGet(response.getEvents().size()));
      long id = jetcd.getLeaseClient().grant(10).get().getID();
      jetcd
          .getKVClient()
          .put(
              bytes("leased/jetcd" + i), bytes("held"), PutOption.builder().withLeaseId(id).build())
          .get();
      keepAlive(id);
    }
  }

  private void keepAlive(long lease) {
    jetcd.getLeaseClient().keepAlive(lease, Observers.<LeaseKeepAliveResponse>builder().build());
  }

  private boolean hasShed() {
    StatusResponse status = cluster.status(sick);
    return status != null && status.getClientPortClosed();
  }

  private void assertShedsInTime() throws Exception {
    await().atMost(SHEDDING).until(this::hasShed);
    assertClientsAreServed();
  }

  private void assertClientsAreServed() throws Exception {
    for (int i = 0; i < CALLS; i++) {
      Etcdctl.Result put = etcdctl.call("", "put", "other", "value");
      assertThat(put.exitCode()).as(put.err()).isZero();
      jetcd.getKVClient().put(bytes("other"), bytes("value")).get(30, TimeUnit.SECONDS);
    }
    etcdctl.run("put", "key", "after");
    watches.forEach(each -> each.awaitOutput("after"));
    eventually("jetcd's watches see the write").until(() -> jetcdEvents.get() == STREAMS);

    assertLeasesLive();
  }

  /** Takes longer than a lease that is not renewed would last. */
  private void assertLeasesLive() {
    etcdctl.run("put", "unrenewed", "value", "--lease=" + etcdctl.lease("11"));
    etcdctl.awaitKeys("unrenewed", 0);
    assertThat(etcdctl.run("get", "leased/", "--prefix", "--count-only", "-w", "fields"))
        .contains("\"Count\" : " + 2 * STREAMS);
  }
}
