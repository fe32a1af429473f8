package raftkv.client;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An immutable set of entries, sorted bytewise by key. It is a weight-balanced tree: a change
 * copies the O(log n) nodes on the path to its key, and shares all others with the previous tree.
 */
final class EntryTree implements Iterable<KvEntry> {
  static final EntryTree EMPTY = new EntryTree(null);

  /** A subtree may be this many times as heavy as its sibling. */
  private static final int MAX_IMBALANCE = 3;

  /** An inner subtree this many times as heavy as the outer one needs a double rotation. */
  private static final int DOUBLE_ROTATION = 2;

  private final @Nullable Node root;

  private EntryTree(@Nullable Node root) {
    this.root = root;
  }

  /** Compared by identity, which is how shared subtrees are recognized. */
  private static final class Node {
    final byte[] key;
    final KvEntry entry;
    final @Nullable Node left;
    final @Nullable Node right;
    final int size;

    Node(byte[] key, KvEntry entry, @Nullable Node left, @Nullable Node right) {
      this.key = key;
      this.entry = entry;
      this.left = left;
      this.right = right;
      this.size = sizeOf(left) + 1 + sizeOf(right);
    }

    Node with(@Nullable Node newLeft, @Nullable Node newRight) {
      return new Node(key, entry, newLeft, newRight);
    }
  }

  int size() {
    return sizeOf(root);
  }

  @Nullable KvEntry get(String key) {
    byte[] bytes = Keys.toBytes(key);
    Node node = root;
    while (node != null) {
      int order = Arrays.compareUnsigned(bytes, node.key);
      if (order == 0) {
        return node.entry;
      }
      node = order < 0 ? node.left : node.right;
    }
    return null;
  }

  EntryTree with(KvEntry entry) {
    return new EntryTree(put(root, new Node(Keys.toBytes(entry.key()), entry, null, null)));
  }

  EntryTree without(String key) {
    return new EntryTree(remove(root, Keys.toBytes(key)));
  }

  private static Node put(@Nullable Node node, Node leaf) {
    if (node == null) {
      return leaf;
    }
    int order = Arrays.compareUnsigned(leaf.key, node.key);
    if (order == 0) {
      return leaf.with(node.left, node.right);
    }
    return order < 0
        ? balance(node, put(node.left, leaf), node.right)
        : balance(node, node.left, put(node.right, leaf));
  }

  private static @Nullable Node remove(@Nullable Node node, byte[] key) {
    if (node == null) {
      return null;
    }
    int order = Arrays.compareUnsigned(key, node.key);
    if (order != 0) {
      return order < 0
          ? balance(node, remove(node.left, key), node.right)
          : balance(node, node.left, remove(node.right, key));
    }
    Node successor = node.right;
    if (successor == null) {
      return node.left;
    }
    while (successor.left != null) {
      successor = successor.left;
    }
    return balance(successor, node.left, remove(node.right, successor.key));
  }

  /** Puts the entry of {@code top} between two subtrees that were balanced before one change. */
  private static Node balance(Node top, @Nullable Node left, @Nullable Node right) {
    if (right != null && weight(right) > MAX_IMBALANCE * weight(left)) {
      Node inner = right.left;
      return inner == null || weight(inner) < DOUBLE_ROTATION * weight(right.right)
          ? right.with(top.with(left, inner), right.right)
          : inner.with(top.with(left, inner.left), right.with(inner.right, right.right));
    }
    if (left != null && weight(left) > MAX_IMBALANCE * weight(right)) {
      Node inner = left.right;
      return inner == null || weight(inner) < DOUBLE_ROTATION * weight(left.left)
          ? left.with(left.left, top.with(inner, right))
          : inner.with(left.with(left.left, inner.left), top.with(inner.right, right));
    }
    return top.with(left, right);
  }

  private static int sizeOf(@Nullable Node node) {
    return node == null ? 0 : node.size;
  }

  private static long weight(@Nullable Node node) {
    return sizeOf(node) + 1L;
  }

  /**
   * Adds an event for each key that differs from an older tree. Shared subtrees are skipped.
   *
   * @param index the index to report for deletions
   * @return the number of nodes visited, which includes all that the trees do not share
   */
  int diff(EntryTree older, long index, List<WatchEvent> changes) {
    Cursor before = new Cursor(older.root);
    Cursor after = new Cursor(root);
    while (before.hasNext() || after.hasNext()) {
      if (before.subtree != after.subtree) {
        (sizeOf(before.subtree) > sizeOf(after.subtree) ? before : after).descend();
        continue;
      }
      before.subtree = null;
      after.subtree = null;
      int order = before.compareNextKey(after);
      KvEntry old = order <= 0 && before.hasNext() ? before.next() : null;
      KvEntry now = order >= 0 && after.hasNext() ? after.next() : null;
      if (now != null && !now.equals(old)) {
        changes.add(new WatchEvent(now.key(), now.modIndex(), now, old));
      } else if (now == null && old != null) {
        changes.add(new WatchEvent(old.key(), index, null, old));
      }
    }
    return before.visited + after.visited;
  }

  @Override
  public Iterator<KvEntry> iterator() {
    return new Cursor(root);
  }

  /** Yields {@link #subtree}, then each of the {@link #parents} followed by its right subtree. */
  private static final class Cursor implements Iterator<KvEntry> {
    private final Deque<Node> parents = new ArrayDeque<>();
    private @Nullable Node subtree;
    private int visited;

    Cursor(@Nullable Node root) {
      subtree = root;
    }

    void descend() {
      Node node = Objects.requireNonNull(subtree);
      parents.push(node);
      subtree = node.left;
      visited++;
    }

    /** For cursors without a subtree. One that is exhausted sorts last. */
    int compareNextKey(Cursor other) {
      return hasNext() && other.hasNext()
          ? Arrays.compareUnsigned(parents.element().key, other.parents.element().key)
          : Boolean.compare(other.hasNext(), hasNext());
    }

    @Override
    public boolean hasNext() {
      return subtree != null || !parents.isEmpty();
    }

    @Override
    public KvEntry next() {
      while (subtree != null) {
        descend();
      }
      Node node = parents.pop();
      subtree = node.right;
      return node.entry;
    }
  }
}
