package raftkv.service;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import raftkv.identity.Client;
import raftkv.raft.Check;

/**
 * Orders the waiting work of several clients by its cost (ADR 78). The items of one client keep
 * their order. Its owner bounds the size. Owned by the loop.
 *
 * <p>A client belongs to the class of its next item: costs within a factor of two. The classes get
 * equal shares of the total cost, and the clients of a class take turns. So a cheap item waits for
 * one expensive item, even if those come from a thousand connections, and none waits forever.
 */
final class FairQueue<T> {
  private record Lane<T>(Client client, Queue<T> items) {}

  private static final class CostClass<T> {
    final Queue<Lane<T>> lanes = new ArrayDeque<>();

    /** The time of its next turn, on a clock that counts cost. */
    long due;
  }

  private final ToLongFunction<T> cost;
  private final Map<Client, Lane<T>> lanes = new HashMap<>();
  private final TreeMap<Integer, CostClass<T>> classes = new TreeMap<>();
  private long clock;

  /**
   * Creates an empty queue.
   *
   * @param cost asked when an item becomes the next of its client, and when it is removed
   */
  FairQueue(ToLongFunction<T> cost) {
    this.cost = cost;
  }

  boolean isEmpty() {
    return lanes.isEmpty();
  }

  boolean contains(Client client) {
    return lanes.containsKey(client);
  }

  void add(Client client, T item) {
    Lane<T> lane = lanes.computeIfAbsent(client, key -> new Lane<>(key, new ArrayDeque<>()));
    lane.items.add(item);
    if (lane.items.size() == 1) {
      classify(lane);
    }
  }

  /** Removes the next item. The queue must not be empty. */
  T remove() {
    CostClass<T> next = nextClass();
    Lane<T> lane = next.lanes.remove();
    T item = lane.items.remove();
    clock = next.due;
    next.due += Math.max(1, cost.applyAsLong(item));
    if (lane.items.isEmpty()) {
      lanes.remove(lane.client);
    } else {
      classify(lane);
    }
    return item;
  }

  private CostClass<T> nextClass() {
    CostClass<T> next = null;
    for (CostClass<T> each : classes.values()) {
      if (!each.lanes.isEmpty() && (next == null || each.due < next.due)) {
        next = each;
      }
    }
    return Check.present(next, "the queue is not empty");
  }

  /** A class saves nothing up while it is idle. */
  private void classify(Lane<T> lane) {
    int bits = Long.SIZE - Long.numberOfLeadingZeros(cost.applyAsLong(lane.items.element()));
    CostClass<T> target = classes.computeIfAbsent(bits, any -> new CostClass<>());
    target.due = Math.max(target.due, clock);
    target.lanes.add(lane);
  }
}
