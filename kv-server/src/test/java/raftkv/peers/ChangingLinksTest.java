package raftkv.peers;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.peers.Hosts.address;
import static raftkv.peers.Hosts.founded;
import static raftkv.peers.Hosts.listing;
import static raftkv.peers.Hosts.until;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.net.TestPorts;
import raftkv.ports.LogPage;
import raftkv.ports.LogQuestion;
import raftkv.ports.Probe;
import raftkv.ports.Transport;
import raftkv.ports.Written;
import raftkv.raft.Admission;
import raftkv.raft.Bytes;
import raftkv.raft.ClusterId;
import raftkv.raft.Incarnation;
import raftkv.raft.LogPosition;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;

/** The links while members are added, moved, replaced and removed. */
@Timeout(60)
@Tag("long")
final class ChangingLinksTest {
  private static final String REFUSED = "refused: does not fit";
  private static final NodeId ONE = new NodeId(1);
  private static final NodeId TWO = new NodeId(2);
  private static final Incarnation FRESH = new Incarnation(99, 99);

  private final Hosts hosts = new Hosts();
  private final int port1 = TestPorts.next();
  private final int port2 = TestPorts.next();
  private final int spare = TestPorts.next();
  private final Membership pair = listing(founded(1, 2), 5, Map.of(1, port1, 2, port2));
  private final Membership moved = listing(pair, 8, Map.of(1, port1, 2, spare));
  private final Membership withoutTwo = listing(pair, 812, Map.of(1, port1));

  @AfterEach
  void closeAll() {
    hosts.closeAll();
  }

  /** Safety rule 13.5: node 1 has missed the addition of node 2, which needs its vote. */
  @Test
  void unknownNodeOfTheClusterIsHeardAndAnsweredAtItsAddress() throws Exception {
    TestLink one = hosts.node(1, port1).data(founded(1)).start();
    TestLink two = hosts.node(2, port2).data(pair).start();

    hosts.deliver(two, 1, one);
    hosts.deliver(one, 2, two);
  }

  /** Safety rule 13.6. */
  @Test
  void joinerDialsOnlyToReplyAndThenKeepsTheClusterId() throws Exception {
    TestLink joiner = hosts.node(2, port2).peers(Map.of(1, port1)).start();
    TestLink one = hosts.node(1, port1).data(founded(1)).start();

    Hosts.append(one, listing(founded(1), 5, Map.of(1, port1, 2, port2)));
    hosts.deliver(one, 2, joiner);
    assertThat(joiner.linkState(1)).isEqualTo("not dialled");
    hosts.deliver(joiner, 1, one);

    Membership foreign = new Membership(new ClusterId(2, 2), founded(3).members());
    TestLink other =
        hosts.node(3, spare).data(listing(foreign, 5, Map.of(2, port2, 3, spare))).start();
    until(() -> other.linkState(2).equals(REFUSED));
  }

  /** Safety rule 13.6: the founders have lost their volumes, and node 4 is still there. */
  @Test
  void blankFounderLearnsThatItsClusterHasFormed() throws Exception {
    TestLink blank = hosts.node(1, port1).peers(Map.of(2, port2)).founder().start();
    TestLink two = hosts.node(2, port2).data(pair).start();
    hosts.deliver(two, 1, blank);
    assertThat(blank.notices).isEmpty();

    hosts.node(4, spare).data(listing(pair, 9, Map.of(1, port1, 2, port2, 4, spare))).start();

    assertThat(blank.nextNotice()).isEqualTo("formed cluster of 4");
  }

  /** Safety rule 13.11: all machines have moved, and only node 1 was given the new address. */
  @Test
  void outdatedAddressesFallBackToPeersAndToTheHello() throws Exception {
    int gone = TestPorts.next();
    Membership outdated = listing(founded(1, 2), 5, Map.of(1, gone, 2, spare));
    TestLink one = hosts.node(1, port1).peers(Map.of(2, port2)).data(outdated).start();
    TestLink two = hosts.node(2, port2).data(outdated).start();

    hosts.deliver(one, 2, two);
    hosts.deliver(two, 1, one);

    assertThat(reachedAt(one)).isEqualTo(address(port2));
  }

