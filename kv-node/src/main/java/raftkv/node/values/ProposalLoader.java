package raftkv.node.values;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.node.limits.StoreCapacity;
import raftkv.node.requests.ValueCheck;
import raftkv.node.turn.NodeContext;
import raftkv.ports.StateMachine;
import raftkv.raft.Bytes;
import raftkv.values.ValueHandle;
import raftkv.values.ValueReceiver;
import raftkv.values.ValueScope;
import raftkv.values.ValueUnavailable;

/**
 * Loads the values of commands that the leader is about to propose. The writes of a turn share one
 * trip to the worker, and only one trip is in flight. Every load belongs to an unanswered write,
 * which bounds their number. Owned by the loop.
 */
final class ProposalLoader {
  /** A trip takes no further command beyond this size, and caches no more than this. */
  private static final long TRIP_BYTES = 4 << 20;

  private static final long RETRY_NANOS = 50_000_000L;

  /** How long a command, and the writes behind it, wait for a repair. */
  private static final long PATIENCE_NANOS = 2_000_000_000L;

  private final NodeContext context;
  private final StateMachine machine;
  private final ValueWorker worker;
  private final Predicate<ValueHandle> isLost;

  private final Set<Load> queued = new LinkedHashSet<>();
  private boolean reading;
  private long readingSinceNanos;

  private static final class Read implements ValueReceiver {
    final Map<ValueHandle, Bytes> kept = new LinkedHashMap<>();
    final Map<ValueHandle, ValueUnavailable> failed = new LinkedHashMap<>();
    private long keptBytes;

    @Override
    public void accept(ValueHandle handle, Bytes value) {
      if (keptBytes < TRIP_BYTES) {
        keptBytes += value.length();
        kept.put(handle, value);
      }
    }

    @Override
    public void failed(ValueHandle handle, ValueUnavailable failure) {
      failed.put(handle, failure);
    }
  }

  ProposalLoader(
      NodeContext context,
      StateMachine machine,
      ValueWorker worker,
      Predicate<ValueHandle> isLost) {
    this.context = context;
    this.machine = machine;
    this.worker = worker;
    this.isLost = isLost;
  }

  ValueCheck.@Nullable Load load(Bytes command) {
    if (machine.valuesNeeded(command).isEmpty()) {
      return null;
    }
    Load load = new Load(command);
    queued.add(load);
    return load;
  }

  /** Whether the disk has not responded for so long that another node should lead. */
  boolean stalls() {
    return reading && context.now() - readingSinceNanos >= ApplyLoader.HAND_OVER_NANOS;
  }

  /**
   * Starts a trip if loads are queued. Called once a turn. The handles are looked up only now, so a
   * queued load keeps neither them nor their files.
   */
  void check() {
    if (reading || queued.isEmpty()) {
      return;
    }
    Map<Load, List<ValueHandle>> trip = new LinkedHashMap<>();
    Set<ValueHandle> handles = new LinkedHashSet<>();
    long maxBytes = new StoreCapacity(context, machine).maxLoadedBytes();
    long bytes = 0;
    for (Iterator<Load> next = queued.iterator(); next.hasNext() && bytes < TRIP_BYTES; ) {
      Load load = next.next();
      next.remove();
      List<ValueHandle> needed = machine.valuesNeeded(load.command);
      long neededBytes = needed.stream().mapToLong(ValueHandle::length).sum();
      if (neededBytes > maxBytes) {
        load.refuse(Refusal.tooManyValues(maxBytes));
      } else {
        trip.put(load, needed);
        handles.addAll(needed);
      }
      bytes += neededBytes;
    }
    reading = true;
    readingSinceNanos = context.now();
    worker.run(() -> readAll(handles), read -> onRead(trip, read));
  }

  /** Runs on the worker. */
  private static Read readAll(Set<ValueHandle> handles) {
    Read read = new Read();
    ValueScope.loadAll(handles, read);
    return read;
  }

  private void onRead(Map<Load, List<ValueHandle>> trip, Read read) {
    reading = false;
    // Spares apply a second trip.
    read.kept.forEach(machine.valueCache()::add);
    trip.forEach((load, needed) -> load.onRead(needed, read.failed));
    context.wake();
  }

  private final class Load implements ValueCheck.Load {
    private final Bytes command;
    private boolean pending = true;
    private @Nullable Refusal refusal;
    private long giveUpNanos = Long.MAX_VALUE;

    Load(Bytes command) {
      this.command = command;
    }

    @Override
    public boolean isPending() {
      return pending;
    }

    @Override
    public @Nullable Refusal refusal() {
      return refusal;
    }

    @Override
    public void cancel() {
      pending = false;
      queued.remove(this);
    }

    void onRead(List<ValueHandle> needed, Map<ValueHandle, ValueUnavailable> failed) {
      ValueUnavailable failure =
          needed.stream().map(failed::get).filter(Objects::nonNull).findFirst().orElse(null);
      if (failure == null) {
        pending = false;
      } else if (needed.stream().anyMatch(isLost)) {
        refuse(Values.lossOf(machine.findValueRead(command, isLost)));
      } else if (context.now() >= giveUpNanos) {
        refuse(failure.isDamaged() ? Values.AWAITING_REPAIR : failure.refusal());
      } else {
        giveUpNanos = Math.min(giveUpNanos, context.now() + PATIENCE_NANOS);
        context.deadlines.at(context.now() + RETRY_NANOS, this::retry);
      }
    }

    private void refuse(Refusal reason) {
      pending = false;
      refusal = reason;
    }

    private void retry() {
      if (pending) {
        queued.add(this);
      }
    }
  }
}
