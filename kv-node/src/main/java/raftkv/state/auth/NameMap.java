package raftkv.state.auth;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A persistent map, sorted by name. It is an AVL tree, and a change copies only the O(log n) nodes
 * on its path. Immutable; for any thread.
 */
final class NameMap<V> {
  private final @Nullable Node<V> root;

  /** Creates an empty map. */
  NameMap() {
    this(null);
  }

  private NameMap(@Nullable Node<V> root) {
    this.root = root;
  }

  private static final class Node<V> {
    final String name;
    final V value;
    final @Nullable Node<V> left;
    final @Nullable Node<V> right;
    final int height;
    final int size;

    Node(String name, V value, @Nullable Node<V> left, @Nullable Node<V> right) {
      this.name = name;
      this.value = value;
      this.left = left;
      this.right = right;
      this.height = 1 + Math.max(heightOf(left), heightOf(right));
      this.size = 1 + sizeOf(left) + sizeOf(right);
    }

    Node<V> between(@Nullable Node<V> newLeft, @Nullable Node<V> newRight) {
      return new Node<>(name, value, newLeft, newRight);
    }
  }

  int size() {
    return sizeOf(root);
  }

  @Nullable V get(String name) {
    Node<V> node = root;
    while (node != null) {
      int order = name.compareTo(node.name);
      if (order == 0) {
        return node.value;
      }
      node = order < 0 ? node.left : node.right;
    }
    return null;
  }

  /** Copies the values into a list, by ascending name. */
  List<V> values() {
    List<V> values = new ArrayList<>(size());
    collect(root, values);
    return Collections.unmodifiableList(values);
  }

  /** Returns a map in which the name has this value. */
  NameMap<V> with(String name, V value) {
    return new NameMap<>(put(root, name, value));
  }

  /** Returns a map without the name. */
  NameMap<V> without(String name) {
    return new NameMap<>(remove(root, name));
  }

  private static int heightOf(@Nullable Node<?> node) {
    return node == null ? 0 : node.height;
  }

  private static int sizeOf(@Nullable Node<?> node) {
    return node == null ? 0 : node.size;
  }

  private static <V> void collect(@Nullable Node<V> node, List<V> values) {
    if (node != null) {
      collect(node.left, values);
      values.add(node.value);
      collect(node.right, values);
    }
  }

  private static <V> Node<V> put(@Nullable Node<V> node, String name, V value) {
    if (node == null) {
      return new Node<>(name, value, null, null);
    }
    int order = name.compareTo(node.name);
    if (order == 0) {
      return new Node<>(name, value, node.left, node.right);
    }
    return order < 0
        ? balance(node, put(node.left, name, value), node.right)
        : balance(node, node.left, put(node.right, name, value));
  }

  private static <V> @Nullable Node<V> remove(@Nullable Node<V> node, String name) {
    if (node == null) {
      return null;
    }
    int order = name.compareTo(node.name);
    if (order != 0) {
      return order < 0
          ? balance(node, remove(node.left, name), node.right)
          : balance(node, node.left, remove(node.right, name));
    }
    if (node.right == null) {
      return node.left;
    }
    Node<V> successor = node.right;
    while (successor.left != null) {
      successor = successor.left;
    }
    return balance(successor, node.left, remove(node.right, successor.name));
  }

  /** Puts the entry of a node between two trees whose heights differ by at most 2. */
  private static <V> Node<V> balance(
      Node<V> middle, @Nullable Node<V> left, @Nullable Node<V> right) {
    if (left != null && left.height > heightOf(right) + 1) {
      Node<V> inner = left.right;
      return inner != null && inner.height > heightOf(left.left)
          ? inner.between(left.between(left.left, inner.left), middle.between(inner.right, right))
          : left.between(left.left, middle.between(inner, right));
    }
    if (right != null && right.height > heightOf(left) + 1) {
      Node<V> inner = right.left;
      return inner != null && inner.height > heightOf(right.right)
          ? inner.between(middle.between(left, inner.left), right.between(inner.right, right.right))
          : right.between(middle.between(left, inner), right.right);
    }
    return middle.between(left, right);
  }
}
