package raftkv.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.ports.Rosters.admission;
import static raftkv.ports.Rosters.ids;
import static raftkv.ports.Rosters.listing;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotStore;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.raft.Membership;
import raftkv.raft.Roster;
import raftkv.raft.Write;
import raftkv.storage.wal.DamagedLog;
import raftkv.storage.wal.RecoveredLog;

/** A node finds its configuration again in its log, its checkpoint or a peer's snapshot. */
final class StoredConfigurationTest {
  private static final Roster GROWN = listing(4, 1, 2, 3, 4, 5);

  private final MemoryDisk disk = new MemoryDisk();
  private final ValueNode node = ValueNode.formed(disk, 3);

  @BeforeEach
  void addTwoNodesAndPromoteOne() {
    node.put(1, 2_000);
    node.commit(node.next(EntryKind.CONFIG, GROWN.encode()));
    node.commit(node.next(EntryKind.ADMIT, admission(4).encode()));
  }

  /** Safety rule 13.2: no entry of this log is known to be committed. */
  @Test
  void aStartUsesTheLatestConfigurationInTheLog() {
    StoredNode restarted = new StoredNode(disk.crash(PowerCutOutcome.all()));

    assertThat(restarted.durable.commitIndex()).isZero();
    assertThat(restarted.membership).isEqualTo(node.machine.membership());
    assertThat(restarted.membership.voters()).isEqualTo(ids(1, 2, 3, 4));
    assertThat(restarted.membership.learners()).isEqualTo(ids(5));
  }

  @Test
  void aTruncatedChangeIsGoneAfterARestart() {
    node.node.wal.append(new Write(100, ValueNode.VOTE, null, GROWN.index(), List.of(), 0));
    node.node.run();

    Membership found = new StoredNode(disk.crash(PowerCutOutcome.all())).membership;

    assertThat(found.roster()).isNull();
    assertThat(found.voters()).isEqualTo(ids(1, 2, 3));
  }

  @Test
  void aRepairedLogKeepsItsChanges() {
    try (DataDirectory opened =
        DataDirectory.open(disk.crash(PowerCutOutcome.all()), NodeFiles.NODE, line -> {})) {
      DamagedLog log = DamagedLog.examine(opened, NodeFiles.SMALL, null);
      RecoveredLog repaired = log.replaceBy(log.fragments(), line -> {});

      List<LogEntry> control = repaired.entries().controlEntries();
      assertThat(control)
          .extracting(LogEntry::kind)
          .containsExactly(EntryKind.SETTINGS, EntryKind.CONFIG, EntryKind.ADMIT);
      assertThat(Roster.decode(control.get(1).body())).isEqualTo(GROWN);
    }
  }

  @Test
  void aCheckpointCarriesTheConfigurationToARestartAndToAPeer() {
    assertThat(node.checkpoint()).isInstanceOf(SnapshotStore.Saved.Durable.class);
    SnapshotFile offered = node.node.snapshots.newest();
    ValueNode peer = ValueNode.formed(new MemoryDisk(), 3);

    assertThat(peer.install(offered, node.stream()))
        .isInstanceOf(SnapshotStore.Received.Durable.class);

    ValueNode restarted = new ValueNode(disk.crash(PowerCutOutcome.all()));
    for (ValueNode other : List.of(peer, restarted)) {
      assertThat(other.node.snapshots.newest().meta().membership().roster()).isEqualTo(GROWN);
      assertThat(other.machine.membership()).isEqualTo(node.machine.membership());
      assertThat(other.readAll()).isEqualTo(node.machine.hash());
    }
  }
}
