package raftkv.node;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.ports.DiskBudget;
import raftkv.ports.ValueStore;
import raftkv.ports.Worker;
import raftkv.values.ValueHandle;

/** The value store of a state machine without large values. */
public final class NoValues implements ValueStore {
  @Override
  public Pin pin() {
    return () -> {};
  }

  @Override
  public Worker reading(Worker worker) {
    return worker;
  }

  @Override
  public Worker loader() {
    return Runnable::run;
  }

  @Override
  public Worker fetcher() {
    return Runnable::run;
  }

  @Override
  public void limitReadAhead(long heapBytes) {}

  @Override
  public byte[] readDirect(long location, ValueHandle handle) {
    throw new AssertionError("there are no values on disk");
  }

  @Override
  public @Nullable String directIoProblem() {
    return null;
  }

  @Override
  public @Nullable ValueHandle pollStored() {
    return null;
  }

  @Override
  public long fileBytes() {
    return 0;
  }

  @Override
  public boolean hasExcess(long liveBytes, boolean diskFull) {
    return false;
  }

  @Override
  public void onDamage(Consumer<ValueHandle> listener) {}

  @Override
  public void enable() {}

  @Override
  public void reserve(long checkpointBytes, long valueBytes, long maxSessionBytes) {}

  @Override
  public DiskBudget budget() {
    return new DiskBudget(Long.MAX_VALUE, 0, 0, 0, 0, 0);
  }
}
