package raftkv.node.values;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.raft.Bytes;
import raftkv.raft.LogEntry;
import raftkv.values.ValueHandle;
import raftkv.values.ValueReceiver;
import raftkv.values.ValueScope;
import raftkv.values.ValueUnavailable;

/**
 * Loads the values that the next command needs, while apply is paused and the loop goes on. A value
 * that cannot be read is retried until it is repaired: failing the command on this replica alone
 * would make it diverge. Owned by the loop.
 */
public final class ApplyLoader {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");
  private static final long PREFETCH_BYTES = 4 << 20;
  private static final long WARNING_NANOS = 60_000_000_000L;
  private static final long RETRY_NANOS = 100_000_000L;

  /** A node that has waited this long for values gives up leadership, and avoids it. */
  static final long HAND_OVER_NANOS = 1_000_000_000L;

  private final NodeContext context;
  private final NodePorts ports;
  private final ValueWorker worker;

  /** What one command may read, and one prefetch. The cache could evict these too early. */
  private Map<ValueHandle, Bytes> loaded = new LinkedHashMap<>();

  /** The pause in progress. Results for an earlier one are ignored. */
  private @Nullable Pause pause;

  private long blockedIndex;
  private long prefetchedThrough;
  private long handOverNanos;
  private long nextWarningNanos = Long.MIN_VALUE;

  private static final class Pause {
    final Set<ValueHandle> missing = new LinkedHashSet<>();
    boolean failed;
  }

  private record Read(Map<ValueHandle, Bytes> values, List<String> failures)
      implements ValueReceiver {
    @Override
    public void accept(ValueHandle handle, Bytes value) {
      values.put(handle, value);
    }

    @Override
    public void failed(ValueHandle handle, ValueUnavailable failure) {
      failures.add(String.valueOf(failure.getMessage()));
    }
  }

  ApplyLoader(NodeContext context, NodePorts ports, ValueWorker worker) {
    this.context = context;
    this.ports = ports;
    this.worker = worker;
  }

  /** Runs a batch of apply with access to the loaded values. */
  public void withValues(Runnable apply) {
    if (loaded.isEmpty()) {
      apply.run();
    } else {
      ValueScope.run(loaded::get, apply);
      if (ports.machine().appliedIndex() >= prefetchedThrough) {
        loaded = new LinkedHashMap<>();
      }
    }
  }

  /** Pauses apply before the first of the unapplied entries, which needs the missing values. */
  public void load(List<ValueHandle> missing, List<LogEntry> unapplied) {
    Set<ValueHandle> wanted = new LinkedHashSet<>(missing);
    if (unapplied.get(0).index() != blockedIndex) {
      blockedIndex = unapplied.get(0).index();
      handOverNanos = context.now() + HAND_OVER_NANOS;

      loaded = new LinkedHashMap<>();
      prefetch(unapplied, wanted);
    }
    context.state.setAwaitsValues(true);
    Pause begun = new Pause();
    begun.missing.addAll(missing);
    pause = begun;
    read(begun, List.copyOf(wanted));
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

  private void read(Pause during, List<ValueHandle> wanted) {
    if (during.equals(pause)) {
      worker.run(() -> readAll(wanted), result -> onRead(during, result));
    }
  }

  /** Runs on the worker. */
  private static Read readAll(List<ValueHandle> wanted) {
    Read read = new Read(new LinkedHashMap<>(), new ArrayList<>());
    ValueScope.loadAll(wanted, read);
    return read;
  }

  private void onRead(Pause during, Read read) {
    if (!during.equals(pause)) {
      return;
    }
    loaded.putAll(read.values);
    read.values.keySet().forEach(during.missing::remove);
    if (during.missing.isEmpty()) {
      resume();
      return;
    }
    if (!during.failed && context.now() >= nextWarningNanos) {
      nextWarningNanos = context.now() + WARNING_NANOS;
      LOG.warn(
          "apply is blocked at index {}: {} node={}",
          blockedIndex,
          read.failures.get(0),
          context.self());
    }
    during.failed = true;
    context.deadlines.at(
        context.now() + RETRY_NANOS, () -> read(during, List.copyOf(during.missing)));
  }

  /** A copy of the values that apply waits for and that the disk has failed to return. */
  Set<ValueHandle> unreadable() {
    return pause != null && pause.failed
        ? new LinkedHashSet<>(pause.missing)
        : Collections.emptySet();
  }

  /** Takes a verified value from a peer, if apply waits for it. */
  void supply(ValueHandle handle, byte[] value) {
    if (pause != null && pause.missing.remove(handle)) {
      loaded.put(handle, Bytes.wrap(value));
      if (pause.missing.isEmpty()) {
        resume();
      }
    }
  }

  /** Stops waiting for the values of a state that is being replaced. */
  void reset() {
    loaded = new LinkedHashMap<>();
    blockedIndex = 0;
    if (pause != null) {
      resume();
    }
  }

  private void resume() {
    pause = null;
    context.state.setAwaitsValues(false);
  }

  /** Whether apply has been paused for so long that another node should lead. */
  boolean stalls() {
    return pause != null && context.now() >= handOverNanos;
  }
}
