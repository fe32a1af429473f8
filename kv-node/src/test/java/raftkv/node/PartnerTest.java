package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;
import static raftkv.node.VirtualTime.MILLI;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.boot.Platform.Job;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.LeaseRequest;
import raftkv.node.contract.LeaseRequest.LeaseTime;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.WriteRequest;
import raftkv.ports.PeerMessage;
import raftkv.ports.Transport;
import raftkv.ports.Written;
import raftkv.raft.Bytes;
import raftkv.raft.RaftMessage;
import raftkv.service.Callbacks;
import raftkv.service.auth.Permit;
import raftkv.state.model.AuthChange;
import raftkv.state.model.AuthCommand;
import raftkv.state.model.GrantLease;
import raftkv.state.model.Limit;
import raftkv.state.model.OnlineLimits;
import raftkv.state.model.Rejection;
import raftkv.state.model.SetLimits;

/** What clients see while a follower has committed more than its leader (ADR 131). */
class PartnerTest {
  private static final long LEASE = 7;

  private final FixedCluster cluster = new FixedCluster(3, 11);
  private KvNode leader;
  private KvNode partner;
  private KvNode third;

  private void start() {
    cluster.segmentsOf(1 << 20);
    leader = cluster.form();
    partner = cluster.otherThan(leader);
    third = cluster.otherThan(leader, partner);
    cluster.pass(100);
  }

  /** From now on, the leader commits nothing: one disk hangs, and the other's acks are lost. */
  private void hideCommits() {
    third.hang(Job.DISK);
    cluster.network.loses = (from, message) -> from.equals(partner.id) && isAck(message);
  }

  private void endFaults() {
    cluster.network.loses = (from, message) -> false;
  }

  private static boolean isAck(PeerMessage message) {
    return message instanceof PeerMessage.Core core
        && core.envelope().message() instanceof RaftMessage.AppendEntriesReply;
  }

  private void write(KvNode node, String command) {
    assertThat(cluster.await(node.write(command))).matches(Outcome::isDone);
  }

  @Test
  void aReadOnTheLeaderWaitsForWhatAFollowerHasAcknowledged() {
    start();
    hideCommits();
    write(partner, "k=new");
    ReadOf read = leader.read("k");
    cluster.pass(1_000);
    assertThat(leader.value("k")).isNull();
    assertThat(read.isThere()).isFalse();

    partner.restart();
    endFaults();

    cluster.await(read);
    assertThat(read.value()).isEqualTo("new");
  }

  @Test
  void readsSurviveAFollowerThatFailsBesideADiskThatIsKnownToHang() {
    start();
    third.hang(Job.DISK);
    write(leader, "k=old");
    cluster.pass(1_500);

    cluster.cutOff(partner);
    leader.write("k=new");
    cluster.pass(100);

    ReadOf read = leader.read("k");
    cluster.await(read);
    assertThat(read.value()).isEqualTo("old");
  }

