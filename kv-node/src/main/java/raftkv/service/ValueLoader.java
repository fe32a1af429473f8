package raftkv.service;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;
import raftkv.identity.Client;
import raftkv.ports.EventLoop;
import raftkv.ports.ValueStore;
import raftkv.ports.Worker;
import raftkv.service.activity.Cost;
import raftkv.state.model.KvEntry;
import raftkv.values.ValueCache;
import raftkv.values.ValueHandle;

/**
 * Loads the values of responses and watch events. Loads that arrive together share one trip to a
 * worker, which reads each value once. A trip ends as soon as a load has had to wait for the
 * device, and its other loads are spread over new trips. So warm loads cost few wake-ups, and cold
 * ones overlap. Clients share the trips fairly. Owned by the loop.
 */
public final class ValueLoader {
  /** The most that the loop serializes at once. Larger messages are streamed on the read worker. */
  public static final long MAX_BYTES_ON_LOOP = 4 << 20;

  /** With doubling pauses, a failed read is retried for 1.6 s: time for a repair from a peer. */
  private static final int RETRIES = 6;

  private static final long FIRST_PAUSE_NANOS = 25_000_000L;
  private static final int LOADS_PER_TRIP = 256;

  /** No trip starts while this many are in flight, or {@link #MAX_BYTES_ON_LOOP} in all. */
  private static final int MAX_TRIPS = 8;

  /** If the disk hangs, the loads of pipelines and of cancelled calls pile up. */
  private static final int MAX_QUEUED_ENTRIES = 1 << 18;

  private record Load(
      Client client,
      List<KvEntry> entries,
      Consumer<LoadedValues> done,
      ValueStore.Pin pin,
      int attempt) {
    Load again() {
      return new Load(client, entries, done, pin, attempt + 1);
    }

    long bytes() {
      long bytes = 0;
      for (KvEntry entry : entries) {
        bytes += entry.sizeBytes();
      }
      return bytes;
    }
  }

  private final EventLoop loop;
  private final ValueStore store;
  private final Worker readWorker;
  private final ValueCache cache;
  private final FairQueue<Load> queue =
      new FairQueue<>(load -> Cost.ofRead(load.entries.size(), load.bytes()));

  /** The loads that a trip has brought back unread. They have had their turn, and go first. */
  private final Queue<Load> returned = new ArrayDeque<>();

  private final int maxQueuedLoads;
  private int queuedLoads;
  private long queuedEntries;
  private int trips;
  private long bytesInFlight;
  private boolean startIsDue;

  ValueLoader(
      EventLoop loop, ValueStore store, Worker readWorker, ValueCache cache, int maxQueuedLoads) {
    this.maxQueuedLoads = maxQueuedLoads;
    this.loop = loop;
    this.store = store;
    this.readWorker = readWorker;
    this.cache = cache;
  }

  /** Whether the present task of the loop can use these values without loading them. */
  public static boolean areCached(List<KvEntry> entries) {
    for (KvEntry entry : entries) {
      ValueHandle handle = entry.handle();
      if (handle != null && handle.cached() == null) {
        return false;
      }
    }
    return true;
  }

  /** Whether a message is too large to hold its values on the heap, or to serialize on the loop. */
  public static boolean isStreamed(long bytes, int items) {
    return bytes > MAX_BYTES_ON_LOOP && items > 1;
  }

  /**
   * Loads the values of entries that were taken from the state in this task, or under a pin.
   *
   * @param done runs on the loop, where it can use all values that have not failed. Must not throw
   */
  public void load(Client client, List<KvEntry> entries, Consumer<LoadedValues> done) {
    enqueue(new Load(client, entries, done, store.pin(), 0));
  }

  /**
   * Checks the values of a streamed message without keeping them: once gRPC has begun a message, it
   * can no longer send an error.
   *
   * @param done runs on the loop, and may submit a task to the read worker that reads them again
   */
  public void verify(List<KvEntry> entries, Consumer<LoadedValues> done) {
    verify(new Load(Client.LOCAL, entries, done, store.pin(), 0));
  }

  private void verify(Load load) {
    LoadedValues values = new LoadedValues(0);
    readWorker.execute(() -> {
      values.load(load.entries);
      loop.execute(() -> onVerified(load, values));
    });
  }

  private void onVerified(Load load, LoadedValues values) {
    if (values.failureOf(load.entries) == null
        || !retry(load.attempt, () -> verify(load.again()))) {
      load.done.accept(values);
      readWorker.execute(load.pin::release);
    }
  }

  /** Offers the cache the values that the read worker has loaded for a list. */
  void cacheList(LoadedValues values) {
    values.addAsListTo(cache);
  }

  ValueStore.Pin pin() {
    return store.pin();
  }

  /** Whether new reads should be refused. */
  public boolean isOverloaded() {
    return queuedLoads >= maxQueuedLoads || queuedEntries >= MAX_QUEUED_ENTRIES;
  }

  /** Schedules the next attempt after a failed one, counted from 0, unless that was the last. */
  boolean retry(int attempt, Runnable next) {
    if (attempt < RETRIES) {
      loop.schedule(next, FIRST_PAUSE_NANOS << attempt);
    }
    return attempt < RETRIES;
  }

  private void enqueue(Load load) {
    queue.add(load.client, load);
    count(load, 1);
    if (!startIsDue) {
      startIsDue = true;
      loop.execute(() -> {
        startIsDue = false;
        startTrips();
      });
    }
  }

  private void count(Load load, int sign) {
    queuedLoads += sign;
    queuedEntries += (long) sign * load.entries.size();
  }

  private void startTrips() {
    while (trips < MAX_TRIPS && hasNext()) {
      int size = returned.isEmpty() ? LOADS_PER_TRIP : 1 + returned.size() / MAX_TRIPS;
      List<Load> trip = new ArrayList<>();
      while (trip.size() < size && hasNext()) {
        Load next = returned.isEmpty() ? queue.remove() : returned.remove();
        count(next, -1);
        bytesInFlight += next.bytes();
        trip.add(next);
      }
      trips++;
      store.fetcher().execute(() -> read(trip));
    }
  }

  private boolean hasNext() {
    return bytesInFlight < MAX_BYTES_ON_LOOP && !(queue.isEmpty() && returned.isEmpty());
  }

  /** Runs on the worker. */
  private void read(List<Load> trip) {
    LoadedValues values = new LoadedValues(Long.MAX_VALUE);
    int count = 0;
    for (boolean waited = false; !waited && count < trip.size(); count++) {
      waited = values.load(trip.get(count).entries);
    }
    int read = count;
    loop.execute(() -> onRead(trip, read, values));
  }

  private void onRead(List<Load> trip, int count, LoadedValues values) {
    trips--;
    trip.forEach(load -> bytesInFlight -= load.bytes());
    for (Load unread : trip.subList(count, trip.size())) {
      returned.add(unread);
      count(unread, 1);
    }
    values.addTo(cache);
    for (Load load : trip.subList(0, count)) {
      if (values.failureOf(load.entries) == null
          || !retry(load.attempt, () -> enqueue(load.again()))) {
        values.run(() -> load.done.accept(values));
        load.pin.release();
      }
    }
    // Many trips can pass before the next turn trims the cache.
    cache.trim();
    startTrips();
  }
}
