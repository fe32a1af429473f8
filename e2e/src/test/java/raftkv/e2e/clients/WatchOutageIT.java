package raftkv.e2e.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.e2e.cluster.Waiting.eventually;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.client.KvClient;
import raftkv.e2e.clients.EtcdWatchers.Spec;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.Link;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.PausedThread;
import raftkv.e2e.cluster.Waiting;
import raftkv.proto.etcd.election.ElectionGrpc;
import raftkv.proto.etcd.election.LeaderRequest;
import raftkv.proto.etcd.election.LeaderResponse;

/** What etcd's Go client and jetcd do with their watches when a node cannot serve them. */
@Tag("release")
class WatchOutageIT extends WatchFixture {
  private static final String CUT_OFF = "this node is cut off";
  private static final String STOPPED = "server stopped";
  private static final int LOCKS = 18;

  @Test
  void watchesResumeAfterAStopAStartWithoutQuorumAndARemoval() {
    NodeProcess node = create(3);
    start();
    Spec spec = new Spec(node);
    spec.requiresLeader = true;
    List<EtcdWatchers> clients = watch(spec);

    node.terminate();
    node.exitCode();
    cluster.without(node).forEach(NodeProcess::kill);
    node.start();
    clients.forEach(client -> client.awaitBreak("server is starting"));
    start();
    assertResumedAfter(STOPPED, clients);

    List<EtcdWatchers> left = watch(new Spec(node));
    etcdctl().run("member", "remove", "3");
    eventually("they retry")
        .until(() -> left.stream().allMatch(client -> client.breaks(STOPPED) > 40));
    assertThat(left).allMatch(client -> client.ended.isEmpty());
  }

  @Test
  void watchesResumeAfterAStuckNodeHasRecovered() throws Exception {
    NodeProcess node = create(3);
    int debugPort = Installation.freePorts(1).getFirst();
    node.startWith(Map.of("KV_HEAP", "192m", "KV_JAVA_OPTS", PausedThread.javaOption(debugPort)));
    start();
    List<EtcdWatchers> clients = watch(new Spec(node));

    PausedThread disk = PausedThread.of(debugPort, "kv-3-disk");
    // More than the leader sends ahead of a follower's disk.
    try (KvClient writer = Cluster.connectTo(cluster.node(1))) {
      IntStream.range(0, 20).forEach(i -> writer.put("other" + i, "x".repeat(1 << 20)));
    }
    clients.forEach(client -> client.awaitBreak("this node is stuck"));
    disk.resume();

    assertWorking(clients);
  }

  @Test
  void watchesResumeAfterTheNodeHasClosedASilentConnection() throws Exception {
    NodeProcess node = create(1);
    start();
    Link link = closeLater(new Link(node.port()));
    Spec spec = new Spec();
    spec.endpoints.add("localhost:" + link.port());
    List<EtcdWatchers> clients = watch(spec);

    link.limit(0);
    eventually("the node gives up").until(() -> metrics(node).contains("\nraftkv_watches 0"));
    link.limit(Long.MAX_VALUE);

    assertResumedAfter("", clients);
  }

  private static String metrics(NodeProcess node) throws IOException {
    try (InputStream page =
        URI.create("http://" + node.endpoint() + "/metrics").toURL().openStream()) {
      return new String(page.readAllBytes(), UTF_8);
    }
  }

  /** Each waiter chooses a node for its watch, so there are enough to expect some on node 3. */
  @Test
  void lockWaitersLeaveANodeThatIsCutOff() throws Exception {
    create(3);
    List<Link> links = linksOfNode3();
    start();
    Etcdctl healthy = new Etcdctl(List.of(cluster.node(1).endpoint()), directory);
    String holder = healthy.lease("600");
    List<Etcdctl.Running> waiters = new ArrayList<>();
    for (int i = 0; i < LOCKS; i++) {
      healthy.run("put", "lock/" + i + "/" + holder, "", "--lease=" + holder);
      waiters.add(etcdctl().start("lock", "lock/" + i));
      closeLater(waiters.getLast()::terminate);
    }
    healthy.awaitKeys("lock/", 2 * LOCKS);
    EtcdWatchers witness = go(new Spec(cluster.node(3)), 1);
    witness.awaitCreated();

    links.forEach(link -> link.limit(0));
    healthy.run("lease", "revoke", holder);

    IntStream.range(0, LOCKS).forEach(i -> waiters.get(i).awaitOutput("lock/" + i + "/"));
    witness.awaitBreak(CUT_OFF);
  }

  @Test
  void onlyWatchesThatRequireALeaderEndWithTheQuorum() throws Exception {
    NodeProcess node = create(3);
    start();
    List<EtcdWatchers> behindCompaction = watch(new Spec(node));
    etcdctl().run("put", "other", "value");
    etcdctl().run("compact", Long.toString(etcdctl().revisionOf("other")));
    List<EtcdWatchers> plain = watch(new Spec(node));
    Spec strict = new Spec(node);
    strict.requiresLeader = true;
    Spec early = new Spec(node);
    early.password = "not-needed-yet";
    EtcdWatchers withPassword = go(early, 20);
    withPassword.awaitCreated();
    List<EtcdWatchers> requiring = watch(strict);
    CompletableFuture<String> observed = observe(node);

    cluster.without(node).forEach(NodeProcess::kill);
    requiring.forEach(client -> client.awaitEnd("no leader"));
    eventually("Go's streams end twice")
        .until(() -> plain.get(0).breaks(CUT_OFF) > 1 && plain.get(1).breaks(CUT_OFF) > 1);
    start();

    assertWorking(plain);
    assertResumedAfter(CUT_OFF, List.of(withPassword));
    assertWorking(behindCompaction);
    assertThat(plain.getLast().breaks("")).isZero();
    assertThat(behindCompaction).allMatch(client -> client.breaks("") == 0);
    etcdctl().run("put", "chief/1", "elected");
    assertThat(observed).succeedsWithin(Waiting.PATIENCE).isEqualTo("elected");
  }

  @Test
  void watchesWithATokenSurviveALostQuorum() throws Exception {
    Path secret = Files.writeString(directory.resolve("secret"), "0123456789abcdef".repeat(4));
    NodeProcess node = create(3, "--cluster-secret-file", secret.toString());
    start();
    enableUsers();
    Spec spec = new Spec(node);
    spec.password = "password";
    List<EtcdWatchers> clients = watch(spec);

    cluster.without(node).forEach(NodeProcess::kill);
    // Without a token, this watch waits for the state that decides about it.
    go(new Spec(node), 1).awaitBreak(CUT_OFF);
    start();

    assertWorking(clients);
    assertThat(clients).allMatch(client -> client.breaks("") == 0);
  }

  /** Returns the first leader of the election "chief". jetcd's observer would require a leader. */
  private CompletableFuture<String> observe(NodeProcess node) {
    ManagedChannel channel =
        Grpc.newChannelBuilder(node.endpoint(), InsecureChannelCredentials.create()).build();
    closeLater(channel::shutdownNow);
    LeaderRequest name =
        LeaderRequest.newBuilder().setName(ByteString.copyFromUtf8("chief")).build();
    Iterator<LeaderResponse> leaders = ElectionGrpc.newBlockingStub(channel).observe(name);
    return CompletableFuture.supplyAsync(
        () -> leaders.next().getKv().getValue().toStringUtf8(), Thread::startVirtualThread);
  }
}
