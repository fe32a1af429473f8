package raftkv.node.requests;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import raftkv.node.contract.WriteRequest;
import raftkv.node.contract.WriteRequest.Routing;
import raftkv.node.requests.PendingProposals.Decided;
import raftkv.node.turn.Contexts;
import raftkv.node.turn.PendingRequests;
import raftkv.ports.Written;
import raftkv.raft.Bytes;
import raftkv.raft.LogPosition;

/** How a proposed write is decided (safety rule 3.1). */
class PendingProposalsTest {
  private final PendingProposals pending = new PendingProposals();

  private final PendingRequests<Written, WriteCall> table =
      new PendingRequests<>(Contexts.blank(), new PendingRequests.Limit("writes", 3), call -> {});

  private WriteCall call() {
    WriteCall call =
        new WriteCall(new WriteRequest(Bytes.EMPTY, true, Routing.ANY, 1), 0, outcome -> {});
    assertThat(table.admit(call, 1)).isTrue();
    return call;
  }

  @Test
  void committedEntryOfTheSameTermMeansApplied() {
    WriteCall call = call();
    pending.add(new LogPosition(5, 2), call);

    assertThat(pending.takeDecided(new LogPosition(4, 2))).isEmpty();
    assertThat(pending.takeDecided(new LogPosition(5, 2))).containsExactly(new Decided(call, true));
    assertThat(pending.calls()).isEmpty();
  }

  @Test
  void committedEntryOfAnotherTermMeansNotApplied() {
    WriteCall call = call();
    pending.add(new LogPosition(5, 2), call);

    assertThat(pending.takeDecided(new LogPosition(5, 3)))
        .containsExactly(new Decided(call, false));
  }

  /** A proposal is identified by its index and term, not by the index alone. */
  @Test
  void decidesProposalsOfTwoTermsAtOneIndexSeparately() {
    WriteCall old = call();
    WriteCall young = call();
    pending.add(new LogPosition(5, 2), old);
    pending.add(new LogPosition(6, 2), call());
    pending.add(new LogPosition(5, 4), young);

    assertThat(pending.takeDecided(new LogPosition(5, 4)))
        .containsExactly(new Decided(old, false), new Decided(young, true));
    assertThat(pending.calls()).hasSize(1);
  }

  @Test
  void removesOnlyProposalsThatASnapshotCovers() {
    WriteCall later = call();
    pending.add(new LogPosition(5, 2), call());
    pending.add(new LogPosition(6, 2), call());
    pending.add(new LogPosition(7, 2), later);

    assertThat(pending.takeThrough(6)).hasSize(2);
    assertThat(pending.calls()).containsExactly(later);
  }
}
