package raftkv.simulation.node;

import java.util.List;
import raftkv.node.turn.LogPolicy;
import raftkv.node.turn.NodeConfig;
import raftkv.node.turn.SnapshotPolicy;
import raftkv.ports.EntryCodec;
import raftkv.raft.NodeId;
import raftkv.raft.RaftConfig;
import raftkv.simulation.net.Launch;
import raftkv.state.model.KvLimits;
import raftkv.storage.wal.WalConfig;

/**
 * The configuration of all nodes of a seed.
 *
 * @param segmentBytes size of a log segment
 * @param appendBytes maximum size of the entries in one append
 * @param committedEntries maximum number of entries that one turn applies
 * @param checkInvariants whether the Raft core checks its expensive invariants
 * @param retainedBytes how much log is kept in front of a snapshot
 * @param snapshotLogBytes how much new log triggers a snapshot
 * @param snapshotInterval snapshots are taken at multiples of this index
 * @param limits the limits that the cluster adopts when it forms
 * @param learns whether election timeouts grow while event loops run late (ADR 43)
 * @param startsCold whether nodes are patient after each start (ADR 79); requires {@code learns}
 * @param pressure the limits that are lower than in production
 * @param heapBytes the heap that the nodes report; {@link Long#MAX_VALUE} if they report none
 */
public record NodeTuning(
    int segmentBytes,
    int appendBytes,
    int committedEntries,
    boolean checkInvariants,
    long retainedBytes,
    long snapshotLogBytes,
    long snapshotInterval,
    KvLimits limits,
    boolean learns,
    boolean startsCold,
    Pressure pressure,
    long heapBytes) {
  private static final long MIN_SEGMENTS = 16;
  private static final int BATCH_BYTES = 8 << 10;

  /** The history that a full disk keeps: two segments, as in production. */
  public long historyFloorBytes() {
    return 2L * segmentBytes;
  }

  /** A disk that the usual load of a seed does not fill: what 4 GiB is in production, or more. */
  public long diskBytes() {
    return 256L * segmentBytes + 8 * snapshotLogBytes;
  }

  WalConfig wal() {
    WalConfig defaults = WalConfig.DEFAULT;
    return new WalConfig(segmentBytes, BATCH_BYTES, defaults.idleNanos(), defaults.retryNanos());
  }

  private RaftConfig raft(NodeId self, List<NodeId> members) {
    RaftConfig raft = RaftConfig.of(self, members, new EntryCodec(), limits.encode());
    RaftConfig.Elections elections = raft.elections();
    return learns
        ? raft
        : raft.withTimes(
            elections.timeoutMinNanos(), elections.timeoutMaxNanos(), elections.heartbeatNanos());
  }

  NodeConfig node(NodeId self, Launch launch) {
    RaftConfig raft = raft(self, launch.founders());
    RaftConfig.Flow flow = raft.flow();
    return NodeConfig.of(
            new RaftConfig(
                raft.self(),
                raft.founders(),
                raft.format(),
                raft.limits(),
                raft.elections(),
                new RaftConfig.Flow(
                    Math.min(pressure.commandBytes(), flow.maxCommandBytes()),
                    appendBytes,
                    flow.windowMessages(),
                    flow.windowBytes(),
                    Math.min(pressure.uncommittedEntries(), flow.maxUncommittedEntries()),
                    flow.maxUncommittedBytes(),
                    committedEntries,
                    flow.maxCommittedBytes()),
                Math.min(pressure.cachedLogBytes(), raft.cachedLogBytes()),
                raft.snapshotRetryNanos(),
                raft.newestLevel(),
                checkInvariants))
        .withUpgradeDelay(0)
        .withColdStart(startsCold)
        .withJoin(launch.joinSettings())
        .withLog(new LogPolicy(retainedBytes, 4 * MIN_SEGMENTS * segmentBytes))
        .withSnapshots(
            new SnapshotPolicy(
                MIN_SEGMENTS * segmentBytes / 4,
                heapBytes,
                snapshotInterval,
                SnapshotPolicy.DEFAULT.confirmNanos(),
                SnapshotPolicy.DEFAULT.retryNanos(),
                new SnapshotPolicy.Checkpoints(snapshotLogBytes, 2, pressure.pinnedBytes())));
  }
}
