package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.boot.Platform.Job;
import raftkv.node.contract.MemberRequest;
import raftkv.node.contract.Requests.Contact;
import raftkv.node.contract.WriteRequest;
import raftkv.node.turn.NodeConfig;
import raftkv.ports.PeerMessage;
import raftkv.raft.NodeId;
import raftkv.raft.RaftMessage;
import raftkv.service.Callbacks;
import raftkv.service.KvService;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;

/** What a node measures about itself, and when its client port is open (safety rule 2.6). */
final class ReadinessTest extends MemberCluster {
  private boolean shedsWithoutLeader;

  @Override
  KvNode create(int value) {
    KvNode node = super.create(value);
    node.clientPort = new MemoryPlatform.Port(shedsWithoutLeader);
    return node;
  }

  private void formReady() {
    form(3);
    eventually(() -> running().allMatch(node -> node.status().isReady()));
  }

  /** With the default election timeouts, or with etcd's of 1 to 2 s. */
  private void formReady(boolean likeEtcd) {
    long milli = VirtualTime.MILLI;
    if (likeEtcd) {
      tuning =
          config ->
              NodeConfig.of(config.raft().withTimes(1_000 * milli, 2_000 * milli, 100 * milli));
    }
    formReady();
  }

  /** Collects the node's reports that it has no contact, until one says that it has. */
  private List<Contact> lossesOf(KvNode node) {
    List<Contact> losses = new ArrayList<>();
    node.requests()
        .onContact(contact -> {
          if (contact == Contact.PRESENT) {
            losses.clear();
          } else {
            losses.add(contact);
          }
        });
    return losses;
  }

  private int followerId() {
    return 1 + leader().id.value() % 3;
  }

  private boolean isOpen(int id) {
    return node(id).clientPort.isOpen();
  }

  private long millisUntil(BooleanSupplier holds) {
    long millis = 0;
    for (; !holds.getAsBoolean() && millis < 60_000; millis += 10) {
      pass(10);
    }
    return millis;
  }

  private int closings() {
    return running().mapToInt(node -> node.clientPort.closings).sum();
  }

  /** Hangs the disks, and gives them a write. */
  private void hang(int... ids) {
    for (int id : ids) {
      node(id).hang(Job.DISK);
    }
    leader().write("x=1");
  }

  private static boolean carriesEntries(PeerMessage message, NodeId to) {
    return message instanceof PeerMessage.Core core
        && core.envelope().to().equals(to)
        && core.envelope().message() instanceof RaftMessage.AppendEntries append
        && !append.entries().isEmpty();
  }

  @Test
  void aNodeWhoseMessagesAreLostTurnsUnreadyAndClosesUntilItHasServedForTwoSeconds() {
    formReady();
    network.loses = (from, message) -> from.equals(id(3));

    assertThat(millisUntil(() -> !node(3).status().isReady())).isBetween(2_500L, 3_010L);
    assertThat(node(3).status().condition().text()).isEqualTo("reads time out");
    assertThat(millisUntil(() -> !isOpen(3))).isBetween(1_000L, 1_100L);

    network.loses = (from, message) -> false;
    awaitCondition(node(3), "client port is closed");
    assertThat(node(3).status().isReady()).isFalse();
    assertThat(millisUntil(() -> node(3).status().isReady())).isBetween(1_900L, 2_100L);
  }

  @Test
  void aWriteThatOnlyWaitsForItsLocalApplyIsAnsweredWhenThePortCloses() {
    formReady();
    network.loses = (from, message) -> carriesEntries(message, id(3));
    Answer<KvAnswer> response = new Answer<>();
    node(3)
        .layer()
        .service()
        .write(
            new Put(null, ValueCluster.key("k"), KvValue.text("v")),
            WriteRequest.Routing.ANY,
            KvService.Acknowledge.APPLIED_HERE,
            time.nowNanos() + 30_000 * VirtualTime.MILLI,
            new Callbacks<>(
                response, refusal -> fail(refusal.sentence()), failure -> fail(failure)),
            any -> any);

    assertThat(millisUntil(response::isThere)).isBetween(3_500L, 4_600L);
    assertThat(isOpen(3)).isFalse();
  }

