package raftkv.state.store;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.state.model.KvEntry;

/** A leaf of the B+tree: entries in key order. */
public final class Leaf extends Node {
  final KvEntry[] entries;

  /**
   * The keys of the entries. A search that reads them from the entries would have more cache
   * misses.
   */
  private final byte[][] keys;

  Leaf(long epoch) {
    super(epoch);
    this.entries = new KvEntry[MAX];
    this.keys = new byte[MAX][];
  }

  /** Creates a leaf for bulk loading. */
  static Leaf of(long epoch, List<KvEntry> ascending) {
    Leaf leaf = new Leaf(epoch);
    for (KvEntry entry : ascending) {
      leaf.set(leaf.size++, entry);
    }
    return leaf;
  }

  @Override
  long count() {
    return size;
  }

  @Override
  Leaf leafOf(byte[] key) {
    return this;
  }

  @Override
  long rank(byte[] key) {
    int at = find(key);
    return at >= 0 ? at : ~at;
  }

  @Override
  boolean scan(byte[] from, EntrySource.Visitor visitor) {
    for (int i = (int) rank(from); i < size; i++) {
      if (!visitor.visit(entries[i])) {
        return false;
      }
    }
    return true;
  }

  @Override
  boolean scanDown(byte @Nullable [] end, EntrySource.Visitor visitor) {
    for (int i = (end == null ? size : (int) rank(end)) - 1; i >= 0; i--) {
      if (!visitor.visit(entries[i])) {
        return false;
      }
    }
    return true;
  }

  @Override
  byte[] firstKey() {
    return keys[0];
  }

  private Leaf ownedBy(Edit edit) {
    edit.copiedLeaves += isOwnedBy(edit.epoch) ? 0 : 1;
    return owned(edit);
  }

  @Override
  Node put(KvEntry entry, Edit edit) {
    Leaf leaf = ownedBy(edit);
    int at = leaf.find(entry.keyArray());
    if (at >= 0) {
      edit.previous = leaf.entries[at];
      leaf.set(at, entry);
      return leaf;
    }
    edit.previous = null;
    if (leaf.size < MAX) {
      leaf.insert(~at, entry);
    } else {
      edit.right = leaf.splitAndInsert(~at, entry, edit.epoch);
    }
    return leaf;
  }

  @Override
  Node remove(byte[] key, Edit edit) {
    Leaf leaf = ownedBy(edit);
    int at = leaf.find(key);
    leaf.move(at + 1, leaf.size, at);
    leaf.truncate(leaf.size - 1);
    return leaf;
  }

  @Override
  Leaf owned(Edit edit) {
    if (isOwnedBy(edit.epoch)) {
      return this;
    }
    edit.onCopied(this);
    Leaf copy = new Leaf(edit.epoch);
    copy.appendFrom(this, 0, size);
    return copy;
  }

  @Override
  byte @Nullable [] balanceWith(Node neighbour, byte[] separator) {
    Leaf right = (Leaf) neighbour;
    if (size + right.size <= MAX) {
      appendFrom(right, 0, right.size);
      return null;
    }
    int target = (size + right.size) / 2;
    if (size < target) {
      int moved = target - size;
      appendFrom(right, 0, moved);
      right.move(moved, right.size, 0);
      right.truncate(right.size - moved);
    } else {
      int moved = size - target;
      right.move(0, right.size, moved);
      System.arraycopy(entries, target, right.entries, 0, moved);
      System.arraycopy(keys, target, right.keys, 0, moved);
      right.size += moved;
      truncate(target);
    }
    return right.firstKey();
  }

  /**
   * Returns the position of the key. If it does not exist, returns the complement of its insertion
   * point.
   */
  int find(byte[] key) {
    int low = 0;
    int high = size - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      int order = Arrays.compareUnsigned(keys[middle], key);
      if (order == 0) {
        return middle;
      }
      if (order < 0) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return ~low;
  }

  private void insert(int at, KvEntry entry) {
    move(at, size, at + 1);
    set(at, entry);
    size++;
  }

  /** Sets the entry at a free position, or replaces the entry with the same key. */
  void set(int at, KvEntry entry) {
    entries[at] = entry;
    keys[at] = entry.keyArray();
  }

  /** Moves entries within this leaf. */
  private void move(int from, int toExclusive, int target) {
    System.arraycopy(entries, from, entries, target, toExclusive - from);
    System.arraycopy(keys, from, keys, target, toExclusive - from);
  }

  /**
   * Splits in the middle. If the new key is the largest, splits near the end, since keys often
   * arrive in ascending order.
   */
  private Leaf splitAndInsert(int at, KvEntry entry, long currentEpoch) {
    int keep = at == size ? MAX - MIN : MAX / 2;
    Leaf right = new Leaf(currentEpoch);
    right.appendFrom(this, keep, size - keep);
    truncate(keep);
    if (at <= keep) {
      insert(at, entry);
    } else {
      right.insert(at - keep, entry);
    }
    return right;
  }

  private void appendFrom(Leaf source, int from, int length) {
    System.arraycopy(source.entries, from, entries, size, length);
    System.arraycopy(source.keys, from, keys, size, length);
    size += length;
  }

  /** Removes the entries at the end. They are cleared so that they can be garbage-collected. */
  private void truncate(int newSize) {
    Arrays.fill(entries, newSize, size, null);
    Arrays.fill(keys, newSize, size, null);
    size = newSize;
  }
}
