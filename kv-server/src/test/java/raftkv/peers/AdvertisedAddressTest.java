package raftkv.peers;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.peers.Hosts.address;
import static raftkv.peers.Hosts.founded;
import static raftkv.peers.Hosts.listing;

import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.net.TestPorts;
import raftkv.raft.Incarnation;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;

/** The membership records node 1 at its --advertise, which peers cannot reach. */
@Timeout(60)
final class AdvertisedAddressTest {
  private final Hosts hosts = new Hosts();
  private final int forClients = TestPorts.next();
  private final int port1 = TestPorts.next();
  private final int port2 = TestPorts.next();
  private final int port3 = TestPorts.next();
  private final Membership recorded =
      listing(founded(1, 2), 5, Map.of(1, forClients, 2, port2, 3, port3));

  @AfterEach
  void closeAll() {
    hosts.closeAll();
  }

  @Test
  void joinerRepliesToTheLeadersEntryInPeers() throws Exception {
    TestLink one = hosts.node(1, port1).advertise(forClients).data(recorded).start();
    TestLink joiner = hosts.node(3, port3).start();

    hosts.deliver(one, 3, joiner);
    hosts.deliver(joiner, 1, one);
  }

  @Test
  void nodeThatDoesNotKnowItsAddressPassesOnWhereAMemberDialsIt() throws Exception {
    Map<Integer, Integer> wrongGuess = Map.of(1, TestPorts.next());
    TestLink one =
        hosts.node(1, port1).peers(wrongGuess).advertise(forClients).data(recorded).start();
    TestLink joiner = hosts.node(3, port3).start();
    hosts.deliver(one, 3, joiner);

    hosts.node(2, port2).peers(Map.of(1, port1)).data(recorded).start();

    hosts.deliver(joiner, 1, one);
    assertThat(reachedAt(one)).isEqualTo(address(port1));
  }

  /** Safety rule 13.15. */
  @Test
  void wipedNodeQualifiesForAdmissionByAdvertisingTheRecordedAddress() throws Exception {
    assertThat(reachedAt(hosts.node(1, port1).advertise(forClients)))
        .isEqualTo(address(forClients));
  }

  /** A replaced machine may have been given the list that names its successor. */
  @Test
  void itsOwnEntryInPeersDoesNotQualifyIt() throws Exception {
    assertThat(reachedAt(hosts.node(1, port1).peers(Map.of(1, forClients))))
        .isEqualTo(address(port1));
  }

  private String reachedAt(Hosts.Host wiped) throws Exception {
    TestLink one = wiped.data(recorded).incarnation(new Incarnation(99, 99)).start();
    TestLink two = hosts.node(2, port2).peers(Map.of(1, port1)).data(recorded).start();
    hosts.deliver(one, 2, two);
    hosts.deliver(two, 1, one);
    return reachedAt(two);
  }

  private static String reachedAt(TestLink viewer) throws Exception {
    return viewer.onLoop(() -> String.valueOf(viewer.transport.reachedAt(new NodeId(1))));
  }
}