  @Tag("long")
  @Test
  void anElectionMakesNoNodeUnready() {
    formReady();
    node(1).kill();

    assertThat(millisUntil(() -> !node(2).status().isReady() || !node(3).status().isReady()))
        .isEqualTo(60_000);
  }

  @Test
  void aStallOfAllVotersClosesNothingAlthoughAReplicaIsReady() {
    formReady();
    KvNode replica = joinAsReplica(4);
    hang(1, 2, 3);

    pass(20_000);

    assertThat(replica.status().isReady()).isTrue();
    assertThat(List.of(1, 2, 3)).noneMatch(id -> node(id).status().isReady());
    assertThat(closings()).isZero();
  }

  @Test
  void theLeaderSpeaksForAReadyFollower() {
    formReady();
    hang(2);
    node(1).clientPort.request(false);

    assertThat(millisUntil(() -> !isOpen(2))).isBetween(4_000L, 4_200L);
  }

  @Test
  void closedPortsReopenWithoutServingWhenNoOtherVoterIsReady() {
    formReady();
    hang(2, 3);
    eventually(() -> !isOpen(2) && !isOpen(3));

    node(1).kill();

    assertThat(millisUntil(() -> isOpen(2) && isOpen(3))).isBetween(3_900L, 4_600L);
  }

  @Test
  void aRecoveredNodeReopensAtOnceWhenNoOtherVoterIsReady() {
    formReady();
    hang(2, 3);
    eventually(() -> !isOpen(2) && !isOpen(3));
    hang(1);
    pass(3_200);

    node(2).unhang(Job.DISK);
    node(3).unhang(Job.DISK);

    assertThat(millisUntil(() -> isOpen(2) || isOpen(3))).isLessThan(700);
  }

  @Test
  void peersThatReportNoReadyVoterMakeNoPortClose() {
    formReady();
    network.alters =
        message ->
            message instanceof PeerMessage.Core core
                ? new PeerMessage.Core(core.envelope())
                : message;
    hang(3);

    pass(20_000);

    assertThat(node(3).status().isReady()).isFalse();
    assertThat(closings()).isZero();
  }

  @Tag("long")
  @Test
  void aNodeThatIsCutOffStaysOpenButOneThatRestartsThereDoesNotOpen() {
    formReady();
    cutOff(node(3));
    pass(120_000);
    assertThat(node(3).status().isReady()).isFalse();
    assertThat(closings()).isZero();

    node(3).restart();
    assertThat(millisUntil(() -> isOpen(3))).isEqualTo(60_000);

    network.heal();
    assertThat(millisUntil(() -> isOpen(3))).isLessThan(1_000);
  }

  @Test
  void withTheOptionANodeThatIsCutOffClosesUntilItReturns() {
    shedsWithoutLeader = true;
    formReady();
    cutOff(node(3));

    assertThat(millisUntil(() -> !isOpen(3))).isBetween(3_500L, 4_400L);
    assertThat(millisUntil(() -> isOpen(3))).isEqualTo(60_000);

    network.heal();
    assertThat(millisUntil(() -> isOpen(3))).isLessThan(3_000);
  }

