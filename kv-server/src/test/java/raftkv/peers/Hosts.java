package raftkv.peers;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.net.NettyLoop;
import raftkv.ports.FormatLevel;
import raftkv.ports.PeerMessage;
import raftkv.raft.ClusterId;
import raftkv.raft.Incarnation;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.raft.Roster;

/** Transports at level 3 on loopback sockets, for tests in which the members change. */
final class Hosts {
  static final ClusterId RED = TwoNodes.RED;

  private static final long PING_NANOS = 20_000_000;

  /**
   * A node that is closed in this process can leave a half-open connection behind. Its peer must
   * give up that attempt well before a test stops waiting.
   */
  private static final long CONNECT_NANOS = 3_000_000_000L;

  private final List<TestLink> open = new ArrayList<>();
  private long runs;
  private long messages;

  /** The options and data of a node that is about to start. */
  final class Host {
    private final NodeId self;
    private final int port;
    private final TreeMap<NodeId, NodeAddress> addresses = new TreeMap<>();
    private @Nullable NodeAddress advertised;
    private List<NodeAddress> contacts = List.of();
    private List<NodeId> founders = List.of();
    private @Nullable Membership membership;
    private @Nullable ClusterId clusterId;
    private Incarnation incarnation = Incarnation.NONE;
    private NettyLoop.@Nullable Security security;
    private PeerSecurity peerSecurity = Secrets.NONE;
    private int pingsUnanswered = 1_000;

    private Host(int id, int port) {
      this.self = new NodeId(id);
      this.port = port;
      addresses.put(self, new NodeAddress("127.0.0.1", port));
    }

    Host peers(Map<Integer, Integer> ports) {
      ports.forEach((id, at) -> addresses.put(new NodeId(id), new NodeAddress("127.0.0.1", at)));
      return this;
    }

    Host advertise(int at) {
      advertised = new NodeAddress("127.0.0.1", at);
      return this;
    }

    Host join(int at) {
      contacts = List.of(new NodeAddress("127.0.0.1", at));
      return this;
    }

    Host founder() {
      founders = List.copyOf(addresses.keySet());
      return this;
    }

    /** Gives the node data with this membership, and the incarnation that founders have. */
    Host data(Membership known) {
      membership = known;
      clusterId = known.clusterId();
      return incarnation(original(self.value()));
    }

    Host incarnation(Incarnation own) {
      incarnation = own;
      return this;
    }

    Host tls(NettyLoop.Security own) {
      security = own;
      return this;
    }

    Host secret(PeerSecurity own) {
      peerSecurity = own;
      return this;
    }

    /** By default links outlast any pause of a busy machine. */
    Host impatient() {
      pingsUnanswered = 10;
      return this;
    }

    TestLink start() throws Exception {
      TestLink link = new TestLink(settings(), port, clusterId, security, peerSecurity);
      open.add(link);
      link.loop.execute(() -> link.transport.incarnationKnown(incarnation));
      if (membership != null) {
        link.loop.execute(() -> link.transport.requireLevel(3));
        commit(link, membership);
      }
      return link.start().onLoop(() -> link);
    }

    private PeerSettings settings() {
      PeerSettings.Limits usual = TestLink.LIMITS;
      PeerSettings.Limits limits =
          new PeerSettings.Limits(
              usual.inboundMessageBytes(),
              usual.queuedBytes(),
              CONNECT_NANOS,
              usual.redialNanos(),
              usual.redialNanos(),
              PING_NANOS,
              pingsUnanswered,
              usual.snapshotPieceBytes(),
              usual.snapshotBytesPerSecond(),
              usual.snapshotPatienceNanos());
      return new PeerSettings(
          self,
          addresses,
          advertised,
          0,
          contacts,
          founders,
          ++runs,
          "test",
          FormatLevel.SERVED.number(),
          TestLink.HEAP_BYTES,
          2,
          3,
          1,
          limits);
    }
  }

  /** A blank joiner, until it is given more. */
  Host node(int id, int port) {
    return new Host(id, port);
  }

  static Incarnation original(int id) {
    return new Incarnation(id, 1);
  }

  static String address(int port) {
    return "127.0.0.1:" + port;
  }

  /** The membership of these founders before any change. */
  static Membership founded(int... ids) {
    return new Membership(
        RED,
        IntStream.of(ids)
            .mapToObj(id -> new Membership.Named(new NodeId(id), original(id), false))
            .toList());
  }

  /** The membership after a CONFIG entry that lists these ids and ports. */
  static Membership listing(Membership before, long index, Map<Integer, Integer> ports) {
    List<Roster.Member> members = new ArrayList<>();
    ports.forEach(
        (id, port) -> members.add(new Roster.Member(new NodeId(id), address(port), false)));
    List<Roster.Removal> removed =
        before.allMembers().stream()
            .filter(node -> !ports.containsKey(node.value()))
            .map(node -> new Roster.Removal(node, index))
            .toList();
    return before.with(new Roster(index, members, removed));
  }

  static void append(TestLink node, Membership latest) {
    node.loop.execute(() -> node.transport.membershipChanged(latest));
  }

  static void commit(TestLink node, Membership committed) {
    append(node, committed);
    node.loop.execute(() -> node.transport.membershipCommitted(committed));
  }

  /** Repeats a message, as Raft does, until it has reached that process. */
  void deliver(TestLink from, int to, TestLink receiver) {
    PeerMessage message = new PeerMessage.DigestWanted(++messages);
    until(() -> {
      from.send(to, message);
      return receiver.messages.contains(message);
    });
  }

  static void until(Callable<Boolean> condition) {
    Awaitility.await()
        .pollInterval(Duration.ofMillis(5))
        .atMost(Duration.ofSeconds(TestLink.PATIENCE_SECONDS))
        .until(condition);
  }

  void closeAll() {
    open.forEach(TestLink::close);
    open.forEach(link -> assertThat(link.failures).isEmpty());
  }
}