  @Test
  void swappedMembersAreReportedAsMovedUntilTheirAddressesAreRecorded() throws Exception {
    TestLink one = hosts.node(1, port2).peers(Map.of(2, port1)).data(pair).start();
    hosts.node(2, port1).peers(Map.of(1, port2)).data(pair).start();

    until(
        () -> movedTo(one, ONE).equals(address(port2)) && movedTo(one, TWO).equals(address(port1)));

    Hosts.append(one, listing(pair, 8, Map.of(1, port2, 2, port2)));
    assertThat(movedTo(one, ONE)).isEqualTo("null");
    assertThat(movedTo(one, TWO)).isEqualTo(address(port1));
  }

  /** A second listener stands for a second address of the same machine. */
  @Test
  void memberThatAlsoRespondsAtItsRecordedAddressHasNotMoved() throws Exception {
    TestLink one = hosts.node(1, port1).peers(Map.of(2, spare)).data(pair).start();
    hosts.node(2, spare).data(pair).start();
    until(() -> movedTo(one, TWO).equals(address(spare)));

    hosts.node(2, port2).start();

    until(() -> movedTo(one, TWO).equals("null"));
    assertThat(one.events).containsExactly("established 2");
  }

  private static String movedTo(TestLink viewer, NodeId member) throws Exception {
    return viewer.onLoop(() -> String.valueOf(viewer.transport.movedTo(member)));
  }

  @Test
  void linkFollowsAMemberToItsNewAddress() throws Exception {
    TestLink one = hosts.node(1, port1).data(pair).start();
    TestLink successor = hosts.node(2, spare).start();

    Hosts.append(one, moved);

    hosts.deliver(one, 2, successor);
    assertThat(reachedAt(one)).as("before it has replied").isEqualTo("null");
    hosts.deliver(successor, 1, one);
    assertThat(reachedAt(one)).isEqualTo(address(spare));
  }

  /** Safety rule 13.15: a replaced machine returns, wiped, while its successor is down. */
  @Test
  void returnedMachineIsNotReachedAtTheRecordedAddressAndYieldsToItsSuccessor() throws Exception {
    TestLink one = hosts.node(1, port1).data(moved).start();
    TestLink returned = hosts.node(2, port2).data(pair).incarnation(FRESH).start();
    hosts.deliver(one, 2, returned);
    hosts.deliver(returned, 1, one);
    assertThat(reachedAt(one)).isEqualTo(address(port2));

    TestLink successor = hosts.node(2, spare).start();

    hosts.deliver(one, 2, successor);
    hosts.deliver(successor, 1, one);
    assertThat(reachedAt(one)).isEqualTo(address(spare));
    until(() -> returned.linkState(1).equals(REFUSED));
  }

  /** Safety rule 13.8. */
  @Test
  void anotherIncarnationNeverSupersedesTheNamedOne() throws Exception {
    TestLink one = hosts.node(1, port1).data(pair).start();
    TestLink two = hosts.node(2, port2).data(pair).start();
    hosts.deliver(two, 1, one);

    TestLink duplicate = hosts.node(2, spare).data(moved).incarnation(FRESH).start();

    until(() -> duplicate.linkState(1).equals(REFUSED));
    assertThat(two.events).containsExactly("established 1");
  }

  @Test
  void namedIncarnationTakesBothDirectionsBackUntilItsSuccessorIsAdmitted() throws Exception {
    TestLink one = hosts.node(1, port1).data(moved).start();
    TestLink successor = hosts.node(2, spare).data(moved).incarnation(FRESH).start();
    hosts.deliver(one, 2, successor);

    TestLink original = hosts.node(2, port2).data(pair).start();
    hosts.deliver(one, 2, original);
    hosts.deliver(original, 1, one);

    Hosts.append(one, moved.with(new Admission(TWO, FRESH)));
    hosts.deliver(one, 2, successor);
    hosts.deliver(successor, 1, one);
  }