  @Test
  void aReadOnAFollowerDoesNotWaitForTheFsyncOfAnOfferedEntry() {
    start();
    partner.forceNanos = 30 * MILLI;
    third.forceNanos = 30 * MILLI;
    for (int i = 0; i < 5; i++) {
      Answer<Outcome<Written>> write = leader.write("k=" + i);
      cluster.pass(10);
      ReadOf read = partner.read("k");
      cluster.pass(3);

      assertThat(read.isThere()).isTrue();
      cluster.await(write);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStaleReadOfARevisionThatOnlyAFollowerHasCommittedIsServed(boolean onWorker) {
    start();
    hideCommits();
    write(partner, "k=new");
    long revision = partner.machine.revision();

    Answer<Outcome<Long>> reached = staleScan(Permit.PUBLIC, revision, onWorker);
    Answer<Outcome<Long>> future = staleScan(Permit.PUBLIC, revision + 1, onWorker);
    cluster.pass(100);
    endFaults();

    assertThat(cluster.await(reached)).isEqualTo(Outcome.of(revision));
    assertThat(cluster.await(future)).matches(it -> it.isRefusedFor(Refusal.Reason.FUTURE_INDEX));
  }

  @Test
  void aStaleReadIsNotDeniedForARightThatOnlyAFollowerHasCommitted() {
    start();
    Bytes secret = ValueCluster.key("k".repeat(AuthChange.TOKEN_SECRET_BYTES));
    cluster.await(leader.submit(new AuthCommand(new AuthChange.AddUser("root", secret))));
    cluster.await(leader.submit(new AuthCommand(new AuthChange.GrantRole("root", "root"))));
    cluster.await(leader.submit(new AuthCommand(new AuthChange.Enable(secret))));
    hideCommits();
    cluster.await(partner.write("k=new"));
    long granted = partner.machine.appliedIndex();
    Permit permit =
        (caller, machine) -> {
          if (machine.appliedIndex() < granted) {
            throw new Rejection(Rejection.Reason.PERMISSION_DENIED, 0);
          }
        };

    Answer<Outcome<Long>> read = staleScan(permit, 0, false);
    cluster.pass(100);
    assertThat(read.isThere()).isFalse();
    endFaults();

    assertThat(cluster.await(read)).matches(Outcome::isDone);
  }

  /** Reads on the leader as etcd's serializable range does. The result is the state's revision. */
  private Answer<Outcome<Long>> staleScan(Permit permit, long revision, boolean onWorker) {
    Answer<Outcome<Long>> answer = new Answer<>();
    Callbacks<Long> responder =
        new Callbacks<>(
            seen -> answer.accept(Outcome.of(seen)),
            refusal -> answer.accept(Outcome.refused(refusal)),
            failure -> fail(failure));
    leader
        .layer()
        .service()
        .scan(
            new ReadRequest(new ReadRequest.Stale(0, 0), cluster.deadline()),
            permit,
            responder,
            leader.machine::revision,
            (view, current) -> {
              if (onWorker) {
                view.requireCaptured();
              }
              view.requireReached(revision);
              return current;
            });
    return answer;
  }

  @Test
  void aLeaseOutlivesTheWaitOfItsRenewalAndThenExpires() {
    start();
    cluster.await(leader.submit(new GrantLease(null, LEASE, 2_000)));
    hideCommits();
    write(partner, "k=v");
    Answer<Outcome<LeaseTime>> renewal = new Answer<>();
    long deadline = cluster.time.nowNanos() + 20_000 * MILLI;
    leader.requests().lease(new LeaseRequest(LEASE, true, deadline), renewal);
    cluster.pass(10_000);
    assertThat(renewal.isThere()).isFalse();

    endFaults();

    assertThat(cluster.await(renewal)).isEqualTo(Outcome.of(new LeaseTime(2_000, 2_000)));
    cluster.pass(2_500);
    assertThat(leader.machine.leaseBook().find(LEASE)).isNull();
  }

  @Test
  void aWriteIsNotRefusedForAQuotaThatAFollowerHasFreed() {
    fillAndDeleteThroughThePartner();

    Answer<Outcome<Written>> put = leader.write("k=v");
    cluster.pass(100);
    endFaults();

    assertThat(cluster.await(put)).matches(Outcome::isDone);
  }

  @Test
  void aRefusalWaitsForAnOfferNoLongerThanTwoElectionTimeouts() {
    fillAndDeleteThroughThePartner();

    Answer<Outcome<Written>> put = leader.write("k=v");
    Answer<Outcome<Written>> hasty = leader.write("k=v", false, WriteRequest.Routing.ANY, 100);
    cluster.pass(700);

    assertThat(put.get().refusal()).isEqualTo(Refusal.quotaExceeded());
    assertThat(hasty.get().refusal()).isEqualTo(Refusal.quotaExceeded());
  }

  private void fillAndDeleteThroughThePartner() {
    start();
    cluster.await(leader.submit(new SetLimits(OnlineLimits.of(Map.of(Limit.DATA_BYTES, 5_000L)))));
    write(leader, "large=" + "v".repeat(6_000));
    assertThat(cluster.await(leader.write("k=v")).refusal()).isEqualTo(Refusal.quotaExceeded());
    hideCommits();
    write(partner, "large=");
  }

  /** The last read that completed began 2 to 2.5 s ago, although a heartbeat waits in a buffer. */
  @Test
  void aPauseAddsToTheAgeOfAState() {
    start();
    hideCommits();
    write(partner, "k=new");
    cluster.pass(1_000);
    third.pause();
    cluster.pass(60);
    cluster.cutOff(third);
    cluster.pass(940);

    third.resume();
    ReadOf tooOld = third.read("k", new ReadRequest.Stale(0, 1_500 * MILLI), 10);
    ReadOf oldEnough = third.read("k", new ReadRequest.Stale(0, 2_600 * MILLI), 10);

    assertThat(cluster.await(tooOld)).matches(each -> each.isRefusedFor(Refusal.Reason.TOO_STALE));
    assertThat(cluster.await(oldEnough)).matches(Outcome::isDone);
  }

  /** The network checks that no more writes are in flight than the leader accepts. */
  @Tag("long")
  @Test
  void aWriteKeepsItsSlotUntilTheLeaderHasReplied() {
    start();
    hideCommits();
    List<Answer<Outcome<Written>>> writes = new ArrayList<>();
    Stream.generate(() -> partner.write("k=v"))
        .limit(Transport.MAX_FORWARDS + 10)
        .forEach(writes::add);
    cluster.pass(500);
    assertThat(writes).filteredOn(Answer::isThere).hasSize(Transport.MAX_FORWARDS);

    endFaults();

    assertThat(writes).map(cluster::await).allMatch(Outcome::isDone);
  }
}
