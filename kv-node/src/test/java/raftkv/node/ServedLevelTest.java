package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.LeaseRequest;
import raftkv.node.contract.LeaseRequest.LeaseTime;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.ReadRequest.Stale;
import raftkv.node.contract.Requests.Contact;
import raftkv.node.turn.NodeState;
import raftkv.ports.FormatLevel;
import raftkv.ports.PeerMessage;
import raftkv.ports.Written;
import raftkv.raft.Envelope;
import raftkv.raft.LogEntry;
import raftkv.raft.RaftMessage.AppendEntries;
import raftkv.state.model.GrantLease;

/** Below the served level, the leader raises at once and clients wait (safety rule 5.9). */
class ServedLevelTest {
  private static final int SERVED = FormatLevel.SERVED.number();
  private static final Stale STALE = new Stale(0, 0);

  private final FixedCluster cluster = new FixedCluster(3, 401);

  @AfterEach
  void noNodeHasFailed() {
    assertThat(cluster.failures).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7})
  void oldDataIsRaisedWithoutWaitingForADeadMember(int level) {
    writeOldData(level);
    cluster.running().forEach(KvNode::kill);
    cluster.supportingLevel(SERVED);
    cluster.node(1).start();
    cluster.node(2).start();

    assertThat(cluster.await(cluster.node(1).write("new b=2"))).matches(Outcome::isDone);

    cluster.node(3).start();
    cluster.await("the dead member", () -> "2".equals(cluster.node(3).value("b")));
    assertThat(cluster.running())
        .allMatch(KvNode::isAtNewestLevel)
        .allMatch(node -> "1".equals(node.value("a")));
  }

  @Test
  void writesAndLinearizableReadsWaitOnEveryNode() {
    restartWithoutRaise(7);
    List<Answer<Outcome<Written>>> writes =
        cluster.running().stream().map(node -> node.write("b=2")).toList();
    List<ReadOf> reads = cluster.running().stream().map(node -> node.read("a")).toList();

    cluster.pass(500);
    assertThat(writes).noneMatch(Answer::isThere);
    assertThat(reads).noneMatch(ReadOf::isThere);
    assertThat(cluster.running()).noneMatch(node -> node.status().isReady());
    cluster.network.alters = UnaryOperator.identity();

    assertThat(writes).map(cluster::await).allMatch(Outcome::isDone);
    assertThat(reads).map(cluster::await).allMatch(Outcome::isDone);
    cluster.pass(100);
    assertThat(cluster.leaderNow().commandsAndRaises())
        .endsWith("level=" + SERVED, "b=2", "b=2", "b=2");
  }

  @Test
  void aWriteIsNotProposedBeforeTheRaiseIsApplied() {
    KvNode leader = restartWithoutRaise(7);
    long lastIndex = leader.status().raft().lastIndex();

    cluster.running().forEach(node -> node.write("b=2"));
    cluster.pass(500);

    assertThat(leader.status().raft().lastIndex()).isEqualTo(lastIndex);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aStaleReadWaitsOnlyForAHistory(int level) {
    KvNode leader = restartWithoutRaise(level);
    Answer<Outcome<Long>> past = new Answer<>();

    leader.requests().read(new ReadRequest(STALE, cluster.deadline()).withHistory(), past);

    assertThat(cluster.await(leader.read("a", STALE, 100))).matches(Outcome::isDone);
    assertThat(past.isThere()).isEqualTo(level > 1);
    cluster.network.alters = UnaryOperator.identity();
    assertThat(cluster.await(past)).matches(Outcome::isDone);
  }

  @Test
  void aLeaseIsNeitherRenewedNorExpiredBeforeTheRaise() {
    cluster.supportingLevel(2).startAll();
    cluster.await(cluster.awaitLeader().submit(new GrantLease(null, 7, 100)));
    KvNode leader = restartWithoutRaise();
    Answer<Outcome<LeaseTime>> renewal = new Answer<>();
    long lastIndex = leader.status().raft().lastIndex();
    cluster.pass(1_700);

    leader.requests().lease(new LeaseRequest(7, true, cluster.deadline()), renewal);
    cluster.pass(100);

    assertThat(renewal.isThere()).isFalse();
    assertThat(leader.status().raft().lastIndex()).isEqualTo(lastIndex);
    cluster.network.alters = UnaryOperator.identity();
    assertThat(cluster.await(renewal)).isEqualTo(Outcome.of(new LeaseTime(100, 100)));
  }

  /** Its own level says nothing about the cluster's. */
  @Test
  void aWipedFollowerForwardsWritesWhileItWaitsForASnapshot() {
    FixedCluster compacted = SnapshotFixture.formed(402);
    SnapshotFixture.fill(compacted, 1_000);
    KvNode wiped = compacted.otherThan(compacted.leaderNow());
    compacted.network.losesOffers = true;
    wiped.kill();
    wiped.wipe();
    wiped.start();
    compacted.pass(5_000);

    assertThat(compacted.await(wiped.write("b=2"))).matches(Outcome::isDone);
    assertThat(wiped.machine.level()).isEqualTo(1);
    assertThat(wiped.status().condition()).isNotEqualTo(NodeState.OLD_FORMAT);
  }

  @Test
  void aNodeThatWasUpgradedTooEarlySaysSoWhileTheOthersServe() {
    KvNode early = upgradeOneFollower();
    KvNode leader = cluster.leaderNow();
    List<Contact> contacts = new ArrayList<>();
    early.requests().onContact(contacts::add);

    assertThat(MemberCluster.warningsDuring(() -> cluster.pass(10_000)))
        .singleElement()
        .asString()
        .contains("format level 5", "run kv-cli upgrade finish");

    Refusal refusal = Refusal.notReady("old data format: run kv-cli upgrade finish");
    assertThat(early.status().condition()).isEqualTo(NodeState.OLD_FORMAT);
    assertThat(early.status().isReady()).isFalse();
    assertThat(contacts).containsExactly(Contact.PRESENT, Contact.NEVER_MADE);
    assertThat(cluster.await(early.write("b=2")).refusal()).isEqualTo(refusal);
    assertThat(cluster.await(early.read("a")).refusal()).isEqualTo(refusal);
    assertThat(cluster.await(early.read("a", STALE, 100))).matches(Outcome::isDone);
    assertThat(cluster.await(cluster.otherThan(leader, early).write("b=2")))
        .matches(Outcome::isDone);

    leader.requests().finishUpgrade(heldBack -> {});

    cluster.await("the early node serves", () -> early.status().isReady());
    assertThat(early.status().condition().isHealthy()).isTrue();
    assertThat(contacts).endsWith(Contact.PRESENT);
  }

  /** A leader of 1.7.0 would wait for the dead member forever. */
  @Test
  void aNodeThatWasUpgradedTooEarlyRaisesTheLevelAsLeader() {
    KvNode early = upgradeOneFollower();
    KvNode leader = cluster.leaderNow();
    cluster.otherThan(leader, early).kill();
    cluster.await("its advice", () -> early.status().condition().equals(NodeState.OLD_FORMAT));

    cluster.await(leader.transfer(early.id));

    assertThat(cluster.await(early.write("b=2"))).matches(Outcome::isDone);
    assertThat(early.machine.level()).isEqualTo(SERVED);
  }

  private void writeOldData(int level) {
    cluster.supportingLevel(level).startAll();
    assertThat(cluster.await(cluster.awaitLeader().write("a=1"))).matches(Outcome::isDone);
    cluster.pass(100);
  }

  private KvNode restartWithoutRaise(int level) {
    writeOldData(level);
    return restartWithoutRaise();
  }

  /** Returns the leader, whose raise reaches no follower. */
  private KvNode restartWithoutRaise() {
    cluster.running().forEach(KvNode::kill);
    cluster.network.alters = ServedLevelTest::withoutRaise;
    cluster.supportingLevel(SERVED).startAll();
    cluster.await("a leader", () -> cluster.leader() != null);
    cluster.pass(100);
    return cluster.leaderNow();
  }

  /** The other nodes are like 1.7.0: they support the served level, but wait ten minutes for it. */
  private KvNode upgradeOneFollower() {
    writeOldData(5);
    for (KvNode node : cluster.running()) {
      node.newestLevel = SERVED;
      node.restart();
    }
    KvNode early = cluster.otherThan(cluster.awaitLeader());
    early.servedLevel = SERVED;
    early.restart();
    return early;
  }

  private static PeerMessage withoutRaise(PeerMessage message) {
    if (!(message instanceof PeerMessage.Core core)
        || !(core.envelope().message() instanceof AppendEntries append)) {
      return message;
    }
    Optional<String> raise = Optional.of("level=" + SERVED);
    List<LogEntry> before =
        append.entries().stream()
            .takeWhile(entry -> !TextCommands.describe(entry).equals(raise))
            .toList();
    AppendEntries shorter =
        new AppendEntries(
            append.prev(),
            before,
            append.leaderCommit(),
            append.round(),
            append.quorumContactAgeNanos(),
            append.answerMayWait());
    Envelope sent = core.envelope();
    return new PeerMessage.Core(new Envelope(sent.from(), sent.to(), sent.term(), shorter));
  }
}
