package raftkv.state;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.state.model.KeyRange;
import raftkv.state.store.KvView;

/**
 * Caches the ranges that were read last at past revisions, because all pages of a list ask for the
 * same one. A cached tree refers only to entries that the store or the history holds anyway, but in
 * time it shares none of its nodes, so their size is limited. Not part of the replicated state.
 * Shared by the loop and the read worker.
 */
final class PastReads {
  private static final int MAX_TREES = 32;
  private static final int NODE_BYTES_PER_KEY = 16;

  /** A tree that is valid within the range. */
  private record Cached(long index, KeyRange range, KvView entries) {}

  /** The least recently used comes first. */
  private final List<Cached> trees = new ArrayList<>();

  /** No cached revision is lower. Spares apply the lock. */
  private volatile long lowest = Long.MAX_VALUE;

  synchronized @Nullable KvView get(long index, KeyRange range) {
    for (int i = 0; i < trees.size(); i++) {
      Cached tree = trees.get(i);
      if (tree.index == index && tree.range.encloses(range)) {
        trees.add(trees.remove(i));
        return tree.entries;
      }
    }
    return null;
  }

  /** Adds a tree, and evicts others until all fit into {@code maxBytes}. */
  synchronized void put(long index, KeyRange range, KvView entries, long maxBytes) {
    trees.add(new Cached(index, range, entries));
    while (trees.size() > MAX_TREES || (trees.size() > 1 && heapBytes() > maxBytes)) {
      trees.remove(0);
    }
    findLowest();
  }

  private long heapBytes() {
    long bytes = 0;
    for (Cached tree : trees) {
      byte[] end = tree.range.end();
      bytes += tree.range.from().length + (end == null ? 0 : end.length);
      bytes += NODE_BYTES_PER_KEY * tree.entries.count();
    }
    return bytes;
  }

  /** Drops the revisions that are compacted. */
  void forgetBefore(long oldest) {
    if (lowest < oldest) {
      synchronized (this) {
        trees.removeIf(tree -> tree.index < oldest);
        findLowest();
      }
    }
  }

  private void findLowest() {
    lowest = trees.stream().mapToLong(Cached::index).min().orElse(Long.MAX_VALUE);
  }
}