  /** Go's client renews a lease of 10 s every 3.3 s, and needs about a second to change nodes. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNodeThatIsCutOffLosesContactInTimeForALeaseOfTenSeconds(boolean likeEtcd) {
    formReady(likeEtcd);
    KvNode follower = node(followerId());
    List<Contact> losses = lossesOf(follower);
    cutOff(follower);

    assertThat(millisUntil(() -> losses.contains(Contact.LOST))).isBetween(3_990L, 4_600L);

    network.heal();
    assertThat(millisUntil(losses::isEmpty)).isLessThan(1_000);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNodeThatIsCutOffInOneDirectionLosesContactAsSoon(boolean stillHears) {
    formReady();
    int follower = followerId();
    List<Contact> losses = lossesOf(node(follower));
    for (int peer = 1; peer <= 3; peer++) {
      network.cutOneWay(stillHears ? follower : peer, stillHears ? peer : follower);
    }

    assertThat(millisUntil(() -> losses.contains(Contact.LOST))).isBetween(3_990L, 4_600L);
  }

  @Test
  void aMinorityThatIncludesTheLeaderLosesContactAsSoon() {
    form(5);
    eventually(() -> running().allMatch(node -> node.status().isReady()));
    List<Integer> minority = List.of(leader().id.value(), followerId());
    List<List<Contact>> losses = minority.stream().map(id -> lossesOf(node(id))).toList();
    IntStream.rangeClosed(1, 5)
        .filter(other -> !minority.contains(other))
        .forEach(other -> minority.forEach(id -> network.cut(id, other)));

    assertThat(millisUntil(() -> losses.stream().noneMatch(List::isEmpty))).isLessThan(5_000);
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 5})
  void aFollowerThatLagsKeepsContactUntilItIsCutOff(int voters) {
    form(voters);
    eventually(() -> running().allMatch(node -> node.status().isReady()));
    KvNode follower = node(followerId());
    List<Contact> losses = lossesOf(follower);
    network.loses = (from, message) -> carriesEntries(message, follower.id);
    await(leader().write("x=1"));

    pass(25_000);
    assertThat(losses).isEmpty();
    assertThat(follower.status().isReady()).isFalse();

    cutOff(follower);
    assertThat(millisUntil(() -> losses.contains(Contact.LOST))).isLessThan(4_600);
  }

  @Test
  void aLeaderWhoseDiskHangsKeepsContactForHalfAMinute() {
    formReady();
    KvNode former = leader();
    List<Contact> losses = lossesOf(former);
    hang(former.id.value());

    assertThat(millisUntil(() -> !losses.isEmpty())).isBetween(30_000L, 40_000L);
    assertThat(former.status().isReady()).isFalse();
  }

  @Test
  void withTheOptionAndEtcdsTimeoutsThePortClosesInTimeForALeaseOfTenSeconds() {
    shedsWithoutLeader = true;
    formReady(true);
    int follower = followerId();
    cutOff(node(follower));

    assertThat(millisUntil(() -> !isOpen(follower))).isBetween(4_000L, 5_200L);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anElectionAndAPauseLoseNoContact(boolean likeEtcd) {
    formReady(likeEtcd);
    KvNode follower = node(followerId());
    List<Contact> reports = new ArrayList<>();
    follower.requests().onContact(reports::add);

    follower.pause();
    pass(10_000);
    follower.resume();
    pass(3_000);
    KvNode leader = leader();
    cutOff(leader);
    pass(10_000);

    assertThat(reports).containsExactly(Contact.PRESENT);
  }

  @Test
  void aNodeThatStartsHasContactWhileItHearsALeader() {
    formReady();
    node(3).kill();
    network.loses = (from, message) -> carriesEntries(message, id(3));
    await(leader().write("x=1"));
    node(3).start();
    pass(100);
    List<Contact> losses = lossesOf(node(3));

    pass(10_000);
    assertThat(node(3).status().isReady()).isFalse();
    assertThat(losses).isEmpty();

    cutOff(node(3));
    pass(5_100);
    assertThat(losses).containsExactly(Contact.NEVER_MADE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFollowerThatReachesOnlyTheOtherFollowerClosesBeforeItLosesContact(boolean likeEtcd) {
    formReady(likeEtcd);
    int follower = followerId();
    List<Contact> losses = lossesOf(node(follower));
    network.cut(leader().id.value(), follower);

    assertThat(millisUntil(() -> !isOpen(follower))).isBetween(3_500L, 4_600L);
    assertThat(losses).isEmpty();

    pass(15_000);
    assertThat(isOpen(follower)).isFalse();
    assertThat(closings()).isOne();
  }

  @Test
  void aRemovedNodeClosesForGood() {
    formReady();
    List<Contact> losses = lossesOf(node(3));
    change(node(1), new MemberRequest.Remove(id(3)));

    assertThat(millisUntil(() -> !isOpen(3))).isLessThan(2_000);
    assertThat(millisUntil(() -> isOpen(3))).isEqualTo(60_000);
    assertThat(losses).as("its handlers refuse calls").isEmpty();
  }

  @Test
  void aPortThatAnotherProgramHasTakenKeepsTheNodeUnready() {
    formReady();
    node(3).clientPort.request(false);

    assertThat(node(3).status().isReady()).isFalse();
    assertThat(node(3).status().condition().text()).isEqualTo("client port is closed");
  }
}
