package raftkv.simulation.busy;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.Requests;
import raftkv.simulation.time.Timeline;

/**
 * Offers that stay open (ADR 131). Random faults rarely get there, because the other follower's ack
 * closes an offer within a millisecond. Each static method returns its failure or null, unless one
 * of the cluster's checkers throws a violation first.
 */
public final class PartnerCheck {
  private static final long HUNG_FSYNC_NANOS = 2 * BusyCluster.LIMIT_NANOS;
  private static final long BOUND_NANOS = 200 * Timeline.MILLI;
  private static final long READ_NANOS = 5 * Timeline.SECOND;

  /** A repeated probe does not carry an entry of this size. */
  private static final int VALUE_BYTES = 4 << 10;

  private final BusyCluster cluster;
  private final int leader;
  private final int holder;
  private final int hung;

  /** The index of the offered entry. */
  private final long index;

  /** The index that each answered read has seen. */
  private final List<Long> seen = new ArrayList<>();

  private PartnerCheck(long seed) {
    cluster = BusyCluster.atNewestLevel(seed);
    leader = cluster.leader();
    holder = 1 + leader % 3;
    hung = 1 + holder % 3;
    index = cluster.status(leader).raft().lastIndex() + 1;
    hangDisk(hung);
  }

  /** A follower commits an entry and is cut off. No other node may serve a state without it. */
  public static @Nullable String holderIsCutOff(long seed) {
    PartnerCheck check = new PartnerCheck(seed);
    check.commitOnHolderAlone();
    check.cluster.runFor(2 * BOUND_NANOS);
    for (int node : new int[] {check.leader, check.hung}) {
      check.read(node, new ReadRequest.Linearizable());
      check.read(node, new ReadRequest.Stale(0, BOUND_NANOS));
    }
    check.cluster.runFor(Timeline.SECOND);
    return check.staleRead();
  }

  /** That follower restarts instead. Its first ack has to cover the entry (safety rule 1.3). */
  public static @Nullable String holderRestarts(long seed) {
    PartnerCheck check = new PartnerCheck(seed);
    check.commitOnHolderAlone();
    check.cluster.kill(check.holder);
    check.read(check.leader, new ReadRequest.Linearizable());
    check.cluster.runFor(BOUND_NANOS);
    check.cluster.endSilence();
    check.cluster.node(check.holder).start();
    check.cluster.runFor(READ_NANOS);
    return check.seen.isEmpty() ? "liveness: a read outwaits a holder's return" : check.staleRead();
  }

  /** The disks of both followers hang. All nodes still serve reads (safety rules 2.8 and 2.9). */
  public static @Nullable String disksHang(long seed) {
    PartnerCheck check = new PartnerCheck(seed);
    check.hangDisk(check.holder);
    check.cluster.putMany(check.leader, 1, VALUE_BYTES);
    check.cluster.runFor(BOUND_NANOS);
    for (int node = 1; node <= 3; node++) {
      check.read(node, new ReadRequest.Linearizable());
    }
    check.cluster.runFor(BOUND_NANOS);
    return check.seen.size() == 3 ? null : "liveness: hung disks hold up a read";
  }

  private void hangDisk(int node) {
    cluster.node(node).disk().faults().slowDown(HUNG_FSYNC_NANOS, BusyCluster.LIMIT_NANOS);
  }

  private void commitOnHolderAlone() {
    cluster.network().cut(holder, leader);
    cluster.putMany(leader, 1, VALUE_BYTES);
    cluster.runUntil(() -> cluster.node(holder).machine().appliedIndex() >= index);
    cluster.silence(holder);
  }

  private void read(int node, ReadRequest.Consistency consistency) {
    Requests requests = cluster.awaitRequests(node);
    requests.read(
        new ReadRequest(consistency, requests.nowNanos() + READ_NANOS),
        outcome -> {
          if (outcome.isDone()) {
            seen.add(outcome.get());
          }
        });
  }

  private @Nullable String staleRead() {
    return seen.stream().anyMatch(each -> each < index)
        ? "staleness: a read has missed what a follower had committed"
        : null;
  }
}
