package raftkv.state.image;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.function.Function;
import raftkv.ports.StateImage;
import raftkv.ports.StateReader;
import raftkv.raft.Bytes;
import raftkv.state.model.MalformedInput;
import raftkv.values.ValueHandle;

/** Expands one item at a time: a small piece of a checkpoint can refer to a gigabyte of values. */
final class ItemExpansion implements StateReader.Expansion {
  private final Queue<Bytes> items = new ArrayDeque<>();
  private final ItemCutter cutter = new ItemCutter(items::add);
  private final StateReader checker;
  private final Function<ValueHandle, byte[]> values;

  ItemExpansion(StateReader checker, Function<ValueHandle, byte[]> values) {
    this.checker = checker;
    this.values = values;
  }

  @Override
  public void acceptHandles(Consumer<ValueHandle> listener) {
    // Every handle is replaced by its value, so there is none to report.
  }

  @Override
  public void take(Bytes piece) {
    cutter.take(piece);
  }

  @Override
  public Bytes poll() {
    Bytes item = items.poll();
    Bytes expanded = item == null ? Bytes.EMPTY : StoredItems.withValue(item, values);
    checker.take(expanded);
    return expanded;
  }

  @Override
  public StateImage finish() {
    MalformedInput.unless(cutter.isAtEnd(), "the state ends in the middle of an item");
    return checker.finish();
  }
}
