package raftkv.peers;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.peers.Hosts.address;
import static raftkv.peers.Hosts.founded;
import static raftkv.peers.Hosts.listing;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.net.NettyLoop;
import raftkv.net.TestPorts;
import raftkv.ports.Probe;
import raftkv.ports.Transport;
import raftkv.raft.Bytes;
import raftkv.raft.Incarnation;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.tls.CallerRules;
import raftkv.tls.TestCertificates;

/** Probes, joins and forwarded membership requests. */
@Timeout(60)
final class MemberCallsTest {
  private static final long PATIENCE_NANOS = 20_000_000_000L;
  private static final NodeId ONE = new NodeId(1);

  private final Hosts hosts = new Hosts();
  private final int port1 = TestPorts.next();
  private final int port2 = TestPorts.next();
  private final Membership pair = listing(founded(1, 2), 5, Map.of(1, port1, 2, port2));

  @AfterEach
  void closeAll() {
    hosts.closeAll();
  }

  @Test
  void probeFindsWhoListensAtAnAddress() throws Exception {
    TestLink one = hosts.node(1, port1).data(founded(1)).start();
    assertThat(probe(one, address(port2))).isEqualTo(new Probe.Unanswered("refused"));
    assertThat(probe(one, "kv4").toString()).contains("'kv4' needs a port");

    TestLink blank = hosts.node(4, port2).start();

    assertThat(probe(one, address(port2)))
        .isEqualTo(
            new Probe.Answered(new NodeId(4), null, Incarnation.NONE, TestLink.HEAP_BYTES, 8));
    assertThat(probe(blank, address(port1)))
        .isEqualTo(new Probe.Answered(ONE, Hosts.RED, Hosts.original(1), TestLink.HEAP_BYTES, 8));
  }

  @Test
  void callsAboveTheLimitFailAtOnceAndLaterOnesSucceed() throws Exception {
    TestLink one = hosts.node(1, port1).data(founded(1)).start();
    List<Probe> probes = new ArrayList<>();

    one.loop.execute(() -> {
      for (int i = 0; i <= MemberClient.MAX_CONNECTIONS; i++) {
        one.transport.probe(address(port2), probes::add);
      }
    });

    Hosts.until(() -> one.onLoop(probes::size) > MemberClient.MAX_CONNECTIONS);
    assertThat(probes).containsOnlyOnce(new Probe.Unanswered("too many calls"));
    assertThat(probe(one, address(port1))).isInstanceOf(Probe.Answered.class);
  }

  @Test
  void joinNeedsNoLinkAndIsBoundedInSize() throws Exception {
    TestLink one = hosts.node(1, port1).data(founded(1)).start();
    TestLink joiner = hosts.node(4, port2).start();

    assertThat(join(joiner, Transport.MAX_MEMBER_REQUEST_BYTES).get().toByteArray())
        .containsExactly(42);
    assertThat(join(joiner, Transport.MAX_MEMBER_REQUEST_BYTES + 1).toString())
        .contains("too large");

    assertThat(one.notices).containsExactly("join of 4, 262144 bytes");
    assertThat(one.events).isEmpty();
  }

  @Test
  void forwardedRequestIsAnsweredRefusedOrUnknown() throws Exception {
    TestLink two = hosts.node(2, port2).data(pair).start();
    assertThat(forward(two).isRefusedFor(Refusal.Reason.NOT_READY)).isTrue();

    TestLink one = hosts.node(1, port1).data(pair).start();
    hosts.deliver(two, 1, one);
    assertThat(forward(two).get().toByteArray()).containsExactly(42);

    one.onMemberRequest = answer -> answer.accept(Outcome.refused(Refusal.overloaded("a queue")));
    assertThat(forward(two).isRefusedFor(Refusal.Reason.NOT_READY)).isTrue();

    one.onMemberRequest = answer -> two.loop.execute(two.transport::close);
    assertThat(forward(two).isRefusedFor(Refusal.Reason.OUTCOME_UNKNOWN)).isTrue();
  }

  /** Safety rule 13.16: a node's certificate must not let it remove other nodes. */
  @Test
  void onlyMembersForwardRequests() throws Exception {
    TestLink one = hosts.node(1, port1).data(founded(1)).start();
    TestLink two = hosts.node(2, port2).data(pair).start();
    hosts.deliver(two, 1, one);

    assertThat(forward(two).toString()).contains("node 2 is not a member");
    assertThat(one.notices).isEmpty();
  }

  /** Safety rule 13.16. */
  @Test
  void certificateAuthorizesJoiningUnderItsOwnIdOnly() throws Exception {
    TestLink one = hosts.node(1, port1).data(founded(1)).tls(tls(1, false)).start();
    TestLink two = hosts.node(2, port2).tls(tls(2, false)).start();
    TestLink mistyped = hosts.node(3, TestPorts.next()).tls(tls(2, false)).start();

    assertThat(join(two, 1).isDone()).isTrue();
    assertThat(join(mistyped, 1).toString()).contains("in the name of node 3");
    assertThat(one.notices).containsExactly("join of 2, 1 bytes");
  }

  @Test
  void nodeWithOptionalTlsJoinsAClusterWithoutIt() throws Exception {
    hosts.node(1, port1).data(founded(1)).start();
    TestLink optional = hosts.node(2, port2).tls(tls(2, true)).start();
    TestLink strict = hosts.node(3, TestPorts.next()).tls(tls(3, false)).start();

    assertThat(join(optional, 1).isDone()).isTrue();
    assertThat(join(strict, 1).isDone()).isFalse();
  }

  private static NettyLoop.Security tls(int node, boolean isOptional) {
    return new NettyLoop.Security(
        TestCertificates.ofNode("node" + node, node), CallerRules.DEFAULT, isOptional, false);
  }

  private static Probe probe(TestLink from, String address) throws Exception {
    return from.await(answer -> from.transport.probe(address, answer));
  }

  private Outcome<Bytes> join(TestLink from, int bytes) throws Exception {
    Bytes body = Bytes.wrap(new byte[bytes]);
    return from.await(answer -> from.transport.join(address(port1), body, PATIENCE_NANOS, answer));
  }

  private static Outcome<Bytes> forward(TestLink from) throws Exception {
    return from.await(
        answer -> from.transport.forwardMemberRequest(ONE, Bytes.EMPTY, PATIENCE_NANOS, answer));
  }
}
