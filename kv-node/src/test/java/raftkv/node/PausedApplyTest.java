package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.node.VirtualTime.MILLI;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import raftkv.errors.Outcome;
import raftkv.node.contract.LeaseRequest;
import raftkv.node.contract.TransferRequest;
import raftkv.ports.PeerMessage;
import raftkv.ports.StateHash;
import raftkv.ports.Written;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;

class PausedApplyTest extends ValueCluster {
  @Test
  void pauseChangesNothingAndKeepsTheLeader() {
    start("a");
    StateHash before = leader.machine.hash();
    long term = leader.status().raft().term();

    Answer<Outcome<Written>> answer = propose(compareAndDelete("a"));
    leader.loadNanos = 900 * MILLI;
    pass(800);

    assertThat(second.machine.keyCount()).isZero();
    assertThat(leader.machine.hash()).isEqualTo(before);
    assertThat(await(answer).refusal()).isNull();
    assertThat(leader.machine.hash()).isEqualTo(second.machine.hash());
    assertThat(leader.status().raft().term()).isEqualTo(term);
  }

  @Test
  void oneLoadServesTheFollowingCommands() {
    start("a", "b", "c");
    nodes.forEach(node -> node.loads = 0);

    Stream.of("a", "b", "c").forEach(key -> leader.submit(compareAndDelete(key)));
    until(() -> leader.machine.keyCount() == 0);
    awaitAgreement();

    assertThat(second.loads).isEqualTo(1);
    assertThat(leader.loads).as("one more before the proposals, as it has no cache").isEqualTo(2);
  }

  @Test
  void leadershipMovesToTheNodeThatCanApply() {
    start("a");
    propose(compareAndDelete("a"));
    leader.loadNanos = 10_000 * MILLI;
    second.loadNanos = 10_000 * MILLI;

    pass(1_500);

    assertThat(leader.status().raft().leader()).isEqualTo(third.id);
  }

  @Test
  void leaseTimeStops() {
    start("a");
    write(new GrantLease(null, 7, 2_000));
    Answer<Outcome<Written>> delete = propose(compareAndDelete("a"));
    nodes.forEach(node -> node.loadNanos = 900 * MILLI);

    assertThat(await(delete).refusal()).isNull();
    Answer<Outcome<LeaseRequest.LeaseTime>> left = new Answer<>();
    leader.requests().lease(new LeaseRequest(7, false, deadline()), left);

    assertThat(await(left).get().leftMillis()).isGreaterThan(1_900);
    until(() -> leader.machine.leases().get(7) == null);
  }

  @Test
  void nodeThatLoadsSnapshotDeclinesLeadership() {
    start("a");
    third.corrupt("a");
    third.snapshotNanos = 500 * MILLI;
    network.loses = (from, message) -> message instanceof PeerMessage.ValueRequest;
    write(compareAndDelete("a"));
    until(() -> third.machine.appliedIndex() == 0);

    leader.requests().transfer(new TransferRequest(third.id, deadline()), outcome -> {});
    pass(300);

    assertThat(second.status().raft().leader()).isEqualTo(leader.id);
    awaitAgreement();
  }

  @Test
  void writesAreHeldOnceBacklogBuilds() {
    start("a");
    propose(compareAndDelete("a"));
    leader.loadNanos = 900 * MILLI;
    for (String key : keys(400)) {
      leader.submit(new Put(null, key(key), KvValue.text("")));
      pass(1);
    }

    assertThat(second.machine.keyCount()).isBetween(255L, 270L);
    until(() -> leader.machine.keyCount() == 400);
  }
}
