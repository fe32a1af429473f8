package raftkv.values;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;

/**
 * Says where the current task finds values that are not cached. A worker's scope reads the disk.
 * The loop has no scope, or one with values that a worker has loaded for it, so it cannot wait for
 * the disk by accident.
 */
public final class ValueScope {
  private static final Source EMPTY = handle -> null;
  private static final ThreadLocal<Source> CURRENT = ThreadLocal.withInitial(() -> EMPTY);

  /** Provides values. */
  public interface Source {
    /** Returns the verified value, or null if it would have to be loaded first. */
    @Nullable Bytes find(ValueHandle handle);

    /** As {@link ValueScope#loadAll}, for values that are not cached. */
    default boolean loadAll(List<ValueHandle> handles, ValueReceiver receiver) {
      for (ValueHandle handle : handles) {
        try {
          if (receiver.wants(handle)) {
            receiver.accept(handle, handle.view());
          }
        } catch (ValueUnavailable failure) {
          receiver.failed(handle, failure);
        }
      }
      return false;
    }
  }

  private ValueScope() {}

  /** Runs the task on this thread, with values from the source. */
  public static void run(Source source, Runnable task) {
    Source outer = CURRENT.get();
    CURRENT.set(source);
    try {
      task.run();
    } finally {
      CURRENT.set(outer);
    }
  }

  /** The source of this thread. Outside of any scope, it has no values. */
  public static Source current() {
    return CURRENT.get();
  }

  /**
   * Passes the values to the receiver. On a cold disk, this is many times faster than asking each
   * handle for its value.
   *
   * @return whether a read had to wait for the device
   * @throws ValuesNotLoaded if a value is only on disk, and this thread may not wait for the disk
   */
  public static boolean loadAll(Collection<ValueHandle> handles, ValueReceiver receiver) {
    List<ValueHandle> onDisk = new ArrayList<>(handles.size());
    for (ValueHandle handle : handles) {
      Bytes cached = handle.cached();
      if (cached == null) {
        onDisk.add(handle);
      } else if (receiver.wants(handle)) {
        receiver.accept(handle, cached);
      }
    }
    return current().loadAll(onDisk, receiver);
  }
}
