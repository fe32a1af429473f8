package raftkv.state.store;

import org.jspecify.annotations.Nullable;
import raftkv.state.model.KvEntry;

/**
 * A node of the B+tree. It belongs to an epoch. Edits of the same epoch change it in place; later
 * edits copy it first. So captured nodes never change, and nodes are copied only after a capture.
 */
public abstract sealed class Node permits Leaf, Inner {
  /** The maximum number of entries in a leaf and of children in an inner node. */
  static final int MAX = 64;

  /** The minimum number of either. It does not apply to the root. */
  static final int MIN = MAX / 4;

  /** The number of entries or children. */
  int size;

  private final long epoch;

  Node(long epoch) {
    this.epoch = epoch;
  }

  final boolean isOwnedBy(long currentEpoch) {
    return epoch == currentEpoch;
  }

  /** The number of entries below this node. */
  abstract long count();

  /** Returns the leaf that contains the key, if the key exists. */
  abstract Leaf leafOf(byte[] key);

  final @Nullable KvEntry get(byte[] key) {
    Leaf leaf = leafOf(key);
    int at = leaf.find(key);
    return at >= 0 ? leaf.entries[at] : null;
  }

  /** Returns the number of entries below this node with smaller keys. */
  abstract long rank(byte[] key);

  /** Visits entries from the key on. Returns false if the visitor ended the scan. */
  abstract boolean scan(byte[] from, EntrySource.Visitor visitor);

  /**
   * Visits entries in descending order, from the largest key below {@code end} on. Without an end,
   * from the largest key on. Returns false if the visitor ended the scan.
   */
  abstract boolean scanDown(byte @Nullable [] end, EntrySource.Visitor visitor);

  /** The smallest key below this node. */
  abstract byte[] firstKey();

  /**
   * Stores an entry. The edit then has the replaced entry, and the right half if this node was
   * split.
   *
   * @return this node, or its copy in the edit's epoch
   */
  abstract Node put(KvEntry entry, Edit edit);

  /** Removes the entry of an existing key. Returns this node or its copy. */
  abstract Node remove(byte[] key, Edit edit);

  /** Returns this node if it belongs to the edit's epoch, else a copy that does. */
  abstract Node owned(Edit edit);

  /**
   * Balances this node with its right neighbour when one of them is too small. If everything fits
   * into this node, it takes all; otherwise half of the difference moves. Both nodes belong to the
   * edit's epoch.
   *
   * @return the new separator, or null if the right node is empty and has to be removed
   */
  abstract byte @Nullable [] balanceWith(Node right, byte[] separator);

  /** Parameters and results of a put or remove. Owned by the store. */
  static final class Edit {
    /** Nodes of this epoch may be changed in place. */
    long epoch = 1;

    /** The number of leaves that all edits have copied. */
    long copiedLeaves;

    /** Nodes up to this epoch belong to the pinned capture. */
    long pinnedEpoch;

    /** The number of those that were copied since, and that only the capture refers to. */
    long retainedNodes;

    /** The entry that was replaced, if any. */
    @Nullable KvEntry previous;

    /** The new right neighbour of a node that was split. */
    @Nullable Node right;

    void onCopied(Node original) {
      retainedNodes += original.epoch <= pinnedEpoch ? 1 : 0;
    }

    /** Returns and clears the right neighbour. */
    @Nullable Node takeRight() {
      Node taken = right;
      right = null;
      return taken;
    }
  }
}
