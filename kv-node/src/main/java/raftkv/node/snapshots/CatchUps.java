package raftkv.node.snapshots;

import java.util.Map;
import java.util.TreeMap;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.raft.NodeId;
import raftkv.raft.NodeView;

/**
 * Tracks members from the start of a snapshot transfer until they have caught up (ADR 61). Each
 * pins the log that it will need. While one makes progress but cannot gain ground, writes are held
 * for a growing part of every 100 ms: never long enough to miss a deadline. Writes are never held
 * for a replica. Owned by the loop.
 */
final class CatchUps {
  private static final long PERIOD_NANOS = 100_000_000L;
  private static final int PERIODS_PER_CHECK = 10;
  private static final long HOLD_STEP_NANOS = PERIOD_NANOS / 10;

  /** A member loses its pin after this many checks without progress. */
  private static final int MAX_IDLE_CHECKS = 60;

  private static final class Pin {
    /** The member needs the entries after this index. */
    long index;

    boolean delivered;
    int idleChecks;

    Pin(long index) {
      this.index = index;
    }
  }

  private final NodeContext context;
  private final NodePorts ports;
  private final Map<NodeId, Pin> pins = new TreeMap<>();
  private boolean ticking;
  private long periods;
  private long holdNanos;

  /** The end of the log at the previous check. */
  private long checkedIndex;

  CatchUps(NodeContext context, NodePorts ports) {
    this.context = context;
    this.ports = ports;
  }

  /** The entries after this index are pinned. */
  long pinnedIndex() {
    return pins.values().stream().mapToLong(pin -> pin.index).min().orElse(Long.MAX_VALUE);
  }

  void onSending(NodeId member, long snapshotIndex) {
    pins.put(member, new Pin(snapshotIndex));
    if (!ticking) {
      periods = 0;
      holdNanos = 0;
      checkedIndex = context.raft.view().lastIndex();
      tick();
    }
  }

  void onSent(NodeId member, boolean delivered) {
    Pin pin = pins.get(member);
    if (pin != null && delivered) {
      pin.delivered = true;
    } else {
      pins.remove(member);
    }
  }

  private void tick() {
    periods++;
    if (periods % PERIODS_PER_CHECK == 0) {
      check(context.raft.view());
    }
    ticking = !pins.isEmpty();
    if (ticking) {
      context.throttleFor(holdNanos);
      context.deadlines.at(context.now() + PERIOD_NANOS, this::tick);
    }
  }

  private void check(NodeView view) {
    pins.keySet().removeIf(node -> !context.members().isMember(node));
    boolean losing = false;
    for (Map.Entry<NodeId, Pin> each : pins.entrySet()) {
      Pin pin = each.getValue();
      boolean mayThrottle = !context.members().isReplica(each.getKey());
      if (pin.delivered) {
        long gained = Math.max(0, matchIndex(view, each.getKey()) - pin.index);
        pin.index += gained;
        pin.idleChecks = gained > 0 ? 0 : pin.idleChecks + 1;
        // A member that is barely faster than the writes would take hours.
        losing |= mayThrottle && gained > 0 && view.lastIndex() - checkedIndex > gained * 3 / 4;
      } else {
        losing |= mayThrottle && pinnedBytes(pin) > context.config.log().pinnedBytes() / 2;
      }
    }
    pins.values().removeIf(this::isOver);
    checkedIndex = view.lastIndex();
    holdNanos =
        losing
            ? Math.min(holdNanos + HOLD_STEP_NANOS, PERIOD_NANOS - HOLD_STEP_NANOS)
            : Math.max(holdNanos - HOLD_STEP_NANOS, 0);
  }

  private boolean isOver(Pin pin) {
    return (pin.delivered && pin.index >= checkedIndex)
        || pin.idleChecks >= MAX_IDLE_CHECKS
        || pin.index < context.raft.logBase().index()
        || pinnedBytes(pin) > context.config.log().pinnedBytes();
  }

  private long pinnedBytes(Pin pin) {
    return ports.log().files().bytesAfter(pin.index);
  }

  private static long matchIndex(NodeView view, NodeId member) {
    return view.peers().stream()
        .filter(peer -> peer.node().equals(member))
        .mapToLong(NodeView.PeerView::matchIndex)
        .findAny()
        .orElse(0);
  }
}
