package raftkv.node.turn;

import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;
import raftkv.ports.Budget;

/** A bounded queue. Owned by the loop. */
final class Lane<T> {
  record Item<T>(T content, int sizeBytes) {}

  private final ArrayDeque<Item<T>> items = new ArrayDeque<>();
  private final Budget budget;

  /** Items up to this size are limited by count only, so large ones cannot crowd them out. */
  private final int smallBytes;

  Lane(int maxItems, int maxBytes) {
    this.budget = new Budget(maxItems, maxBytes);
    this.smallBytes = maxBytes / maxItems / 4;
  }

  boolean offer(T content, int sizeBytes) {
    boolean fits = budget.begin(counted(sizeBytes));
    if (fits) {
      items.add(new Item<>(content, sizeBytes));
    }
    return fits;
  }

  /** Removes the first item; returns null if there is none. */
  @Nullable Item<T> take() {
    Item<T> item = items.poll();
    if (item != null) {
      budget.end(counted(item.sizeBytes()));
    }
    return item;
  }

  private int counted(int sizeBytes) {
    return sizeBytes <= smallBytes ? 0 : sizeBytes;
  }

  int size() {
    return items.size();
  }
}
