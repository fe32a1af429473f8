package raftkv.e2e.clients;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static raftkv.e2e.cluster.Waiting.PATIENCE;
import static raftkv.e2e.cluster.Waiting.eventually;

import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.e2e.clients.EtcdWatchers.Spec;
import raftkv.e2e.cluster.NodeProcess;

/**
 * What etcd's Go client and jetcd do on a node without room. With a heap of 128 MiB, it has room
 * for 4,096 streams and 16 MiB of watches, and one client may have half of that.
 */
@Tag("release")
class WatchRoomIT extends WatchFixture {
  private static final String NO_STREAM = "too many streams";
  private static final String NO_WATCH = "watches on this node";

  /** A watch with this padding counts as 256 KiB. */
  private static final int LARGE = (256 << 10) - 1_026;

  private static final byte[] HTTP2_GREETING =
      "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0".getBytes(US_ASCII);

  private NodeProcess startSmall(int size) {
    NodeProcess last = create(size);
    last.limitHeap("128m");
    start();
    return last;
  }

  @Test
  void withoutRoomForAStreamGoMovesAndJetcdRetries() {
    NodeProcess full = startSmall(3);
    List<EtcdWatchers> crowd =
        Stream.generate(() -> jetcd(new Spec(full), 2_048)).limit(2).toList();
    crowd.forEach(EtcdWatchers::awaitCreated);
    Spec anywhere = new Spec(cluster.node(1), cluster.node(2), full);
    List<EtcdWatchers> moving = Stream.generate(() -> go(anywhere, 20)).limit(18).toList();
    moving.forEach(EtcdWatchers::awaitCreated);
    Spec pinned = new Spec(full);
    pinned.from = put("before");
    List<EtcdWatchers> retrying = request(pinned);

    cluster.node(2).kill();

    assertWorking(moving);
    assertThat(moving).anyMatch(client -> client.breaks(NO_STREAM) > 0);
    retrying.forEach(client -> client.awaitBreak(NO_STREAM));
    full.awaitLog("no room for a watch", "KV_HEAP");
    full.awaitLog("the largest clients", "4096 of ", " streams: ", "agent=\"grpc-java");
    crowd.getFirst().close();
    assertWorking(retrying);
  }

  @Test
  void withoutRoomForAWatchOnlyAnOldStreamLosesIt() {
    NodeProcess node = startSmall(1);
    Spec large = new Spec(node);
    large.endPadding = LARGE;
    large.from = put("before");
    EtcdWatchers old = go(large, 1);
    old.awaitCreated();
    List<EtcdWatchers> crowd = new ArrayList<>(List.of(go(large, 30), go(large, 28)));
    crowd.forEach(EtcdWatchers::awaitCreated);

    EtcdWatchers young = go(large, 20);
    await("the young stream retries, while the old one ages")
        .atMost(PATIENCE.multipliedBy(2))
        .until(
            () -> young.breaks(NO_WATCH) > Duration.ofSeconds(30).dividedBy(Duration.ofSeconds(2)));
    assertThat(young.created).hasSizeGreaterThanOrEqualTo(5);
    assertThat(young.ended).isEmpty();
    young.close();

    crowd.add(go(large, 5));
    crowd.getLast().awaitCreated();
    old.add(1).awaitEnd(NO_WATCH, 1);
    node.awaitLog("refused ", "method=etcdserverpb.Watch/Watch", NO_WATCH);
    node.awaitLog("the largest clients", " watches: ", "agent=\"grpc-go");
    List<EtcdWatchers> retrying = request(large);
    retrying.forEach(client -> client.awaitBreak(NO_WATCH));

    crowd.forEach(EtcdWatchers::close);
    put("after");
    retrying.forEach(client -> client.awaitValue("after"));
    old.awaitValue("after", 1);
    assertThat(old.breaks("")).isZero();
  }

  @Test
  void aClientWithMoreThanAnyNodeAdmitsKeepsWhatFits() {
    NodeProcess node = startSmall(1);
    Spec large = new Spec(node);
    large.endPadding = LARGE;
    EtcdWatchers go = go(large, 40);
    EtcdWatchers jetcd = jetcd(new Spec(node), 2_068);

    go.awaitEnd("watches on this stream", 8);
    jetcd.awaitEnd(NO_STREAM, 20);
    eventually("the others are created").until(() -> jetcd.created.size() == 2_048);
    put("value");

    go.awaitValue("value", 32);
    jetcd.awaitValue("value", 2_048);
    assertThat(go.breaks("")).isZero();
    assertThat(jetcd.breaks("")).isEqualTo(20);
    node.awaitLog("refused ", "TOO_MANY_STREAMS", "method=etcdserverpb.Watch/Watch");
  }

  @Test
  void withoutRoomForAConnectionBothRetry() throws Exception {
    NodeProcess node = create(1);
    node.limitOpenFiles(160);
    start();
    Spec spec = new Spec(node);
    spec.from = put("before");
    List<Socket> idle = new ArrayList<>();
    int places =
        cluster.awaitValue("a status", () -> cluster.status(node)).getMaxClientConnections();
    for (int i = 0; i < places; i++) {
      idle.add(closeLater(new Socket("localhost", node.port())));
      idle.getLast().getOutputStream().write(HTTP2_GREETING);
    }

    List<EtcdWatchers> clients = request(spec);
    clients.forEach(client -> client.awaitBreak("connections"));
    node.awaitLog("the largest clients", " connections: address=127.0.0.1 agent=\"\"");
    for (Socket socket : idle) {
      socket.close();
    }

    assertWorking(clients);
  }
}
