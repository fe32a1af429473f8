package raftkv.client.session;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Follows one key through the line of a lock or an election. Each client has a key under the lock's
 * name, and the oldest key holds the lock. A waiter watches only its own key and its predecessor,
 * so a release wakes one client.
 *
 * <pre>
 *   read the line ── own key missing or recreated ──► lost
 *     ▲   ├───────── an older key exists ───────────► waiting ──┐
 *     │   └───────── no older key ──────────────────► holding ──┤
 *     └──────────── predecessor deleted, or a watch broke ◄─────┘ own key deleted: lost
 * </pre>
 *
 * <p>The lock is granted only on one linearizable read that shows both the client's key and no
 * older one. Without its own key a client is invisible to its successor, which would acquire too.
 * The write that stores the key counts as that read, if it finds no other key.
 *
 * <p>Not thread-safe.
 */
public final class WaitingLine {
  private final Store store;
  private final Place own;
  private final Listener listener;
  private final List<Runnable> watches = new ArrayList<>();
  private boolean holding;
  private boolean stopped;

  /** A key in the line. Its create index is its position and its fencing token. */
  public record Place(String key, long createIndex) {}

  /**
   * The line at one log index.
   *
   * @param places in any order; includes the reader's own key and its predecessor if they exist
   */
  public record View(List<Place> places, long index) {}

  /** Access to the cluster. Callbacks run later, on the line's thread. */
  public interface Store {
    /** Reads the line linearizably, retrying transient failures. */
    void read(Place own, Consumer<View> result);

    /**
     * Watches a key for its deletion.
     *
     * @param interrupted runs if the watch cannot tell whether the key still exists
     * @return cancels the watch, after which neither callback runs
     */
    Runnable watch(String key, long fromIndex, Runnable deleted, Runnable interrupted);
  }

  /** Receives the progress of the client's key. */
  public interface Listener {
    /** An older key exists. Called after each read that finds one. */
    void waiting();

    /** The key is first in line. Called at most once. */
    void acquired();

    /** The key was deleted, before or after it acquired the lock. No call follows. */
    void lost();
  }

  /** Creates the line for a key that has been stored. */
  public WaitingLine(Store store, Place own, Listener listener) {
    this.store = store;
    this.own = own;
    this.listener = listener;
  }

  /** Starts to follow the key. */
  public void start() {
    read();
  }

  /**
   * Starts to follow a key whose write has also counted the line. A free lock then needs no read.
   *
   * @param index the log index of the write
   * @param keys the length of the line after the write
   * @param isDeduplicated whether the result is that of an earlier attempt, and so may be old
   */
  public void startAfterWrite(long index, long keys, boolean isDeduplicated) {
    if (keys == 1 && !isDeduplicated) {
      onRead(new View(List.of(own), index));
    } else {
      start();
    }
  }

  /** Stops following the key, without deleting it. */
  public void stop() {
    stopped = true;
    cancelWatches();
  }

  private void read() {
    cancelWatches();
    store.read(own, this::onRead);
  }

  private void onRead(View view) {
    if (stopped) {
      return;
    }
    if (!view.places().contains(own)) {
      lose();
      return;
    }
    watches.add(store.watch(own.key(), view.index() + 1, this::lose, this::read));
    Place predecessor = predecessor(view);
    if (predecessor != null) {
      watches.add(store.watch(predecessor.key(), view.index() + 1, this::read, this::read));
      listener.waiting();
    } else if (!holding) {
      holding = true;
      listener.acquired();
    }
  }

  private @Nullable Place predecessor(View view) {
    return view.places().stream()
        .filter(place -> place.createIndex() < own.createIndex())
        .max(Comparator.comparingLong(Place::createIndex))
        .orElse(null);
  }

  private void lose() {
    stop();
    listener.lost();
  }

  private void cancelWatches() {
    watches.forEach(Runnable::run);
    watches.clear();
  }
}
