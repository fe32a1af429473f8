package raftkv.simulation.busy;

import java.nio.ByteBuffer;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import raftkv.simulation.disk.SimDisk;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;
import raftkv.storage.DataDirectory;

/**
 * Cuts the power during large batches and snapshots, and just after a write. Random power cuts
 * rarely hit these moments, and a torn tail that stays rarely does harm within one seed. Each
 * method returns its failure or null, unless one of the cluster's checkers throws a violation
 * first.
 */
public final class PowerCutCheck {
  private static final int NODES = 3;
  private static final long READMISSION_NANOS = 3 * Timeline.SECOND;
  private static final int ROUNDS = 6;
  private static final int PUTS = 20;
  private static final int VALUE_BYTES = 2_000;
  private static final long SETTLE_NANOS = 500 * Timeline.MILLI;

  private PowerCutCheck() {}

  /** After a restart, the log appends only where it has zeros (safety rule 6.7). */
  public static @Nullable String duringAppends(long seed) {
    BusyCluster cluster = BusyCluster.atNewestLevel(seed);
    for (int round = 0; round < ROUNDS; round++) {
      int follower = 1 + cluster.leader() % 3;
      cluster.putMany(cluster.leader(), PUTS, VALUE_BYTES);
      cluster.cutPower(follower, round % 2);
      cluster.silence(follower);
      cluster.node(follower).start();
      cluster.awaitRequests(follower);
      SortedMap<String, ByteBuffer> before = segments(cluster.node(follower).disk());
      cluster.endSilence();
      cluster.runFor(SETTLE_NANOS);
      SortedMap<String, ByteBuffer> after = segments(cluster.node(follower).disk());
      for (Map.Entry<String, ByteBuffer> segment : before.entrySet()) {
        ByteBuffer now = after.get(segment.getKey());
        if (now != null && isOverwritten(segment.getValue(), now)) {
          return "torn tail: old data was left behind the end of " + segment.getKey();
        }
      }
    }
    return null;
  }

  /** A node restarts with its data, whichever step of a snapshot was cut (safety rule 8.2). */
  public static @Nullable String duringSnapshots(long seed) {
    BusyCluster cluster = BusyCluster.atNewestLevel(seed);
    for (int round = 0; round < ROUNDS; round++) {
      int follower = 1 + cluster.leader() % 3;
      for (int snapshots = 0; snapshots < 2; snapshots++) {
        cluster.putMany(cluster.leader(), PUTS, VALUE_BYTES);
        cluster.runFor(SETTLE_NANOS);
        cluster.askForSnapshot(follower);
      }
      cluster.runFor(SETTLE_NANOS);
      cluster.putMany(cluster.leader(), 1, 1);
      cluster.runFor(SETTLE_NANOS);
      cluster.askForSnapshot(follower);
      cluster.cutPower(follower, round);
      cluster.node(follower).start();
      cluster.runFor(SETTLE_NANOS);
    }
    return null;
  }

  /**
   * All nodes lose their power just after an acknowledgement, and one finds that write damaged. No
   * marker proves that it was forced, but the node must not drop it (safety rule 6.1). In every
   * other round, that node finds a half-written sector of the next write instead.
   */
  public static @Nullable String ofAllWithADamagedLastWrite(long seed) {
    BusyCluster cluster = BusyCluster.atNewestLevel(seed);
    for (int round = 0; round < ROUNDS; round++) {
      int damaged = (int) cluster.between(1, NODES);
      if (!writes(cluster, cluster.leader())) {
        return "damaged last write: no write succeeds in round " + round;
      }
      if (round % 2 == 0) {
        cluster.runFor(cluster.between(0, 3) * Timeline.MILLI);
        cluster.node(damaged).end(SimNode.End.POWER_CUT);
        cluster.damageLastWrite(damaged);
      } else {
        cluster.put(cluster.leader(), VALUE_BYTES, index -> {});
        cluster.tearSector(damaged);
      }
      IntStream.rangeClosed(1, NODES)
          .filter(id -> id != damaged)
          .forEach(id -> cluster.node(id).end(SimNode.End.POWER_CUT));
      IntStream.rangeClosed(1, NODES).forEach(id -> cluster.node(id).start());
      if (!writes(cluster, damaged)) {
        return "damaged last write: node " + damaged + " does not serve again";
      }
      cluster.runFor(READMISSION_NANOS);
    }
    return null;
  }

  private static boolean writes(BusyCluster cluster, int node) {
    AtomicBoolean applied = new AtomicBoolean();
    cluster.put(node, VALUE_BYTES, index -> applied.set(true));
    cluster.runUntil(applied::get);
    return applied.get();
  }

  private static SortedMap<String, ByteBuffer> segments(SimDisk disk) {
    SortedMap<String, ByteBuffer> copies = new TreeMap<>();
    for (String name : disk.names()) {
      if (name.startsWith(DataDirectory.SEGMENT_PREFIX)) {
        ByteBuffer contents = disk.file(name).contents();
        copies.put(name, ByteBuffer.allocate(contents.remaining()).put(contents).flip());
      }
    }
    return copies;
  }

  private static boolean isOverwritten(ByteBuffer before, ByteBuffer after) {
    for (int at = 0; at < Math.min(before.limit(), after.limit()); at++) {
      if (before.get(at) != 0 && before.get(at) != after.get(at)) {
        return true;
      }
    }
    return false;
  }
}
