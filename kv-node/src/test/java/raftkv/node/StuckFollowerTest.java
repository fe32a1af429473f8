package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.node.VirtualTime.MILLI;

import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.boot.Platform.Job;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.LeaseRequest;
import raftkv.node.contract.Requests.Contact;
import raftkv.node.turn.LogPolicy;
import raftkv.node.turn.NodeConfig;
import raftkv.ports.PeerMessage;
import raftkv.raft.NodeId;
import raftkv.raft.RaftMessage;
import raftkv.state.model.GrantLease;

/** A follower that hears its leader keeps its clients only while it makes progress (ADR 118). */
final class StuckFollowerTest extends ValueCluster {
  private Contact contact = Contact.PRESENT;

  @Override
  NodeConfig configOf(NodeId self) {
    return super.configOf(self).withLog(LogPolicy.DEFAULT.withRetainedBytes(0));
  }

  /** Returns the seconds until node 3 reports no contact, or 90. */
  private int secondsWithContact() {
    third.requests().onContact(now -> contact = now);
    int seconds = 0;
    for (; contact == Contact.PRESENT && seconds < 90; seconds++) {
      pass(1_000);
    }
    return seconds;
  }

  private void withholdEntries() {
    network.loses =
        (from, message) ->
            message instanceof PeerMessage.Core core
                && core.envelope().to().equals(third.id)
                && core.envelope().message() instanceof RaftMessage.AppendEntries append
                && !append.entries().isEmpty();
    write(put("a"));
  }

  /** Node 3 is down, and needs a snapshot of 1.6 MB. */
  private void leaveThirdBehind() {
    start("a");
    third.kill();
    for (String key : keys(80)) {
      write(put(key));
    }
    leader.checkpoint();
    second.checkpoint();
    pass(200);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFollowerWithoutProgressLosesContactUntilItAppliesAgain(boolean restarts) {
    start("a");
    pass(1_000);
    withholdEntries();
    if (restarts) {
      third.restart();
    }

    assertThat(secondsWithContact()).isBetween(34, 36);
    assertThat(contact).isEqualTo(Contact.STUCK);

    network.loses = (from, message) -> false;
    pass(2_000);
    assertThat(contact).isEqualTo(Contact.PRESENT);
  }

  /** Not every client asks to be turned away, so the lease of a lock's waiter has to expire. */
  @Test
  void aFollowerWithoutProgressRenewsNoLeaseUntilItAppliesAgain() {
    start("a");
    write(new GrantLease(null, 7, 600_000));
    pass(1_000);
    withholdEntries();
    pass(25_000);
    assertThat(renewThroughThird()).isNull();

    pass(6_000);
    assertThat(renewThroughThird()).isEqualTo(Refusal.notReady("reads time out"));

    network.loses = (from, message) -> false;
    pass(2_000);
    assertThat(renewThroughThird()).isNull();
  }

  private @Nullable Refusal renewThroughThird() {
    Answer<Outcome<LeaseRequest.LeaseTime>> answer = new Answer<>();
    third.requests().lease(new LeaseRequest(7, true, deadline()), answer);
    return await(answer).refusal();
  }

  @Test
  void offersOfASnapshotThatDoesNotFitAreNoProgress() {
    leaveThirdBehind();
    third.disk.capacity(1 << 20);
    third.start();

    assertThat(secondsWithContact()).isBetween(34, 37);
  }

  @Test
  void aTransferThatFailsAgainAndAgainIsNoProgress() {
    leaveThirdBehind();
    third.snapshotNanos = 100 * MILLI;
    third.start();
    third.disk.guard(call -> {
      if (call.startsWith("write ") && call.contains(".received")) {
        throw new IOException("No space left on device");
      }
    });

    assertThat(secondsWithContact()).isLessThan(60);
    assertThat(network.snapshotBytes).as("several transfers").isGreaterThan(3_200_000);
  }

  @Test
  void aSlowSnapshotIsProgress() {
    leaveThirdBehind();
    third.snapshotNanos = 2_500 * MILLI;
    third.start();
    pass(100);
    third.requests().onContact(now -> assertThat(now).isEqualTo(Contact.PRESENT));

    pass(50_000);
    assertThat(third.machine.keyCount()).as("still receiving").isOne();
    awaitAgreement();
  }

  @Test
  void whileNoVoterIsReadyNoNodeSendsItsClientsAway() {
    start("a");
    nodes.forEach(node -> node.hang(Job.DISK));
    leader.submit(put("b"));

    assertThat(secondsWithContact()).isEqualTo(90);
  }
}
