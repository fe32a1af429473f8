package raftkv.client;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Hands out copies of a future that never fails, so that a caller who cancels or completes one
 * disturbs no other. The original keeps each copy until it completes, so a loop that polls would
 * fill the heap. Therefore, after many copies, one that has no callback or waiter is handed out
 * again. Thread-safe.
 */
final class Copies<T extends @Nullable Object> {
  private static final int NEVER_REUSED = 64;

  private final CompletableFuture<T> original;
  private final List<CompletableFuture<T>> reusable = new ArrayList<>();
  private int count;

  Copies(CompletableFuture<T> original) {
    this.original = original;
    var unused = original.thenAccept(value -> takeReusable().forEach(copy -> copy.complete(value)));
  }

  synchronized CompletableFuture<T> next() {
    if (original.isDone() || count < NEVER_REUSED) {
      count++;
      return original.copy();
    }
    reusable.removeIf(CompletableFuture::isDone);
    for (CompletableFuture<T> copy : reusable) {
      if (copy.getNumberOfDependents() == 0) {
        return copy;
      }
    }
    CompletableFuture<T> copy = new CompletableFuture<>();
    reusable.add(copy);
    return copy;
  }

  private synchronized List<CompletableFuture<T>> takeReusable() {
    List<CompletableFuture<T>> all = List.copyOf(reusable);
    reusable.clear();
    return all;
  }
}
