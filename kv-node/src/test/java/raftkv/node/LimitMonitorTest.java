package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.NodeStatus;
import raftkv.node.turn.SnapshotPolicy;
import raftkv.ports.StateReader;
import raftkv.ports.Written;
import raftkv.state.KvStateMachine;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.Delete;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvValue;
import raftkv.state.model.Limit;
import raftkv.state.model.OnlineLimits;
import raftkv.state.model.Put;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.RevokeLease;
import raftkv.state.model.SetLimits;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/** Capacity and retention in a cluster (ADR 62, 63). */
class LimitMonitorTest {
  private static final long MIB = 1 << 20;
  private static final long AGE_MILLIS = 20_000;

  private final FixedCluster cluster = new FixedCluster(3, 11);

  /** The heap of the next node to start. */
  private long heap = 8 * MIB;

  LimitMonitorTest() {
    cluster.tuning = config -> config.withSnapshots(SnapshotPolicy.DEFAULT.withinHeap(heap));
    for (int id = 1; id <= 3; id++) {
      cluster.node(id).historyBytes = 1_000;
    }
    cluster.segmentsOf(128 << 10);
    cluster.form();
    cluster.await("all reports", () -> state().onlineLimits().heaps().size() == 3);
    set(Limit.HISTORY_MILLIS, AGE_MILLIS);
  }

  @Test
  void theCapFollowsTheSmallestMemberEvenIfItIsSilent() {
    KvNode small = cluster.otherThan(cluster.leaderNow());
    heap = 4 * MIB;
    restart(small);
    small.kill();
    changeLeader();
    assertThat(store().maxIndexBytes()).isEqualTo(5 * MIB / 2);

    heap = 64 * MIB;
    small.start();
    cluster.pass(1_000);
    assertThat(store().maxIndexBytes()).isEqualTo(5 * MIB);
    long index = state().appliedIndex();
    cluster.pass(5_000);
    assertThat(state().appliedIndex()).as("an idle cluster writes nothing").isEqualTo(index);
  }

  @Test
  void historyExpiresOnTimeAcrossLeadersButKeepsItsAllowance() {
    long first = overwrite(100, 10_000);
    cluster.pass(AGE_MILLIS / 2);
    changeLeader();
    cluster.pass(AGE_MILLIS / 2 - 2_000);
    assertThat(state().history().oldest).isLessThanOrEqualTo(first);
    assertThat(store().historyAgeNanos() / VirtualTime.MILLI).isBetween(18_000L, AGE_MILLIS);

    cluster.pass(3_000);
    assertThat(state().historyBytes()).isBetween(heap / 16 - 11_000, heap / 16);
  }

  @Tag("long")
  @Test
  void historyCountsAsNewAfterAllNodesRestart() {
    long first = overwrite(100, 10_000);
    cluster.pass(AGE_MILLIS / 2);
    cluster.running().forEach(KvNode::kill);
    cluster.startAll();
    cluster.pass(AGE_MILLIS - 1_000);
    assertThat(state().history().oldest).isLessThanOrEqualTo(first);

    cluster.pass(3_000);
    assertThat(state().history().oldest).isGreaterThan(first);
  }

  @Test
  void historyYieldsMemoryBeforeWritesAreRejected() {
    String longKey = "k".repeat(60_000);
    for (int i = 0; i < 30; i++) {
      put(longKey, 1);
    }
    assertThat(state().historyBytes()).isGreaterThan(MIB);
    for (int i = 0; i < 87; i++) {
      assertThat(put(i + longKey, 1).isDone()).isTrue();
      cluster.pass(20);
    }

    assertThat(state().historyBytes()).isLessThanOrEqualTo(heap / 16);
    assertThat(put("more", 1).refusal()).isEqualTo(Refusal.storeFull());
  }

  @Test
  void historyYieldsMemoryToStoredResponses() {
    String longKey = "k".repeat(60_000);
    for (int i = 0; i < 80; i++) {
      put(i % 50 + longKey, 1);
    }
    put("large", 100_000);
    for (int i = 0; i < 5; i++) {
      // The condition fails, so the response has the value.
      write(new Delete(RequestIdentity.of("client" + i, 1), KvValue.text("large").bytes(), 1));
    }
    cluster.pass(500);

    long sessionBytes = state().heapBytes() - state().dataBytes() - state().historyHeapBytes();
    assertThat(sessionBytes).isGreaterThan(heap / 32);
    assertThat(state().heapBytes()).isBetween(heap / 2, heap / 16 * 9);
  }