  /** Safety rule 13.8. */
  @Test
  void copyOfARunningNodeIsRefusedAndGivesUp() throws Exception {
    TestLink one = hosts.node(1, port1).data(pair).start();
    TestLink two = hosts.node(2, port2).data(pair).start();
    hosts.deliver(two, 1, one);
    hosts.deliver(one, 2, two);

    TestLink copy = hosts.node(2, spare).data(pair).impatient().start();

    assertThat(copy.nextNotice())
        .contains("copies of one data directory", "node 2 is already running at " + address(port2));
    assertThat(copy.events).isEmpty();
    assertThat(two.events).containsExactly("established 1");
    assertThat(two.notices).isEmpty();
  }

  /** As after a restart of node 1, when the copy happens to dial first. */
  @Test
  void copyThatConnectedFirstYieldsToTheProcessAtTheRecordedAddress() throws Exception {
    TestLink one = hosts.node(1, port1).data(pair).start();
    try (RawStream copy = new RawStream(port1, 2, Hosts.original(2))) {
      copy.awaitHello();

      TestLink two = hosts.node(2, port2).data(pair).start();

      hosts.deliver(two, 1, one);
      assertThat(one.events).contains("lost 2");
    }
  }

  @Test
  void copyTakesOverOnceTheOriginalHasStopped() throws Exception {
    TestLink one = hosts.node(1, port1).data(pair).start();
    TestLink two = hosts.node(2, port2).data(pair).start();
    hosts.deliver(one, 2, two);
    TestLink copy = hosts.node(2, spare).data(pair).start();
    until(() -> copy.linkState(1).equals(REFUSED));

    two.close();

    hosts.deliver(copy, 1, one);
    hosts.deliver(one, 2, copy);
  }

  /** The machine has lost power, and its disk now runs elsewhere. */
  @Test
  void silentStreamDoesNotKeepTheSameDataOut() throws Exception {
    TestLink one = hosts.node(1, port1).data(pair).impatient().start();
    try (RawStream silent = new RawStream(port1, 2, Hosts.original(2))) {
      silent.awaitHello();

      TestLink restarted = hosts.node(2, spare).data(pair).start();

      hosts.deliver(restarted, 1, one);
    }
  }

  /** A founder draws its incarnation after its first Hello. */
  @Test
  void incarnationDrawnLaterProtectsTheLinkToo() throws Exception {
    TestLink one = hosts.node(1, port1).data(moved).start();
    TestLink two = hosts.node(2, port2).data(pair).incarnation(Incarnation.NONE).start();
    hosts.deliver(two, 1, one);
    two.loop.execute(() -> two.transport.incarnationKnown(Hosts.original(2)));
    awaitPings(two);

    TestLink duplicate = hosts.node(2, spare).data(moved).incarnation(FRESH).start();

    until(() -> duplicate.linkState(1).equals(REFUSED));
    assertThat(two.events).containsExactly("established 1");
  }

  /** The machine has lost power, so its stream was never closed. */
  @Test
  void silentStreamOfTheNamedIncarnationDoesNotKeepAWipedNodeOut() throws Exception {
    TestLink one = hosts.node(1, port1).data(pair).impatient().start();
    try (RawStream silent = new RawStream(port1, 2, Hosts.original(2))) {
      silent.awaitHello();

      TestLink wiped = hosts.node(2, port2).data(pair).incarnation(FRESH).start();

      hosts.deliver(wiped, 1, one);
    }
  }

  /** Safety rule 13.10. */
  @Test
  void removedNodeIsToldOnceTheRemovalIsCommittedAndAtEachHello() throws Exception {
    TestLink one = hosts.node(1, port1).data(pair).start();
    TestLink two = hosts.node(2, port2).data(pair).start();
    Hosts.append(one, withoutTwo);
    hosts.deliver(one, 2, two);
    hosts.deliver(two, 1, one);
    assertThat(two.notices).isEmpty();

    Hosts.commit(one, withoutTwo);
    assertThat(two.nextNotice()).isEqualTo("removed at 812, says 1");

    two.close();
    TestLink restarted = hosts.node(2, port2).data(pair).start();
    assertThat(restarted.nextNotice()).isEqualTo("removed at 812, says 1");
  }

