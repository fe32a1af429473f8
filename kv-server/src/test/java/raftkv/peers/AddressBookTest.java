package raftkv.peers;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import raftkv.address.NodeAddress;
import raftkv.raft.Incarnation;
import raftkv.raft.NodeId;
import raftkv.raft.Roster;

/** Safety rule 13.11. */
final class AddressBookTest {
  private static final NodeId TWO = new NodeId(2);
  private static final Remote SENDER =
      new Remote(TWO, 1, Incarnation.NONE, new NodeAddress("hello", 1));

  private final KnownMembers members = new KnownMembers(List.of(new NodeId(1), TWO));
  private final AddressBook book =
      new AddressBook(members, Map.of(TWO, new NodeAddress("peers", 1)));

  @Test
  void recordedAddressComesBeforeTheHellosAndThatBeforePeers() {
    record("recorded:1");
    book.heard(SENDER, 0);

    assertThat(book.candidates(TWO)).hasToString("[recorded:1, hello:1, peers:1]");
  }

  @Test
  void foundersAreDialledByPeersAloneUntilEitherSideKnowsAChange() {
    book.heard(SENDER, 0);
    book.probed(TWO, new NodeAddress("probed", 1));
    assertThat(book.candidates(TWO)).hasToString("[peers:1]");

    book.heard(SENDER, 7);
    assertThat(book.candidates(TWO)).hasToString("[hello:1, peers:1]");
  }

  @Test
  void malformedRecordedAddressIsSkipped() {
    record("no port");

    assertThat(book.candidates(TWO)).hasToString("[peers:1]");
  }

  private void record(String address) {
    Roster roster = new Roster(5, List.of(new Roster.Member(TWO, address, false)), List.of());
    members.changed(Hosts.founded(2).with(roster));
  }
}
