package raftkv.node.turn;

import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;

/**
 * Runs tasks when an index is applied, in the order of their indexes, then of their arrival. Owned
 * by the loop.
 */
public final class IndexWaiters {
  /** The position of a task, with which it can be removed. */
  public record Place(long index, long sequence) {}

  private static final Comparator<Place> ORDER =
      Comparator.comparingLong(Place::index).thenComparingLong(Place::sequence);

  private final TreeMap<Place, Runnable> tasks = new TreeMap<>(ORDER);
  private long sequences;

  public Place await(long index, Runnable task) {
    Place place = new Place(index, sequences++);
    tasks.put(place, task);
    return place;
  }

  public void leave(Place place) {
    tasks.remove(place);
  }

  /** Runs all tasks that wait for this index or a lower one. */
  public void reached(long appliedIndex) {
    while (!tasks.isEmpty() && tasks.firstKey().index() <= appliedIndex) {
      Map.Entry<Place, Runnable> first = tasks.pollFirstEntry();
      first.getValue().run();
    }
  }
}
