package raftkv.peers;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.peers.Hosts.founded;
import static raftkv.peers.Hosts.listing;
import static raftkv.peers.Hosts.until;

import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.net.TestPorts;
import raftkv.raft.ClusterId;
import raftkv.raft.Membership;

/** Safety rule 13.6: a foreign cluster lists an absent node 3 where a blank node 3 starts. */
@Timeout(60)
final class ExpectedClusterTest {
  private static final String REFUSED = "refused: does not fit";

  private final Hosts hosts = new Hosts();
  private final int ownPort = TestPorts.next();
  private final int foreignPort = TestPorts.next();
  private final int blankPort = TestPorts.next();
  private final Membership withBlank = listing(founded(1), 5, Map.of(1, ownPort, 3, blankPort));

  @AfterEach
  void closeAll() {
    hosts.closeAll();
  }

  @Test
  void joinerAcceptsOnlyTheClusterAtItsJoinAddress() throws Exception {
    TestLink own = hosts.node(1, ownPort).data(founded(1)).start();
    TestLink blank = hosts.node(3, blankPort).join(ownPort).start();

    assertForeignIsRefused();

    Hosts.append(own, withBlank);
    hosts.deliver(own, 3, blank);
    hosts.deliver(blank, 1, own);
  }

  @Test
  void joinerWaitsUntilItsJoinAddressResponds() throws Exception {
    TestLink blank = hosts.node(3, blankPort).join(ownPort).start();

    assertForeignIsRefused();

    TestLink own = hosts.node(1, ownPort).data(withBlank).start();
    hosts.deliver(own, 3, blank);
  }

  @Test
  void joinPrevailsOverPeersLeftFromTheOtherCluster() throws Exception {
    hosts.node(1, ownPort).data(founded(1)).start();
    TestLink blank =
        hosts.node(3, blankPort).peers(Map.of(2, foreignPort)).founder().join(ownPort).start();

    assertForeignIsRefused();

    until(() -> blank.linkState(2).equals(REFUSED));
    assertThat(blank.events).isEmpty();
  }

  @Test
  void wipedFounderAcceptsOnlyTheClusterOfItsPeers() throws Exception {
    TestLink own = hosts.node(1, ownPort).data(withBlank).start();
    TestLink blank = hosts.node(3, blankPort).peers(Map.of(1, ownPort)).founder().start();

    assertForeignIsRefused();

    hosts.deliver(own, 3, blank);
  }

  @Test
  void wipedFounderWhoseOptionsLeadNowhereIsFoundByALaterMember() throws Exception {
    TestLink blank = hosts.node(3, blankPort).founder().join(blankPort).start();
    TestLink own = hosts.node(1, ownPort).data(withBlank).start();

    hosts.deliver(own, 3, blank);
    hosts.deliver(blank, 1, own);
  }

  @Test
  void joinerRefusesFoundersThatHaveNoClusterYet() throws Exception {
    hosts.node(3, blankPort).join(ownPort).start();
    TestLink founder = hosts.node(2, foreignPort).peers(Map.of(3, blankPort)).founder().start();

    until(() -> founder.linkState(3).equals(REFUSED));
    assertThat(founder.events).isEmpty();
  }

  private void assertForeignIsRefused() throws Exception {
    Membership other = new Membership(new ClusterId(2, 2), founded(2, 3).members());
    TestLink foreign =
        hosts
            .node(2, foreignPort)
            .data(listing(other, 5, Map.of(2, foreignPort, 3, blankPort)))
            .start();

    until(() -> foreign.linkState(3).equals(REFUSED) || foreign.events.contains("established 3"));
    assertThat(foreign.events).doesNotContain("established 3");
  }
}
