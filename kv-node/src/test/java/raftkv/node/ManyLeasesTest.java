package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal.Reason;
import raftkv.node.contract.LeaseRequest;
import raftkv.node.contract.LeaseRequest.LeaseTime;
import raftkv.node.contract.Requests;
import raftkv.ports.PeerMessage;
import raftkv.raft.RaftMessage;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.GrantLease;

/** Log entries, idle writes and peer messages stay bounded however many leases there are. */
class ManyLeasesTest {
  private static final int LEASES = 3_000;
  private static final long TTL = 30_000;
  private static final int MAX_ENTRY_BYTES = 25_000;

  private final FixedCluster cluster = new FixedCluster(3, 7);

  /** The sizes of the entries that were replicated, by index. */
  private final Map<Long, Integer> entryBytes = new TreeMap<>();

  ManyLeasesTest() {
    KvNode leader = cluster.form();
    ids().forEach(id -> leader.command(CommandCodec.encode(new GrantLease(null, id, TTL))));
    cluster.await("all grants", () -> leases() == LEASES);
    changeLeader();
    cluster.network.tap = this::observe;
  }

  @Tag("long")
  @Test
  void idleLeasesCostOneBoundedEntryPerInterval() {
    cluster.pass(5_000);
    entryBytes.clear();
    cluster.pass(10_000);

    assertThat(entryBytes.values()).hasSizeBetween(4, 5).allMatch(bytes -> bytes <= 16);
  }

  @Tag("long")
  @Test
  void massExpiryIsSplitIntoBoundedEntries() {
    cluster.pass(TTL - 100);
    assertThat(leases()).isEqualTo(LEASES);
    entryBytes.clear();
    cluster.pass(2_000);

    assertThat(leases()).isZero();
    assertThat(entryBytes.values()).allMatch(bytes -> bytes <= MAX_ENTRY_BYTES);
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void renewalsOfSilentLeasesShareEntries(boolean atLeader) {
    cluster.pass(7_000);
    entryBytes.clear();
    KvNode leader = cluster.leaderNow();

    List<Outcome<LeaseTime>> responses = renewAll(atLeader ? leader : cluster.otherThan(leader));
    cluster.pass(500);

    assertThat(responses.stream().filter(Outcome::isDone).count()).isEqualTo(LEASES);
    assertThat(entryBytes.size()).isBetween(3, 50);
    changeLeader();
    cluster.pass(TTL - 600);
    assertThat(leases()).isEqualTo(LEASES);
  }

  @Test
  void renewedLeasesWriteNothing() {
    renewAll(cluster.leaderNow());
    cluster.pass(500);
    entryBytes.clear();
    renewAll(cluster.otherThan(cluster.leaderNow()));
    cluster.pass(10_000);

    assertThat(entryBytes).isEmpty();
  }

  @Tag("long")
  @Test
  void blockedRenewalsFollowTheNextLeader() {
    cluster.pass(7_000);
    KvNode old = cluster.leaderNow();
    cluster.cutOff(old);
    List<Outcome<LeaseTime>> responses = renewAll(old);
    cluster.awaitLeaderOtherThan(old);
    assertThat(responses).isEmpty();

    cluster.network.heal();
    cluster.pass(1_500);

    assertThat(responses.stream().filter(Outcome::isDone).count()).isEqualTo(LEASES);
  }

  @Tag("long")
  @Test
  void waitingRequestsAreLimitedAndFailAtTheirDeadline() {
    KvNode follower = cluster.otherThan(cluster.leaderNow());
    cluster.cutOff(follower);
    List<Outcome<LeaseTime>> last = List.of();
    for (int round = 0; round < 6; round++) {
      last = renewAll(follower);
      cluster.pass(10);
    }
    assertThat(last).isNotEmpty().allMatch(each -> each.isRefusedFor(Reason.OVERLOADED));
    cluster.pass(4_000);
    assertThat(last.size()).isEqualTo(LEASES);

    cluster.network.heal();
    List<Outcome<LeaseTime>> responses = renewAll(follower);
    cluster.pass(1_500);
    assertThat(responses.stream().filter(Outcome::isDone).count()).isEqualTo(LEASES);
  }

  @Tag("long")
  @Test
  void theCountdownContinuesAcrossLeaderChanges() {
    cluster.pass(7_000);
    for (int change = 0; change < 5; change++) {
      cluster.pass(4_500);
      changeLeader();
    }
    assertThat(leases()).isEqualTo(LEASES);
    cluster.pass(6_000);

    assertThat(leases()).isZero();
  }

  private static LongStream ids() {
    LongStream extremes = LongStream.of(Long.MIN_VALUE, Long.MAX_VALUE);
    return LongStream.concat(extremes, LongStream.rangeClosed(1, LEASES - 2));
  }

  private List<Outcome<LeaseTime>> renewAll(KvNode node) {
    List<Outcome<LeaseTime>> responses = new ArrayList<>();
    long deadline = cluster.time.nowNanos() + 4_000 * VirtualTime.MILLI;
    Requests requests = node.requests();
    ids().forEach(id -> requests.lease(new LeaseRequest(id, true, deadline), responses::add));
    return responses;
  }

  private void changeLeader() {
    KvNode old = cluster.leaderNow();
    cluster.await(old.transfer(null));
    cluster.awaitLeaderOtherThan(old);
  }

  private int leases() {
    return cluster.leaderNow().machine.leases().count();
  }

  private void observe(PeerMessage message) {
    if (message instanceof PeerMessage.Core core
        && core.envelope().message() instanceof RaftMessage.AppendEntries append) {
      append.entries().forEach(entry -> entryBytes.put(entry.index(), entry.body().length()));
    }
  }
}