  /** Safety rule 13.16. */
  @Test
  void removedNodeIsRefusedDataUntilItIsListedAgainButStillHeard() throws Exception {
    TestLink one = hosts.node(1, port1).data(withoutTwo).start();
    TestLink two = hosts.node(2, port2).data(pair).start();
    LogQuestion question = new LogQuestion(new LogPosition(3, 1), 1);

    hosts.deliver(two, 1, one);
    assertThat(two.fetchLog(1, question).toString()).contains("node 2 was removed at index 812");
    assertThat(forward(two).isRefusedFor(Refusal.Reason.NOT_READY)).isTrue();
    assertThat(one.forwarded).isNull();

    Hosts.append(one, listing(withoutTwo, 900, Map.of(1, port1, 2, port2)));
    hosts.deliver(one, 2, two);
    assertThat(two.fetchLog(1, question)).isInstanceOf(LogPage.NoAnchor.class);
  }

  @Test
  void linkToADepartedNodeClosesWhenIdleAndReopensOnDemand() throws Exception {
    TestLink one = hosts.node(1, port1).data(pair).start();
    TestLink two = hosts.node(2, port2).start();
    assertThat(one.nextEvent()).isEqualTo("established 2");

    Hosts.commit(one, withoutTwo);

    assertThat(one.nextEvent()).isEqualTo("lost 2");
    assertThat(one.linkState(2)).isEqualTo("not dialled");
    hosts.deliver(one, 2, two);
  }

  @Test
  void nodeWithoutAKnownAddressIsReportedAsSuch() throws Exception {
    TestLink one = hosts.node(1, port1).data(founded(1, 2)).start();

    assertThat(one.linkState(2)).isEqualTo("no known address");
  }

  @Test
  void quietestUnlistedNodeLosesItsStreamAboveTheLimit() throws Exception {
    TestLink one = hosts.node(1, port1).data(founded(1)).start();
    List<RawStream> guests = new ArrayList<>();
    try {
      for (int id = 10; id < 10 + PeerSettings.MAX_GUESTS; id++) {
        guests.add(new RawStream(port1, id, FRESH).awaitHello());
      }
      guests.get(0).sendMessage();
      assertThat(one.nextMessage()).isNotNull();
      assertThat(one.events).isEmpty();

      guests.add(new RawStream(port1, 200, FRESH).awaitHello());

      assertThat(one.nextEvent()).isEqualTo("lost 11");
      assertThat(one.events).isEmpty();
    } finally {
      guests.forEach(RawStream::close);
    }
  }

  /** Safety rule 13.18: a damaged log has only the addresses in --join. */
  @Test
  void probedNodeCanBeAddressedByItsId() throws Exception {
    TestLink one = hosts.node(1, port1).data(pair).start();
    TestLink two = hosts.node(2, spare).start();

    two.<Probe>await(answer -> two.transport.probe(address(port1), answer));

    hosts.deliver(two, 1, one);
  }

  /** Timers fire in order, so the next ping has been sent when this one fires. */
  private void awaitPings(TestLink node) throws Exception {
    node.<Boolean>await(done -> node.loop.schedule(() -> done.accept(true), 100_000_000));
  }

  private static String reachedAt(TestLink one) throws Exception {
    return one.onLoop(() -> String.valueOf(one.transport.reachedAt(TWO)));
  }

  private static Outcome<Written> forward(TestLink from) throws Exception {
    Transport.ForwardRequest write = new Transport.ForwardRequest(Bytes.EMPTY, true, 1L << 34);
    return from.await(
        (Consumer<Outcome<Written>> answer) -> from.transport.forward(ONE, write, answer));
  }
}
