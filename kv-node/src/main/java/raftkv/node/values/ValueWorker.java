package raftkv.node.values;

import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.node.turn.Inbox;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.ports.FormatLevel;
import raftkv.ports.ValueIndex;
import raftkv.values.ValueHandle;
import raftkv.values.ValueUnavailable;

/** Runs short tasks that read values off the loop, and handles their results in a later turn. */
final class ValueWorker {
  /** A direct read of a small value costs the device about as much as one of this size. */
  private static final int MIN_READ_BYTES = 8 << 10;

  private final NodeContext context;
  private final NodePorts ports;
  private final Inbox inbox;

  ValueWorker(NodeContext context, NodePorts ports, Inbox inbox) {
    this.context = context;
    this.ports = ports;
    this.inbox = inbox;
  }

  <T> void run(Supplier<T> task, Consumer<T> then) {
    Consumer<T> done = inTurn(then);
    ports.values().loader().execute(() -> done.accept(task.get()));
  }

  /** Returns a callback for any thread, which hands its result to {@code then} in the next turn. */
  <T> Consumer<T> inTurn(Consumer<T> then) {
    return result ->
        inbox.onLoop(() -> {
          context.deadlines.at(context.now(), () -> then.accept(result));
          context.wake();
        });
  }

  /** Whether {@link #withIndex} may be called. */
  boolean hasIndex() {
    return FormatLevel.of(ports.machine().level()).storesValuesOnDisk()
        && !context.state.loadsState();
  }

  /** Runs the task on a capture of the state, which is held only for that long. */
  <T> void withIndex(Function<ValueIndex, T> task, Consumer<T> then) {
    ValueIndex index = ports.machine().captureState().valueIndex();
    run(() -> task.apply(index), then);
  }

  /**
   * Reads the copy on the device, even if this process or the page cache has one. Called by tasks.
   *
   * @throws ValueUnavailable after any damage has been reported to {@link ValueRepair}
   */
  byte[] readAt(long location, ValueHandle handle) {
    return ports.values().readDirect(location, handle);
  }

  /** What {@link #readAt} counts against the budget of a step. */
  static int costOf(ValueHandle handle) {
    return Math.max(MIN_READ_BYTES, handle.length());
  }

  /** The copy in the page cache, which may outlive that on the device; null if it is not intact. */
  static byte @Nullable [] readCached(long location, ValueHandle handle) {
    try {
      return new ValueHandle(location, handle.length(), handle.checksum()).bytes();
    } catch (ValueUnavailable alsoDamaged) {
      return null;
    }
  }
}
