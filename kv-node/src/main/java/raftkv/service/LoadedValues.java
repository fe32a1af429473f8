package raftkv.service;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.state.model.KvEntry;
import raftkv.values.ValueCache;
import raftkv.values.ValueHandle;
import raftkv.values.ValueReceiver;
import raftkv.values.ValueScope;
import raftkv.values.ValueUnavailable;

/**
 * The values that a worker has read for some responses, so that these do not depend on the cache.
 * Above its limit it drops the least recently used. Used by one thread at a time.
 */
public final class LoadedValues {
  private static final int MAX_FAILURES = 1_024;

  private final LinkedHashMap<ValueHandle, Bytes> values = new LinkedHashMap<>(16, 0.75f, true);
  private final Map<ValueHandle, ValueUnavailable> failures = new HashMap<>();
  private final long maxBytes;
  private long bytes;

  LoadedValues(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /**
   * Reads and verifies values as one batch, on a worker. It goes on after a failure, to report more
   * damage.
   *
   * @return whether a read had to wait for the device
   */
  boolean load(List<KvEntry> entries) {
    List<ValueHandle> handles = new ArrayList<>();
    for (KvEntry entry : entries) {
      ValueHandle handle = entry.handle();
      if (handle != null) {
        handles.add(handle);
      }
    }
    return ValueScope.loadAll(handles, new Receiver());
  }

  private void keep(ValueHandle handle, Bytes value) {
    if (values.put(handle, value) == null) {
      bytes += value.length();
    }
    while (bytes > maxBytes && values.size() > 1) {
      Iterator<Bytes> oldest = values.values().iterator();
      bytes -= oldest.next().length();
      oldest.remove();
    }
  }

  /** Why one of these values could not be loaded, or null if all were. */
  public @Nullable ValueUnavailable failureOf(List<KvEntry> entries) {
    if (!failures.isEmpty()) {
      for (KvEntry entry : entries) {
        ValueUnavailable failure = failures.get(entry.handle());
        if (failure != null) {
          return failure.ofKey(entry.keyArray());
        }
      }
    }
    return null;
  }

  /** Runs a task with these values. On a worker, it reads any others from disk. */
  void run(Runnable task) {
    ValueScope.run(new Source(ValueScope.current()), task);
  }

  void addTo(ValueCache cache) {
    values.forEach(cache::add);
  }

  void addAsListTo(ValueCache cache) {
    cache.addListed(values);
  }

  private final class Receiver implements ValueReceiver {
    @Override
    public boolean wants(ValueHandle handle) {
      // A bounded instance serves one response, which has failed by now.
      boolean hopeless = maxBytes < Long.MAX_VALUE && failures.size() >= MAX_FAILURES;
      return !hopeless && !values.containsKey(handle) && !failures.containsKey(handle);
    }

    @Override
    public boolean expectsMore() {
      return true;
    }

    @Override
    public void accept(ValueHandle handle, Bytes value) {
      keep(handle, value);
    }

    @Override
    public void failed(ValueHandle handle, ValueUnavailable failure) {
      failures.put(handle, failure);
    }
  }

  private final class Source implements ValueScope.Source {
    private final ValueScope.Source outer;

    Source(ValueScope.Source outer) {
      this.outer = outer;
    }

    @Override
    public @Nullable Bytes find(ValueHandle handle) {
      Bytes value = values.get(handle);
      if (value == null) {
        value = outer.find(handle);
        if (value != null) {
          keep(handle, value);
        }
      }
      return value;
    }

    @Override
    public boolean loadAll(List<ValueHandle> handles, ValueReceiver receiver) {
      return outer.loadAll(handles, receiver);
    }
  }
}