  @Test
  void historyYieldsToAFollowersDisk() {
    heap = 1_024 * MIB;
    cluster.segmentsOf(1 << 20);
    cluster.running().forEach(this::restart);
    overwrite(36, 100_000);
    cluster.pass(500);
    assertThat(state().historyBytes()).isGreaterThan(3 * MIB);

    cluster.otherThan(cluster.leaderNow()).disk.freeSpace(16 * MIB);
    cluster.pass(1_500);
    assertThat(state().historyBytes()).as("two segments").isBetween(2 * MIB - 101_000, 2 * MIB);
  }

  @Test
  void deletingEverythingAtOnceFreesAFullDisk() {
    heap = 1_024 * MIB;
    cluster.segmentsOf(1 << 20);
    cluster.running().forEach(this::restart);
    for (int i = 0; i < 34; i++) {
      put("key" + i, 1_000_000);
    }
    List<TxnStep> deleteAll = List.of(new TxnStep.Remove(KeyRange.ALL, false));
    write(new Txn(null, new TxnBranches(List.of(), deleteAll, List.of())));
    long deleted = state().revision();
    cluster.pass(500);
    assertThat(state().storedValueBytes()).isEqualTo(34_000_000);

    cluster.leaderNow().disk.freeSpace(16 * MIB);
    cluster.pass(1_500);

    assertThat(state().storedValueBytes()).isZero();
    state().captureState().valueHandles().forEachRemaining(batch -> assertThat(batch).isEmpty());
    assertThat(state().appliedIndex()).as("one trim").isEqualTo(deleted + 1);
    assertThat(state().history().completeFrom).isEqualTo(deleted + 1);
    StateReader reader = state().reader();
    state().captureState().pieces().forEachRemaining(reader::take);
    assertThat(reader.finish().hash()).isEqualTo(state().hash());
  }

  @Test
  void leasesAreCappedByTheSmallestHeapAndLeaveRoomForKeys() {
    KvNode follower = cluster.otherThan(cluster.leaderNow());
    heap = MIB;
    restart(follower);
    for (long id = 1; id < 1_024; id++) {
      cluster.leaderNow().submit(new GrantLease(null, id, 600_000));
    }
    cluster.await("all grants", () -> state().leases().count() == 1_023);
    Refusal tooMany = Refusal.tooManyLeases(1_024);

    assertThat(store().maxLeases()).isEqualTo(1_024);
    assertThat(write(putsWithTtl("a", "b")).refusal()).isEqualTo(tooMany);
    assertThat(write(putsWithTtl("a")).isDone()).isTrue();
    assertThat(write(new GrantLease(null, -1, 600_000)).refusal()).isEqualTo(tooMany);
    assertThat(put("key", 1).isDone()).isTrue();

    write(new RevokeLease(null, 1));
    assertThat(write(new GrantLease(null, -1, 600_000)).isDone()).isTrue();
    assertThat(state().leases().count()).isEqualTo(1_024);
  }

  private static Txn putsWithTtl(String... keys) {
    List<TxnStep> puts = new ArrayList<>();
    for (String key : keys) {
      KvValue text = KvValue.text(key);
      puts.add(
          new TxnStep.Store(text.bytes(), text, false, TxnStep.LeaseChange.OWN, 600_000, false));
    }
    return new Txn(null, new TxnBranches(List.of(), puts, List.of()));
  }

  @Test
  void aFullStoreAcceptsAHigherQuota() {
    set(Limit.DATA_BYTES, 5_000);
    put("a", 6_000);
    assertThat(put("b", 1).refusal()).isEqualTo(Refusal.quotaExceeded());
    assertThat(cluster.leaderNow().status().isOutOfSpace()).isTrue();

    set(Limit.DATA_BYTES, 0);
    assertThat(put("b", 1).isDone()).isTrue();
  }

  /** Returns the first revision. */
  private long overwrite(int times, int valueBytes) {
    long first = state().appliedIndex() + 1;
    for (int i = 0; i < times; i++) {
      assertThat(put("key", valueBytes).isDone()).isTrue();
    }
    return first;
  }

  private Outcome<Written> put(String key, int valueBytes) {
    return write(new Put(null, KvValue.text(key).bytes(), KvValue.text("v".repeat(valueBytes))));
  }

  private void set(Limit limit, long value) {
    assertThat(write(new SetLimits(OnlineLimits.of(Map.of(limit, value)))).isDone()).isTrue();
  }

  private Outcome<Written> write(KvCommand command) {
    return cluster.await(cluster.leaderNow().command(CommandCodec.encode(command)));
  }

  private void restart(KvNode node) {
    node.kill();
    node.start();
    cluster.pass(1_500);
  }

  private void changeLeader() {
    KvNode old = cluster.leaderNow();
    cluster.await(old.transfer(cluster.otherThan(old).id));
    cluster.awaitLeaderOtherThan(old);
  }

  private KvStateMachine state() {
    return cluster.leaderNow().machine;
  }

  private NodeStatus.StoreStatus store() {
    return cluster.leaderNow().status().store();
  }
}
