package raftkv.node.values;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import raftkv.node.snapshots.Snapshots;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.ports.PeerMessage;
import raftkv.ports.StoredValue;
import raftkv.values.ValueHandle;
import raftkv.values.ValueLocation;

/**
 * Sees to it that every large value has an intact copy on this node's disk (ADR 60).
 *
 * <pre>
 *   damaged --a peer has it--&gt; only in memory --checkpoint--&gt; on disk
 *      |--the state has dropped it--&gt; a checkpoint replaces the one that refers to it
 *      +--no peer has it--&gt; lost: retried; if apply waits for it, a snapshot is requested
 * </pre>
 *
 * <p>New damage also gets a checkpoint at once, whatever becomes of the value: a restart might
 * otherwise need the damaged bytes to replay the log.
 *
 * <p>Passes repeat, with backoff, until one finds nothing to do. Every new state gets a pass too,
 * because values from before level 3 are also only in memory. Owned by the loop.
 */
final class ValueRepair {
  private static final long MIN_DELAY_NANOS = 100_000_000L;
  private static final long MAX_DELAY_NANOS = 30_000_000_000L;
  private static final long MAX_BLOCKED_DELAY_NANOS = 1_000_000_000L;

  private final NodeContext context;
  private final NodePorts ports;
  private final Snapshots snapshots;
  private final ApplyLoader loader;
  private final ValueWorker worker;
  private final ValueFetcher fetcher;
  private final RepairLog log;

  // Any thread adds to these two.
  private final LocationSet damaged = new LocationSet();
  private final LocationSet suspects = new LocationSet();

  private LocationSet lost = new LocationSet();
  private @Nullable RepairPass running;
  private boolean workLeft = true;

  /** Whether a checkpoint was in progress during the pass, which may have outdated its findings. */
  private boolean checkpointSeen;

  /** What the last pass found only in memory, and what has been repaired since. */
  private long unstoredBytes;

  private long repaired;
  private long endedNanos;
  private long delayNanos;

  ValueRepair(
      NodeContext context,
      NodePorts ports,
      Snapshots snapshots,
      ApplyLoader loader,
      ValueWorker worker,
      ValueFetcher fetcher) {
    this.context = context;
    this.ports = ports;
    this.snapshots = snapshots;
    this.loader = loader;
    this.worker = worker;
    this.fetcher = fetcher;
    this.log = new RepairLog(context);
    this.endedNanos = context.now();
  }

  /** Called on any thread. The handle may be a temporary one, so only its location counts. */
  void onDamage(ValueHandle handle) {
    long location = handle.location();
    if (location != ValueLocation.NONE && damaged.add(location)) {
      suspects.add(location);
      context.wake();
    }
  }

  boolean hasDamage() {
    return !damaged.isEmpty();
  }

  boolean isDamaged(ValueHandle handle) {
    return damaged.contains(handle.location());
  }

  boolean isLost(ValueHandle handle) {
    return lost.contains(handle.location());
  }

  boolean hasLosses() {
    return !lost.isEmpty();
  }

  long damagedCount() {
    return damaged.size();
  }

  long repairedCount() {
    return repaired;
  }

  /** Abandons the pass over a state that is being replaced. */
  void reset() {
    running = null;
    workLeft = true;
    delayNanos = 0;
  }

  /** Starts a pass if one is due. Called once a turn. */
  void check() {
    checkpointSeen |= snapshots.own.isBusy();
    if (running != null || !isDue() || !worker.hasIndex()) {
      return;
    }
    LocationSet fresh = suspects.drain();
    if (!fresh.isEmpty()) {
      snapshots.own.onDamage();
    }
    RepairPass pass = new RepairPass(damaged.copy(), fresh, worker);
    running = pass;
    checkpointSeen = snapshots.own.isBusy();
    delayNanos = fresh.isEmpty() ? delayNanos : 0;
    fetcher.retrySilentPeers();
    if (ports.machine().storedValueBytes() == 0 && !hasDamage()) {
      finish(pass);
    } else {
      step(pass);
    }
  }

  private boolean isDue() {
    long waited = context.now() - endedNanos;
    if (!suspects.isEmpty()) {
      return waited >= MIN_DELAY_NANOS;
    }
    boolean urgent = waited >= MAX_BLOCKED_DELAY_NANOS && !loader.unreadable().isEmpty();
    return workLeft && (urgent || waited >= delayNanos);
  }

  private void step(RepairPass pass) {
    ports.machine().valueCache().place(ports.log()::locate);
    long durableIndex = context.raft.view().durableIndex();
    Predicate<ValueHandle> wanted = hasMemory() ? handle -> true : loader.unreadable()::contains;
    worker.withIndex(
        index -> pass.step(index, durableIndex, wanted),
        batch -> {
          if (batch.isEmpty()) {
            onFetched(pass, batch, Collections.emptyMap());
          } else {
            fetcher.fetch(batch, found -> onFetched(pass, batch, found));
          }
        });
  }

  /** Repaired values may take as much heap as the cache until a checkpoint stores them. */
  private boolean hasMemory() {
    return unstoredBytes < Math.max(ports.valueCacheBytes(), PeerMessage.ValueRequest.BATCH_BYTES);
  }

  private void onFetched(RepairPass pass, List<StoredValue> batch, Map<ValueHandle, byte[]> found) {
    if (!pass.equals(running)) {
      return;
    }
    pass.rescued.forEach((handle, bytes) -> install(pass, handle, bytes));
    pass.rescued.clear();
    found.forEach((handle, bytes) -> install(pass, handle, bytes));
    batch.stream().filter(value -> !found.containsKey(value.handle())).forEach(pass::onLost);
    if (pass.isDone()) {
      finish(pass);
    } else {
      step(pass);
    }
  }

  /** Apply gets its values even without memory, since the checkpoint may be waiting for apply. */
  private void install(RepairPass pass, ValueHandle handle, byte[] bytes) {
    loader.supply(handle, bytes);
    if (hasMemory()) {
      handle.repair(bytes);
      unstoredBytes += bytes.length;
      pass.unstoredBytes += bytes.length;
      pass.repaired++;
      repaired++;
    } else {
      pass.remaining.add(handle.location());
    }
  }

  private void finish(RepairPass pass) {
    LocationSet cleared = pass.examined;
    cleared.removeAll(pass.remaining);
    damaged.removeAll(cleared);
    lost = pass.lost;
    if (!cleared.isEmpty() || (pass.unstoredBytes > 0 && !checkpointSeen)) {
      snapshots.own.wantRewrite();
    }
    if (loader.unreadable().stream().anyMatch(this::isLost)) {
      snapshots.skipBlockedEntry();
    }
    log.onPass(pass);

    boolean progress = pass.repaired > 0 || pass.unstoredBytes < unstoredBytes;
    delayNanos =
        Math.max(MIN_DELAY_NANOS, progress ? 0 : Math.min(2 * delayNanos, MAX_DELAY_NANOS));
    endedNanos = context.now();
    unstoredBytes = pass.unstoredBytes;
    workLeft = hasDamage() || unstoredBytes > 0;
    running = null;
  }
}
