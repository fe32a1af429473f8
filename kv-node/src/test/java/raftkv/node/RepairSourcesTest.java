package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import raftkv.node.recovery.LogRestoration;
import raftkv.node.recovery.RepairSources;
import raftkv.node.turn.NodeConfig;
import raftkv.ports.LogFragments;
import raftkv.ports.MemoryFragments;
import raftkv.ports.PeerMessage;
import raftkv.ports.SnapshotStore;
import raftkv.ports.Transport;
import raftkv.raft.EntryKind;
import raftkv.raft.HardState;
import raftkv.raft.Incarnation;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.storage.DataDirectory;
import raftkv.storage.MemoryDisk;
import raftkv.storage.wal.LogRecovery;

/** Whom a node with a damaged log asks (safety rule 13.18). Its peers are running nodes. */
final class RepairSourcesTest extends MemberCluster {
  private final List<LogRestoration.Result> results = new ArrayList<>();

  @Test
  void aSoleFounderAsksTheNodesThatJoinedLater() {
    formToGrow();
    assertThat(RepairSources.exist(configOf(id(1)), null, damage(logOf(node(1)), 2))).isFalse();
    start(node(1));
    joinAsVoter(2);
    joinAsVoter(3);
    List<LogEntry> log = logOf(node(1));

    restore(configOf(id(1)), damage(log, 2));

    assertHealed(log);
  }

  @Test
  void aJoinerThatLostItsOnlyConfigurationAsksAtItsJoinAddresses() {
    form(1);
    KvNode joiner = joinAsReplica(2);
    List<LogEntry> log = logOf(joiner);

    restore(
        joiner.tuning.apply(configOf(id(2))),
        without(log, entry -> entry.kind() == EntryKind.CONFIG || entry.index() == 1));

    assertHealed(log);
  }

  @Test
  void aJoinerThatLostItsFirstEntryAsksAtTheRecordedAddresses() {
    form(1);
    List<LogEntry> log = logOf(joinAsReplica(2));

    restore(configWith(id(2), List.of()), damage(log, 1));

    assertHealed(log);
  }

  @Test
  void aReplicaThatLacksTheEntriesDoesNotMakeTheOnlyVoterGiveUp() {
    form(1);
    KvNode replica = joinAsReplica(2);
    replica.kill();
    write(node(1), put("unreplicated"));
    List<LogEntry> log = logOf(node(1));
    start(replica);

    restore(configOf(id(1)), damage(log, log.size() - 1));

    assertThat(results).isEmpty();
  }

  @Test
  void aDeadReplicaDoesNotDelayANewBeginning() {
    form(3);
    joinAsReplica(4).kill();
    cutOff(node(1));
    node(1).submit(put("uncommitted"));
    node(1).submit(put("uncommitted too"));
    pass(50);
    List<LogEntry> log = storedLog(node(1));
    network.heal();

    restore(configOf(id(1)), damage(log, log.size() - 1));

    assertThat(results).singleElement().isInstanceOf(LogRestoration.Result.Anew.class);
  }

  /** Ends the log with a command, kills the node, and returns the log. */
  private List<LogEntry> logOf(KvNode node) {
    assertServes(node);
    pass(100);
    return storedLog(node);
  }

  private static List<LogEntry> storedLog(KvNode node) {
    node.kill();
    DataDirectory directory = DataDirectory.open(node.disk, node.id, warning -> {});
    List<LogEntry> log = LogRecovery.recover(directory, node.wal, warning -> {}).entries().toList();
    directory.close();
    return log;
  }

  private static LogFragments damage(List<LogEntry> log, long lostIndex) {
    return without(log, entry -> entry.index() == lostIndex);
  }

  private static LogFragments without(List<LogEntry> log, Predicate<LogEntry> lost) {
    HardState hardState = new HardState(log.getLast().term(), null, new Incarnation(7, 7), true);
    List<LogEntry> intact = log.stream().filter(lost.negate()).toList();
    return MemoryFragments.of(LogPosition.ZERO, intact, List.of(), hardState, false, 0);
  }

  private void restore(NodeConfig config, LogFragments log) {
    assertThat(RepairSources.exist(config, null, log)).isTrue();
    // A leader's heartbeats would name one more node to ask.
    network.loses =
        (from, message) ->
            message instanceof PeerMessage.Core core
                && core.envelope().to().equals(config.raft().self());
    SnapshotStore snapshots = KvNode.emptySnapshotStore(new MemoryDisk(), time.new Loop());
    Transport transport = network.connect(config.raft().self());
    new LogRestoration(config, time.new Loop(), transport, log, snapshots, results::add).start();
    pass(5_000);
  }

  private void assertHealed(List<LogEntry> log) {
    assertThat(results).singleElement().isInstanceOf(LogRestoration.Result.Healed.class);
    assertThat(Objects.requireNonNull(results.get(0).log()).entries())
        .containsExactlyElementsOf(log);
  }
}
