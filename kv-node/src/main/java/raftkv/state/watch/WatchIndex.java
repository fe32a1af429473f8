package raftkv.state.watch;

import java.util.Arrays;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Check;

/**
 * Finds the watches whose range contains a key. It is an interval tree: an AVL tree ordered by the
 * start of the ranges, in which each node knows the highest end in its subtree. Adding and removing
 * take logarithmic time however the ranges overlap.
 */
final class WatchIndex {
  private @Nullable Node root;

  /** An end of null is above all keys. */
  private static final class Node {
    final Watch watch;
    final byte[] from;
    final byte @Nullable [] end;
    byte @Nullable [] highestEnd;
    @Nullable Node left;
    @Nullable Node right;
    int height;

    Node(Watch watch) {
      this.watch = watch;
      this.from = watch.selection.range().from();
      this.end = watch.selection.range().end();
    }

    Node withChildren(@Nullable Node newLeft, @Nullable Node newRight) {
      left = newLeft;
      right = newRight;
      height = 1 + Math.max(height(left), height(right));
      highestEnd = end;
      includeEndOf(left);
      includeEndOf(right);
      return this;
    }

    private void includeEndOf(@Nullable Node child) {
      if (child != null && highestEnd != null && isBelow(highestEnd, child.highestEnd)) {
        highestEnd = child.highestEnd;
      }
    }
  }

  boolean isEmpty() {
    return root == null;
  }

  /** Returns one of the watches. */
  Watch any() {
    return Check.present(root, "the index is not empty").watch;
  }

  void add(Watch watch) {
    root = with(root, watch);
  }

  void remove(Watch watch) {
    root = without(root, watch);
  }

  /** Passes each watch whose range contains the key, and returns the number of nodes visited. */
  int find(byte[] key, Consumer<Watch> found) {
    return search(root, key, found);
  }

  private static int search(@Nullable Node node, byte[] key, Consumer<Watch> found) {
    if (node == null) {
      return 0;
    }
    if (!isBelow(key, node.highestEnd)) {
      return 1;
    }
    int visited = 1 + search(node.left, key, found);
    if (isBelow(key, node.from)) {
      return visited;
    }
    if (isBelow(key, node.end)) {
      found.accept(node.watch);
    }
    return visited + search(node.right, key, found);
  }

  private static Node with(@Nullable Node node, Watch watch) {
    if (node == null) {
      return new Node(watch).withChildren(null, null);
    }
    return precedes(watch, node)
        ? balanced(with(node.left, watch), node, node.right)
        : balanced(node.left, node, with(node.right, watch));
  }

  private static @Nullable Node without(@Nullable Node subtree, Watch watch) {
    Node node = Check.present(subtree, "the watch is in the index");
    if (node.watch != watch) {
      return precedes(watch, node)
          ? balanced(without(node.left, watch), node, node.right)
          : balanced(node.left, node, without(node.right, watch));
    }
    Node successor = node.right;
    if (successor == null) {
      return node.left;
    }
    while (successor.left != null) {
      successor = successor.left;
    }
    return balanced(node.left, successor, without(node.right, successor.watch));
  }

  /** Joins subtrees whose heights differ by at most two, with a single or double rotation. */
  private static Node balanced(@Nullable Node left, Node node, @Nullable Node right) {
    if (left != null && left.height > height(right) + 1) {
      Node inner = left.right;
      return inner == null || inner.height <= height(left.left)
          ? left.withChildren(left.left, node.withChildren(inner, right))
          : inner.withChildren(
              left.withChildren(left.left, inner.left), node.withChildren(inner.right, right));
    }
    if (right != null && right.height > height(left) + 1) {
      Node inner = right.left;
      return inner == null || inner.height <= height(right.right)
          ? right.withChildren(node.withChildren(left, inner), right.right)
          : inner.withChildren(
              node.withChildren(left, inner.left), right.withChildren(inner.right, right.right));
    }
    return node.withChildren(left, right);
  }

  private static boolean precedes(Watch watch, Node node) {
    int order = Arrays.compareUnsigned(watch.selection.range().from(), node.from);
    return order == 0 ? watch.id < node.watch.id : order < 0;
  }

  private static boolean isBelow(byte[] key, byte @Nullable [] bound) {
    return bound == null || Arrays.compareUnsigned(key, bound) < 0;
  }

  private static int height(@Nullable Node node) {
    return node == null ? 0 : node.height;
  }
}
