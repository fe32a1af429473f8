package raftkv.node.values;

import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import raftkv.node.turn.Inbox;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.ports.FormatLevel;
import raftkv.ports.ValueIndex;
import raftkv.values.ValueHandle;
import raftkv.values.ValueUnavailable;

/** Runs short tasks that read values off the loop, and handles their results in a later turn. */
final class ValueWorker {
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
        inbox.onLoop(
            () -> {
              context.deadlines.at(context.now(), () -> then.accept(result));
              context.wake();
            });
  }

  /** Whether {@link #withIndex} may be called. */
  boolean hasIndex() {
    return FormatLevel.of(ports.machine().level()).storesValuesOnDisk() && !context.loadsState();
  }

  /** Runs the task on a capture of the state, which is held only for that long. */
  <T> void withIndex(Function<ValueIndex, T> task, Consumer<T> then) {
    ValueIndex index = ports.machine().captureState().valueIndex();
    run(() -> task.apply(index), then);
  }

  /**
   * Reads the copy on disk, even if the value is cached. Called by tasks.
   *
   * @throws ValueUnavailable after any damage has been reported to {@link ValueRepair}
   */
  static byte[] readAt(long location, ValueHandle handle) {
    return new ValueHandle(location, handle.length(), handle.checksum()).bytes();
  }
}
