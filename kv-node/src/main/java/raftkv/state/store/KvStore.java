package raftkv.state.store;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.state.model.KvEntry;

/**
 * The entries in a B+tree, in unsigned byte order of their keys. It can be captured in O(1) (ADR
 * 0010). Owned by the loop; the result of {@link #capture} may be passed to any thread.
 */
public final class KvStore {
  /** The maximum size of a bulk-loaded node. Full nodes would split at the first put. */
  private static final int LOADED = Node.MAX - Node.MAX / 8;

  /** A leaf or an inner node, with its two arrays. */
  private static final long NODE_BYTES = 64 + 8 * Node.MAX;

  private final Node.Edit edit = new Node.Edit();
  private Node root;

  /** The position at which {@link #get} found the last entry. Cleared when entries move. */
  private @Nullable Leaf foundIn;

  private int foundAt;
  private long residentBytes;
  private long indexBytes;
  private long storedBytes;
  private long putBytes;

  /** Entries that were written up to this log index belong to the pinned capture. */
  private long pinnedIndex;

  /** The heap of those that were replaced or removed since. */
  private long retainedEntryBytes;

  public KvStore() {
    root = new Leaf(edit.epoch);
  }

  /** Creates a store that shares a tree, and copies each node before changing it. */
  KvStore(Node shared) {
    // Every other store counts its epochs from 1.
    edit.epoch = 0;
    root = shared;
  }

  /** Creates a store with these entries. Their keys have to ascend. */
  public static KvStore bulkLoad(List<KvEntry> ascending) {
    KvStore store = new KvStore();
    for (KvEntry entry : ascending) {
      store.account(entry, 1);
    }
    List<Node> level = new ArrayList<>();
    for (List<KvEntry> part : parts(ascending)) {
      level.add(Leaf.of(store.edit.epoch, part));
    }
    while (level.size() > 1) {
      List<Node> above = new ArrayList<>();
      for (List<Node> part : parts(level)) {
        above.add(Inner.of(store.edit.epoch, part));
      }
      level = above;
    }
    if (!level.isEmpty()) {
      store.root = level.get(0);
    }
    return store;
  }

  public long count() {
    return root.count();
  }

  /** The heap that the current entries take with all values in memory. */
  public long residentBytes() {
    return residentBytes;
  }

  /** The heap that the current entries take if large values are on disk. */
  public long indexBytes() {
    return indexBytes;
  }

  /** The total length of those large values. */
  public long storedBytes() {
    return storedBytes;
  }

  /** The heap that all changes have allocated, with large values on disk. It only grows. */
  public long allocatedBytes() {
    return putBytes + edit.copiedLeaves * NODE_BYTES;
  }

  /** Restarts {@link #retainedBytes} for a capture of the present entries, at that log index. */
  public void pin(long index) {
    pinnedIndex = index;
    retainedEntryBytes = 0;
    edit.pinnedEpoch = edit.epoch++;
    edit.retainedNodes = 0;
  }

  /**
   * The heap of the pinned entries and nodes that have left the tree, with large values on disk.
   */
  public long retainedBytes() {
    return retainedEntryBytes + edit.retainedNodes * NODE_BYTES;
  }

  private void onRemoved(KvEntry entry) {
    account(entry, -1);
    if (entry.modIndex() <= pinnedIndex) {
      retainedEntryBytes += Footprint.indexBytes(entry);
    }
  }

  private void account(KvEntry entry, int sign) {
    residentBytes += sign * Footprint.residentBytes(entry);
    indexBytes += sign * Footprint.indexBytes(entry);
    storedBytes += sign * Footprint.storedBytes(entry);
  }

  @Nullable
  public KvEntry get(byte[] key) {
    Leaf leaf = root.leafOf(key);
    int at = leaf.find(key);
    foundIn = at >= 0 ? leaf : null;
    foundAt = at;
    return at >= 0 ? leaf.entries[at] : null;
  }

  /**
   * Stores an entry and returns the previous one. If {@link #get} has just found the key, the tree
   * is not searched again.
   */
  @Nullable
  public KvEntry put(KvEntry entry) {
    KvEntry previous = place(entry);
    account(entry, 1);
    putBytes += Footprint.indexBytes(entry);
    if (previous != null) {
      onRemoved(previous);
    }
    return previous;
  }

  @SuppressWarnings("ReferenceEquality") // the identity is meant
  private @Nullable KvEntry place(KvEntry entry) {
    Leaf leaf = foundIn;
    if (leaf != null
        && leaf.isOwnedBy(edit.epoch)
        && leaf.entries[foundAt].keyArray() == entry.keyArray()) {
      KvEntry previous = leaf.entries[foundAt];
      leaf.set(foundAt, entry);
      return previous;
    }
    foundIn = null;
    root = root.put(entry, edit);
    Node right = edit.takeRight();
    if (right != null) {
      root = Inner.of(edit.epoch, List.of(root, right));
    }
    KvEntry previous = edit.previous;
    edit.previous = null;
    return previous;
  }

  /** Removes and returns the entry of a key. If there is none, returns null and copies nothing. */
  @Nullable
  public KvEntry remove(byte[] key) {
    KvEntry found = root.get(key);
    if (found != null) {
      removePresent(found);
    }
    return found;
  }

  /** Removes an entry that is in the store. */
  public void removePresent(KvEntry found) {
    foundIn = null;
    onRemoved(found);
    root = root.remove(found.keyArray(), edit);
    if (root.size == 1 && root instanceof Inner inner) {
      root = inner.children[0];
    }
  }

  /** Captures the entries. After this, nodes are copied before they change. */
  public KvView capture() {
    edit.epoch++;
    return new KvView(root);
  }

  /** Returns a view of the entries. It is valid on the loop until the next change. */
  public KvView current() {
    return new KvView(root);
  }

  /** For tests only. */
  Node root() {
    return root;
  }

  /**
   * Splits a list into the smallest number of parts of at most {@link #LOADED} elements, with even
   * sizes.
   */
  private static <T> List<List<T>> parts(List<T> all) {
    int number = (all.size() + LOADED - 1) / LOADED;
    List<List<T>> parts = new ArrayList<>(number);
    int from = 0;
    for (int i = 1; i <= number; i++) {
      int to = (int) ((long) all.size() * i / number);
      parts.add(all.subList(from, to));
      from = to;
    }
    return parts;
  }
}
