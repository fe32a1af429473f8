package raftkv.node.leases;

import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import raftkv.node.requests.RequestRouters;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.ports.LeaseBook;
import raftkv.ports.LeaseBook.Lease;
import raftkv.ports.StateMachine;
import raftkv.raft.LogPosition;

/**
 * The leases of one node: a router for requests, and a clock for each term in which it leads.
 * Stepping down drops the clock as a whole, whatever the number of leases. Owned by the loop.
 */
public final class Leases implements LeaseBook.Listener {
  public final LeaseRouter router;

  private final NodeContext context;
  private final StateMachine machine;
  private @Nullable LeaseClock clock;

  public Leases(NodeContext context, NodePorts ports, RequestRouters routers, LongSupplier random) {
    this.context = context;
    this.machine = ports.machine();
    this.router = new LeaseRouter(context, ports, routers.reads, random);
    machine.leaseBook().follow(this);
  }

  /**
   * Called after each applied entry. A leader starts its clock with the first entry of its term, or
   * with the raise to the served level.
   */
  public void onApplied(LogPosition position) {
    if (clock != null && clock.isRunning()) {
      clock.onApplied(position.index());
    } else if (context.raft.isLeader()
        && context.raft.term() == position.term()
        && !machine.isBelowServedLevel()) {
      clock = new LeaseClock(context, machine, router::onUnblocked);
      router.use(clock);
    }
  }

  /** Called at the end of each turn. */
  public void check() {
    if (clock != null && !clock.isRunning()) {
      clock = null;
      router.use(null);
    }
    router.check();
    if (clock != null) {
      clock.check();
    }
  }

  @Override
  public void granted(Lease lease) {
    if (clock != null) {
      clock.track(lease);
    }
  }

  @Override
  public void gone(long id) {
    if (clock != null) {
      clock.forget(id);
    }
  }
}
