package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.node.turn.LogPolicy;
import raftkv.node.turn.NodeConfig;
import raftkv.raft.NodeId;
import raftkv.state.model.KeyRange;
import raftkv.state.model.TrimHistory;
import raftkv.state.watch.Selection;
import raftkv.state.watch.Watch;
import raftkv.state.watch.Watches;

/** The table of dropped deletes survives whatever replaces a node's state by a snapshot. */
final class DeleteSharingTest extends ValueCluster {
  private long from;

  @Override
  NodeConfig configOf(NodeId self) {
    return super.configOf(self).withLog(LogPolicy.DEFAULT.withRetainedBytes(0));
  }

  @BeforeEach
  void startCluster() {
    start("quiet/a");
    from = leader.machine.appliedIndex() + 1;
  }

  private void churnAndCheckpoint(KvNode... running) {
    for (int round = 0; round < 2; round++) {
      write(put("busy/a"));
      write(compareAndDelete("busy/a"));
      write(put("other"));
      write(new TrimHistory(leader.machine.revision()));
      pass(200);
      for (KvNode node : running) {
        node.checkpoint();
      }
    }
  }

  private boolean resumes(KvNode node, String prefix) {
    assertThat(Objects.requireNonNull(node.machine.history()).completeFrom).isGreaterThan(from);
    Watches watches = new Watches(node.machine);
    Watch watch = watches.open(Selection.of(KeyRange.prefix(key(prefix))), from, true, () -> {});
    watches.match(1_000);
    boolean resumes = watch.isSynced();
    watch.close();
    return resumes;
  }

  private void assertKnowsTheDeletes(KvNode node) {
    assertThat(resumes(node, "quiet/")).isTrue();
    assertThat(resumes(node, "busy/")).isFalse();
  }

  @Test
  void aNodeThatRestartsAloneReadsItsFile() {
    churnAndCheckpoint(leader, second, third);
    nodes.forEach(KvNode::kill);
    third.start();

    assertKnowsTheDeletes(third);
  }

  @Test
  void theTablePrecedesASnapshotAndIsStored() {
    network.cut(1, 3);
    network.cut(2, 3);
    churnAndCheckpoint(leader, second);
    network.heal();
    awaitAgreement();

    assertThat(network.snapshotBytes).isPositive();
    assertKnowsTheDeletes(third);
    pass(200);
    nodes.forEach(KvNode::kill);
    third.start();
    assertKnowsTheDeletes(third);
  }

  @Tag("long")
  @Test
  void anEmptyNodeGetsTheTable() {
    churnAndCheckpoint(leader, second, third);
    third.kill();
    third.wipe();
    third.start();
    awaitAgreement();

    assertKnowsTheDeletes(third);
  }

  @Test
  void aLostFileIsReplacedFromAPeerOnTheNextLink() throws IOException {
    churnAndCheckpoint(leader, second, third);
    third.kill();
    third.disk.delete("dropped-deletes");
    third.start();
    assertThat(resumes(third, "quiet/")).isFalse();

    pass(200);
    ((MemoryHost) network.of(second.id)).receiver().linkEstablished(third.id);
    pass(200);
    assertKnowsTheDeletes(third);
  }
}
