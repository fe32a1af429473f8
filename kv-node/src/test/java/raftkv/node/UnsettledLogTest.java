package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.node.VirtualTime.MILLI;

import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import raftkv.boot.Platform.Job;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.WriteRequest;
import raftkv.node.turn.NodeConfig;
import raftkv.ports.Written;
import raftkv.raft.NodeId;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.Compare;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/** What a leader's writes take of the heap follows the smallest member's, which is node 3's. */
final class UnsettledLogTest extends ValueCluster {
  private static final long SMALLEST_HEAP = 8 << 20;
  private static final long FITTING_PUTS = SMALLEST_HEAP / 32 / VALUE_BYTES;

  @Override
  NodeConfig configOf(NodeId self) {
    return super.configOf(self).withinHeap(self.equals(third.id) ? SMALLEST_HEAP : 1 << 30);
  }

  private Answer<Outcome<Written>> submitBriefly(KvCommand command) {
    Answer<Outcome<Written>> answer = new Answer<>();
    long deadline = time.nowNanos() + 5 * MILLI;
    leader
        .requests()
        .write(
            new WriteRequest(
                CommandCodec.encode(command), false, WriteRequest.Routing.ANY, deadline),
            answer);
    return answer;
  }

  /** Returns the number of entries that the leader's log gains. */
  private long retry(int times, KvCommand command) {
    long before = leader.status().raft().lastIndex();
    for (int i = 0; i < times; i++) {
      submitBriefly(command);
      time.pass(MILLI / 10);
    }
    pass(10);
    return leader.status().raft().lastIndex() - before;
  }

  private void hangFollowers() {
    start();
    pass(2_000);
    second.hang(Job.DISK);
    third.hang(Job.DISK);
  }

  @Test
  void retriesOfLargeWritesStopAtTheShareWhileNothingCommits() {
    hangFollowers();

    assertThat(retry(100, put("a"))).isBetween(FITTING_PUTS, FITTING_PUTS + 1);

    second.unhang(Job.DISK);
    write(put("b"));
  }

  @Test
  void tinyWritesCountWithTheirObjects() {
    hangFollowers();

    assertThat(retry(5_000, new Put(null, key("a"), KvValue.text(""))))
        .isBetween(SMALLEST_HEAP / 32 / 200, SMALLEST_HEAP / 32 / 88);
  }

  @Test
  void writesStopAtTheShareWhileTheLeadersDiskHangs() {
    start();
    pass(2_000);
    leader.hang(Job.DISK);

    assertThat(retry(100, put("a"))).isBetween(FITTING_PUTS, FITTING_PUTS + 1);
  }

  @Test
  void anUncommittedWriteLetsGoOfItsCallerAtTheDeadline() {
    hangFollowers();
    WeakReference<?> caller = new WeakReference<>(submitBriefly(put("a")));

    pass(100);

    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> {
          System.gc();
          return caller.refersTo(null);
        });
  }

  @Test
  void aTransactionMayLoadOnlyTheValuesThatFit() {
    start(keys(200));
    pass(2_000);

    Refusal refusal = await(second.submit(comparisonOf(keys(200)))).refusal();

    assertThat(refusal).isNotNull();
    assertThat(refusal.reason()).isEqualTo(Refusal.Reason.TOO_MANY_KEYS);
    assertThat(refusal.sentence()).contains("than the heap has room for");
    write(comparisonOf("k0", "k1"));
  }

  private static Txn comparisonOf(String... keys) {
    String[] sorted = keys.clone();
    Arrays.sort(sorted);
    List<Compare> conditions = new ArrayList<>();
    for (int i = 0; i < sorted.length; i += 2) {
      KeyRange two = KeyRange.only(key(sorted[i])).span(KeyRange.only(key(sorted[i + 1])));
      conditions.add(Compare.value(two, Compare.Relation.NOT_EQUAL, key("other")));
    }
    TxnStep delete = new TxnStep.Remove(KeyRange.only(key("none")), false);
    return new Txn(null, new TxnBranches(conditions, List.of(delete), List.of()));
  }
}
