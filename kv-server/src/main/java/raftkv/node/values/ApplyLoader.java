package raftkv.node.values;

import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.node.turn.Inbox;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.ports.ValueHandle;
import raftkv.ports.ValueScope;
import raftkv.ports.ValueUnavailable;
import raftkv.raft.LogEntry;

/**
 * Loads the values that the next command needs, while apply is paused and the loop goes on. A value
 * that cannot be read is retried until it is repaired: failing the command on this replica alone
 * would make it diverge. Owned by the loop.
 */
public final class ApplyLoader {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");
  private static final long PREFETCH_BYTES = 4 << 20;
  private static final long RETRY_NANOS = 100_000_000L;
  private static final long HAND_OVER_NANOS = 1_000_000_000L;

  private final NodeContext context;
  private final NodePorts ports;
  private final Inbox inbox;

  /** What one command may read, and one prefetch. The cache could evict these too early. */
  private Map<ValueHandle, byte[]> loaded = new IdentityHashMap<>();

  private long blockedIndex;
  private long prefetchedThrough;
  private long handOverNanos;
  private boolean warned;

  public ApplyLoader(NodeContext context, NodePorts ports, Inbox inbox) {
    this.context = context;
    this.ports = ports;
    this.inbox = inbox;
  }

  /** Runs a batch of apply with access to the loaded values. */
  public void withValues(Runnable apply) {
    if (loaded.isEmpty()) {
      apply.run();
    } else {
      ValueScope.run(loaded::get, apply);
      if (ports.machine().appliedIndex() >= prefetchedThrough) {
        loaded = new IdentityHashMap<>();
      }
    }
  }

  /** Pauses apply before the first of the unapplied entries, which needs the missing values. */
  public void load(List<ValueHandle> missing, List<LogEntry> unapplied) {
    Set<ValueHandle> wanted = new LinkedHashSet<>(missing);
    if (unapplied.get(0).index() != blockedIndex) {
      blockedIndex = unapplied.get(0).index();
      handOverNanos = context.now() + HAND_OVER_NANOS;
      warned = false;
      loaded = new IdentityHashMap<>();
      prefetch(unapplied, wanted);
    }
    context.awaitsValues(true);
    ports.values().loader().execute(() -> read(wanted, missing));
  }

  /** One trip to the worker serves the following commands too. */
  private void prefetch(List<LogEntry> unapplied, Set<ValueHandle> wanted) {
    long bytes = 0;
    for (LogEntry entry : unapplied) {
      prefetchedThrough = entry.index();
      for (ValueHandle handle : ports.machine().valuesLikelyRead(entry)) {
        bytes += wanted.add(handle) ? handle.length() : 0;
        if (bytes >= PREFETCH_BYTES) {
          return;
        }
      }
    }
  }

  /** Runs on the worker. */
  private void read(Set<ValueHandle> wanted, List<ValueHandle> missing) {
    Map<ValueHandle, byte[]> values = new LinkedHashMap<>();
    List<String> failures = new ArrayList<>();
    for (ValueHandle handle : wanted) {
      try {
        values.put(handle, handle.bytes());
      } catch (ValueUnavailable failure) {
        failures.add(String.valueOf(failure.getMessage()));
      }
    }
    String failure = values.keySet().containsAll(missing) ? null : failures.get(0);
    inbox.onLoop(() -> onRead(values, failure));
  }

  private void onRead(Map<ValueHandle, byte[]> values, @Nullable String failure) {
    loaded.putAll(values);
    if (failure == null) {
      context.awaitsValues(false);
    } else {
      if (!warned) {
        LOG.warn("apply waits at index {}: {} node={}", blockedIndex, failure, context.self());
      }
      warned = true;
      context.deadlines.at(context.clock() + RETRY_NANOS, () -> context.awaitsValues(false));
    }
    context.wake();
  }

  /** Transfers leadership if apply has been paused for too long. Called once a turn. */
  public void check() {
    if (context.awaitsValues() && context.now() >= handOverNanos && context.raft.isLeader()) {
      handOverNanos = context.now() + HAND_OVER_NANOS;
      context.raft.transferLeadership(null);
    }
  }
}
