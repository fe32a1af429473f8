package raftkv.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import raftkv.simulation.client.WriteProbe;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;
import raftkv.state.model.GrantLease;
import raftkv.state.model.RequestIdentity;

/**
 * The end of a seed with a {@link Slowness}: every node renews a lease, the lease expires, a killed
 * leader is replaced, and it catches up when it returns.
 */
final class SlowDrill {
  private static final long LEASE = 98;
  private static final long TTL_MILLIS = 10_000;
  private static final long LIMIT_NANOS = 30 * Timeline.SECOND;

  private final SimWorld world;

  SlowDrill(SimWorld world) {
    this.world = world;
  }

  void run() {
    renewAndExpire();
    SimNode leader = world.node(world.checker().leader());
    world.end(leader, SimNode.End.KILLED);
    List<SimNode> survivors = new ArrayList<>(world.nodes());
    survivors.remove(leader);
    new ServiceCheck(world, survivors).expect("a slow cluster without its leader");
    world.start(leader);
    RecoveryPhase.expectAll(world);
  }

  private void renewAndExpire() {
    RequestIdentity once =
        RequestIdentity.of("slow", 1).withSessionStart(world.checker().committed().lastIndex());
    GrantLease command = new GrantLease(once, LEASE, TTL_MILLIS);
    WriteProbe grant = new WriteProbe(world.clientNetwork(), world.timeline(), 1, command);
    grant.begin();
    RecoveryPhase.await(world, LIMIT_NANOS, "a slow cluster grants no lease", grant::isServed);

    AtomicInteger renewed = new AtomicInteger();
    for (SimNode node : world.nodes()) {
      world.clientNetwork().renewAtLast(node.id().value() - 1, LEASE, renewed::incrementAndGet);
    }
    RecoveryPhase.await(
        world,
        LIMIT_NANOS,
        "a node of a slow cluster does not renew",
        () -> renewed.get() == world.nodes().size());
    RecoveryPhase.await(
        world,
        LIMIT_NANOS,
        "a lease of a slow cluster does not end",
        () -> world.checker().committed().reference().leaseCount() == 0);
  }
}
