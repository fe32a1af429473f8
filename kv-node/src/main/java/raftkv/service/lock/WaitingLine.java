package raftkv.service.lock;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.node.contract.ReadRequest;
import raftkv.raft.Bytes;
import raftkv.service.auth.Permit;
import raftkv.service.lock.Lines.Task;
import raftkv.service.watch.ChangeFeed;
import raftkv.state.ReadView;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvEntry;
import raftkv.state.model.Rejection;
import raftkv.state.store.History;
import raftkv.state.store.KvView;

/**
 * The keys under one name by age, as of {@link #index}. They are read once and then kept current
 * from one change feed, so a change costs O(log n) and wakes only the calls that it concerns.
 */
final class WaitingLine implements Task, ChangeFeed.Listener {
  /** How many changes of the leader a slow observer may fall behind before it skips some. */
  private static final int MAX_TENURES = 256;

  /** Inserting a key into the tree costs about as much as visiting this many. */
  private static final int UNITS_PER_KEY = 4;

  private final Lines lines;
  private final Bytes name;
  private final Map<Place, Set<Task>> waiters = new LinkedHashMap<>();
  private final Set<Task> observers = new LinkedHashSet<>();
  private final NavigableMap<Long, Tenure> tenures = new TreeMap<>();
  private NavigableSet<Place> places = new TreeSet<>();
  private long index;
  private @Nullable ChangeFeed feed;
  private boolean needsLoad = true;
  private @Nullable Consumer<Task> ending;

  /** From this index until the next tenure, this key is first; null if the line is empty. */
  record Tenure(long since, @Nullable Place leader) {}

  /** The keys at an index; null if there are too many. */
  private record Loaded(@Nullable NavigableSet<Place> places, long index) {}

  WaitingLine(Lines lines, Bytes name) {
    this.lines = lines;
    this.name = name;
  }

  /** The index of the state that the line shows; 0 until it is loaded. */
  long index() {
    return index;
  }

  int size() {
    return places.size();
  }

  boolean contains(Place place) {
    return places.contains(place);
  }

  Place first() {
    return places.first();
  }

  @Nullable Place predecessor(Place place) {
    return places.lower(place);
  }

  /** The known tenure at an index, or else the oldest known one. */
  @Nullable Tenure tenureAt(long at) {
    Map.Entry<Long, Tenure> entry = tenures.floorEntry(at);
    return entry == null ? tenureAfter(at) : entry.getValue();
  }

  @Nullable Tenure tenureAfter(long at) {
    Map.Entry<Long, Tenure> entry = tenures.higherEntry(at);
    return entry == null ? null : entry.getValue();
  }

  /** Wakes the task when its key appears, becomes first or disappears. */
  void addWaiter(Place place, Task waiter) {
    waiters.computeIfAbsent(place, key -> new LinkedHashSet<>(2)).add(waiter);
  }

  /** Whether several calls on this node wait with this key. */
  boolean isShared(Place place) {
    return waiters.getOrDefault(place, Collections.emptySet()).size() > 1;
  }

  void removeWaiter(Place place, Task waiter) {
    Set<Task> sharing = waiters.get(place);
    if (sharing != null && sharing.remove(waiter) && sharing.isEmpty()) {
      waiters.remove(place);
      closeIfUnused();
    }
  }

  /** Wakes the task at each new tenure. */
  void addObserver(Task observer) {
    observers.add(observer);
  }

  void removeObserver(Task observer) {
    observers.remove(observer);
    closeIfUnused();
  }

  /** If the line has ended, ends the task for the same reason and returns true. */
  boolean dismiss(Task task) {
    Consumer<Task> end = ending;
    if (end != null) {
      end.accept(task);
    }
    return end != null;
  }

  @Override
  public void advance() {
    if (needsLoad && ending == null) {
      needsLoad = false;
      lines.service.scan(
          lines.request(new ReadRequest.Stale(index, 0)),
          Permit.PUBLIC,
          lines.retrying(this, this::onLoaded, this::reload),
          lines.machine::appliedIndex,
          this::load);
    }
  }

  private void reload() {
    needsLoad = true;
    lines.wake(this);
  }

  /** May run on the read worker. */
  private Loaded load(ReadView view, long at) throws Rejection {
    KeyRange range = LockCommands.line(name);
    KvView entries = view.entriesAt(0);
    long count = entries.count(range);
    if (count > lines.maxKeys) {
      return new Loaded(null, at);
    }
    view.spend(UNITS_PER_KEY * count);
    NavigableSet<Place> found = new TreeSet<>();
    entries.scan(range, false, entry -> found.add(Place.of(entry)));
    return new Loaded(found, at);
  }

  private void onLoaded(Loaded loaded) {
    NavigableSet<Place> found = loaded.places();
    if (found == null) {
      refuse(Lines.tooManyKeys());
    } else if (lines.machine.appliedIndex() < loaded.index()) {
      // The state was released while the worker read it.
      reload();
    } else if (ending == null) {
      int before = size();
      places = found;
      index = loaded.index();
      feed = lines.watches.follow(LockCommands.line(name), index + 1, this);
      tenures.clear();
      recordTenure();
      wakeAll();
      lines.resized(size() - before);
    }
  }

  @Override
  public boolean changes(List<History.Change> changes) {
    int before = size();
    boolean newTenure = false;
    for (History.Change change : changes) {
      if (change.index() > index) {
        newTenure |= recordTenure();
        index = change.index();
      }
      apply(change.before(), change.after());
    }
    if (recordTenure() || newTenure) {
      observers.forEach(lines::wake);
    }
    lines.resized(size() - before);
    return true;
  }

  private void apply(@Nullable KvEntry before, @Nullable KvEntry after) {
    if (before == null && after != null) {
      places.add(Place.of(after));
      wake(Place.of(after));
    } else if (before != null && after == null) {
      places.remove(Place.of(before));
      wake(Place.of(before));
    }
  }

  /** Called after each whole revision. Returns whether another key is first now. */
  private boolean recordTenure() {
    Place leader = places.isEmpty() ? null : first();
    Tenure last = tenureAt(index);
    if (last != null && Objects.equals(last.leader(), leader)) {
      return false;
    }
    if (observers.isEmpty()) {
      tenures.clear();
    } else if (tenures.size() == MAX_TENURES) {
      tenures.pollFirstEntry();
    }
    tenures.put(index, new Tenure(index, leader));
    if (leader != null) {
      wake(leader);
    }
    return true;
  }

  private void wake(Place place) {
    waiters.getOrDefault(place, Collections.emptySet()).forEach(lines::wake);
  }

  private void wakeAll() {
    waiters.keySet().forEach(this::wake);
    observers.forEach(lines::wake);
  }

  @Override
  public void rightsChanged() {
    wakeAll();
  }

  @Override
  public void ended(Refusal refusal) {
    feed = null;
    if (refusal.reason() == Refusal.Reason.COMPACTED) {
      reload();
    } else {
      refuse(refusal);
    }
  }

  @Override
  public void refuse(Refusal refusal) {
    end(task -> task.refuse(refusal));
  }

  @Override
  public void fail(RuntimeException failure) {
    end(task -> task.fail(failure));
  }

  private void closeIfUnused() {
    if (waiters.isEmpty() && observers.isEmpty()) {
      end(task -> {});
    }
  }

  private void end(Consumer<Task> reason) {
    if (ending != null) {
      return;
    }
    ending = reason;
    if (feed != null) {
      feed.close();
    }
    lines.remove(name);
    lines.resized(-size());
    places.clear();
    wakeAll();
  }
}
