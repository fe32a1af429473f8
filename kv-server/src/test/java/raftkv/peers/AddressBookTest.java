package raftkv.peers;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import raftkv.address.NodeAddress;
import raftkv.addressbook.AddressBook;
import raftkv.addressbook.KnownMembers;
import raftkv.proto.raft.v1.Hello;
import raftkv.raft.NodeId;
import raftkv.raft.Roster;

/** Safety rule 13.11. */
final class AddressBookTest {
  private static final NodeId TWO = new NodeId(2);
  private static final List<NodeAddress> HINTS = List.of(new NodeAddress("hello", 1));

  private final KnownMembers<NodeAddress> members =
      new KnownMembers<>(List.of(new NodeId(1), TWO), NodeAddress::parse);
  private final AddressBook<NodeAddress> book = settings().addressBook(members);

  @Test
  void recordedAddressComesBeforeTheHellosAndThatBeforePeers() {
    record("recorded:1");
    book.heard(TWO, HINTS, 0, null);

    assertThat(book.candidates(TWO)).hasToString("[recorded:1, hello:1, peers:1]");
  }

  @Test
  void foundersAreDialledByPeersAloneUntilEitherSideKnowsAChange() {
    book.heard(TWO, HINTS, 0, null);
    book.probed(TWO, new NodeAddress("probed", 1));
    assertThat(book.candidates(TWO)).hasToString("[peers:1]");

    book.heard(TWO, HINTS, 7, null);
    assertThat(book.candidates(TWO)).hasToString("[hello:1, peers:1]");
  }

  @Test
  void replayedRemovalsDoNotDisplaceTheHellosAddress() {
    book.heard(TWO, HINTS, 7, null);
    for (int i = 1; i <= AddressBook.MAX_HINTS; i++) {
      record("old:" + i);
      book.membershipChanged(Hosts.founded(1));
    }
    assertThat(book.candidates(TWO)).hasToString("[old:4, hello:1, peers:1]");

    book.heard(TWO, HINTS, 7, null);
    assertThat(book.candidates(TWO)).hasToString("[hello:1, peers:1]");
  }

  @Test
  void malformedRecordedAddressIsSkipped() {
    record("no port");

    assertThat(book.candidates(TWO)).hasToString("[peers:1]");
  }

  @Test
  void ownHintsPutProvenAddressesFirstAndKeepLoopbackFromRemotePeers() {
    book.heard(TWO, HINTS, 0, new NodeAddress("dialled", 1));

    assertThat(book.ownHints(new NodeAddress("127.0.0.2", 1)))
        .hasToString("[dialled:1, localhost:1, advertised:1]");
    assertThat(book.ownHints(new NodeAddress("remote", 1)))
        .hasToString("[dialled:1, advertised:1]");
  }

  @Test
  void onlyTheFirstHintsOfAHelloAreKept() {
    List<String> many = List.of("a:1", "b:1", "c:1", "d:1", "e:1");

    Remote sender = Remote.of(Hello.newBuilder().setSender(2).addAllAddresses(many).build());
    book.heard(TWO, sender.addresses(), 7, null);

    assertThat(book.candidates(TWO)).hasToString("[a:1, b:1, c:1, d:1, peers:1]");
  }

  private static PeerSettings settings() {
    NodeId one = new NodeId(1);
    Map<NodeId, NodeAddress> addresses =
        Map.of(one, new NodeAddress("localhost", 1), TWO, new NodeAddress("peers", 1));
    NodeAddress advertised = new NodeAddress("advertised", 1);
    return new PeerSettings(
        one,
        new TreeMap<>(addresses),
        advertised,
        0,
        List.of(),
        List.of(),
        1,
        "test",
        3,
        1,
        2,
        3,
        1,
        TestLink.LIMITS);
  }

  private void record(String address) {
    Roster roster = new Roster(5, List.of(new Roster.Member(TWO, address, false)), List.of());
    book.membershipChanged(Hosts.founded(2).with(roster));
  }
}
